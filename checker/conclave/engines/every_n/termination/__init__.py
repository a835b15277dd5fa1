"""Termination proofs: every step decreases a lexicographic ranking function, and runs end only where they may.

The components of the ranking function are *measures*, which the model states or ``guessing/`` finds. This proves
temporal properties, and properties of quiescent states, for every number of nodes.

Start with ``conditions.py``, which has the argument. ``measures.py`` translates the measures, and ``prover.py``
discharges the conditions. ``ranking_decrease.py`` tests the result on the model's own Python, and
``stored_measures.py`` keeps guessed measures in a certificate.
"""
