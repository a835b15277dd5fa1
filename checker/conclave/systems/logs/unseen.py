"""Steps that leave no line: what the environment does, and what only sends messages.

They change nothing that belongs to the algorithm. A node whose log has ended may have crashed, too.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from itertools import chain

from conclave.language.bound_rules import Action
from conclave.language.model import State
from conclave.language.rules import RuleKind, Timing
from conclave.language.steps import Step
from conclave.language.types import CounterType, RecordType
from conclave.runs.interpreter import Message, StepOutcome
from conclave.systems.logs.event import Event, Logs
from conclave.systems.logs.told_steps import ToldSteps

MOST = 2
"""The most messages that have to be sent unseen before a line; of errors of the environment, one is enough."""


@dataclass(frozen=True)
class Move:
    """A step of the run that is being made. event: what told of it; None where no line does."""

    before: State
    outcome: StepOutcome
    event: Event | None
    is_missing: bool = False
    """Whether the step should have left a line."""


Way = tuple[list[Move], State]
"""Unseen steps, and where they lead."""


class Unseen:
    """Finds unseen steps between the events of logs."""

    def __init__(self, told: ToldSteps, logs: Logs) -> None:
        self.told, self.logs = told, list(logs.nodes.values())
        model = told.model
        shared = told.environment | {timer.variable for timer in model._timers}
        shared |= {f"{name}_{fault}_left" for name in model.networks for fault in ("losses", "duplicates")}
        self.environment = frozenset(k for k, name in enumerate(model.variables) if name in shared)
        self.links = frozenset(k for k, name in enumerate(model.variables) if name in model.networks)
        self.faults = {rule.name for rule in model.rules if rule.name in shared or rule.timing is Timing.TICK}
        self.faults -= {"crash", "restart"}
        named = {event.step for log in self.logs for event in log}
        self.quiet = {rule.name for rule in model.rules if rule.network is None} - named - shared
        """The rules that may leave no line if they only send messages."""
        self.doubles = [rule for rule in model.rules if rule.action is Action.DUPLICATE]
        self.losses = [rule for rule in model.rules if rule.action is Action.LOSE]
        self._last: dict[Message, int] = {}
        """The last line that may speak of a message."""
        carried = [links.carries for links in model.networks.values()]
        self._counters = {
            name
            for of in carried
            if isinstance(of, RecordType)
            for name, part in of.fields
            if isinstance(part, CounterType)
        }
        self._places = [self._index(log) for log in self.logs]

    def _index(self, log: Sequence[Event]) -> dict[object, dict[str, int]]:
        """The last line of each kind, by a counter in its message, such as the term; by None if it tells none."""
        index: dict[object, dict[str, int]] = {}
        for place, event in enumerate(log):
            told = event.message.items() if isinstance(event.message, dict) else ()
            key = next(
                ((name, value) for name, value in told if name in self._counters and isinstance(value, int)), None
            )
            index.setdefault(key, {})[repr((event.step, event.sender, event.message))] = place
        return index

    def ways(self, start: Way, event: Event, at: Sequence[int], faults: bool) -> Iterator[Way]:
        """Unseen steps that may come before an event, the fewest first; none, to begin with.

        faults: whether steps of the environment are looked at, rather than those that send messages.
        """
        yield start
        known, level = {start[1]}, [start]
        for _ in range(1 if faults else MOST):
            further: list[Way] = []
            for moves, before in level:
                for step in self._steps(before, event, at, faults):
                    for more, after in self._take(before, step, self.environment | self.links):
                        if after not in known:
                            known.add(after)
                            further.append(([*moves, *more], after))
                            yield further[-1]
            level = further

    def _steps(self, state: State, event: Event, at: Sequence[int], faults: bool) -> Iterator[Step]:
        """The steps that may have to do with an event: of nobody, of its node, or of who sent the message."""
        names = self.told.names.nodes
        ended = {names[log[-1].node] for log, done in zip(self.logs, at, strict=True) if log and done == len(log)}
        node = names[event.node]
        about = {node, node if event.sender is None else names[event.sender]}
        for step in self.told.own:
            actor = self.told.actor(step)
            if step.rule == "crash":
                is_near = faults and actor in ended
            elif step.rule in self.faults:
                is_near = faults and (actor == node or (actor is None and not isinstance(event.message, dict)))
            else:
                is_near = not faults and step.rule in self.quiet and self.told.may_take_message(event)
                is_near = is_near and (event.sender is None or actor in about)
            if is_near:
                yield step

    def missing(self, state: State, event: Event) -> Iterator[Way]:
        """Steps whose lines may be missing: of the node that an event is about, or of who sent it something."""
        names = self.told.names.nodes
        receipts = [rule for rule in self.told.model.rules if rule.kind is RuleKind.RECEIVE]
        for step in chain(self.told.own, self.told.interpreter.steps(state, receipts)):
            actor = self.told.actor(step)
            is_near = event.sender is None or actor in (names[event.node], names[event.sender])
            if actor is None or not is_near or step.rule in self.faults or step.rule in ("crash", "restart"):
                continue
            outcome = self.told.perform(state, step)
            if outcome is not None and outcome.state is not None and outcome.state != state:
                yield [Move(state, outcome, None, is_missing=True)], outcome.state

    def speak(self, state: State, event: Event, at: Sequence[int]) -> Way:
        """What a node says unseen before it goes on, if later lines of others speak of it."""
        moves: list[Move] = []
        for step in self.told.own:
            if step.rule in self.quiet and self.told.actor(step) == self.told.names.nodes[event.node]:
                for more, after in self._take(state, step, self.links):
                    if any(self._is_asked_for(message, state, at) for message in more[0].outcome.sent):
                        moves, state = [*moves, *more], after
        return moves, state

    def _is_asked_for(self, message: Message, state: State, at: Sequence[int]) -> bool:
        """Whether a later line may speak of a message that is not on its way already."""
        links = self.told.model.networks[message.network]
        table = dict(zip(self.told.model.variables, state, strict=True))[message.network]
        is_there = message.content in table[links.node.index(message.source)][links.node.index(message.target)]
        return not is_there and self.is_wanted(message, at)

    def double(self, state: State, event: Event, at: Sequence[int]) -> Way:
        """The message of an event arrives twice, if the network may do so, and a line after it speaks of it again."""
        moves: list[Move] = []
        for step in list(self.told.interpreter.steps(state, self.doubles)) if self.doubles else ():
            message = self._message(step)
            carries = self.told.model.networks[message.network].carries
            is_its = message.target == self.told.names.nodes[event.node]
            is_its = is_its and self.told.is_message(event, message.source, carries, message.content)
            if is_its and self._is_single(message, state) and self.is_wanted(message, at):
                for more, after in self._take(state, step, self.environment | self.links):
                    moves, state = [*moves, *more], after
        return moves, state

    def _is_single(self, message: Message, state: State) -> bool:
        """Whether a message is on its way once only."""
        links = self.told.model.networks[message.network]
        table = dict(zip(self.told.model.variables, state, strict=True))[message.network]
        link = table[links.node.index(message.source)][links.node.index(message.target)]
        return bool(link.count(message.content) == 1)

    def _message(self, step: Step) -> Message:
        """The message that a link loses or doubles."""
        network = self.told.rules[step.rule].network
        assert network is not None
        target, source, content = (one.value for one in step.arguments)
        return Message(network, source, target, content)

    def settle(self, state: State) -> Way:
        """The environment mends what it can: links heal, and wrong suspicions are taken back."""
        made = []
        for step in self.told.own:
            rule = self.told.rules[step.rule]
            if rule.name in self.faults and rule.kind is RuleKind.RULE and rule.timing is not Timing.TICK:
                for moves, after in self._take(state, step, self.environment):
                    made += moves
                    state = after
        return made, state

    def _take(self, state: State, step: Step, allowed: frozenset[int]) -> Iterator[Way]:
        """The step, if it is possible and changes something, but only what is allowed."""
        outcome = self.told.perform(state, step)
        if outcome is None or outcome.state is None or outcome.state == state:
            return
        changed = {k for k, (old, new) in enumerate(zip(state, outcome.state, strict=True)) if old != new}
        if changed <= allowed or step.rule == "crash":
            yield [Move(state, outcome, None)], outcome.state

    def lose_unwanted(self, state: State, at: Sequence[int]) -> Way:
        """Messages get lost that no later line can speak of."""
        made: list[Move] = []
        while True:
            for step in self.told.interpreter.steps(state, self.losses):
                if not self.is_wanted(self._message(step), at):
                    ways = list(self._take(state, step, self.environment | self.links))
                    if ways:
                        made += ways[0][0]
                        state = ways[0][1]
                        break
            else:
                return made, state

    def is_wanted(self, message: Message, at: Sequence[int]) -> bool:
        """Whether a later line may speak of a message."""
        names = self.told.names.nodes
        k = next((k for k, log in enumerate(self.logs) if log and names[log[0].node] == message.target), None)
        if k is None or message.vanished:
            return False
        if message not in self._last:
            carries = self.told.model.networks[message.network].carries
            fields = zip(carries.names, message.content, strict=True) if isinstance(carries, RecordType) else ()
            keys = [None, *(one for one in fields if one[0] in self._counters)]
            places = [place for key in keys for place in self._places[k].get(key, {}).values()]
            is_about = partial(self.told.is_message, source=message.source, carries=carries, content=message.content)
            self._last[message] = max((place for place in places if is_about(self.logs[k][place])), default=-1)
        return self._last[message] >= at[k]
