"""Distributed breadth-first search: each worker owns a hash partition of the states.

Start with ``cluster_search.py``, the coordinator. ``partition.py`` is the search of one worker, ``ray_workers.py`` runs
workers on Ray, and ``fault_tolerant_search.py`` recovers from their loss.
"""
