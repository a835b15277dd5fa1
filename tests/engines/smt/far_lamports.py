"""Variants of Lamport's election that are wrong only if two nodes are more than ``reach`` apart."""

from conclave import Param
from conclave.models.lamport import Kind, Lamport, Status


class _Far(Lamport):
    reach = Param(3, "the largest distance at which nodes behave correctly")

    def is_far(self, i: int, j: int) -> bool:
        return i - j > self.reach or j - i > self.reach


class Impatient(_Far):
    """A candidate does not wait for a far node, so both may win."""

    def is_silent(self, i: int, j: int) -> bool:
        return self.is_far(i, j) or super().is_silent(i, j)


class Unheard(_Far):
    """A victory does not reach a far node, which may wait forever."""

    def tell(self, i: int, j: int, kind: Kind, time: int) -> None:
        if kind != Kind.VICTORY or not self.is_far(i, j):
            super().tell(i, j, kind, time)


class Restless(_Far):
    """A node challenges a far leader infinitely often."""

    def may_stand(self, i: int) -> bool:
        is_restless = self.status[i] == Status.FOLLOWER and self.is_far(i, self.hope[i])
        return super().may_stand(i) or (is_restless and self.net.count(i, self.hope[i]) == 0)


VIOLATED = {Impatient: "uniqueness", Unheard: "recovery", Restless: "recovery"}
