"""``Party``: who takes part in a run and is no node, such as a lock service, a database or clients."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Self, overload

from conclave.base.errors import ModelMistake
from conclave.language.domains import Bound, Domain, declared
from conclave.language.expressions import evaluate
from conclave.language.params import UNLIMITED
from conclave.language.source_places import mistake_here
from conclave.language.types import IntType, Plain, Type


@dataclass(frozen=True)
class PartyType(IntType):
    """Numbers that have names."""

    names: tuple[str, ...]

    def show(self, value: Plain) -> str:
        return self.names[self.index(value)]

    def __str__(self) -> str:
        return " to ".join(dict.fromkeys((self.names[0], self.names[-1])))


class Parties(Domain[int]):
    """Several parties of one kind: a type, numbered after the nodes."""

    def __init__(self, title: str, count: Bound, crashes: Bound, restarts: Bound, actor: Any = None) -> None:
        self.title = title
        self.count = count
        self.crashes = crashes
        self.restarts = restarts
        self.actor = actor

    def resolve(self, known: Mapping[str, Any], model: Any) -> PartyType:
        start = _nodes(known, model)
        for other in model.declared_parties.values():
            count = number_of(other, "count", model)
            if other is self:
                names = (self.title,) if isinstance(self, OneParty) else [f"{self.title} {k}" for k in range(count)]
                return PartyType(start, start + count - 1, tuple(names))
            start += count
        raise ModelMistake(f"{self.title} is no party of this model", "declare it in the body of the class")

    def check_name(self, name: str) -> None:
        """Raise ``ModelMistake`` where a declaration under this name would be read as something else."""
        is_one = isinstance(self, OneParty)
        if name[:1].isupper() == is_one:
            given = name.lower() if is_one else name.capitalize()
            raise ModelMistake(
                f"{name} is {'one party' if is_one else 'a type'}, but its name says otherwise",
                f"names of types alone start with a capital letter: {given} = Party(...)",
                self.position,
            )


class OneParty(Parties):
    """A single party: a type with one value, which is what a rule sees in ``self.store``."""

    if TYPE_CHECKING:

        @overload
        def __get__(self, model: None, owner: object) -> Self: ...
        @overload
        def __get__(self, model: object, owner: object) -> int: ...
        def __get__(self, model: object, owner: object) -> Self | int: ...


@overload
def Party(name: str, *, crashes: Bound = 0, restarts: Bound = 0, actor: type | None = None) -> OneParty: ...
@overload
def Party(
    name: str, *, count: Bound, crashes: Bound = 0, restarts: Bound = 0, actor: type | None = None
) -> Parties: ...
def Party(
    name: str, *, count: Bound | None = None, crashes: Bound = 0, restarts: Bound = 0, actor: type | None = None
) -> Parties:
    """Declare an external process: ``store = Party("store")``, or several: ``Store = Party("store", count=3)``.

    Everybody is up all the time, unless ``crashes`` says how many crashes there may be in a run, and ``restarts`` how
    many of them are followed by a restart (``UNLIMITED``: any number). ``forget_party`` and ``wake_party`` say what a
    party loses and does then. In the body of an ``Actor``, ``actor`` is the class of the party's own code.
    """
    if not isinstance(name, str) or not name:
        raise mistake_here(f"{name!r} is no name of a party", 'write what reports are to call it: Party("store")')
    if count is None:
        return OneParty(name, 1, crashes, restarts, actor)
    return Parties(name, count, crashes, restarts, actor)


def _nodes(known: Mapping[str, Any], model: Any) -> int:
    """The first number that no node has."""
    node = getattr(type(model), "Node", None)
    of = None if node is None else declared(node).resolve(known, model)
    return of.most + 1 if isinstance(of, IntType) else 0


def number_of(party: Parties, name: str, model: Any) -> int:
    """How many there are (``count``), or how often they may crash or restart; raises ``ModelMistake`` for nonsense."""
    number = evaluate(getattr(party, name), model.parameters, model)
    least = 1 if name == "count" else UNLIMITED
    if not isinstance(number, int) or isinstance(number, bool) or number < least:
        raise ModelMistake(
            f"{name}={number!r} of the party {party.title}",
            f"give a whole number of at least {max(least, 0)}",
            party.position,
        )
    return number


def everybody(model: Any) -> IntType | None:
    """One type for all parties of a model; None where it has none."""
    of = [party.resolve(model.parameters, model) for party in model.declared_parties.values()]
    return together(of) if of else None


def together(ends: Sequence[Type]) -> PartyType:
    """One type for the ends of a network between parties of several types."""
    names: dict[int, str] = {}
    for of in ends:
        if not isinstance(of, IntType):
            raise ModelMistake(f"a Network between {of} and others", "use numbers for its nodes: Node = Range(3)")
        if any(number in names for number in of):
            raise ModelMistake(
                f"a Network between types that share {of.show(next(k for k in of if k in names))}",
                'name each type once; declare who is no node as a party: Client = Party("client", count=3)',
            )
        names.update((number, of.show(number)) for number in of)
    least, most = min(names), max(names)
    return PartyType(least, most, tuple(names.get(k, str(k)) for k in range(least, most + 1)))
