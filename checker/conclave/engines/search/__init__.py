"""Explicit-state exploration: breadth-first search of all reachable states.

Start with ``search.py``, the interface, and ``exploration.py``, which compiles a model and drives its search. States
are kept in memory (``memory/``), on disk (``disk/``) or on a cluster (``cluster/``). ``symmetry/`` implements symmetry
reduction, and ``resumable.py`` checkpointing.
"""
