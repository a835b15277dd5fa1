"""From a trace of programs to a ``Timeline`` (``semantics/traces/timeline.py``), which ``command/reports/`` shows.

``moments.py`` reads the trace, and ``observation.py`` repeats it on new processes to see their lines and variables.
Start with ``entries.py``, which joins both into lines, in the words of ``payloads.py`` and ``faults.py``.
``folding.py`` chooses the lines to show, and ``why.py`` ties faults to leaders. ``steps.py`` makes the simpler timeline
of ``conclave explore``, with an entry for each step.
"""
