"""Links the recorded steps of a run (``hints/recording/``), so that ``questions`` can follow values back.

Start with ``history.py``, which knows who wrote a cell, sent a message, or started a timer.
``wording.py`` gives each line its values and last writers.

For an effect that the run lacks (``aims.py``), ``possible_effects.py`` lists the lines that could have it,
``addressing.py`` chooses their steps, and ``obstacles.py`` says what stops each. ``skipping.py`` finds the branch, and
in a loop the iteration, that has left a line out. ``initial_choice.py`` finds the initial values that a run needs.
"""
