"""Bugs of real systems, each as a subclass of a shipped model. There is one file per algorithm; start with
``raft.py``.
"""
