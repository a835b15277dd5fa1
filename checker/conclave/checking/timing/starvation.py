"""Withholds the verdicts that a starved timeout puts in doubt; see ``semantics/traces/starved_timeouts.py``."""

from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.traces.starved_timeouts import describe_starvation


def without_starving_loops(result: Run) -> Run:
    """A loop in which a timeout never expires is no counterexample, whichever engine has found it."""

    def judged(verdict: Verdict) -> Verdict:
        is_refuted = verdict.outcome is Outcome.VIOLATED
        return starved(verdict) if is_refuted and describe_starvation(verdict.trace) else verdict

    return replace(result, verdicts=tuple(map(judged, result.verdicts)))


def starved(verdict: Verdict) -> Verdict:
    """Return "unknown" for a verdict whose run starves a timeout."""
    reason = describe_starvation(verdict.trace) or "a timeout never expires in this run"
    return verdict.as_unknown(Stop(Cause.INCONCLUSIVE, reason))
