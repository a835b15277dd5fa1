"""Lists the decisions of a run that might keep it from its goal: each site whose switch changes what a step does."""

import ast
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from enum import IntEnum, auto

from conclave.engines.counterexamples.continuation import Goal, is_scheduled
from conclave.engines.counterexamples.false_parts.scope import text_of
from conclave.engines.counterexamples.switches import Effect, Site, SiteKind, Switch, SwitchedInterpreter, actor_of
from conclave.language.model import State
from conclave.language.rules import Pace
from conclave.language.steps import Step
from conclave.language.timeouts.clock import RuleTimer
from conclave.semantics.traces.trace import TraceStep

MAX_STEPS = 80
"""Decisions are taken from so many steps of the loop, and of the way to it."""


class Kind(IntEnum):
    """How a decision shows in the run. Those that are more often the mistake come first."""

    SETBACK = auto()
    DISTURBANCE = auto()
    IDLE_STEP = auto()
    RESTART = auto()
    BRANCH = auto()
    GUARD = auto()
    WRITE = auto()
    SETTING = auto()


@dataclass(frozen=True)
class Decision:
    """A switch, with the first step and state that it changes. ``taken`` is empty if that step stays disabled."""

    kind: Kind
    switch: Switch
    step: Step
    state: State
    taken: tuple[TraceStep, ...] = ()
    effects: tuple[Effect, Effect] | None = None
    """What the step does, and what it would do with the switch."""
    timer: RuleTimer | None = None

    def resembles(self, other: "Decision") -> bool:
        is_same_step = self.kind is other.kind and self.switch.method == other.switch.method
        return is_same_step or self.switch.site is other.switch.site

    @property
    def holds_back(self) -> bool:
        """Whether the step would send no less with the switch."""
        return self.effects is not None and {*self.effects[0].sent} <= {*self.effects[1].sent}


class Decisions:
    def __init__(self, interpreter: SwitchedInterpreter, goal: Goal, loop: Sequence[TraceStep]) -> None:
        self._interpreter = interpreter
        self._goal = goal
        self._loop = loop

    def in_loop(self) -> list[Decision]:
        return [*self.made_in(self._loop), *_joined(self._guards())]

    def made_in(self, steps: Sequence[TraceStep]) -> list[Decision]:
        own = (step for step in steps[-MAX_STEPS:] if is_scheduled(step.rule) and step.rule.timing is not Pace.TICK)
        return _joined(decision for step in own for decision in self._of_step(step))

    def _of_step(self, step: TraceStep) -> Iterator[Decision]:
        effect, visits = self._interpreter.attempt(step.before, step.step)
        actors = frozenset([actor_of(step.rule, step.step)])
        for site, value, _ in dict.fromkeys(reversed(visits)):  # the last decision is the most specific
            if effect is None or _is_dispatch(site):
                continue
            switch = Switch(site, value, step.rule.method, actors)
            other = self._interpreter.attempt(step.before, step.step, switch).effect
            if other == effect:
                continue
            if other is None:  # that a step is taken at all is news only if progress is undone
                if self._goal.comes_and_goes:
                    yield Decision(Kind.DISTURBANCE, switch, step.step, step.before, (step,))
            elif site.kind is not SiteKind.RESTART:
                yield Decision(self._kind_of(site, step), switch, step.step, step.before, (step,), (effect, other))
            elif timer := self._starved_timer(effect, other):
                yield Decision(Kind.RESTART, switch, step.step, step.before, (step,), (effect, other), timer)

    def _kind_of(self, site: Site, step: TraceStep) -> Kind:
        if self._is_setting(site):
            return Kind.SETTING
        if self._goal.is_undone_by(step):
            return Kind.SETBACK
        if site.kind is SiteKind.WRITE:
            return Kind.WRITE
        return Kind.BRANCH if step.changes or step.sent else Kind.IDLE_STEP

    def _is_setting(self, site: Site) -> bool:
        return isinstance(site.node, ast.Attribute) and site.node.attr in self._interpreter.model.parameters

    def _starved_timer(self, restarted: Effect, unrestarted: Effect) -> RuleTimer | None:
        """Return the timer in which two effects differ, if it never expires in the loop."""
        clocked = self._interpreter.clocked
        assert clocked is not None
        expiring = {clocked.clock.timer_of(step.rule, step.step.arguments) for step in self._loop}
        fresh = clocked.moment(restarted.state)
        old = clocked.moment(unrestarted.state)
        timers = (timer for timer in clocked.clock.timers.values() if fresh.waited(timer) < old.waited(timer))
        return next((timer for timer in timers if timer not in expiring), None)

    def _guards(self) -> Iterator[Decision]:
        """Yield the conditions that disable a step throughout the loop."""
        attempt = self._interpreter.attempt
        first, *later = self._goal.loop[:MAX_STEPS]
        rules = (rule for rule in self._interpreter.model.rules if is_scheduled(rule) and rule.name == rule.method)
        for rule in rules:
            for step in self._interpreter.steps(first, [rule]):
                effect, visits = attempt(first, step)
                for site, value, _ in dict.fromkeys(reversed(visits)) if effect is None else ():
                    switch = Switch(site, value, rule.method, frozenset([actor_of(rule, step)]))
                    enables = not _is_dispatch(site) and attempt(first, step, switch).effect
                    if enables and not any(attempt(state, step).effect for state in later):
                        yield Decision(Kind.SETTING if self._is_setting(site) else Kind.GUARD, switch, step, first)


def _joined(decisions: Iterable[Decision]) -> list[Decision]:
    """Join the decisions of several parties and steps that one change of the code would reverse."""
    groups: dict[object, Decision] = {}
    for decision in decisions:
        key = decision.switch[:3], decision.kind, bool(decision.taken)
        if first := groups.get(key):
            switch = first.switch._replace(actors=first.switch.actors | decision.switch.actors)
            decision = replace(first, switch=switch, taken=first.taken + decision.taken)
        groups[key] = decision
    return list(groups.values())


def _is_dispatch(site: Site) -> bool:
    """Return whether a condition only tells kinds of messages, or parties, apart."""
    match site.node:
        case ast.Compare(ops=[ast.Eq() | ast.NotEq() | ast.Is() | ast.IsNot() | ast.In() | ast.NotIn()]):
            return "self." not in text_of(site.node)
        case ast.Call(func=ast.Name("isinstance")):
            return True
    return False
