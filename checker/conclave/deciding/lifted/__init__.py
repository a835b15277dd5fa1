"""The *lifted* copy of a model, which ignores its bounds. ``refuting/walks/`` takes walks in it.

Start with ``lifting.py``, which makes the copy. ``goal_walks.py`` asks whether a goal that the horizon hides is
reachable beyond it, and ``named_numbers.py`` finds the numbers that widen a bound. ``number_parameters.py`` tells
which rules choose a number.
"""
