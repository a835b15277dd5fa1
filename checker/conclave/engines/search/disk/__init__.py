"""External-memory BFS with delayed duplicate detection, and checkpoints.

Each level of the search is a sorted file of states, and merging files takes the place of a hash table. Start with
``disk_search.py``. ``sorted_files.py`` and ``kernels_disk.py`` sort and merge, ``files.py`` is the file format, and
``checkpoint.py`` makes a set of files resumable. ``level_start.py`` has what this search shares with that on a cluster.
"""
