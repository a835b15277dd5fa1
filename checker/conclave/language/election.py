"""``Election``: the environment that all election models share, and how an election looks from outside."""

from __future__ import annotations

from dataclasses import dataclass
from typing import ClassVar

from conclave.language.clocks import Clocks
from conclave.language.detector import FailureDetector
from conclave.language.links import UnreliableLinks
from conclave.language.partitions import Topology


@dataclass(frozen=True)
class AllBut:
    """Every claim about elections except for some."""

    names: tuple[str, ...]


def all_but(*names: str) -> AllBut:
    """All properties of elections except these: ``claims = all_but("termination")``."""
    return AllBut(names)


class Election(FailureDetector, Clocks, UnreliableLinks):
    """Base of elections: nodes and links that may fail, and methods such as ``is_leader`` that the properties read.

    To write an election of your own, subclass it and say

    * the state of a node: ``leader = Map(Election.Node, Optional(Election.Node))``, and the messages:
      ``net = Network(Election.Node, carries=...)``;
    * its steps: ``@rule(i=Election.Node)`` for what a node does by itself, ``@receive(net)`` for what it does with a
      message. A node that is down takes none of them and gets no message, so that rules need not ask. Ask
      ``self.suspects(i, j)`` for what ``i`` knows of ``j``, never ``self.alive[j]``: no node can see that;
    * how it looks from outside: ``is_leader``; ``leader_of`` if nodes follow one, ``term_of`` where there are terms,
      ``is_rightful`` where the algorithm promises who wins, ``announces`` where nobody is told who did,
      ``can_elect`` where it takes more than one live node to elect a leader;
    * what it claims, if that is less than what is claimed of every election: ``claims = ("uniqueness", "agreement")``
      or ``claims = all_but("termination")``;
    * what a crash costs and a restart does: ``forget(i)`` and ``wake(i)``.

    Everything that may go wrong is a parameter, zero by default: ``crashes``, ``restarts``, ``wrong_suspicions``,
    ``losses``, ``duplicates``, ``pauses``, ``drift`` (each a number per run, or ``unlimited``) and ``order``. What is
    zero costs neither bits nor rules. ``Crashes``, ``Clocks``, ``FailureDetector`` and ``UnreliableLinks`` are its
    parts, for models that are no election.
    """

    claims: ClassVar[tuple[str, ...] | AllBut] = all_but()
    __shares_faults__ = True  # with networks that name none

    def is_leader(self, i: int) -> bool:
        """Whether node ``i`` holds itself for the leader."""
        raise NotImplementedError

    def leader_of(self, i: int) -> int | None:
        """The leader that node ``i`` believes in, or None."""
        raise NotImplementedError

    def term_of(self, i: int) -> int:
        """The term (epoch, round) in which ``i`` is or follows a leader; leaders of different terms may coexist."""
        return 0

    def is_rightful(self, i: int) -> bool:
        """Whether the algorithm promises that ``i`` may be elected, e.g. because none is larger."""
        return True

    def announces(self) -> bool:
        """Whether the leader tells the others; where it does not, a node that believes in nobody contradicts nobody."""
        return True

    def can_elect(self) -> bool:
        """Whether enough nodes are up for an election; where they are not, no leader and no agreement is owed.

        Where it takes a majority: ``return self.majority_is_up()``. Speak of the environment alone, such as who is up,
        never of what the algorithm has done: its own mistakes would excuse it.
        """
        return any(self.is_alive(i) for i in self.Node)

    def majority_is_up(self) -> bool:
        """Whether more than half of all nodes are up, one of which has links to all the others."""
        if self.links == Topology.ALL and (not self.__has_cut_links__ or self.cut_links == 0):
            return 2 * sum(self.is_alive(i) for i in self.Node) > self.n
        return any(
            self.is_alive(i) and 2 * sum(self.is_alive(j) and self.are_linked(i, j) for j in self.Node) > self.n
            for i in self.Node
        )
