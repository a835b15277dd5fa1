"""Folds, lays out and exports small state graphs. Start with ``small_graph.py``; ``svg.py`` draws the result."""
