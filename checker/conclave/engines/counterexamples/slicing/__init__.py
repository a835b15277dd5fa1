"""Finds the lines that decide a counterexample, by a dynamic slice of its run.

Start with ``events.py``, which says what is known of one step. ``recorder.py`` executes the step with the calls that
``rewriting.py`` has put into the author's code, and ``observer.py`` receives these calls. ``history.py`` links the
steps: it knows who wrote a cell (``cells.py``), sent a message, or started a timer.
``possible_effects.py`` lists the lines that a rule could reach, and ``control_flow.py`` what a condition skips.

``safety.py`` slices backwards from a bad state, along the writes and messages that ``origins.py`` follows.
For a missed goal, ``liveness.py`` finds the writes that the run lacks (``aims.py``). ``addressing.py`` chooses the
steps that could make one, ``obstacles.py`` says what stops each, and ``chains.py`` follows the obstacles.
``skipping.py`` finds the branch, and in a loop the iteration, that has left a line out.
``loops.py`` adds what repeats in the loop of a lasso, and ``initial_choice.py`` the initial values that a run needs.

``wording.py`` gives each line its values and last writers. ``entries.py`` has the rules that order the lines,
``selection.py`` fills brief output by them, and ``folding.py`` folds the entries of symmetric nodes.
``overrides.py`` brings forward the lines that a model adds to a shipped one.
"""
