"""Parallel in-memory breadth-first search with tree compression and sleep sets.

Start with ``memory_search.py``. Its inner loops are the kernels: ``kernels_rounds.py`` alternates between
``kernels_expand.py`` and ``kernels_absorb.py``. ``kernels_tree.py`` describes how states are stored.
"""
