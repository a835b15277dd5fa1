"""Checks a model whose clocks drift, by two searches: widened durations prove, and clocks with fixed rates refute.

Start with ``searches.py``. It declares both as stand-ins, and ``verdicts/decision.py`` keeps what carries over.
A counterexample belongs to a copy with fixed rates. All its runs are real, unless it has a ``Timer`` or an ``Instant``.
Its clocks are then rounded, and each run must pass the test of ``refuting/clocks/real_runs.py``.

``rate.py`` orders the searches for ``drift_rate``, and ``candidates.py`` chooses the rates to try.
``budget.py`` does so for ``drift``, whose runs ``retiming.py`` turns into steps that gain and miss ticks.
"""
