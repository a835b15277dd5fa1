"""Bad prefixes: finite runs that violate an LTL formula however they continue, even beyond the horizon."""

from __future__ import annotations

from bisect import bisect_left
from contextlib import suppress
from dataclasses import replace

from conclave.base.errors import ConclaveError
from conclave.counterexamples.confirm import Observer
from conclave.counterexamples.failure import failure
from conclave.language.formula import Formula, atoms_of, steps_of
from conclave.language.properties import Telling
from conclave.liveness.horizon import OUTSIDE, WAY_OUT, up_to_horizon
from conclave.liveness.lasso_check import Moment, ObservedRun, evaluate
from conclave.runs.replay import ReplayError, replay
from conclave.runs.trace import Trace

MOST_TRIED = 40
"""Longer prefixes are not shrunk by deleting steps."""


def refuting_beginning(trace: Trace, formula: Formula) -> Trace:
    """Find the shortest bad prefix of a trace by binary search, or raise ``ReplayError`` if there is none."""
    run, goal = _observed(trace, formula), up_to_horizon(formula)
    lengths = range(len(trace) + 1)
    length = bisect_left(lengths, True, key=lambda length: not evaluate(_left_after(run, length), goal)[0])
    if length == len(lengths):
        raise ReplayError(f"the run that is to refute {formula} does not")
    return replace(trace, steps=trace.steps[:length], loop_start=None)


def as_short_as_it_refutes(trace: Trace, formula: Formula) -> Trace:
    """Cut a lasso to a bad prefix and greedily delete unneeded steps. Return it unchanged if it has no bad prefix."""
    try:
        prefix = refuting_beginning(trace, formula)
    except ReplayError:
        return trace
    number = len(prefix) if len(prefix) <= MOST_TRIED else 0
    while number:
        rest = [step.step for step in prefix if step.number != number]
        with suppress(ConclaveError):
            prefix = refuting_beginning(replay(prefix.model, prefix.initial, rest), formula)
        number = min(number - 1, len(prefix))
    return prefix


def why_cut_short(trace: Trace, formula: Formula, wording: Telling) -> str:
    run = _left_after(_observed(trace, formula), len(trace))
    return f"{wording.otherwise or failure(run, formula)}, whatever happens next"


def _observed(trace: Trace, formula: Formula) -> list[Moment]:
    """Evaluate the formula's state and step atoms at each position of the trace."""
    observer, no_groups = Observer(trace.model), frozenset[int]()
    positions = []
    for state, step in zip(trace.states, (*trace, None), strict=True):
        atoms = frozenset(name for name, atom in atoms_of(formula).items() if observer.holds(atom, state))
        names = steps_of(formula) if step is not None else ()
        taken = frozenset(name for name in names if step is not None and observer.is_named(step.step, name))
        positions.append(Moment(state, atoms, taken, no_groups, no_groups))
    return positions


def _left_after(positions: list[Moment], length: int) -> ObservedRun:
    """Return the run that crosses the horizon after ``length`` steps."""
    no_groups = frozenset[int]()
    last = replace(positions[length], steps=frozenset({WAY_OUT.name}))
    outside = Moment(OUTSIDE, frozenset({OUTSIDE.name}), frozenset(), no_groups, no_groups)
    return ObservedRun((*positions[:length], last, outside), length + 1, OUTSIDE)
