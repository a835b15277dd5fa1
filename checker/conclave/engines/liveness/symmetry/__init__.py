"""Temporal properties under symmetry reduction.

Start with ``quotient_graph.py``, which decides formulas on representatives. ``symmetric_fairness.py`` tracks
fairness through permutations, and ``quotient_lasso.py`` lifts a counterexample to a concrete run.
``label_symmetry.py`` and ``formula_symmetry.py`` say how a permutation renames steps and formulas.
"""
