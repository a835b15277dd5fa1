"""Models whose runs almost end well. Each has one flaw, which a single obligation of a proof has to catch."""

from enum import Enum

from conclave import (
    AG,
    EF,
    Counter,
    Model,
    Network,
    Range,
    Var,
    eventually,
    eventually_always,
    fault,
    implies,
    lemma,
    receive,
    rule,
    step,
    temporal,
    when,
    within,
)


class Climb(Model):
    """The sound original: x climbs to 3, and ``stuck`` would stop it."""

    x = Var(Range(4))
    stuck = Var(bool)
    side = Var(bool)

    @rule()
    def climb(self):
        when(self.x < 3 and not self.stuck)
        self.x += 1

    @fault()
    def jam(self):
        when(self.side and not self.stuck)
        self.stuck = True

    @fault()
    def calm(self):
        when(self.side)
        self.side = False

    def is_on_top(self):
        return self.x == 3

    @temporal
    def arrives(self):
        return eventually_always(self.is_on_top)

    @lemma
    def is_free(self):
        return not self.stuck

    @lemma
    def is_calm(self):
        return not self.side


class StuckAtFirst(Climb):
    stuck = Var(bool, initial=True)


class GetsStuck(Climb):
    @fault()
    def jam(self):
        when(self.x == 2 and not self.stuck)
        self.stuck = True


class LosesItsPremise(Climb):
    """The step that violates ``is_calm`` comes after the one for which ``is_free`` needs it."""

    @fault()
    def stir(self):
        when(self.x == 1 and not self.side and not self.stuck)
        self.side = True
        self.x = 2


class EndsEarly(Climb):
    @rule()
    def climb(self):
        when(self.x < 2)
        self.x += 1


class NeedNotClimb(Climb):
    @rule(fair=None)
    def climb(self):
        when(self.x < 3)
        self.x += 1


class Slips(Climb):
    @rule()
    def slip(self):
        when(self.x == 2)
        self.x = 1


class MaySlip(Climb):
    @rule(fair=None)
    def slip(self):
        when(self.x == 2)
        self.x = 1


class IsPushed(Climb):
    @fault()
    def push(self):
        when(self.x == 3)
        self.x = 0


class IsPushedForAWhile(IsPushed):
    """Sound."""

    @temporal
    def arrives(self):
        return implies(eventually_always(~step("push")), eventually_always(self.is_on_top))


class IsPushedAndPulled(IsPushedForAWhile):
    @fault()
    def pull(self):
        when(self.x == 2)
        self.x = 1


class ArrivesOnce(IsPushed):
    """Sound: what happens after the arrival need not end."""

    @temporal
    def arrives(self):
        return eventually(self.is_on_top)


class SlipsWithinABound(Climb):
    slips = Var(Range(3))

    @rule()
    def climb(self):
        when(self.x < 3)
        within(self.slips < 2)
        self.slips += 1


class SlipsOutOfRange(Climb):
    slips = Var(Range(3))

    @rule()
    def climb(self):
        when(self.x < 3)
        self.slips += 1


class SlipsWithAnInt(SlipsOutOfRange):
    slips = Var(int)


class Counts(Climb):
    """Sound, although the counter may be at its limit in any state."""

    Time = Counter(spread=3)
    clock = Var(Time)
    start = Var(Time)

    @rule()
    def climb(self):
        when(self.x < 3)
        self.x += 1
        self.clock += 1


class CountsForever(Counts):
    @rule()
    def wait(self):
        when(self.x == 2)
        self.x = 1
        self.clock += 1
        self.start = self.clock


class MayLeap(Counts):
    """Its only step is unfair, and beyond the horizon."""

    @rule(fair=None)
    def climb(self):
        when(self.x < 3)
        self.clock += 20


class MayArrive(IsPushed):
    """Sound: faults need not end."""

    @temporal
    def arrives(self):
        return AG(EF(self.is_on_top))


class LeavesThePremise(EndsEarly):
    """No run ends at the bottom, but none gets from there to the top."""

    def is_at_bottom(self):
        return self.x == 0

    @temporal
    def arrives(self):
        return AG(implies(self.is_at_bottom, EF(self.is_on_top)))


class Word(Enum):
    PING = 0
    PONG = 1


class Talks(Climb):
    """Sound."""

    Side = Range(2)
    net = Network(Side, carries=Word, capacity=3)

    @rule()
    def climb(self):
        when(self.x < 3)
        self.x += 1
        self.net.send(0, 1, Word.PING)

    @receive(net)
    def on_word(self, i, sender, word):
        if word == Word.PING:
            self.net.send(i, sender, Word.PONG)


class TalksForever(Talks):
    @receive(Talks.net)
    def on_word(self, i, sender, word):
        self.net.send(i, sender, Word.PONG if word == Word.PING else Word.PING)
        if self.x == 3:
            self.x = 2 if word == Word.PING else 3


class Floods(Climb):
    Side = Range(2)
    net = Network(Side, carries=Word, capacity=3)

    @rule()
    def climb(self):
        when(self.x < 3)
        self.net.send(0, 1, Word.PING)


class FailsWithALongerLink(Climb):
    """Any capacity below 6 hides the bad end."""

    Side = Range(2)
    net = Network(Side, carries=Word)
    sent = Var(Range(7))

    @rule()
    def climb(self):
        when(self.sent < 6)
        self.sent += 1
        self.net.send(0, 1, Word.PING)

    @lemma
    def all_are_in_transit(self):
        return self.net.count(0, 1) == self.sent


SOUND = (Climb, IsPushedForAWhile, ArrivesOnce, Counts, MayArrive, Talks)
FLAWED = {
    StuckAtFirst: "initiation",
    GetsStuck: "consecution of jam()",
    LosesItsPremise: "consecution of stir()",
    EndsEarly: "no bad state",
    LeavesThePremise: "no bad state",
    NeedNotClimb: "no bad state",
    SlipsWithinABound: "no bad state",
    MayLeap: "no bad state",
    Slips: "slip() lowers the rank",
    MaySlip: "slip() lowers the rank",
    IsPushed: "push() lowers the rank",
    IsPushedAndPulled: "pull() lowers the rank",
    CountsForever: "wait() lowers the rank",
    SlipsOutOfRange: "no model error",
    SlipsWithAnInt: "no model error",
    FailsWithALongerLink: "no model error",
    TalksForever: "on_word(i=0, sender=1) lowers the rank",
    Floods: "climb() lowers the rank",
}
"""Each flawed model, with the first obligation that fails if all its lemmas are claimed."""
