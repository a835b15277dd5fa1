"""The default engine. ``scheduler.py`` decides which other engines work, each in a process of ``worker.py``."""
