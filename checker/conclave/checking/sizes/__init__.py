"""Finite sizes for the queues, links and numbers that a model leaves unbounded.

Start with ``sizing.py``, which enlarges open sizes until no step overflows. ``growth_text.py`` explains why no size
suffices or a search does not end, and ``growing_counters.py`` gives counters absolute values for bounded searches.
"""
