"""Random runs of a timed model on its node tables (``engines/tables/``), which need no compilation.

Start with ``table_runs.py``, which turns runs into verdicts. A run is a function of its *schedule* (``schedules.py``),
which has the faults, and a choice for each duration, delay and draw. ``runs.py`` takes it with exact times, and
``observations.py`` evaluates the properties on it. After its faults, a run repeats the same choices, so that it mostly
ends in a loop, which may refute a temporal property.

``shrinking.py`` changes the schedule of a counterexample while that makes it smaller. ``steps.py`` then names its steps
as the interpreter does, and ``confirming.py`` has them replayed. Only that replay gives a ✗.
"""
