"""``Partitions``: a mix-in on top of ``Crashes`` for network partitions, link failures and partial topologies."""

from enum import Enum
from itertools import product
from typing import Any

from conclave.base.errors import UsageError
from conclave.language.compatibility import flags
from conclave.language.data.domains import Among, Bool, Map, Range, Var
from conclave.language.faults.crashes import Crashes
from conclave.language.faults.party_cuts import is_cut
from conclave.language.params import UNLIMITED, Param
from conclave.language.rules import fault, rule, when

_WEIGHTS: tuple[int, ...] = tuple(2**i for i in range(32))
MAX_TOPOLOGY_NODES = 6
"""Maximum number of nodes for ``links=any``, which then has 2 ** 15 topologies."""


class Topology(Enum):
    """Which links exist: all of them, or an arbitrary subset."""

    ALL = 0
    ANY = 1


def _initial_topologies(m: Any) -> Among | None:
    """Return every set of missing undirected links, each as a lower triangular matrix."""
    if m.links is Topology.ALL:
        return None
    if m.n > MAX_TOPOLOGY_NODES:
        raise UsageError(f"links=any is for {MAX_TOPOLOGY_NODES} nodes at most, not for {m.n}")
    rows = [[(*row, *[False] * (m.n - i)) for row in product((False, True), repeat=i)] for i in range(m.n)]
    return Among(product(*rows))


def side_of(model: Any, apart: int, i: int) -> int:
    """Return the side of node ``i`` in the partition ``apart``: 0 or 1."""
    return apart // _WEIGHTS[i] % 2


class Partitions(Crashes):
    """Links that can fail: ``reaches(i, j)`` is whether messages from ``i`` get to ``j``.

    A failed link loses the messages in transit, and all that are sent until it heals. The parameters are:

    partitions: how often in a run the network splits in two. It eventually heals.
    broken_links: how often a link fails in one direction. It eventually heals.
    cut_links: how many links are permanently cut in one direction.
    party_cuts: how often a node is cut off from an external process, which the others spare. It eventually reconnects.
    links: with ``links=any``, every undirected topology is an initial state.

    A fault that is off adds no state bits and no rules.
    """

    __has_cut_links__ = flags.CUT_LINKS
    __has_has_link__ = flags.HAS_LINK
    __has_party_cuts__ = flags.PARTY_CUTS

    partitions = Param(0, "partitions of the network in a run", least=0, unlimited=True)
    broken_links = Param(0, "times a link fails in one direction in a run", least=0, unlimited=True)
    cut_links = Param(0, "links permanently cut in one direction in a run", least=0, unlimited=True)
    party_cuts = Param(0, "times a node is cut off from an external process in a run", least=0, unlimited=True)
    links = Param(Topology.ALL, "links that work: all, or any subset (every topology is checked)")

    broken = Map(Crashes.Node, Map(Crashes.Node, Bool))  # broken[i][j]: nothing gets from i to j
    cut_for_good = Map(Crashes.Node, Map(Crashes.Node, Bool))  # like broken, but permanent
    broken_for_good = Map(Crashes.Node, Map(Crashes.Node, Bool), initial=_initial_topologies)
    partitions_left = Var(Range(lambda m: max(m.partitions, 0) + 1), initial=lambda m: max(m.partitions, 0))
    broken_links_left = Var(Range(lambda m: max(m.broken_links, 0) + 1), initial=lambda m: max(m.broken_links, 0))

    cut_links_left = Var(Range(lambda m: max(m.cut_links, 0) + 1), initial=lambda m: max(m.cut_links, 0))

    def reaches(self, i: int, j: int) -> bool:
        """Return whether messages from ``i`` currently get to ``j``."""
        if i not in self.Node or j not in self.Node:
            if self.__has_party_cuts__ and not self.__has_own_cuts__ and self.party_cuts != 0:
                return not is_cut(self, i, j) and not is_cut(self, j, i)
            return True
        is_there = self.has_link(i, j) if self.__has_has_link__ else Partitions.has_link(self, i, j)
        return is_there and not self.broken[i][j] and not (self.__has_cut_links__ and self.cut_for_good[i][j])

    def are_linked(self, i: int, j: int) -> bool:
        """Return whether two nodes can eventually communicate, even if their link is temporarily broken."""
        is_there = self.has_link(i, j) if self.__has_has_link__ else Partitions.has_link(self, i, j)
        if not self.__has_cut_links__:
            return is_there
        return is_there and not self.cut_for_good[i][j] and not self.cut_for_good[j][i]

    def has_link(self, i: int, j: int) -> bool:
        """Return whether the topology has a link between two nodes."""
        return self.links == Topology.ALL or not self.broken_for_good[max(i, j)][min(i, j)]

    @fault(apart=Range(1, lambda m: 2 if m.partitions == 0 else max(2, 2 ** (m.n - 1))))
    def partition(self, apart: int) -> None:
        """The network splits in two.

        ``apart`` is a sum of powers of two, 2 ** i for each node on the one side.
        """
        when(self.partitions != 0)
        when(not any(self.broken[i][j] for i in self.Node for j in self.Node))
        if self.partitions != UNLIMITED:
            when(self.partitions_left > 0)
            self.partitions_left -= 1
        for i in self.Node:
            for j in self.Node:
                if side_of(self, apart, i) != side_of(self, apart, j):
                    self.break_link(i, j)

    @fault(i=Crashes.Node, j=Crashes.Node)
    def link_fails(self, i: int, j: int) -> None:
        """Nothing gets from ``i`` to ``j`` any more."""
        when(self.broken_links != 0 and i != j and self.reaches(i, j))
        if self.broken_links != UNLIMITED:
            when(self.broken_links_left > 0)
            self.broken_links_left -= 1
        self.break_link(i, j)

    @fault(i=Crashes.Node, j=Crashes.Node)
    def cut_link(self, i: int, j: int) -> None:
        """Nothing ever gets from ``i`` to ``j`` again."""
        when(self.cut_links != 0 and i != j and not self.cut_for_good[i][j])
        if self.cut_links != UNLIMITED:
            when(self.cut_links_left > 0)
            self.cut_links_left -= 1
        self.cut_for_good[i][j] = True
        self.disconnect(j, i)

    def break_link(self, i: int, j: int) -> None:
        """Break the link from ``i`` to ``j``, and drop the messages in transit on it."""
        self.broken[i][j] = True
        self.disconnect(j, i)

    @rule(by=None)
    def heal(self) -> None:
        """All links work again."""
        when(self.partitions != 0 or self.broken_links != 0)
        when(any(self.broken[i][j] for i in self.Node for j in self.Node))
        for i in self.Node:
            for j in self.Node:
                self.broken[i][j] = False
