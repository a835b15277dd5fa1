"""Heuristic diagnostics for the author of a model. They add notes and warnings, and never change a verdict.

Start with ``lints.py``, which flags suspicious rules. ``common_mistakes.py`` suggests causes of violations,
``vacuity.py`` finds vacuous invariants, and ``reading_notes.py`` points out surprising declarations.
``unfinished_search.py`` explains why a search ran out of time or memory.
"""
