"""The *lifted* copy of a model, which ignores its bounds, and runs of it in the interpreter.

Start with ``lifting.py``, which makes the copy. ``stepper.py`` takes walks in it, ``schedules.py`` chooses their steps,
and ``deletion.py`` shortens them. ``goal_walks.py`` asks whether a goal that the horizon hides is reachable beyond it.

``induction.py`` proves that a loop with growing numbers repeats forever, by ``linear_numbers.py``. ``choices.py`` tells
whether a step is disabled only because a range ends. ``named_numbers.py`` and ``enumerations.py`` execute a run with
larger numbers and longer ranges.
"""
