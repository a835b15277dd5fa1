"""Records what the author's code does in a run, so that ``questions`` can follow values back through it.

Start with ``diagnosing/recording/events.py``, which says what is known of one step.
``diagnosing/recording/recorder.py`` executes the step with the calls that ``diagnosing/recording/rewriting.py`` has put
into the author's code, and ``diagnosing/recording/observer.py`` receives these calls. ``history.py`` links the
steps: it knows who wrote a cell (``diagnosing/recording/cells.py``), sent a message, or started a timer.
``wording.py`` gives each line its values and last writers.

For an effect that the run lacks (``aims.py``), ``possible_effects.py`` lists the lines that could have it,
``addressing.py`` chooses their steps, and ``obstacles.py`` says what stops each. ``skipping.py`` finds the branch, and
in a loop the iteration, that has left a line out; ``diagnosing/recording/control_flow.py`` knows what a condition
skips. ``initial_choice.py`` finds the initial values that a run needs.
"""
