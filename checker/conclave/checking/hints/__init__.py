"""Heuristic diagnostics for the author of a model: notes, warnings and assumptions.

Start with ``lints.py``, which flags suspicious rules, invariants and declarations. ``idle_parameters.py`` finds
parameters without effect, and ``replaced_faults.py`` faults without effect. ``recovery.py`` and
``reachable_parties.py`` say what a ✓ means. What to do about a ✗ is in ``checking/advice/``.
"""
