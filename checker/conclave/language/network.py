"""Links between nodes: who may send what to whom, in which order it arrives, and what the links do wrong."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from enum import Enum
from functools import cached_property
from itertools import permutations
from types import FunctionType
from typing import TYPE_CHECKING, Any, Generic, TypeVar

from conclave.base.errors import ModelMistake
from conclave.language import types
from conclave.language.counters import counters_in
from conclave.language.domains import Bound, Domain, Of, Optional, Range, declared, listed, packable
from conclave.language.ever_sent import SaidType
from conclave.language.expressions import Expression, evaluate
from conclave.language.names_read import is_mentioned, names_in
from conclave.language.params import UNLIMITED
from conclave.language.party import together
from conclave.language.sizes import Size, declarations, room_of

K = TypeVar("K")
T = TypeVar("T")


class Order(Enum):
    """The order in which the messages of one link arrive."""

    FIFO = "fifo"
    ANY = "any"


FIFO = Order.FIFO
"""Messages of one link arrive in the order in which they were sent."""
ANY = Order.ANY
"""Messages of one link overtake each other."""


class _Unsaid(int):
    """A default that can be told from the same number when an author writes it."""


_TO_BE_FOUND = _Unsaid(1)
"""The capacity of the first search, if the author gives none."""

NO_FAULTS = {"order": FIFO, "losses": 0, "duplicates": 0}
"""The arguments of a network that say what it does wrong, and their defaults."""

SHARES_FAULTS = "__shares_faults__"
"""Marks a class whose parameters of these names apply to networks that name no faults."""

MOST_SAID = 1000
"""The most different messages on a link that forgets nothing: each is a step of its own."""


@dataclass(frozen=True)
class Links:
    """What a network is once the parameters are known. ``losses`` and ``duplicates`` may be ``UNLIMITED``."""

    node: types.Type
    carries: types.Type
    order: Order
    capacity: int
    losses: int
    duplicates: int
    groups: tuple[types.Type, ...] = ()
    """Links are between those of different types; none: from everybody to everybody."""
    bound: Size | None = field(default=None, compare=False, repr=False)
    """Which size of the model ``capacity`` is."""

    @property
    def is_open(self) -> bool:
        """Whether the author has left the capacity out: then no link is too full to duplicate a message."""
        return self.bound is not None and self.bound.is_open

    def has(self, source: types.Plain, target: types.Plain) -> bool:
        """Whether there is a link from one to the other."""
        return not self.groups or any(source in one and target in other for one, other in permutations(self.groups, 2))

    def leaves_out(self, party: types.Plain) -> bool:
        """Whether a party has nothing to do with this network. Who is no number is taken for a mistake."""
        is_number = isinstance(self.node, types.IntType) and isinstance(party, int) and not isinstance(party, bool)
        return is_number and party not in self.node

    def no_link(self, name: str) -> str:
        """What is wrong where somebody sends over a link that does not exist."""
        return f"there is no such link: {name} only has links between {' and '.join(map(str, self.groups))}"

    @property
    def forgets_nothing(self) -> bool:
        """Whether what was said once may arrive at any later time, any number of times, or never.

        Not so of endless numbers: low ones would stay for ever, and hold the others back.
        """
        return self.order is ANY and self.losses == self.duplicates == UNLIMITED and not counters_in(self.carries)

    @cached_property
    def link(self) -> types.Type:
        """What is on its way from one node to another."""
        if self.forgets_nothing:
            return SaidType(self.carries, types.BoolType())
        if self.order is FIFO:
            return types.FifoType(self.carries, self.capacity, self.bound)
        return types.BagType(self.carries, self.capacity, self.bound)

    @cached_property
    def type(self) -> types.MapType:
        """A link for each pair of nodes, by source, then target."""
        return types.MapType(self.node, types.MapType(self.node, self.link))


class Network(Domain["Network[K, T]"], Generic[K, T]):
    """A link from every node to every node, for messages of type ``carries``; ``None`` if they have no content.

    ``Network(Node, store, ...)`` has links from every node to the ``store`` and back, and none among nodes.

    ``send(source, target, message)`` puts a message on its way; one ``@receive`` instance takes it off
    again. A link holds as many messages as it has to; if a ``capacity`` is given, a message more is a model error,
    and a full link duplicates nothing. At most ``losses`` messages get lost and ``duplicates``
    are delivered twice over a whole run (``UNLIMITED``: any number); both are steps of the environment.
    In an ``Election`` whose networks name no faults, they have those of the election's parameters.
    On a FIFO link it is the next message that gets lost or doubled. In a model that says who is alive
    (``is_alive``), a message to a node that is down vanishes.

    With ``order=ANY`` and both ``UNLIMITED``, what was sent once may arrive at any later time, any number of times, or
    never. So all that is kept of a link is which messages were sent: it is never full, and there are no steps in which
    it loses or doubles one.
    """

    def __init__(
        self,
        node: Of[K],
        *others: Of[K],
        carries: Of[T] | None,
        order: Order = FIFO,
        capacity: Bound | None = _TO_BE_FOUND,
        losses: Bound = 0,
        duplicates: Bound = 0,
    ) -> None:
        self.ends = tuple(listed(of, "the nodes of a Network") for of in (node, *others))
        self.carries = declared(Optional(Range(1)) if carries is None else carries)
        self.order = order
        self.capacity = None if capacity is _TO_BE_FOUND else capacity
        self.losses = losses
        self.duplicates = duplicates
        self.initial = None

    def links(self, known: Mapping[str, Any], model: Any) -> Links:
        """The network once the parameters are known; raises ``ModelMistake`` for bounds that make no sense."""
        ends = tuple(of.resolve(known, model) for of in self.ends)
        node = together(ends) if len(ends) > 1 else ends[0]
        if not node.is_scalar:
            raise ModelMistake(f"the nodes of a Network are {node}", "use a Range or an Enum")
        order = self._fault("order", known, model)
        if not isinstance(order, Order):
            raise ModelMistake(f"order={order!r}", "write order=FIFO or order=ANY")
        carries = packable(self.carries.resolve(known, model), in_bag=order is ANY)
        numbers = []
        for name in ("capacity", "losses", "duplicates"):
            if name == "capacity":
                number = _TO_BE_FOUND if self.capacity is None else evaluate(self.capacity, known, model)
            else:
                number = self._fault(name, known, model)
            least = 1 if name == "capacity" else UNLIMITED
            if not isinstance(number, int) or isinstance(number, bool) or number < least:
                raise ModelMistake(
                    f"{name}={number!r} of a Network", f"give a whole number of at least {max(least, 0)}"
                )
            numbers.append(number)
        capacity, losses, duplicates = numbers
        links = Links(node, carries, order, capacity, losses, duplicates, ends if len(ends) > 1 else ())
        if not links.forgets_nothing:
            size, room = room_of(
                model, self, "capacity", None if self.capacity is None else links.capacity, int(_TO_BE_FOUND)
            )
            links = replace(links, capacity=room, bound=size)
        if links.forgets_nothing and carries.size > MOST_SAID:
            raise ModelMistake(
                f"{carries.size} different messages on a network that loses, duplicates and reorders without bound; "
                f"at most {MOST_SAID} are possible",
                "carry less in each message, or give duplicates= a number",
            )
        return links

    def resolve(self, known: Mapping[str, Any], model: Any) -> types.Type:
        return self.links(known, model).type

    @property
    def names_faults(self) -> bool:
        """Whether the author says anything of order, losses or duplicates, even that there are none."""
        return any(name in self.keywords or getattr(self, name) is not none for name, none in NO_FAULTS.items())

    def _fault(self, name: str, known: Mapping[str, Any], model: Any) -> Any:
        """An argument about faults; the parameter of an election, if nothing else in the model gives it a meaning."""
        value, none = known.get(name), NO_FAULTS[name]
        if type(value) is type(none) and value != none and not self.names_faults and _is_shared(type(model), name):
            return value
        return evaluate(getattr(self, name), known, model)

    if TYPE_CHECKING:

        def send(self, source: K, target: K, message: T) -> None:
            """Put ``message`` on its way."""

        def between(self, source: K, target: K) -> list[T]:
            """The messages on their way from ``source`` to ``target``, the next one first."""

        def count(self, source: K, target: K) -> int:
            """How many messages are on their way from ``source`` to ``target``."""

        def drop(self, source: K, target: K) -> None:
            """Lose everything on its way from ``source`` to ``target``."""


def _is_shared(model: type, name: str) -> bool:
    """Whether a parameter is left to the networks: none of them names a fault, and nothing else reads it."""
    parts = [one for _, one in declarations(model)]
    if not hasattr(model, SHARES_FAULTS) or any(isinstance(one, Network) and one.names_faults for one in parts):
        return False
    return not is_mentioned(model, name) and not any(_reads(said, name) for one in parts for said in vars(one).values())


def _reads(argument: Any, name: str) -> bool:
    if isinstance(argument, Expression):
        return name in re.findall(r"\w+", argument.text)
    return isinstance(argument, FunctionType) and name in names_in(argument.__code__)
