"""Log formats of real systems. ``steps.py`` is the smallest example.

``NAME.py`` defines ``FORMAT`` and turns entries into events, ``NAME_acts.py`` extracts acts for the protocol rules, and
``NAME_lines.py``, if present, parses single lines.
"""
