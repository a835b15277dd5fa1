"""Heuristic diagnostics for the author of a model. They add notes, warnings and assumptions.

Start with ``lints.py``, which flags suspicious rules, invariants and declarations. ``common_mistakes.py`` diagnoses
trivial models and model errors, and ``idle_parameters.py`` finds parameters without effect. ``recovery.py`` and
``timing.py`` say what a ✓ means, and the latter withholds it if a bound on a link stops time.
What to do about a ✗ is in ``checking/advice/``.
"""
