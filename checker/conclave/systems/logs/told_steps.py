"""Which steps of a model are what a line tells, in some state; and if none is, why not."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from itertools import chain
from math import inf
from typing import Any

from conclave.language.bound_rules import Action, Rule
from conclave.language.model import Model, State
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.language.types import MapType, Plain
from conclave.runs.interpreter import Interpreter, Message, StepOutcome
from conclave.systems.logs.event import HEARD, SEEN, UNTOLD, Event
from conclave.systems.logs.fits import Names

MOST_TOLD = 4


@dataclass(frozen=True)
class Obstacle:
    """Why a line cannot be explained where a run has come to.

    waits: nothing contradicts the line, but the message that it speaks of was never sent. is_earlier: the node is not
    in the state that the line begins with, so that something may have happened of which nothing tells.
    """

    reason: str
    waits: bool = False
    is_earlier: bool = False


@dataclass(frozen=True)
class Stuck:
    """An event that nothing explains where the run that explains most has come to.

    possible: what the node could do there by the model. since: when the last line was that is explained of this node.
    """

    event: Event
    obstacle: Obstacle
    possible: list[str]
    since: float = -inf


class ToldSteps:
    """Finds steps for the events of logs."""

    def __init__(self, model: Model, names: Names) -> None:
        self.model, self.names = model, names
        self.interpreter = Interpreter(model)
        self.rules = {rule.name: rule for rule in model.rules}
        self.tried = 0
        """How many steps have been tried so far."""
        bases = [base for base in type(model).__mro__ if base.__module__.startswith("conclave.language.")]
        self.environment = {name for base in bases for name in vars(base)}
        """Variables and rules that do not belong to the algorithm. A log has to name such a step."""
        algorithm = {name for base in type(model).__mro__ if base not in bases for name in vars(base)}
        self._to_be_named = self.environment - (algorithm - {"crash", "restart"})
        """The same without the rules of the algorithm that only share a name with one of the environment."""
        own = [rule for rule in model.rules if rule.network is None]
        self.own = list(self.interpreter.steps(model.dump(), own))
        """All steps that take no message, possible or not."""
        self._own_of: dict[Plain | None, list[Step]] = {}
        for step in self.own:
            self._own_of.setdefault(self.actor(step), []).append(step)
        self._under: dict[tuple[tuple[str, Any], ...], Interpreter] = {}
        self._receipts = [rule for rule in model.rules if rule.kind is RuleKind.RECEIVE or rule.action is Action.LOSE]

    def perform(self, state: State, step: Step, event: Event | None = None) -> StepOutcome | None:
        """What becomes of a step; None where it is not possible. event: what tells of it, if anything does."""
        self.tried += 1
        of = self.interpreter if event is None or not event.under else self._interpreter(event.under)
        return of.perform(state, step)

    def _interpreter(self, under: Mapping[str, Any]) -> Interpreter:
        """The steps of nodes that have other parameters."""
        key = tuple(sorted(under.items()))
        if key not in self._under:
            kind: Any = type(self.model)
            self._under[key] = Interpreter(kind(**{**self.model.parameters, **under}))
        return self._under[key]

    def actor(self, step: Step) -> Plain | None:
        """Whose step it is."""
        rule = self.rules[step.rule]
        return None if rule.actor is None else step.arguments[rule.actor].value

    def given(self, state: State, event: Event) -> State:
        """The state with what the model leaves out, and the log tells."""
        if not event.given:
            return state
        changed = dict(zip(self.model.variables, state, strict=True))
        for name, value in event.given.items():
            of: Any = self.model.variables[name]
            place = of.keys.index(self.names.nodes[event.node])
            plain = self.names.plain(of.of, value)
            changed[name] = (*changed[name][:place], plain, *changed[name][place + 1 :])
        return tuple(changed.values())

    def of(self, state: State, event: Event) -> Iterator[StepOutcome]:
        """What becomes of every step that is what the event tells."""
        if self.differences(state, event, event.had):
            return
        for step in self.steps(state, event):
            outcome = self.perform(state, step, event)
            if outcome is not None and outcome.state is not None and not self._wrong(outcome, event):
                yield outcome

    def _wrong(self, outcome: StepOutcome, event: Event) -> list[str]:
        """What is otherwise after a step than an event tells, in words."""
        assert outcome.state is not None
        wrong = [f"has {one}" for one in self.differences(outcome.state, event, event.has)]
        if event.sent is not UNTOLD and not any(
            self.names.fits(self.model.networks[one.network].carries, one.content, event.sent) for one in outcome.sent
        ):
            wrong.append(f"does not send {_words(event.sent)}")
        return wrong

    def steps(self, state: State, event: Event) -> list[Step]:
        """The steps that agree with an event in who takes them, and in rule and message."""
        return [
            step
            for step in self._of_node(state, event)
            if self._is_rule(self.rules[step.rule], event) and self._is_about(step, event)
        ]

    def _of_node(self, state: State, event: Event) -> Iterator[Step]:
        """The steps of the node of an event."""
        node = self.names.nodes[event.node]
        receipts = self.interpreter.steps(state, self._receipts) if self.may_take_message(event) else ()
        return chain(self._own_of.get(node, ()), (step for step in receipts if self.actor(step) == node))

    def by(self, state: State, node: Plain) -> Iterator[StepOutcome]:
        """What becomes of every step of the algorithm that a node may take."""
        receipts = self.interpreter.steps(state, self._receipts)
        for step in chain(self._own_of.get(node, ()), (step for step in receipts if self.actor(step) == node)):
            if self.rules[step.rule].action is Action.METHOD and step.rule not in self.environment:
                outcome = self.perform(state, step)
                if outcome is not None and outcome.state is not None:
                    yield outcome

    def supposed(self, event: Event, networks: Iterable[str]) -> Iterator[Message]:
        """The message of an event, where no line can tell that it was sent."""
        names = self.names.nodes
        for name in networks:
            carries: Any = self.model.networks[name].carries
            try:
                content = self.names.plain(carries, event.message)
            except (ValueError, KeyError):
                continue
            yield Message(name, names[event.sender], names[event.node], content)

    def _is_rule(self, rule: Rule, event: Event) -> bool:
        if event.step is not None:
            return event.step == rule.name
        if rule.action is not Action.METHOD or rule.name in self._to_be_named:
            return False
        return (
            self.may_take_message(event)
            if rule.network is not None
            else event.message in (None, UNTOLD) and event.sender is None
        )

    def _is_about(self, step: Step, event: Event) -> bool:
        if self.rules[step.rule].network is None:
            return True
        source, message = step.arguments[1:3]
        return self.is_message(event, source.value, message.type, message.value)

    def may_take_message(self, event: Event) -> bool:
        """Whether the event may be the receipt of a message."""
        if event.message is None or event.step == SEEN:
            return False
        return event.step in (None, HEARD) or self.rules[event.step].network is not None

    def is_message(self, event: Event, source: Plain, carries: Any, content: Plain) -> bool:
        """Whether the message is one that the event may speak of."""
        if not self.may_take_message(event) or (event.sender is not None and self.names.nodes[event.sender] != source):
            return False
        return event.message is UNTOLD or self.names.fits(carries, content, event.message)

    def differences(self, state: State, event: Event, told: Mapping[str, Any]) -> list[str]:
        """What the model has otherwise than a log tells, in words."""
        if not told:
            return []
        found = []
        self.model.load(state)
        node = self.names.nodes[event.node]
        for name, value in told.items():
            of = self.model.variables.get(name)
            if of is None:
                answer = getattr(self.model, name)(node)
                if not self.names.is_answer(answer, value):
                    found.append(f"{name}({event.node}) = {answer}, not {_words(value)}")
                continue
            place, held = name, self.model._state[name]
            if isinstance(of, MapType) and of.domain == self.names.type:
                place, held, of = f"{name}[{event.node}]", held[of.keys.index(node)], of.of
            if not self.names.fits(of, held, value):
                found.append(f"{place} = {self.shown(of, held)}, not {_words(value)}")
        return found

    def shown(self, of: Any, value: Plain) -> str:
        """A value as logs would tell it."""
        is_node = of == self.names.type or getattr(of, "of", None) == self.names.type
        return self.names.told(value) if is_node and of.is_scalar and value is not None else str(of.show(value))

    def obstacle(self, state: State, event: Event) -> Obstacle:
        """Why no step is what the event tells."""
        state = self.given(state, event)
        told = event.had | event.has if event.step in (SEEN, HEARD) else event.had
        if wrong := self.differences(state, event, told):
            return Obstacle(f"before this, the model has {' and '.join(wrong)}", is_earlier=True)
        steps = [] if event.step in (SEEN, HEARD) else self.steps(state, event)
        if not steps:
            return Obstacle(
                "no such message was sent, or it was lost" if self.may_take_message(event) else "there is no such step",
                True,
            )
        reasons, impossible = [], []
        for step in steps:
            outcome = self.perform(state, step, event)
            if outcome is None:
                impossible.append(f"{self.told(step)} is not possible here")
            elif outcome.state is None:
                reasons.append(f"{self.told(step)} goes wrong: {outcome.fault}")
            else:
                reasons.append(f"with {self.told(step)}, the model {' and '.join(self._wrong(outcome, event))}")
        return Obstacle("; ".join((reasons or impossible)[:MOST_TOLD]), is_earlier=not reasons)

    def possible(self, state: State, event: Event) -> list[str]:
        """What the node of an event could do instead."""
        steps = self._of_node(state, replace(event, message=UNTOLD))
        own = [step for step in steps if self.rules[step.rule].kind is not RuleKind.FAULT]
        return [self.told(step) for step in own if self.perform(state, step) is not None]

    def told(self, step: Step) -> str:
        """A step in words, with the names that logs use."""
        parts = (f"{one.name}={self.shown(one.type, one.value)}" for one in step.arguments)
        return f"{step.rule}({', '.join(parts)})"


def _words(told: Any) -> str:
    if isinstance(told, Mapping):
        return f"({', '.join(f'{name}={_words(value)}' for name, value in told.items())})"
    return "none" if told is None else str(told).lower() if isinstance(told, bool) else str(told)
