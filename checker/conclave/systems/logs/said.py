"""What was said over links that lose, double and reorder messages without bound: it may arrive at any later time.

So nothing that one node does takes a message away from another, and a search never has to come back to the order in
which nodes went on. Messages are found by the fields that an event tells, however many there are.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Mapping
from itertools import islice
from typing import Any

from conclave.language.model import State
from conclave.language.network import Order
from conclave.language.types import Plain, RecordType
from conclave.runs.interpreter import Message
from conclave.systems.logs.event import Event
from conclave.systems.logs.told_steps import ToldSteps

MOST = 100_000
"""So many messages are remembered; an older one counts as lost."""

MOST_RECENT = 100

Key = tuple[Any, ...]


class Said:
    """All that was said, in order, and an index of it."""

    def __init__(self, told: ToldSteps) -> None:
        self.told = told
        model = told.model
        self.networks = {
            name: links
            for name, links in model.networks.items()
            if links.order is Order.ANY and not links.forgets_nothing
        }
        self.places = {name: list(model.variables).index(name) for name in self.networks}
        self._order: deque[Message] = deque()
        self._known: dict[Message, None] = {}
        self._index: dict[tuple[str, ...], dict[Key, dict[Message, None]]] = {}
        self._forgotten = 0

    def __len__(self) -> int:
        return self._forgotten + len(self._order)

    def add(self, message: Message) -> None:
        """Something is said. What was said before, and is again, is one message."""
        if message.vanished or message.network not in self.networks or message in self._known:
            return
        self._known[message] = None
        self._order.append(message)
        for fields, index in self._index.items():
            index.setdefault(self._key(message, fields), {})[message] = None

    def cut(self, count: int) -> None:
        """A search comes back to where only so much had been said."""
        while len(self) > count:
            self._drop(self._order.pop())

    def forget(self) -> None:
        """The oldest messages are lost, if there are too many."""
        while len(self._order) > MOST:
            self._drop(self._order.popleft())
            self._forgotten += 1

    def _drop(self, message: Message) -> None:
        del self._known[message]
        for fields, index in self._index.items():
            del index[self._key(message, fields)][message]

    def to(self, node: Plain) -> list[Message]:
        """The latest messages to a node."""
        return [message for message in islice(reversed(self._order), MOST_RECENT) if message.target == node][::-1]

    def about(self, event: Event) -> Iterator[Message]:
        """The messages that an event may speak of, the latest first."""
        if not self.told.may_take_message(event):
            return
        known = event.message if isinstance(event.message, Mapping) else {}
        fields = tuple(name for name, value in known.items() if not isinstance(value, Mapping | list))
        if fields not in self._index:
            index: dict[Key, dict[Message, None]] = {}
            for message in self._order:
                index.setdefault(self._key(message, fields), {})[message] = None
            self._index[fields] = index
        key = (self.told.names.nodes[event.node], *(self._wanted(name, known[name]) for name in fields))
        for message in list(islice(reversed(self._index[fields].get(key, {})), MOST_RECENT)):
            if self.told.is_message(event, message.source, self.networks[message.network].carries, message.content):
                yield message

    def _wanted(self, name: str, value: Any) -> str:
        """What an event tells of a field, as the index has it: members by their numbers in the model."""
        names = self.told.names
        carried: list[Any] = [links.carries for links in self.networks.values() if _is_record(links.carries)]
        types = (dict(of.fields).get(name) for of in carried)
        is_member = any(of == names.type or getattr(of, "of", None) == names.type for of in types)
        return _text(names.nodes.get(value, value) if is_member else value)

    def _key(self, message: Message, fields: tuple[str, ...]) -> Key:
        of: Any = self.networks[message.network].carries
        parts = dict(zip(of.names, message.content, strict=True)) if _is_record(of) else {}
        return (message.target, *(_text(parts.get(name)) for name in fields))

    def arriving(self, state: State, message: Message) -> State:
        """The state in which a message is the only one on its way."""
        links = self.networks[message.network].node
        table = tuple(
            tuple(
                (message.content,) if (source, target) == (message.source, message.target) else () for target in links
            )
            for source in links
        )
        place = self.places[message.network]
        return (*state[:place], table, *state[place + 1 :])

    def silent(self, state: State) -> State:
        """The state with nothing on its way: what was said is remembered here."""
        for name, place in self.places.items():
            size = len(list(self.networks[name].node))
            state = (*state[:place], (((),) * size,) * size, *state[place + 1 :])
        return state


def _is_record(of: Any) -> bool:
    return isinstance(of, RecordType)


def _text(value: Plain) -> str:
    """A value as it can be looked up; logs know members of enums by name."""
    return str(getattr(value, "name", value))
