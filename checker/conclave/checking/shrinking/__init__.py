"""Makes a counterexample smaller before it is shown: fewer faults first, then fewer steps.

Start with ``smallest.py``. It deletes steps (``deletion.py``), and searches variants of the model with lower fault
budgets (``fault_counts.py``, ``variants.py``, ``variant_search.py``). ``diagnosis.py`` adds what that has shown to the
explanation of the violation, and ``timing_hints.py`` the faults of timing that it needs.
"""
