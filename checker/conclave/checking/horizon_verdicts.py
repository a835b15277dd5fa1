"""No check mark for a property that holds only because the horizon cuts off runs that are going nowhere.

The state graph tells the suspects (``liveness/in_vain.py``). From the horizon behind each, random runs go on with wider
bounds (``runs/more_room.py``). One that reaches a goal clears the suspect, and all states before it. If none does, the
property is unknown: nothing shows that it is violated, and nothing that it holds.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import cycle
from random import Random
from typing import Any

import numpy as np

from conclave.base.errors import ModelFault
from conclave.base.numerals import plural
from conclave.counterexamples.confirm import applied
from conclave.language.formula import Formula, Not, Or, StepAtom, atoms_of, is_branching
from conclave.language.model import State
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.liveness.graph import BoolArray
from conclave.liveness.in_vain import Suspects
from conclave.liveness.obligations import obligations
from conclave.liveness.run_graph import RunGraph
from conclave.liveness.step_names import step_names
from conclave.liveness.valuation import Valuation
from conclave.runs.replay import replay
from conclave.runs.verdict import Outcome, Verdict

SUSPECTS, WEAK_SUSPECTS = 60, 12
"""So many are examined for an obligation, those with the most room first; each that is cleared clears many others."""
WALKS = (25,) * 12 + (100,) * 2
"""The lengths of the runs that have to fail behind a suspect."""


def unless_in_vain(runs: RunGraph, claim: Formula, valuation: Valuation, verdict: Verdict) -> Verdict:
    """The verdict that a formula holds up to the horizon; or that this is unknown, with a run to a suspect."""
    for obligation in obligations(claim) if runs.way_out is not None else ():
        suspects = Suspects(runs, valuation, obligation, is_branching(claim))
        state = _Examination(runs, suspects, obligation.goals, is_branching(claim)).uncleared()
        if state is None:
            continue
        path = suspects.path(state)
        trace = replay(runs.exploration.model, *runs.run(path.initial, path.steps))
        when = f"after {plural(len(trace), 'step')}" if len(trace) else "from the start"
        reason = (
            f"{when}, no run reaches {_in_words(obligation.goals)} before the horizon, although there is room for "
            f"{' and '.join(suspects.cut_from(state))}; see this run, or widen the bounds if they are too narrow"
        )
        position = trace.steps[-1].position if trace.steps else None
        return replace(verdict, outcome=Outcome.UNKNOWN, trace=trace, reason=reason, position=position, vacuous=None)
    return verdict


def _in_words(goals: Sequence[Formula]) -> str:
    """The goals; without excuses such as "no leader can be elected" or "faults go on", if there are others."""
    parts = [part for goal in goals for part in _alternatives(goal)]
    told = dict.fromkeys([part for part in parts if not isinstance(part, Not | StepAtom)] or parts)
    return " or ".join(f"'{part}'" for part in told)


def _alternatives(goal: Formula) -> list[Formula]:
    return [*_alternatives(goal.left), *_alternatives(goal.right)] if isinstance(goal, Or) else [goal]


class _Examination:
    """Looks behind the horizon for the goals of one obligation."""

    def __init__(self, runs: RunGraph, suspects: Suspects, goals: Sequence[Formula], takes_all: bool) -> None:
        self._runs, self._suspects, self._goals, self._takes_all = runs, suspects, goals, takes_all
        self._random = Random(0)

    def uncleared(self) -> int | None:
        """A suspect that no run with more room clears, a near one; None if none is found."""
        every, tried, roomy = self._suspects.by_room()
        if not every.any():
            return None
        left = (every if self._runs.more_room.is_wider else tried).copy()
        depth, found, weak = self._suspects.depth, None, 0
        for k in range(SUSPECTS):
            ranked = (left & tried & roomy, left & tried, left & roomy, left) if found is None else (left,)
            states = next((np.flatnonzero(one) for one in ranked if one.any()), None)
            weak += not (left & tried).any()
            if states is None or weak > WEAK_SUSPECTS:
                break
            is_nearest = k % 2 == 0 or found is not None
            state = int(states[np.argmin(depth[states]) if is_nearest else self._random.randrange(states.size)])
            cleared = self._cleared(state)
            if cleared is not None:
                left &= ~cleared
            elif is_nearest:
                return state
            else:
                found = state
                left &= tried & (depth < depth[state])
        return found

    def _cleared(self, state: int) -> BoolArray | None:
        """The states from which a goal is reached with more room, this one included; None if no run shows that."""
        room, ends = self._runs.more_room, self._suspects.ends_from(state)
        own = [one for one in room.model.rules if one.kind is not RuleKind.FAULT]
        due = [rule for rule in own if rule.is_fair]
        for steps, rules in zip(WALKS, cycle((due, own, own, room.model.rules) if self._takes_all else (due,))):
            end = int(ends[self._random.randrange(ends.size)])
            if room.walks_to(room.state(self._runs.exploration.state(end)), rules, self._is_goal, steps, self._random):
                return self._suspects.before(end)
        return None

    def _is_goal(self, step: Step, state: State) -> bool:
        try:
            return any(self._goals_met(step, state))
        except ModelFault:
            return False

    def _goals_met(self, step: Step, state: State) -> Iterator[bool]:
        room = self._runs.more_room
        for goal, parts in zip(self._goals, self._parts_of_goals, strict=True):
            if isinstance(goal, StepAtom):
                yield any(name.matches(step.rule, step.arguments) for name in parts)
            else:
                values = {one.name: np.array([room.holds(one, applied(one), state)]) for one in parts}
                yield bool(Valuation(values, {}).states(goal, 1)[0])

    @cached_property
    def _parts_of_goals(self) -> list[list[Any]]:
        """For each goal the steps that it names, or its predicates."""
        model = self._runs.more_room.model
        return [
            list(step_names(model, goal.name) if isinstance(goal, StepAtom) else atoms_of(goal).values())
            for goal in self._goals
        ]
