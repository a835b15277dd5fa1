"""Walks in the lifted model (``questions/lifted/``), which ignores its bounds, and has too many states to search.

Start with ``look.py``. It takes the walks, on which ``bad_states.py``, ``bad_prefixes.py`` and ``loops.py`` look for
violations that are not spurious (``wider_bounds.py``). ``findings.py`` confirms and words what they find.
``compiled_runs.py`` adds runs in machine code.

``stepper.py`` takes the steps of a walk, ``schedules.py`` chooses them, and ``deletion.py`` shortens a walk.
``induction.py`` proves that a loop with growing numbers repeats forever.
``choices.py`` tells whether a step is disabled only because a range ends. Both compute with ``linear_numbers.py``.
``enumerations.py`` executes a run with longer ranges.
"""
