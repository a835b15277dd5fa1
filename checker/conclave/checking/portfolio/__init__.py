"""The parts of the portfolio that the engine ``auto`` (``engines/auto.py``) runs alongside the explorer.

Start with ``worker.py``, which runs one engine in a child process. ``scheduler.py`` decides when workers start, pause
and stop.
"""
