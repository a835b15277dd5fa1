"""External-memory BFS with delayed duplicate detection, and checkpoints.

Start with ``disk_search.py``. ``files.py`` is the file format, and ``checkpoint.py`` makes a set of files resumable.
"""
