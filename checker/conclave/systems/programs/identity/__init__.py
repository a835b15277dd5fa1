"""Identifies the state of a waiting process, so that the search recognizes it when it comes again.

Start with ``fingerprint.py``, which digests all that a process can reach. Libraries are imported only once, so
``journal.py`` keeps apart what each process changes in them, and ``watch.py`` finds these changes in CPython's memory.
Two different states with one fingerprint would hide runs, so a search that meets an object that it cannot read ends
with "unknown".
"""
