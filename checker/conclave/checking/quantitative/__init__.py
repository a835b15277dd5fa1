"""Quantitative analyses of a complete state graph.

Start with ``message_bounds.py``: the minimum and maximum number of messages and steps. ``probabilities.py``
computes probabilities and expected costs for models with random choices.
"""
