"""Bad prefixes: finite runs that violate an LTL formula however they continue, even beyond the horizon."""

from __future__ import annotations

from bisect import bisect_left
from contextlib import suppress
from dataclasses import replace

from conclave.base.errors import ConclaveError
from conclave.counterexamples.confirm import Observer
from conclave.counterexamples.ltl_text import describe_failure
from conclave.language.formula import Formula, atoms_of, steps_of
from conclave.language.properties import ReportHints
from conclave.liveness.horizon.formulas import IN_SINK, TO_SINK, up_to_horizon
from conclave.liveness.ltl.lasso_check import ObservedRun, Position, evaluate
from conclave.runs.replay import ReplayError, replay
from conclave.runs.trace import Trace

MAX_SHRINK_STEPS = 40
"""Longer prefixes are not shrunk by deleting steps."""


def shortest_bad_prefix(trace: Trace, formula: Formula) -> Trace:
    """Find the shortest bad prefix of a trace by binary search, or raise ``ReplayError`` if there is none."""
    run, goal = _observe(trace, formula), up_to_horizon(formula)
    lengths = range(len(trace) + 1)
    length = bisect_left(lengths, True, key=lambda length: not evaluate(_exit_after(run, length), goal)[0])
    if length == len(lengths):
        raise ReplayError(f"the run that is to refute {formula} does not")
    return replace(trace, steps=trace.steps[:length], loop_start=None)


def shrink_to_bad_prefix(trace: Trace, formula: Formula) -> Trace:
    """Cut a lasso to a bad prefix and greedily delete unneeded steps. Return it unchanged if it has no bad prefix."""
    try:
        prefix = shortest_bad_prefix(trace, formula)
    except ReplayError:
        return trace
    number = len(prefix) if len(prefix) <= MAX_SHRINK_STEPS else 0
    while number:
        rest = [step.step for step in prefix if step.number != number]
        with suppress(ConclaveError):
            prefix = shortest_bad_prefix(replay(prefix.model, prefix.initial, rest), formula)
        number = min(number - 1, len(prefix))
    return prefix


def explain_bad_prefix(trace: Trace, formula: Formula, wording: ReportHints) -> str:
    run = _exit_after(_observe(trace, formula), len(trace))
    return f"{wording.otherwise or describe_failure(run, formula)}, whatever happens next"


def _observe(trace: Trace, formula: Formula) -> list[Position]:
    """Evaluate the formula's state and step atoms at each position of the trace."""
    observer, no_groups = Observer(trace.model), frozenset[int]()
    positions = []
    for state, step in zip(trace.states, (*trace, None), strict=True):
        atoms = frozenset(name for name, atom in atoms_of(formula).items() if observer.holds(atom, state))
        names = steps_of(formula) if step is not None else ()
        taken = frozenset(name for name in names if step is not None and observer.is_named(step.step, name))
        positions.append(Position(state, atoms, taken, no_groups, no_groups))
    return positions


def _exit_after(positions: list[Position], length: int) -> ObservedRun:
    """Return the run that crosses the horizon after ``length`` steps."""
    no_groups = frozenset[int]()
    last = replace(positions[length], steps=frozenset({TO_SINK.name}))
    outside = Position(IN_SINK, frozenset({IN_SINK.name}), frozenset(), no_groups, no_groups)
    return ObservedRun((*positions[:length], last, outside), length + 1, IN_SINK)
