"""The engine ``por``: the explorer with the partial-order reduction that ``engines/confluence/`` proves.

Start with ``engine.py``, which asks the plain explorer about whatever the reduction leaves open. ``proof.py`` has the
reduction proved. ``verdicts.py`` runs the reduced search and decides state properties. ``temporal.py`` decides temporal
ones, with the arguments in ``endless_runs.py`` and ``steady_states.py`` for runs that never end.
"""
