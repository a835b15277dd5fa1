"""Heuristic diagnostics for the author of a model: notes and warnings.

Start with ``lints.py``, which flags suspicious rules, invariants and declarations. ``idle_parameters.py`` finds
parameters without effect, and ``replaced_faults.py`` faults without effect. ``recovery.py`` says what a ✓ means.
If no size suffices for a collection, or a search does not end, ``growth_text.py`` explains why.
``ranges.py`` says how to make room for a number that has left its ``Range``.
What to do about a ✗ is in ``explaining/advice/``.
"""
