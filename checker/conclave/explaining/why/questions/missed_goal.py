"""The rows for a goal that is never reached: in a lasso, in a run that ends, or for too long a time.

The *period* is the part of the run that lacks the goal: the loop, the last state, or the time without a leader.
"""

from collections.abc import Callable, Iterator
from functools import cached_property
from itertools import groupby
from operator import itemgetter
from typing import Any, NamedTuple

from conclave.engines.counterexamples.confirm import Observer, goals_of
from conclave.explaining.why.questions.reads import cells_behind, questions_about
from conclave.explaining.why.questions.rule_table import RuleTable
from conclave.explaining.why.slicing.obstacles import is_own_rule
from conclave.explaining.why.slicing.wording import Wording
from conclave.hints.recording.events import Cell, cells_read
from conclave.language.data.types import Plain
from conclave.language.election import Election
from conclave.language.formulas.formula import (
    Always,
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
from conclave.language.timeouts.clock import LEADERLESS_TICKS
from conclave.semantics.results.deciding_lines import DecidingFact
from conclave.semantics.traces.trace import Trace
from conclave.specs import election, operation


class _Need(NamedTuple):
    """A function of the model whose result has to change."""

    function: Callable[..., Any]
    arguments: tuple[Plain, ...] = ()


def misses_goal(trace: Trace, target: Property | Formula) -> bool:
    """Return whether a run violates a property by what does not happen in it."""
    if trace.fault is not None:
        return False
    if isinstance(target, Property):
        return target.scope is not Scope.ALWAYS or target.function is operation.leader_within
    if isinstance(target, Always) and is_propositional(target.operand) and not steps_of(target):
        return False
    return trace.loop_start is not None or is_ctl(target)


class MissedGoal:
    def __init__(self, wording: Wording, target: Property | Formula) -> None:
        self._wording = wording
        self._trace = wording.trace
        self._target = target
        self._observer = Observer(wording.model)
        self._period = range(_start_of_period(self._trace, target), len(self._trace.states))

    def rows(self) -> Iterator[DecidingFact]:
        return RuleTable(self._wording, self._period).rows()

    @cached_property
    def questions(self) -> list[str]:
        """The values that keep the goal away, in the last state that lacks it; then the rules that run last."""
        questions = []
        for at, goals in groupby(self._missed_goals(), itemgetter(1)):
            needs = dict.fromkeys(need for goal, _ in goals for need in self._needs(goal, self._trace.states[at]))
            questions += questions_about(self._wording, (cell for need in needs for cell in self._cells(need, at)), at)
        if not isinstance(self._target, Property):
            rules = {rule.method for rule in self._wording.model.rules if rule.position and rule.is_fair}
            questions += sorted(step for step in steps_of(self._target) if step.partition("(")[0] in rules)
        return list(dict.fromkeys([*questions, *self._last_rules()]))

    def _last_rules(self) -> list[str]:
        """Return the author's rules that run in the period, or else last at each live node; the latest first."""
        recorder = self._wording.history.recorder
        own = [step for step in self._trace if is_own_rule(step.rule) or step.rule.expiry is not None]
        own = [step for step in own if recorder.records(step.rule)]
        live = [step for step in own if not self._wording.events.is_down(self._trace.states[-1], step.actor)]
        last = [step for step in own if step.number > self._period.start]
        last = last or list({step.actor: step for step in live}.values())
        return [step.rule.method for step in sorted(last, key=lambda step: -step.number)]

    def _cells(self, need: _Need, at: int) -> list[Cell]:
        recording = self._wording.history.recorder.call(need.function, self._trace.states[at], *need.arguments)
        return cells_read(recording.values) or cells_behind(self._wording, at, need.function, *need.arguments)

    def _missed_goals(self) -> Iterator[tuple[Formula, int]]:
        """Yield each goal that the period misses, with the last state without it. Those that come and go are first."""
        if isinstance(self._target, Property):
            yield Atom(self._target.name, self._target.function), self._period[-1]
            return
        never_met = []
        awaited = [(part.right, False) for part in self._target.walk() if isinstance(part, Until)]
        for goal, must_last in (*goals_of(self._target), *awaited):
            if is_propositional(goal) and not steps_of(goal):
                unmet = [at for at in self._period if not self._observer.holds(goal, self._trace.states[at])]
                if len(unmet) == len(self._period):
                    never_met.append((goal, unmet[-1]))
                elif unmet and must_last:
                    yield goal, unmet[-1]
        yield from never_met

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
