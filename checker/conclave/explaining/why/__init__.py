"""Explains a counterexample. The work is done with the model's own Python, so it is the same for all engines.

* Why? Start with ``why_violated.py``. It finds candidate causes with ``causality.py`` and ``blame.py``, and reports
  only those that pass the test in ``counterfactual.py``, on a run that ``rerun.py`` makes and ``continuation.py``
  extends. ``arrows.py`` tells which step receives each message.
* In which order are the steps shown? ``reordering.py`` keeps those of each node together.
  ``decisive_steps.py`` finds those that no fold may hide.
* What is false? ``false_parts/`` finds the part of a property or assertion that fails, and
  ``engines/counterexamples/wording.py`` describes how a run violates a formula.
* Which lines decide? ``slicing/`` follows the run, and from that ``questions/`` makes the rows of *Why* and the
  answers of ``--why``. ``finding_rows.py`` lays them out.
"""
