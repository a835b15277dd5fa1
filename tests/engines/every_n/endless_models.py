"""Models whose runs go on forever, or end badly: no measure proves that they terminate."""

from __future__ import annotations

from conclave import (
    Election,
    Map,
    Network,
    Param,
    Range,
    Timer,
    Var,
    eventually,
    fault,
    lemma,
    measure,
    receive,
    rule,
    temporal,
    when,
)
from conclave.language.formulas.formula import Formula
from conclave.models.bully import Bully, Kind, Phase
from conclave.models.chang_roberts import ChangRoberts, Status

# Chang and Roberts' election with a mistake.


class GoesRound(ChangRoberts):
    """Nobody takes the own identity off the ring."""

    def win(self, i: int) -> None:
        self.net.send(i, (i + 1) % self.n, self.identity[i])


class SwallowsAll(ChangRoberts):
    """A node that takes part passes nothing on: with three nodes, no identity comes home."""

    def take_part(self, i: int, candidate: int) -> None:
        if self.status[i] == Status.NONPARTICIPANT:
            self.net.send(i, (i + 1) % self.n, candidate)
        self.status[i] = Status.PARTICIPANT


class StandsAgain(ChangRoberts):
    """A node forgets that it takes part: the first measure is full again."""

    @rule(i=Election.Node)
    def give_up(self, i: int) -> None:
        when(self.status[i] == Status.PARTICIPANT)
        self.status[i] = Status.NONPARTICIPANT


class NeedNotStand(ChangRoberts):
    """Nobody has to notice that there is no leader."""

    @rule(i=Election.Node, fair=None)
    def stand(self, i: int) -> None:
        when(self.status[i] == Status.NONPARTICIPANT and self.leader[i] is None)
        self.take_part(i, self.identity[i])


# The Bully algorithm with a mistake.


class AsksForever(Bully):
    """A node that hears an ANSWER asks the others once more."""

    @receive(Bully.net)
    def on_message(self, i: int, sender: int, kind: Kind) -> None:
        if kind == Kind.ANSWER:
            self.start(i)
        else:
            super().on_message(i, sender, kind)


class Modest(Bully):
    """The highest node waits for others: nobody ever leads."""

    def lead(self, i: int) -> None:
        self.phase[i] = Phase.IDLE


class Vain(Bully):
    """Every node leads without asking or telling."""

    def start(self, i: int) -> None:
        self.leader[i] = i


class Forgets(Bully):
    """A node forgets its leader when it has heard of it."""

    @rule(i=Election.Node)
    def doubt(self, i: int) -> None:
        when(self.leader[i] is not None)
        self.leader[i] = None


OF_ELECTIONS = (GoesRound, SwallowsAll, StandsAgain, NeedNotStand, AsksForever, Modest, Forgets)


# Small models, each in a corner where a proof can go wrong.


class Ends(Election):
    """Claims that something is done in the end."""

    claims = ()
    is_done = Map(Election.Node, bool)

    @temporal
    def done_in_the_end(self) -> Formula:
        """Every node is done in the end."""
        return eventually(self.all_done)

    def all_done(self) -> bool:
        """Whether every node is done."""
        return all(self.is_done[i] for i in self.Node)

    @measure
    def left(self, i: int) -> bool:
        """Node i is not done."""
        return not self.is_done[i]

    @rule(i=Election.Node)
    def do(self, i: int) -> None:
        """The step that is to be taken."""
        when(not self.is_done[i])
        self.is_done[i] = True

    def is_leader(self, i: int) -> bool:
        return False

    def leader_of(self, i: int) -> int | None:
        return None


class Waits(Ends):
    """A node waits for a lower one to be done, and the lowest for itself."""

    @rule(i=Election.Node)
    def do(self, i: int) -> None:
        when(not self.is_done[i] and any(self.is_done[j] for j in self.Node if j <= i))
        self.is_done[i] = True


