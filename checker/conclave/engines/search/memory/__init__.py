"""Parallel in-memory breadth-first search with tree compression and sleep sets.

Start with ``memory_search.py``. Its inner loops are the kernels: ``kernels_rounds.py`` alternates between
the two phases in ``kernels_phases.py``. ``kernels_tree.py`` describes how states are stored.
"""
