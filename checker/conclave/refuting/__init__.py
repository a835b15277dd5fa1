"""Proposes counterexamples by runs, not by a complete search. No proof trusts this layer.

A bug here can lose a counterexample or make a check slower, but a ✓ and a ◐ are true without one. The core calls in
only through the doors that ``tests/trusted_core.py`` lists, and takes runs and sizes from them, but no proof.

Start with ``first_runs/``, the runs with which a check begins.

* ``walks/`` takes walks beyond the horizon, in the interpreter.
* ``table_runs/`` takes random runs of a model with durations on its node tables.
* ``timed/`` takes them in machine code, and searches a link that stays silent.
* ``saved/`` writes a run to a file, and replays a run in a changed model.
* ``shared_counterexamples.py`` tries the counterexample to one property on the others.
* ``stale_leader.py`` looks for a leader that leads forever beside its successor, which gives a note.
* ``growth/`` finds runs that outgrow a size, so that the search can begin with a larger one.
* ``clocks/`` drops the runs that only the rounding of drifting clocks allows.
"""
