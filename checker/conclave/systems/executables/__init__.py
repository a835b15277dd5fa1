"""Executable nodes: programs in any language that answer each line of JSON with a line of JSON.

* ``protocol.py`` encodes the events and validates the replies. ``docs/protocol.md`` is its specification.
* ``pipe.py`` starts a node's process, and exchanges lines with it.
"""
