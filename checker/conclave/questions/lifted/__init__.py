"""Copies of a model without its bounds. The *lifted* one ignores them, and ``refuting/walks/`` takes walks in it.

Start with ``lifting.py``, which makes the copy. ``named_numbers.py`` finds the numbers that widen a bound,
``number_parameters.py`` tells which rules choose a number, and ``walks.py`` has what the walks depend on.
``unbounded_copy.py`` makes the other copy, which saturates the numbers that only grow, and so can be searched.
"""
