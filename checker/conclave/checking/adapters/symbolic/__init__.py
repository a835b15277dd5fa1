"""The engines ``bmc``, ``pdr`` and ``induction``, which ask the solvers in ``engines/smt/``.

Start with ``engine.py``, which says what each engine tries, and ``stages.py``, which shares the time among attempts.

- One attempt: ``query.py`` decides a state property, and ``temporal.py`` an LTL formula.
- With durations, ``delays.py`` gives ``bmc`` a step that lets any time pass.
  ``zone_proofs.py`` gives the other two the invariant of ``closed_zones.py``, in ``turns.py`` with ticks.
- Their reductions: ``finite_runs.py`` from LTL to final states, and ``growing_counters.py`` to absolute counters.
- Proofs from a model's lemmas: ``lemma_verdicts.py``; ``lemmas_first.py`` chooses between them and other verdicts.
"""
