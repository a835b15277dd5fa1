"""Confirms, simplifies and explains counterexamples.

The input is a run that an engine has found. The work is done with the model's own Python, so it is the same for all
engines.

* Is it real? ``confirm.py`` checks a lasso, a bad prefix or a dead end with the reference interpreter.
* Which run is shown? ``minimization.py`` chooses the simplest of the shortest, and ``reordering.py`` keeps the steps of
  each node together.
* What is false? ``false_parts/`` finds the part of a property or assertion that fails, and ``why_temporal.py``
  describes how a run violates a formula.
* Which lines decide? ``slicing/`` records the run, and from that ``questions/`` makes the rows of *Why* and the
  answers of ``--why``.
* Why? Start with ``why_violated.py``. It finds candidate causes with ``causality.py`` and ``blame.py``, and reports
  only those that pass the test in ``counterfactual.py``, on a run that ``rerun.py`` makes and ``continuation.py``
  extends.
"""
