"""Slices a run that misses a goal: a lasso, a run that ends in a wrong state, or too long a time without a leader.

A goal is broken down into *needs*, such as that node 1 leads. If the goal comes and goes, the slice starts at the
writes that undo it. Otherwise it starts at the steps that could meet a need (``obstacles.py``).
"""

from collections.abc import Callable, Iterator
from itertools import chain
from typing import Any, NamedTuple

from conclave.engines.counterexamples.confirm import Observer
from conclave.engines.counterexamples.continuation import goals_of
from conclave.engines.counterexamples.slicing.aims import Aim, changes_of
from conclave.engines.counterexamples.slicing.chains import Obstacle
from conclave.engines.counterexamples.slicing.entries import Entry, Kind
from conclave.engines.counterexamples.slicing.events import inputs_of
from conclave.engines.counterexamples.slicing.history import History
from conclave.engines.counterexamples.slicing.loops import with_loop_first
from conclave.engines.counterexamples.slicing.obstacles import Obstacles, describe_state
from conclave.engines.counterexamples.slicing.overrides import with_overrides
from conclave.engines.counterexamples.slicing.wording import Wording
from conclave.language.data.types import Plain
from conclave.language.election import Election
from conclave.language.formulas.formula import (
    And,
    Atom,
    Formula,
    Implies,
    Not,
    Or,
    Until,
    is_ctl,
    is_propositional,
    steps_of,
)
from conclave.language.model import State
from conclave.language.properties import Property, Scope
from conclave.language.steps import Step
from conclave.language.timeouts.clock import LEADERLESS_TICKS
from conclave.semantics.traces.trace import Trace
from conclave.specs import election, operation

_MAX_LINKS = 6


class _Need(NamedTuple):
    """A function of the model whose result has to change."""

    function: Callable[..., Any]
    arguments: tuple[Plain, ...] = ()

    def __str__(self) -> str:
        name = getattr(self.function, "__name__", "")
        return f"{name}({', '.join(map(str, self.arguments))})" if name.isidentifier() else "the goal"


def misses_goal(trace: Trace, target: Property | Formula | None) -> bool:
    """Return whether a run violates a property by what does not happen in it."""
    if trace.fault is not None or target is None:
        return False
    if isinstance(target, Property):
        return target.scope is not Scope.ALWAYS or target.function is operation.leader_within
    return trace.loop_start is not None or is_ctl(target)


def slice_liveness(history: History, target: Property | Formula) -> list[Entry]:
    return _LivenessSlice(history, target).entries()


