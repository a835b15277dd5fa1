"""Confirms, simplifies and explains counterexamples.

``confirm.py`` re-checks them with the reference interpreter. ``minimization.py`` and ``reordering.py`` make traces
easier to read. For explanations, start with ``why_violated.py``: it finds candidate causes with ``causality.py`` and
``blame.py``, and reports only those that pass the test in ``counterfactual.py``.
"""
