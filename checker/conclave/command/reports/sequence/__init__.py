"""Sequence diagrams of traces. Start with ``layout.py``, which positions everything for ``svg.py``."""
