"""What a leader needs of the other nodes, as far as a model's ``can_elect`` tells.

A *quorum* is a set of nodes with which ``can_elect`` would hold if all others were down and unreachable. The compiler
has its own definitions of the functions that predicates call, in ``semantics/compiler/quorums.py``.
"""

from collections.abc import Collection, Iterator, Sequence
from itertools import combinations, islice, permutations
from typing import Any, NamedTuple, cast

from conclave.language.classes.bytecode import is_environment_class
from conclave.language.classes.model_state import in_state, plain_value
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.communication import has_deciding_party, nodes_use_links, stores_of
from conclave.language.data.types import IntType
from conclave.language.election import Election
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of

LOST_LINKS = ("broken", "cut_for_good")
"""The variables in which a model may look up whether a link works."""
_NEEDS = "__leader_needs__"
_MAX_PROBES = 200


class LeaderNeeds(NamedTuple):
    """What a leader needs to work, besides being up.

    A *store* is a service or an external process that may influence who leads.

    quorum: a node by itself may be no quorum.
    links: it reaches its quorum over the links between the nodes, unless these talk only to a store.
    followers: it serves the other nodes over its links, and the model has no store at all.
    is_forwarded: the model has its own ``can_hear``, so other nodes may forward the leader's messages.
    stores_may_crash: the model has the variable ``party_is_up``.
    stores: those that are external processes.
    links_may_stall: ``slow_links`` is on.
    """

    quorum: bool
    links: bool
    followers: bool
    is_forwarded: bool
    stores_may_crash: bool
    stores: tuple[int, ...]
    links_may_stall: bool


def needs_of_leader(m: Election) -> LeaderNeeds:
    if _NEEDS not in vars(m):
        cls = type(m)
        has_store = bool(cls.__store_fault__) or has_deciding_party(m)
        uses_links = nodes_use_links(m)
        vars(m)[_NEEDS] = LeaderNeeds(
            quorum=_needs_quorum(m),
            links=not has_store or uses_links,
            followers=not has_store and uses_links,
            is_forwarded=cls.can_hear is not Election.can_hear,
            stores_may_crash="party_is_up" in m.variables,
            stores=stores_of(m) if has_store else (),
            links_may_stall=bool(m.parameters.get(SLOW_LINKS)),
        )
    needs: LeaderNeeds = vars(m)[_NEEDS]
    return needs


def can_elect_among(m: Any, is_member: Sequence[bool]) -> bool:
    """Return what ``can_elect`` would in the current state, if the members were up, and the others down and cut off."""
    # A live run keeps its variables in plain lists, so each entry is set and restored through the model's attributes.
    was_alive = [m.alive[i] for i in m.Node]
    pairs = [(i, j) for i, j in permutations(m.Node, 2) if not (is_member[i] and is_member[j])]
    working = [(name, i, j) for name in LOST_LINKS for i, j in pairs if not getattr(m, name)[i][j]]

    def assign(alive: Sequence[bool], is_lost: bool) -> None:
        for i in m.Node:
            m.alive[i] = bool(alive[i])
        for name, i, j in working:
            getattr(m, name)[i][j] = is_lost

    assign(is_member, is_lost=True)
    try:
        return bool(m.can_elect())
    finally:
        assign(was_alive, is_lost=False)


def is_stalled(m: Any, source: int, target: int) -> bool:
    """Return whether a stall holds back the messages from one process to another."""
    if hasattr(m, "__is_stalled__"):  # executable nodes have their own clock
        return bool(m.__is_stalled__(source, target))
    places = stall_places(m, source, target)
    return any(cast("Any", plain_value(m, name))[row][column] for name, (row, column) in places)


def stall_places(m: Any, source: int, target: int) -> Iterator[tuple[str, tuple[int, int]]]:
    """Yield the variable and the indices at which each network keeps the stall between two nodes or parties."""
    for network, links in timing_of(m).links.items():
        ends = m.networks[network].node
        if isinstance(ends, IntType) and source in ends and target in ends:
            yield links.stall, (ends.index(source), ends.index(target))


def can_spare_a_node(m: Election) -> bool:
    """Return whether some quorum may leave out a node."""
    if m.n == 1 or not needs_of_leader(m).quorum or not _has_fixed_quorums(type(m)):
        return m.n > 1
    return any(_are_quorums(m, m.n - 1))


def needs_majority(m: Election) -> bool:
    """Return whether the quorums look like the majorities at first. With many nodes, this tries only some sets."""
    return all(_are_quorums(m, m.n // 2 + 1)) and not any(_are_quorums(m, m.n // 2))


def _needs_quorum(m: Election) -> bool:
    if type(m).can_elect is Election.can_elect or not m.__needs_links__():
        return False
    return not _has_fixed_quorums(type(m)) or not all(_are_quorums(m, 1))


def _has_fixed_quorums(cls: Any) -> bool:
    """Return whether ``can_elect`` reads none of the model's own variables, which may change the quorums in a run."""
    environment = {name for base in cls.__mro__ if is_environment_class(base) for name in vars(base)}
    return reachable_names(cls, ["can_elect"]).isdisjoint(cls.declared_variables.keys() - environment)


def _are_quorums(m: Election, size: int) -> list[bool]:
    """Return for sets of nodes of one size whether they are quorums in the first initial state."""

    def is_quorum(members: Collection[int]) -> bool:
        return bool(members) and can_elect_among(m, [i in members for i in m.Node])

    with in_state(m, next(m.initial_states())):
        return [*map(is_quorum, islice(combinations(m.Node, size), _MAX_PROBES))]
