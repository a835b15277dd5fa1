"""Elections with too many states to enumerate, for benchmarks of the symbolic engines.

Identities, priorities or future random numbers are chosen initially from a wide range. Every run is also a run of the
original algorithm.
"""

from conclave import Anything, Election, Map, Network, Optional, Param, Permutations, Range, Record, rule, when
from conclave.models.bully import Bully
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.garcia_molina import GarciaMolina
from conclave.models.itai_rodeh import ItaiRodeh
from conclave.models.itai_rodeh import Status as ItaiRodehStatus
from conclave.models.randomized import Randomized, Status
from conclave.models.ring import Ring


class WideRing(ChangRoberts):
    """Chang and Roberts' election with any different identities from 1 to ``most``, in any order."""

    most = Param(1000, "the largest identity", least=1)

    Identity = Range(1, lambda m: m.most + 1)
    identity = Map(Election.Node, Identity, initial=Permutations)
    leader = Map(Election.Node, Optional(Identity))
    net = Network(Election.Node, carries=Identity, order=Election.order, capacity=lambda m: m.n)


class Priorities(Election):
    """Any different priorities from 1 to ``most``, which say who is higher; stands before the algorithm."""

    most = Param(1000, "the highest priority", least=1)

    priority = Map(Election.Node, Range(1, lambda m: m.most + 1), initial=Permutations)

    def is_above(self, j: int, i: int) -> bool:
        return self.priority[j] > self.priority[i]


class WideBully(Priorities, Bully):
    """The Bully election with priorities."""


class WideGarciaMolina(Priorities, GarciaMolina):
    """Garcia-Molina's election with priorities."""


class WideListRing(Priorities, Ring):
    """Election on a ring with the list, with priorities."""

    def highest(self, i: int, message: Record) -> int:
        highest = i
        for j in self.Node:
            if j in message.passed and self.is_above(j, highest):
                highest = j
        return highest

    def is_rightful(self, i: int) -> bool:
        return not any(self.is_above(j, i) and self.is_alive(j) for j in self.Node)


class Foretold(Election):
    """Each node draws, over and over, ``draws`` foretold numbers, whichever; stands before an algorithm that draws."""

    draws = Param(2, "numbers that are foretold", least=1)

    foretold = Map(Election.Node, Map(Range(draws), Range(1, lambda m: m.numbers + 1)), initial=Anything)
    drawn = Map(Election.Node, Range(draws))

    def next_number(self, i: int) -> int:
        """Consume and return the next predetermined number of node ``i``."""
        number = self.foretold[i][self.drawn[i]]
        self.drawn[i] = (self.drawn[i] + 1) % self.draws
        return number


class ForetoldRandomized(Foretold, Randomized):
    """Randomized election with foretold numbers."""

    @rule(i=Election.Node)
    def draw(self, i: int) -> None:  # type: ignore[override]  # the number is predetermined
        """A node draws the number that is foretold and tells it to all others."""
        when(self.status[i] == Status.DRAWING)
        self.tell(i, self.next_number(i))


class ForetoldItaiRodeh(Foretold, ItaiRodeh):
    """Itai and Rodeh's election with foretold numbers."""

    @rule(i=Election.Node)
    def draw(self, i: int) -> None:  # type: ignore[override]  # the number is predetermined
        """A node draws the number that is foretold and sends it round."""
        when(self.status[i] == ItaiRodehStatus.DRAWING)
        self.show(i, self.next_number(i))
