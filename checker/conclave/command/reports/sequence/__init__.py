"""Sequence diagrams of traces, drawn from the ``MessageFlow`` of ``reports/flow.py``.

Start with ``layout.py``, which positions everything on the grid of ``frame.py``, and has ``labels.py`` find room for
the labels. ``svg.py`` draws the result. ``text.py`` draws the same flow for a terminal, with the lanes of
``text_lanes.py``.
"""
