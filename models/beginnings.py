"""A mixin for the scenarios in which textbooks count messages: who leads at first, and who may notice a crash."""

from enum import Enum
from typing import TYPE_CHECKING

from conclave import Election, Map, Model, Param
from conclave.errors import UsageError
from conclave.models.identities import check_identities, check_initiators


class Beginning(Enum):
    """The initial knowledge of the nodes."""

    NOBODY = 0
    """There is no leader, and any node may notice that."""
    LEADER = 1
    """The highest node leads, and all know it."""
    FAILED_LEADER = 2
    """All nodes follow the highest node, which has just crashed."""


class Beginnings(Model):
    """The parameters ``beginning``, ``initiators`` and ``identities``. Part of an ``Election``."""

    if TYPE_CHECKING:  # provided by the Election that this class is mixed into
        n = Election.n
        restarts = Election.restarts

    beginning = Param(Beginning.NOBODY, "what the nodes know initially")
    initiators: tuple[int, ...] = Param((), "identities that may notice that the leader is down (default: every node)")
    identities: tuple[int, ...] = Param((), "identity of each node, such as 3,7,12,5,9; left out: 0 to n - 1")
    __gives_n__ = "identities"

    alive = Map(
        Election.Node,
        bool,
        initial=lambda m: [m.beginning != Beginning.FAILED_LEADER or i != m.__highest__() for i in range(m.n)],
    )

    def __identities__(self) -> tuple[int, ...]:
        return self.identities

    def __highest__(self) -> int:
        return self.n - 1 if self.identities == () else self.identities.index(max(self.identities))

    def check_parameters(self) -> None:
        if self.identities:
            check_identities(self.identities, self.n)
            check_initiators(self.initiators, self.identities)
            self.__require_live_initiator__(max(self.identities))
            return
        for i in self.initiators:
            if not 0 <= i < self.n:
                raise UsageError(f"initiators: there is no node {i} (nodes are numbered from 0 to {self.n - 1})")
        self.__require_live_initiator__(self.__highest__())

    def __require_live_initiator__(self, leader: int) -> None:
        """``leader`` is the highest node, as ``initiators`` would name it."""
        if self.beginning == Beginning.FAILED_LEADER and set(self.initiators) == {leader} and self.restarts == 0:
            raise UsageError(
                f"initiators={leader} names only the failed leader, which is down from the start: name a live node"
            )
