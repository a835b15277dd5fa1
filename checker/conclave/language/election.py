"""``Election``: the environment that all election models share, and the interface that their properties read."""

from dataclasses import dataclass
from typing import ClassVar

from conclave.language.faults.clocks import Clocks
from conclave.language.faults.detector import FailureDetector
from conclave.language.faults.links import UnreliableLinks
from conclave.language.partitions import Topology


@dataclass(frozen=True)
class AllBut:
    """All standard election properties except ``names``."""

    names: tuple[str, ...]


def all_but(*names: str) -> AllBut:
    """All properties of elections except these: ``claims = all_but("termination")``."""
    return AllBut(names)


class Election(FailureDetector, Clocks, UnreliableLinks):
    """Base of elections: nodes and links that may fail, and methods such as ``is_leader`` that the properties read.

    To write an election, subclass it and define:

    * the node state, as in ``leader = Map(Election.Node, Optional(Election.Node))``, and the messages, as in ``net =
      Network(Election.Node, carries=...)``;
    * the steps: ``@rule(i=Election.Node)`` for spontaneous ones, ``@receive(net)`` for message handlers. A crashed node
      takes no steps and receives nothing, so rules need not check for that. Use ``self.suspects(i, j)`` for what ``i``
      knows about ``j``, never ``self.alive[j]``, which no real node can observe;
    * the observers: ``is_leader``; ``leader_of`` if nodes follow a leader, ``term_of`` if there are terms,
      ``is_rightful`` if the algorithm guarantees who wins, ``announces`` if the winner is not announced, and
      ``can_elect`` if an election needs more than one live node;
    * the properties, if only some of the standard ones apply: ``claims = ("uniqueness", "agreement")`` or ``claims =
      all_but("termination")``;
    * the effects of a crash and a restart: ``forget(i)`` and ``wake(i)``.

    Every fault is a parameter and off by default: ``crashes``, ``restarts``, ``wrong_suspicions``, ``losses``,
    ``duplicates``, ``pauses``, ``drift`` (each a number per run, or ``unlimited``) and ``order``. A fault that is off
    adds no state bits and no rules. Models that are not elections can use the mix-ins ``Crashes``, ``Clocks``,
    ``FailureDetector`` and ``UnreliableLinks`` separately.
    """

    claims: ClassVar[tuple[str, ...] | AllBut] = all_but()
    __shares_faults__ = True  # Networks without fault arguments use the model's parameters.

    def is_leader(self, i: int) -> bool:
        """Return whether node ``i`` considers itself the leader."""
        raise NotImplementedError

    def leader_of(self, i: int) -> int | None:
        """Return the leader that node ``i`` follows, or None."""
        raise NotImplementedError

    def term_of(self, i: int) -> int:
        """Return the term (epoch, round) in which ``i`` leads or follows. Leaders of different terms may coexist."""
        return 0

    def is_rightful(self, i: int) -> bool:
        """Return whether the algorithm allows ``i`` to be elected, for example because it is the highest node."""
        return True

    def announces(self) -> bool:
        """Return whether the leader informs the others. If not, a node without a leader does not violate agreement."""
        return True

    def can_elect(self) -> bool:
        """Return whether enough nodes are up for an election. If not, neither a leader nor agreement is required.

        For majority quorums, ``return self.majority_is_up()``. Read only the environment, such as which nodes are up:
        if the result depended on the algorithm's state, a bug in the algorithm could excuse itself.
        """
        return any(self.is_alive(i) for i in self.Node)

    def majority_is_up(self) -> bool:
        """Return whether a majority of the nodes is up, and one of them is linked to all the others."""
        if self.links == Topology.ALL and (not self.__has_cut_links__ or self.cut_links == 0):
            return 2 * sum(self.is_alive(i) for i in self.Node) > self.n
        return any(
            self.is_alive(i) and 2 * sum(self.is_alive(j) and self.are_linked(i, j) for j in self.Node) > self.n
            for i in self.Node
        )
