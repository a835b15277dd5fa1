"""Exact minimum and maximum costs of reaching a goal, such as message complexity.

Start with ``bounds.py``. It takes a state graph with a weight on each transition, and returns both bounds with runs
that show them. ``kernels_bounds.py`` has its inner loops. Expected costs are in ``engines/probability/``.
"""