class TakesTurns(Ends):
    """Only the second message of a link could be taken, and the first is in the way."""

    net = Network(Election.Node, carries=bool, capacity=3, order=Election.order, duplicates=Election.duplicates)
    is_sent = Var(bool)

    @rule(i=Election.Node)
    def do(self, i: int) -> None:
        when(not self.is_sent)
        self.is_sent = True
        self.net.send(i, i, False)
        self.net.send(i, i, True)

    @measure
    def unsent(self) -> bool:
        """Nothing is sent yet."""
        return not self.is_sent

    @measure
    def arriving(self, i: int, j: int) -> int:
        """How many messages are on their way."""
        return self.net.count(i, j)

    @receive(net)
    def take(self, i: int, sender: int, message: bool) -> None:
        when(message)
        for j in self.Node:
            self.is_done[j] = True

    @lemma
    def sent_until_done(self) -> bool:
        """What was sent is on its way until all are done."""
        return (
            not self.is_sent
            or all(self.is_done[i] for i in self.Node)
            or any(message for i in self.Node for j in self.Node for message in self.net.between(i, j))
        )


class Forgetful(Ends):
    """Nodes that crash forget what they did: those that are up are done only if crashes end."""

    def all_done(self) -> bool:
        return all(self.is_done[i] or not self.is_alive(i) for i in self.Node)

    def forget(self, i: int) -> None:
        self.is_done[i] = False


class Refills(Ends):
    """A step fills up what faults are counted in."""

    slips = Param(1, "slips in a run", least=0)
    slips_left = Var(Range(2), initial=1)

    @fault(i=Election.Node)
    def slip(self, i: int) -> None:
        when(self.is_done[i])
        self.is_done[i] = False

    @rule(i=Election.Node)
    def refill(self, i: int) -> None:
        when(self.slips_left == 0)
        self.slips_left = 1


class Climbs(Ends):
    """A measure that rises, and is called one that falls."""

    height = Map(Election.Node, Range(1000))

    @measure
    def climbed(self, i: int) -> int:
        """How far node i is."""
        return self.height[i]

    @rule(i=Election.Node)
    def climb(self, i: int) -> None:
        when(self.height[i] < 1000 - 1)
        self.height[i] += 1


class Sinks(Ends):
    """A measure that falls without end."""

    depth = Map(Election.Node, Range(-1000, 1), initial=0)

    @measure
    def above(self, i: int) -> int:
        """How far node i is above the ground."""
        return self.depth[i]

    @rule(i=Election.Node)
    def sink(self, i: int) -> None:
        when(self.depth[i] > -1000)
        self.depth[i] -= 1


class Countdown(Ends):
    """Nodes are done when their timers have run down."""

    timer = Timer(Election.Node, most=3)

    @rule(i=Election.Node)
    def start(self, i: int) -> None:
        when(self.is_off[i])
        self.is_off[i] = False
        self.timer[i] = 3

    is_off = Map(Election.Node, bool, initial=True)

    @rule(i=Election.Node, prompt=True)
    def do(self, i: int) -> None:
        when(not self.is_off[i] and self.timer[i] == 0 and not self.is_done[i])
        self.is_done[i] = True

    @measure
    def off(self, i: int) -> bool:
        """Node i has not started."""
        return self.is_off[i]

    @measure
    def running(self, i: int) -> int:
        """How long the timer of i still runs."""
        return self.timer[i]


class Winds(Countdown):
    """A timer that has run down is set once more."""

    @rule(i=Election.Node)
    def wind(self, i: int) -> None:
        when(self.timer[i] == 0 and not self.is_off[i])
        self.timer[i] = 3


class Sleeps(Countdown):
    """Nobody acts when a timer has run down."""

    do = None  # type: ignore[assignment]


SMALL = {
    Winds: 'step wind may raise "How long',
    Sleeps: "a run may end",
    Waits: "a run may end",
    TakesTurns: "a run may end",
    Refills: 'step refill may raise "slips left"',
    Climbs: 'step climb may raise "How far node i is."',
    Sinks: "may be negative",
}
"""Each with what is in the way of a proof."""