class _LivenessSlice:
    def __init__(self, history: History, target: Property | Formula) -> None:
        self._history = history
        self._model = history.model
        self._states = history.trace.states
        self._target = target
        self._observer = Observer(history.model)
        self._period = range(_start_of_period(history.trace, target), len(self._states))
        self._wording = Wording(history, omits_settings=True)
        self._obstacles = Obstacles(self._wording, self._period.start)

    def entries(self) -> list[Entry]:
        setbacks: list[Aim | Obstacle] = []
        aims: list[Aim | Obstacle] = []
        views: list[Obstacle] = []
        for goal, is_met in self._missed_goals():
            for at in self._period[1:]:
                if is_met[at - 1] and not is_met[at]:
                    setbacks += self._setbacks(goal, at)
            unmet = (at for at in self._period if not is_met[at])
            latest = {need: at for at in unmet for need in self._needs(goal, self._states[at])}
            aims += (aim for need, at in latest.items() for aim in self._aims(need, at))
            views += (view for need, at in latest.items() for view in self._view(need, at))
        entries = self._obstacles.follow([*(setbacks or aims), *views], _MAX_LINKS)
        if not setbacks and not aims:
            entries += self._obstacles.follow(self._obstacles.of_disabled(self._is_awaited), _MAX_LINKS)
        entries = (entries or self._unwritten(aims)) + self._ignored_messages(entries)
        if entries and all(line.is_detail for entry in entries for line in entry.lines):
            entries += self._obstacles.follow(self._obstacles.of_last_steps(), 1)
        return with_overrides(with_loop_first(entries, self._wording), self._wording)

    def _ignored_messages(self, entries: list[Entry]) -> list[Entry]:
        """Return the refused and the ignored messages whose steps no entry shows."""
        known = {line.step for entry in entries if entry.kind is not Kind.ABSENCE for line in entry.lines}
        ignored = chain(self._obstacles.of_refusals(), self._obstacles.of_ignored_messages())
        fresh = {one.step: one for one in reversed(list(ignored)) if known.isdisjoint(line.step for line in one.lines)}
        return self._obstacles.follow(reversed(fresh.values()), 1)

    def _is_awaited(self, step: Step) -> bool:
        """Return whether a formula names a step. In a state in which a run must not end, any step would do."""
        return isinstance(self._target, Property) or not {step.rule, str(step)}.isdisjoint(steps_of(self._target))

    def _view(self, need: _Need, at: int) -> Iterator[Obstacle]:
        """Yield the conditions of a view such as ``is_leader``, unless it only looks up one value."""
        recording = self._history.recorder.call(need.function, self._states[at], *need.arguments)
        lines = [self._wording.condition(branch, at) for branch in recording.branches]
        if need.arguments and len({reading for line in lines for reading in line.readings}) > 1:
            yield Obstacle(
                f"{need} is {recording.result} {describe_state(at)}", lines, need.arguments[0], Kind.WRITE, step=at
            )

    def _missed_goals(self) -> Iterator[tuple[Formula, dict[int, bool]]]:
        """Yield each goal that the period misses, and its truth in each state."""
        if isinstance(self._target, Property):
            yield Atom(self._target.name, self._target.function), dict.fromkeys(self._period, False)
            return
        awaited = [(part.right, False) for part in self._target.walk() if isinstance(part, Until)]
        for goal, must_last in (*goals_of(self._target), *awaited):
            if is_propositional(goal) and not steps_of(goal):
                is_met = {at: self._observer.holds(goal, self._states[at]) for at in self._period}
                if not (all if must_last else any)(is_met.values()):
                    yield goal, is_met

    def _needs(self, goal: Formula, state: State, wanted: bool = True) -> Iterator[_Need]:
        """Yield the needs of the atoms that keep a formula from the wanted truth value."""
        if not isinstance(self._target, Property) and self._observer.holds(goal, state) == wanted:
            return
        match goal:
            case Not(operand):
                yield from self._needs(operand, state, not wanted)
            case And(left, right) | Or(left, right) | Implies(left, right):
                yield from self._needs(left, state, wanted != isinstance(goal, Implies))
                yield from self._needs(right, state, wanted)
            case Atom() if goal.name != election.CAN_ELECT.name and goal.predicate is not None:
                is_standard = goal.predicate.__module__ in (election.__name__, operation.__name__)
                needs = self._observer.interpreter.evaluate(_needs_of_election, state) if is_standard else []
                yield from needs or [_Need(goal.predicate, goal.arguments)]

    def _aims(self, need: _Need, at: int) -> Iterator[Aim]:
        def outcome(state: State) -> object:
            recording = self._history.recorder.call(need.function, state, *need.arguments)
            return recording.result, {value.cell for value in inputs_of(recording.values)}

        state = self._states[at]
        values = self._history.recorder.call(need.function, state, *need.arguments).values
        return changes_of(self._model, values, state, lambda changed: outcome(changed) != outcome(state), need)

    def _setbacks(self, goal: Formula, at: int) -> Iterator[Obstacle]:
        """Yield the writes with which step ``at`` undoes a goal, or else the condition that time or a fault changes."""
        states = self._states[at - 1 : at + 1]
        for need in self._needs(goal, states[1]):
            before, after = (self._history.recorder.call(need.function, state, *need.arguments) for state in states)
            if before.result == after.result:
                continue
            aims = list(self._aims(need, at))
            cells = [aim.cell for aim in aims if aim.cell is not None]
            written = [cell for cell in cells if self._wording.writer(cell, at).number == at]
            writes = [write for cell in written for write in self._obstacles.last_change(cell, at, Kind.SETBACK)]
            yield from writes
            if not writes:
                text = f"{need} becomes {after.result} in step {at}, {self._wording.trigger(at)}"
                lines = [self._wording.condition(branch, at) for branch in after.branches]
                earlier = [write for cell in cells for write in self._obstacles.last_change(cell, at, Kind.SETBACK)]
                yield Obstacle(text, lines, next(iter(need.arguments), None), Kind.SETBACK, [*earlier, *aims], step=at)

    def _unwritten(self, aims: list[Aim | Obstacle]) -> list[Entry]:
        """Return the values that the goal reads, for a model in which no line could change them."""
        cells = dict.fromkeys(aim.cell for aim in aims if isinstance(aim, Aim) and aim.cell)
        readings = (self._wording.cell(cell, self._period[-1]) for cell in cells)
        return [Entry(str(reading), step=reading.step or 0) for reading in readings]


def _needs_of_election(model: Election) -> list[_Need]:
    """Return what is missing until exactly one live node leads, and the others follow it."""
    live = [i for i in model.Node if model.is_alive(i)]
    leaders = [i for i in live if model.is_leader(i)]
    if len(leaders) != 1:
        return [_Need(type(model).is_leader, (i,)) for i in leaders or live]
    if type(model).leader_of is Election.leader_of:
        return []
    return [_Need(type(model).leader_of, (i,)) for i in live if not election.follows(model, i, leaders[0])]


def _start_of_period(trace: Trace, target: Property | Formula) -> int:
    if isinstance(target, Property) and target.function is operation.leader_within:
        place = list(trace.model.variables).index(LEADERLESS_TICKS)
        return max(at for at, state in enumerate(trace.states) if not at or state[place] == 0)
    return len(trace.states) - 1 if trace.loop_start is None else trace.loop_start
