"""Mixins for ring elections in which the node with the largest identity should lead."""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from conclave import Election, Map, Model, Optional, Param, Permutations, Range
from conclave.base.numerals import plural
from conclave.errors import UsageError

MAX_IDENTITY = 999_999


def check_identities(identities: Sequence[int], n: int) -> None:
    """Raise ``UsageError`` unless there is one identity for each node, and no two are equal."""
    text = f"identities={','.join(map(str, identities))}"
    if len(identities) != n:
        problem = f"{text} names {plural(len(identities), 'node')}, but n={n}"
        raise UsageError(f"{problem}: give one identity for each node, or leave n out")
    for c in identities:
        if type(c) is not int or not 0 <= c <= MAX_IDENTITY:
            raise UsageError(f"{text}: {c} is not between 0 and {MAX_IDENTITY}; only the order of identities matters")
        if identities.count(c) > 1:
            raise UsageError(f"{text}: {c} stands there {identities.count(c)} times: give each node its own identity")


def check_initiators(initiators: Sequence[int], identities: Sequence[int], is_in_order: bool = True) -> None:
    """Raise ``UsageError`` unless the initiators are identities. ``is_in_order``: node i has ``identities[i]``."""
    text = f"initiators={','.join(map(str, initiators))}"
    for c in initiators:
        if c not in identities:
            remedy = f"name the initiators by their identities, which are {', '.join(map(str, identities))}"
            if is_in_order and c in range(len(identities)):
                remedy += f" (node {c} has the identity {identities[c]})"
            raise UsageError(f"{text}: no node has the identity {c}: {remedy}")
        if initiators.count(c) > 1:
            raise UsageError(f"{text}: {c} stands there {initiators.count(c)} times: name each initiator once")


def identities_in_use(m: Any) -> Sequence[int]:
    return m.identities or range(1, m.n + 1)


def lowest(m: Any) -> int:
    """Return the first value of the type ``Identity``."""
    return 0 if 0 in m.identities else 1


def largest(m: Any) -> Any:
    """Return the last value of the type ``Identity``. Types come before ``check_parameters``, so skip bad values."""
    if not m.identities:
        return m.n
    return max([1, *(c for c in m.identities if type(c) is int and c <= MAX_IDENTITY)])


def negated(m: Any, c: int) -> int:
    """Turn an identity into the negative number that announces it, or back: -c, or -c - 1 if 0 is an identity."""
    return lowest(m) - 1 - c


class IdentityOrElected(Range):
    """The type of a message that is an identity, or else announces the leader with a ``negated`` one.

    kind: what reports call a message that is no announcement.
    announces: whether there are announcements with the model's parameters.
    """

    def __init__(self, kind: str, announces: Callable[[Any], bool] = lambda m: True) -> None:
        super().__init__(
            lambda m: negated(m, largest(m)) if announces(m) else lowest(m),
            lambda m: largest(m) + 1,
        )
        self.kind = kind

    def texts(self, model: Model) -> dict[int, str]:
        identities = identities_in_use(model)
        return {c: f"{self.kind} {c}" for c in identities} | {negated(model, c): f"ELECTED {c}" for c in identities}


class Identities(Model):
    """Every node has an identity of its own, and may know that of the leader. Part of an ``Election``."""

    if TYPE_CHECKING:  # provided by the Election that this class is mixed into
        n = Election.n
        Node = Election.Node

    identities: tuple[int, ...] = Param(
        (), "identity of each node, such as 3,7,12,5,9; left out: 1 to n, in every order"
    )
    __gives_n__ = "identities"

    Identity = Range(lowest, lambda m: largest(m) + 1)
    identity = Map(Election.Node, Identity, initial=lambda m: m.identities or Permutations)  # never changes
    leader = Map(Election.Node, Optional(Identity))  # as announced

    def check_parameters(self) -> None:
        if self.identities:
            check_identities(self.identities, self.n)

    def leader_of(self, i: int) -> int | None:
        """Return the node whose identity was announced."""
        for j in self.Node:
            if self.leader[i] == self.identity[j]:
                return j
        return None

    def is_rightful(self, i: int) -> bool:
        """Return whether ``i`` has the largest identity of all nodes, including those that are down."""
        return all(self.identity[i] >= self.identity[j] for j in self.Node)


class Initiators(Identities):
    """``Identities``, of which only some may start an election. The model asks ``initiates``."""

    initiators: tuple[int, ...] = Param((), "identities of the nodes that may start an election (default: every node)")

    def check_parameters(self) -> None:
        super().check_parameters()
        if self.initiators != ():
            check_initiators(self.initiators, identities_in_use(self), is_in_order=bool(self.identities))

    def initiates(self, i: int) -> bool:
        """Return whether ``i`` may start an election without having received a message."""
        return self.initiators == () or self.identity[i] in self.initiators


class BothWays(Identities):
    """``Identities`` on a bidirectional ring."""

    def check_parameters(self) -> None:
        super().check_parameters()
        if self.n < 3:
            raise UsageError(f"with n={self.n} the nodes have no two neighbors each: give at least n=3")
