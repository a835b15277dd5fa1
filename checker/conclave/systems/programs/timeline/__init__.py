"""From a trace of programs to a ``Timeline``.

``moments.py`` reads the trace, and ``observation.py`` repeats it on new processes to see their lines and variables.
``entries.py`` joins both into lines, in the words of ``payloads.py`` and ``faults.py``. ``folding.py`` chooses the
lines to show, and ``why.py`` ties faults to leaders.
"""
