"""Hidden steps, which leave no line in a log: steps of the environment, and steps that only send messages.

They change no variable of the algorithm. A node whose log has ended may also have crashed.

Trying every hidden step before every event would be complete, but the search would branch at each line. So this module
offers only steps that may matter to the next event, and looks ahead in the logs to see which messages are still needed.
It can therefore miss an explanation, but not invent one: the interpreter takes each step.

Throughout, ``positions`` has for each log the index of its first event that is not yet matched.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from enum import Enum, auto
from functools import partial
from itertools import chain

from conclave.language.classes.bound_rules import RuleAction
from conclave.language.data.types import CounterType, RecordType
from conclave.language.model import State
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Step
from conclave.language.timers import bound_timers
from conclave.semantics.interpreter.interpreter import Message, StepOutcome
from conclave.systems.logs.event import Event, Logs
from conclave.systems.logs.step_matcher import StepMatcher

MAX_HIDDEN_SENDS = 2
"""The hidden sending steps before an event. With less, valid logs stay unexplained; the paths grow exponentially."""


class HiddenKind(Enum):
    """In the order in which the search tries them: an explanation without a fault is the more plausible."""

    SEND = auto()
    ENVIRONMENT = auto()


@dataclass(frozen=True)
class MatchedStep:
    """A step of the run being built. ``event`` is None if the step is not logged."""

    before: State
    outcome: StepOutcome
    event: Event | None
    is_missing: bool = False
    """Whether the step should have left a line."""

    @property
    def after(self) -> State:
        assert self.outcome.state is not None
        return self.outcome.state


HiddenPath = tuple[list[MatchedStep], State]
"""Hidden steps, and the state that they lead to."""


class HiddenSteps:
    def __init__(self, matcher: StepMatcher, logs: Logs) -> None:
        self.matcher = matcher
        self.logs = list(logs.nodes.values())

        model = matcher.model
        shared = matcher.environment | {timer.variable for timer in bound_timers(model)}
        shared |= {f"{name}_{fault}_left" for name in model.networks for fault in ("losses", "duplicates")}
        self.environment = frozenset(k for k, name in enumerate(model.variables) if name in shared)
        self.links = frozenset(k for k, name in enumerate(model.variables) if name in model.networks)
        """The indices in a state of the variables that hidden steps may change."""
        self.faults = {rule.name for rule in model.rules if rule.name in shared or rule.timing is Pace.TICK}
        self.faults -= {"crash", "restart"}
        """The rules of the environment that leave no line, with repairs and ticks."""

        named = {event.step for log in self.logs for event in log}
        self.silent_rules = {rule.name for rule in model.rules if rule.network is None} - named - shared
        """The rules that may leave no line if they only send messages."""
        self.duplications = [rule for rule in model.rules if rule.action is RuleAction.DUPLICATE]
        self.losses = [rule for rule in model.rules if rule.action is RuleAction.LOSE]

        self._last_use: dict[Message, int] = {}
        """For each message, the index of the last event that may receive it."""
        records = [links.carries for links in model.networks.values() if isinstance(links.carries, RecordType)]
        self._counters = {name for record in records for name, part in record.fields if isinstance(part, CounterType)}
        self._event_indexes = [self._index(log) for log in self.logs]

    def _index(self, log: Sequence[Event]) -> dict[object, dict[str, int]]:
        """Index the last event of each shape by a counter in its message, such as the term, or else by None.

        Without this, each message in transit would be compared with the whole log of its receiver.
        """
        index: dict[object, dict[str, int]] = {}
        for position, event in enumerate(log):
            logged = event.message.items() if isinstance(event.message, dict) else ()
            counters = ((name, value) for name, value in logged if name in self._counters and isinstance(value, int))
            key = next(counters, None)
            index.setdefault(key, {})[repr((event.step, event.sender, event.message))] = position
        return index

    def paths(
        self, start: HiddenPath, event: Event, positions: Sequence[int], kind: HiddenKind
    ) -> Iterator[HiddenPath]:
        """Yield hidden paths that may precede ``event``, shortest first, beginning with ``start`` itself."""
        yield start

        if kind is HiddenKind.SEND:
            steps = list(self._relevant_sends(event))
            max_length = MAX_HIDDEN_SENDS
        else:
            steps = list(self._relevant_faults(event, positions))
            max_length = 1

        visited = {start[1]}
        level = [start]
        for _ in range(max_length):
            next_level: list[HiddenPath] = []
            for moves, before in level:
                for step in steps:
                    move = self._take(before, step, self.environment | self.links)
                    if move and move.after not in visited:
                        visited.add(move.after)
                        next_level.append(([*moves, move], move.after))
                        yield next_level[-1]
            level = next_level

    def _relevant_sends(self, event: Event) -> Iterator[Step]:
        """Yield the silent steps that may send the message of ``event``."""
        for step in self.matcher.local_steps:
            is_silent = step.rule in self.silent_rules and step.rule not in self.faults and step.rule != "crash"
            if is_silent and self.matcher.may_receive(event) and self._may_concern(step, event):
                yield step

    def _relevant_faults(self, event: Event, positions: Sequence[int]) -> Iterator[Step]:
        """Yield the steps of the environment that may enable ``event``: at its node, global, or a crash."""
        names = self.matcher.names.nodes
        logs = zip(self.logs, positions, strict=True)
        ended = {names[log[-1].node] for log, position in logs if log and position == len(log)}
        has_message = isinstance(event.message, dict)
        for step in self.matcher.local_steps:
            actor = self.matcher.actor(step)
            is_near = actor == names[event.node] or (actor is None and not has_message)
            if (step.rule in self.faults and is_near) or (step.rule == "crash" and actor in ended):
                yield step

    def _may_concern(self, step: Step, event: Event) -> bool:
        """Return whether the event's node or its sender takes the step. A sender that is not logged may be any node."""
        names = self.matcher.names.nodes
        return event.sender is None or self.matcher.actor(step) in (names[event.node], names[event.sender])

    def missing(self, state: State, event: Event) -> Iterator[HiddenPath]:
        """Yield steps whose lines may be missing, of the event's node or of its sender."""
        receipts = [rule for rule in self.matcher.model.rules if rule.kind is RuleKind.RECEIVE]
        for step in chain(self.matcher.local_steps, self.matcher.interpreter.steps(state, receipts)):
            is_fault = step.rule in self.faults or step.rule in ("crash", "restart")
            if is_fault or self.matcher.actor(step) is None or not self._may_concern(step, event):
                continue
            outcome = self.matcher.perform(state, step)
            if outcome is not None and outcome.state is not None and outcome.state != state:
                yield [MatchedStep(state, outcome, None, is_missing=True)], outcome.state

    def send_ahead(self, state: State, event: Event, positions: Sequence[int]) -> HiddenPath:
        """Take the hidden sending steps of the event's node whose messages other nodes log later."""
        moves: list[MatchedStep] = []
        for step in self.matcher.local_steps:
            if step.rule in self.silent_rules and self.matcher.actor(step) == self.matcher.names.nodes[event.node]:
                move = self._take(state, step, self.links)
                if move and any(self._needs_copy(message, 0, state, positions) for message in move.outcome.sent):
                    moves.append(move)
                    state = move.after
        return moves, state

    def duplicate(self, state: State, event: Event, positions: Sequence[int]) -> HiddenPath:
        """Duplicate the message of ``event`` if the network allows it and a later event may receive it again."""
        moves: list[MatchedStep] = []
        if not self.duplications:
            return moves, state

        for step in list(self.matcher.interpreter.steps(state, self.duplications)):
            message = self._message(step)
            carries = self.matcher.model.networks[message.network].carries
            matches = message.target == self.matcher.names.nodes[event.node]
            matches = matches and self.matcher.is_message(event, message.source, carries, message.content)

            is_needed = matches and self._needs_copy(message, 1, state, positions)
            if is_needed and (move := self._take(state, step, self.environment | self.links)):
                moves.append(move)
                state = move.after
        return moves, state

    def _needs_copy(self, message: Message, copies: int, state: State, positions: Sequence[int]) -> bool:
        """Return whether exactly ``copies`` of a message are in transit, and a later event may receive it."""
        links = self.matcher.model.networks[message.network]
        table = dict(zip(self.matcher.model.variables, state, strict=True))[message.network]
        link = table[links.node.index(message.source)][links.node.index(message.target)]
        return sum(content == message.content for content in link) == copies and self.is_needed(message, positions)

    def _message(self, step: Step) -> Message:
        message = self.matcher.received(step)
        assert message is not None
        return message

    def repair(self, state: State) -> HiddenPath:
        """Let the environment recover: heal links and withdraw wrong suspicions."""
        taken: list[MatchedStep] = []
        for step in self.matcher.local_steps:
            rule = self.matcher.rules[step.rule]
            is_repair = rule.name in self.faults and rule.kind is RuleKind.RULE and rule.timing is not Pace.TICK
            if is_repair and (move := self._take(state, step, self.environment)):
                taken.append(move)
                state = move.after
        return taken, state

    def _take(self, state: State, step: Step, allowed: frozenset[int]) -> MatchedStep | None:
        """Return the step if it is enabled, changes the state, and changes only ``allowed`` variables."""
        outcome = self.matcher.perform(state, step)
        if outcome is None or outcome.state is None or outcome.state == state:
            return None
        changed = {k for k, (old, new) in enumerate(zip(state, outcome.state, strict=True)) if old != new}
        # A crash is exempt, because it also resets variables of the algorithm.
        if changed <= allowed or step.rule == "crash":
            return MatchedStep(state, outcome, None)
        return None

    def lose_unneeded(self, state: State, positions: Sequence[int]) -> HiddenPath:
        """Lose the messages that no later event may receive, as far as the network allows it."""
        taken: list[MatchedStep] = []
        while True:
            losses = self.matcher.interpreter.steps(state, self.losses)
            unneeded = (step for step in losses if not self.is_needed(self._message(step), positions))
            move = next(filter(None, (self._take(state, s, self.environment | self.links) for s in unneeded)), None)
            if move is None:
                return taken, state
            taken.append(move)
            state = move.after

    def is_needed(self, message: Message, positions: Sequence[int]) -> bool:
        """Return whether a later event may receive ``message``."""
        names = self.matcher.names.nodes
        k = next((k for k, log in enumerate(self.logs) if log and names[log[0].node] == message.target), None)
        if k is None or message.vanished:
            return False

        if message not in self._last_use:
            carries = self.matcher.model.networks[message.network].carries
            fields = zip(carries.names, message.content, strict=True) if isinstance(carries, RecordType) else ()
            keys = [None, *(item for item in fields if item[0] in self._counters)]
            indexes = [position for key in keys for position in self._event_indexes[k].get(key, {}).values()]
            receives = partial(self.matcher.is_message, source=message.source, carries=carries, content=message.content)
            self._last_use[message] = max((i for i in indexes if receives(self.logs[k][i])), default=-1)

        return self._last_use[message] >= positions[k]
