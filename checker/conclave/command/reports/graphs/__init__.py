"""Folds, lays out and exports small state graphs, for ``conclave graph``.

Start with ``small_graph.py``, which explores a model, folds its graph and writes it for other tools. ``layout.py``
positions the vertices and edges, and ``svg.py`` draws the result.
"""
