"""Comparing two versions of a model (``conclave diff``), and mutation testing (``conclave mutate``).

Start with ``pairs.py``, which chooses the configurations, and ``versions.py``, which compares one by three methods.
Runs are compared by what is observable in them (``observations.py``).

- State graphs: ``difference.py`` explores both versions, and ``trace_inclusion.py`` looks for a run that only one
  has.
- A proof that the rules agree: ``miter.py`` has the argument, and ``equivalence.py`` asks Z3. ``beyond_horizon.py``
  tests what the proof leaves out.
- Runs that tell the versions apart: ``lockstep.py`` takes them, and ``aimed_runs.py`` steers them.

``timing.py`` adds durations, assumptions, and the runs with more early timeouts. If an ``int`` grows forever,
``growing_numbers.py`` gives the proof a wide one, and the state graphs a bound.

``neighbors.py`` searches a changed model with other numbers of nodes and faults, and ``offers.py`` adds the
configurations that fail there to its suite, for ``conclave check --record``.

``by_rules.py`` combines the last two, which need no graph. ``changed_models.py`` finds the versions in a Git
repository, and ``loading/versions/`` loads the old one. For mutants, start with ``mutation_testing.py``; ``mutants.py``
generates them. ``upgrading.py`` has the checks of ``conclave upgrade``, and ``declared_faults.py`` finds their faults.
"""
