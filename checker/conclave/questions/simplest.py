"""Chooses among the counterexamples to one property: the one with the fewest faults leads.

Of two runs with equally many, the one without a stall is simpler. A reader takes a run with a stall for the usual
effect of a slow network, and would miss that the algorithm fails on a timely one, too.
"""

from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.waits import has_fine_ticks
from conclave.semantics.results.engine_names import SIMULATE
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.trace import Trace

_READABLE_STEPS = 100
"""A longer lasso is worth a second counterexample."""


def is_simpler(verdict: Verdict, other: Verdict) -> bool:
    """Return whether both verdicts have a counterexample, and the first has the simpler one."""
    if verdict.trace is None or other.trace is None:
        return False
    return verdict.outcome is other.outcome is Outcome.VIOLATED and _rank(verdict.trace) < _rank(other.trace)


def supersedes(verdict: Verdict, known: Verdict | None) -> bool:
    """Return whether a verdict with a run replaces the known one. A shortest run gives way only to avoid a stall."""
    if known is None:
        return True
    if is_much_shorter(verdict, known):
        return True
    return is_simpler(verdict, known) and (not keeps_its_length(known) or (has_stall(known) and not has_stall(verdict)))


def is_much_shorter(verdict: Verdict, other: Verdict) -> bool:
    """Return whether a counterexample is as simple as the other one, which is a long lasso, with half its steps."""
    if verdict.trace is None or other.trace is None or not is_long_lasso(other) or is_simpler(other, verdict):
        return False
    return verdict.outcome is Outcome.VIOLATED and 2 * len(verdict.trace) <= len(other.trace)


def is_long_lasso(verdict: Verdict) -> bool:
    trace = verdict.trace
    is_lasso = verdict.outcome is Outcome.VIOLATED and trace is not None and trace.loop_start is not None
    return is_lasso and trace is not None and len(trace) > _READABLE_STEPS


def keeps_its_length(verdict: Verdict) -> bool:
    """Return whether the run is a shortest one, whose length suites record."""
    return verdict.is_shortest and verdict.trace is not None and verdict.trace.loop_start is None


def is_timed_run(verdict: Verdict) -> bool:
    """Return whether timed runs have found the run. They have shrunk it, and further shrinking takes seconds."""
    return verdict.engine == SIMULATE and verdict.trace is not None and has_fine_ticks(verdict.trace.model)


def has_stall(verdict: Verdict) -> bool:
    return verdict.trace is not None and SLOW_LINKS in _faults(verdict.trace)


def _rank(trace: Trace) -> tuple[bool, int, int]:
    faults = _faults(trace)
    has_endless_faults = trace.loop_start is not None and bool(_faults(trace, trace.loop_start))
    return has_endless_faults, len(faults), faults.count(SLOW_LINKS)


def _faults(trace: Trace, start: int = 0) -> list[str]:
    from conclave.questions.fault_kinds import kind_of

    return [kind_of(trace.model, step.rule) for step in trace.steps[start:] if step.is_fault_of_environment]
