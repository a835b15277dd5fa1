"""Parallel in-memory breadth-first search with tree compression and sleep sets.

Start with ``memory_search.py``, which takes a ``SearchProblem`` (``search_problem.py``). Python allocates all memory,
and the kernels work in it without the GIL. No result depends on the number of threads.

* The loop: ``kernels_rounds.py`` alternates between the two phases in ``kernels_phases.py``, which expand states in
  batches (``kernels_batch.py``) and store the new ones. ``kernels_check.py`` checks their properties.
* Tree compression (``kernels_tree.py``): the words of a state are cut into groups, and a dictionary numbers the
  different values of each group (``kernels_rows.py``, ``tree.py``). Pairs of such numbers may be numbered again. The
  numbers that are left form the *root*, which stands for the state. ``tree_shape.py`` chooses the groups for the model
  at hand.
* The visited set: each shard (``shard.py``) has a hash table of roots (``kernels_buckets.py``). ``growth.py`` enlarges
  tables and dictionaries within the memory limit.
* Fewer transitions: ``sleep_sets.py`` skips edges, but no states.
* Growing numbers: ``kernels_gaps.py`` saturates their gaps in each successor.
* Afterwards: temporal properties need the edges, too. ``state_graph.py`` expands all states again, unless the search
  was small enough to log its edges and has skipped none (``kernels_query.py``).
"""
