"""Makes a counterexample smaller before it is shown: fewer faults first, then fewer steps.

``simplification.py`` is the entry point. ``smallest.py`` deletes steps, and searches the model
with lower fault budgets (``fault_counts.py``, ``changes.py``, ``variant_search.py``). ``diagnosis.py`` adds what that
has shown to the explanation of the violation, and ``timing_trials.py`` a timing with which the property holds.
``long_lassos.py`` cuts the detours out of a long lasso, and looks for a shorter one among fewer nodes.
``settling.py`` finds the beginning of a run.
``deciding_lines.py`` adds the rows of *Why*. That comes first in the budget for *Why* (``effort.py``), and the
sentences get the rest.
"""
