"""``Party``: external processes that are not nodes, such as a lock service, a database or clients."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Self, overload

from conclave.base.errors import ModelMistake
from conclave.language.data.domains import Bound, Domain, as_domain
from conclave.language.data.expressions import evaluate
from conclave.language.data.types import IntType, Plain, Type
from conclave.language.diagnostics.source_positions import mistake_here
from conclave.language.params import UNLIMITED


@dataclass(frozen=True)
class PartyType(IntType):
    """A range of process numbers with display names."""

    names: tuple[str, ...]

    def show(self, value: Plain) -> str:
        return self.names[self.index(value)]

    def __str__(self) -> str:
        return " to ".join(dict.fromkeys((self.names[0], self.names[-1])))


class Parties(Domain[int]):
    """A group of external processes of one kind: a type whose values are numbered after the nodes."""

    def __init__(self, title: str, count: Bound, crashes: Bound, restarts: Bound, actor: Any = None) -> None:
        self.title = title
        self.count = count
        self.crashes = crashes
        self.restarts = restarts
        self.actor = actor

    def resolve(self, known: Mapping[str, Any], model: Any) -> PartyType:
        start = node_numbers(known, model).stop
        for name, party in model.declared_parties.items():
            count = party_argument(party, "count", model)
            if party is self or (name == self.name and getattr(type(model), name, None) is self):  # or in a version
                return PartyType(start, start + count - 1, self._member_names(count))
            start += count
        raise ModelMistake(f"{self.title} is no party of this model", "declare it in the body of the class")

    def _member_names(self, count: int) -> tuple[str, ...]:
        if isinstance(self, OneParty):
            return (self.title,)
        return tuple(f"{self.title} {k}" for k in range(count))

    def check_name(self, name: str) -> None:
        """Raise ``ModelMistake`` unless ``name`` is lower case for a single party and capitalized for a group."""
        is_single = isinstance(self, OneParty)
        is_group_of_actors = self.actor is not None and not is_single  # no rule names it as a type
        if name[:1].isupper() == is_single and not is_group_of_actors:
            suggestion = name.lower() if is_single else name.capitalize()
            problem = f"{name} is {'one party' if is_single else 'a type'}, but its name says otherwise"
            remedy = f"names of types alone start with a capital letter: {suggestion} = Party(...)"
            raise ModelMistake(problem, remedy, self.position)


class OneParty(Parties):
    """A single external process: a type with one value, which rules read as ``self.store``."""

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

    name: what reports call it.
    count: the number of processes. With it, the result is a type, whose name begins with a capital letter.
    crashes: the maximum number of crashes in a run (``UNLIMITED``: any number). By default a party is always up.
    restarts: the maximum number of restarts. ``forget_party`` and ``wake_party`` define the effects of both faults.
    actor: in the body of an ``Actor``, the class that implements the party.

    Example, in a model::

        store = Party("store")
        net = Network(Node, store, carries=None)
        owner = Var(Optional(Node))

        @rule(i=Node)
        def take(self, i):
            super().take(i)
            self.net.send(i, self.store, None)

        @receive(net, at=store)
        def register(self, i, sender, message):
            self.owner = sender
    """
    if not isinstance(name, str) or not name:
        raise mistake_here(f"{name!r} is no name of a party", 'write what reports are to call it: Party("store")')
    if count is None:
        return OneParty(name, 1, crashes, restarts, actor=actor)
    return Parties(name, count, crashes, restarts, actor=actor)


def node_numbers(known: Mapping[str, Any], model: Any) -> range:
    node = getattr(type(model), "Node", None)
    node_type = None if node is None else as_domain(node).resolve(known, model)
    return range(node_type.least, node_type.most + 1) if isinstance(node_type, IntType) else range(0)


def party_argument(party: Parties, name: str, model: Any) -> int:
    """Evaluate a party's ``count``, ``crashes`` or ``restarts``; raise ``ModelMistake`` if it is invalid."""
    declarer = model.__declarer__(party.name)
    number = evaluate(getattr(party, name), declarer.parameters, declarer)
    minimum = 1 if name == "count" else UNLIMITED
    if not isinstance(number, int) or isinstance(number, bool) or number < minimum:
        problem = f"{name}={number!r} of the party {party.title}"
        raise ModelMistake(problem, f"give a whole number of at least {max(minimum, 0)}", party.position)
    return number


def all_parties_type(model: Any) -> IntType | None:
    party_types = [party.resolve(model.parameters, model) for party in model.declared_parties.values()]
    return merge_endpoint_types(party_types) if party_types else None


def merge_endpoint_types(ends: Sequence[Type]) -> PartyType:
    """Return one type that covers several disjoint types of network endpoints."""
    names: dict[int, str] = {}
    for end in ends:
        if not isinstance(end, IntType):
            raise ModelMistake(f"a Network between {end} and others", "use numbers for its nodes: Node = Range(3)")
        if any(number in names for number in end):
            problem = f"a Network between types that share {end.show(next(k for k in end if k in names))}"
            remedy = 'name each type once; declare who is no node as a party: Client = Party("client", count=3)'
            raise ModelMistake(problem, remedy)
        names.update((number, end.show(number)) for number in end)

    low = min(names)
    high = max(names)
    return PartyType(low, high, tuple(names.get(k, str(k)) for k in range(low, high + 1)))
