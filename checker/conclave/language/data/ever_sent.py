"""Monotonic links, which lose, duplicate and reorder without bound: one bit per message records if it was sent.

Deliveries are optional, so they are ignored in deciding whether a state is quiescent or terminal.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import chain, combinations
from typing import Any

from conclave.language.data.types import MapType, Plain


@dataclass(frozen=True)
class SentSetType(MapType):
    """The set of messages of type ``domain`` that were ever sent, as a tuple.

    Messages are sorted by their packed form, like those of other links in step labels.
    """

    @cached_property
    def keys(self) -> tuple[Plain, ...]:
        return tuple(sorted(self.domain.values(), key=self.domain.pack))

    def with_message(self, sent: Plain, message: Plain) -> Plain:
        return tuple(key for key in self.keys if key in sent or key == message)

    first = ()

    def contains(self, value: Plain) -> bool:
        return isinstance(value, tuple) and value == tuple(key for key in self.keys if key in value)

    def values(self) -> Iterator[Plain]:
        return chain.from_iterable(combinations(self.keys, count) for count in range(len(self.keys) + 1))

    def split(self, value: Plain) -> tuple[Any, ...]:
        return tuple(int(key in value) for key in self.keys)

    def join(self, leaves: Sequence[Any]) -> Plain:
        return tuple(key for key, leaf in zip(self.keys, leaves, strict=True) if leaf)

    def show(self, value: Plain) -> str:
        return "{" + ", ".join(self.domain.show(message) for message in value) + "}"

    def __str__(self) -> str:
        return f"messages of {self.domain}"
