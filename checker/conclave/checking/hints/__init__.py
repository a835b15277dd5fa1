"""Heuristic diagnostics for the author of a model. They add notes and warnings, and never change a verdict.

Start with ``lints.py``, which flags suspicious rules, invariants and declarations. ``common_mistakes.py`` suggests
causes of violations and model errors.
"""
