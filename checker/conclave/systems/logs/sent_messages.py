"""The set of sent messages, for networks with unbounded loss, duplication and reordering.

Such a message may arrive at any later time. No step takes a message away from another node, so the search never has to
backtrack over the interleaving. Messages are indexed by the fields that events mention.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import islice
from typing import Any

from conclave.language.data.types import Plain, RecordType
from conclave.language.model import State
from conclave.language.network import Order
from conclave.semantics.interpreter.interpreter import Message
from conclave.systems.logs.event import Event
from conclave.systems.logs.hidden_steps import MatchedStep
from conclave.systems.logs.step_matcher import StepMatcher

MAX_CANDIDATES = 100
"""A lookup considers only this many of the latest messages."""

Key = tuple[Any, ...]


class SentMessages:
    """All sent messages in order, with indexes by field values."""

    def __init__(self, matcher: StepMatcher) -> None:
        self.matcher = matcher
        model = matcher.model
        unordered = {name: links for name, links in model.networks.items() if links.order is Order.ANY}
        self.networks = {name: links for name, links in unordered.items() if not links.is_monotonic}
        self._positions = {name: list(model.variables).index(name) for name in self.networks}

        self._sent: dict[Message, None] = {}
        self._index: dict[tuple[str, ...], dict[Key, dict[Message, None]]] = {}

    def __len__(self) -> int:
        return len(self._sent)

    def add(self, message: Message) -> None:
        """Record a message, unless it was lost at once or has been sent before."""
        if message.vanished or message.network not in self.networks or message in self._sent:
            return
        self._sent[message] = None
        for fields, index in self._index.items():
            index.setdefault(self._key(message, fields), {})[message] = None

    def truncate(self, count: int) -> None:
        """Backtrack to the point at which ``count`` messages had been sent."""
        while len(self) > count:
            message, _ = self._sent.popitem()
            for fields, index in self._index.items():
                del index[self._key(message, fields)][message]

    def recent_to(self, node: Plain) -> list[Message]:
        return [message for message in islice(reversed(self._sent), MAX_CANDIDATES) if message.target == node][::-1]

    def matching(self, event: Event) -> Iterator[Message]:
        """Yield the messages that ``event`` may have received, latest first."""
        if not self.matcher.may_receive(event):
            return

        logged = event.message if isinstance(event.message, Mapping) else {}
        fields = tuple(name for name, value in logged.items() if not isinstance(value, Mapping | list))

        # An index is built when an event first mentions this combination of fields; ``add`` keeps it up to date.
        if fields not in self._index:
            index: dict[Key, dict[Message, None]] = {}
            for message in self._sent:
                index.setdefault(self._key(message, fields), {})[message] = None
            self._index[fields] = index

        # The candidates are copied, because the search adds and removes messages while this generator waits.
        key = (self.matcher.names.nodes[event.node], *(self._index_value(name, logged[name]) for name in fields))
        for message in list(islice(reversed(self._index[fields].get(key, {})), MAX_CANDIDATES)):
            if self.matcher.is_message(event, message.source, self.networks[message.network].carries, message.content):
                yield message

    def _index_value(self, name: str, value: Any) -> str:
        """Convert a logged field value to its form in the index, which has nodes by number."""
        names = self.matcher.names
        records = [links.carries for links in self.networks.values() if isinstance(links.carries, RecordType)]
        types = (dict(record.fields).get(name) for record in records)
        is_member = any(t == names.type or getattr(t, "element_type", None) == names.type for t in types)
        return _text(names.nodes.get(value, value) if is_member else value)

    def _key(self, message: Message, fields: tuple[str, ...]) -> Key:
        carries = self.networks[message.network].carries
        parts = dict(zip(carries.names, message.content, strict=True)) if isinstance(carries, RecordType) else {}
        return (message.target, *(_text(parts.get(name)) for name in fields))

    def with_only(self, state: State, *messages: Message) -> State:
        """Return ``state`` with exactly these messages in transit."""
        values = list(state)
        for name, position in self._positions.items():
            links: Any = self.networks[name]
            table: list[list[Plain]] = [[()] * links.node.size for _ in links.node]
            for message in (message for message in messages if message.network == name):
                row = table[links.node.index(message.source)]
                column = links.node.index(message.target)
                row[column] = links.link.canonical([*row[column], message.content])
            values[position] = tuple(map(tuple, table))
        return tuple(values)

    def with_messages_in_transit(self, moves: Sequence[MatchedStep]) -> list[MatchedStep]:
        """Keep each message in transit until its last receipt. One that never arrives is lost at once."""
        sent: dict[Message, int] = {}
        until: dict[tuple[int, Message], int] = {}  # (sending step, message) -> last receiving step
        for k, move in enumerate(moves):
            taken = self.matcher.received(move.outcome.step)
            if taken is not None and taken in sent:
                until[sent[taken], taken] = k
            sent |= dict.fromkeys(move.outcome.sent, k)

        result = []
        in_transit: dict[Message, int] = {}
        for k, move in enumerate(moves):
            taken = self.matcher.received(move.outcome.step)
            arriving = [] if taken is None or taken in in_transit else [taken]
            before = self.with_only(move.before, *in_transit, *arriving)

            in_transit = {message: last for message, last in in_transit.items() if last != k}
            in_transit |= {message: until[k, message] for message in move.outcome.sent if (k, message) in until}
            after = self.with_only(move.after, *in_transit)
            result.append(replace(move, before=before, outcome=replace(move.outcome, state=after)))
        return result


def _text(value: Plain) -> str:
    """Return a value's form in the index. Logs refer to enum members by name."""
    return str(getattr(value, "name", value))
