"""Models for several engines. Each goal is only just reachable, and each invariant only just holds."""

from conclave import (
    Election,
    Network,
    Param,
    Range,
    Timer,
    Var,
    invariant,
    reachable,
    receive,
    rule,
    timeout,
    when,
    within,
)


class Alone(Election):
    n = Param(1)

    def is_leader(self, i):
        return True


class Countdown(Alone):
    """``short`` begins at 500 when ``long`` has 700 to 800 left, so ``long`` stays 200 to 300 ahead."""

    long = Timer(most=1000)
    short = Timer(most=1000)
    stage = Var(Range(3))

    @timeout(after=(200, 300))
    def go_on(self):
        when(self.stage < 2)
        if self.stage == 0:
            self.long = 1000
        else:
            self.short = 500
        self.stage += 1

    @reachable
    def may_be_close(self):
        return self.short > 0 and self.long - self.short == 200

    @reachable
    def may_be_far(self):
        return self.stage == 2 and self.short == 0 and self.long - self.short >= 300

    @invariant
    def never_closer_or_farther(self):
        return self.short == 0 or 200 <= self.long - self.short <= 300


class TwoMessages(Election):
    """Messages leave at 30 and at 60, and take up to 50. The stages 3 to 6 begin at 80, 81, 110 and 111."""

    n = Param(2)
    latency = Param(50)
    slow_links = Param(0)
    net = Network(Election.Node, carries=bool, capacity=3)
    stage = Var(Range(7))
    has_first = Var(bool)
    has_second = Var(bool)
    is_first_late = Var(bool)

    @timeout(after=lambda m: (30, 30, 20, 1, 29, 1, 1)[m.stage])
    def go_on(self):
        when(self.stage < 6)
        if self.stage < 2:
            self.net.send(0, 1, self.stage == 0)
        self.stage += 1

    @receive(net)
    def hear(self, i, sender, is_first):
        self.has_first |= is_first
        self.has_second |= not is_first
        self.is_first_late |= is_first and self.stage == 3

    def is_leader(self, i):
        return i == 0

    @reachable
    def may_both_be_late(self):
        return self.is_first_late and self.stage == 5 and not self.has_second

    @invariant
    def never_later(self):
        return (self.stage < 4 or self.has_first) and (self.stage < 6 or self.has_second)


class Relay(Alone):
    """Work takes 100 to 200, and an urgent step reports it. Alarms ring at 99, 100, 200 and 201."""

    stage = Var(Range(3))
    alarms = Var(Range(5))

    @timeout(after=(100, 200))
    def work(self):
        when(self.stage == 0)
        self.stage = 1

    @rule(prompt=True)
    def report(self):
        when(self.stage == 1)
        self.stage = 2

    @timeout(after=lambda m: (99, 1, 100, 1, 1)[m.alarms])
    def ring(self):
        when(self.alarms < 4)
        self.alarms += 1

    @reachable
    def may_be_early(self):
        return self.stage == 2 and self.alarms == 1

    @reachable
    def may_be_late(self):
        return self.stage == 0 and self.alarms == 3

    @invariant
    def never_earlier_or_later(self):
        return (self.alarms > 0 or self.stage == 0) and (self.alarms < 4 or self.stage == 2)


class TwoRounds(Election):
    """An election has two rounds of up to 150, so nobody leads for up to 300."""

    n = Param(1)
    rounds = Var(Range(3))

    @timeout(i=Election.Node, after=(101, 150))
    def vote(self, i):
        when(self.rounds < 2)
        self.rounds += 1

    def is_leader(self, i):
        return self.rounds == 2


class Watchdog(Alone):
    """The assertion fails if patience <= work."""

    work = Param(101)
    patience = Param(500)
    is_done = Var(bool)

    @timeout(after=work)
    def finish(self):
        when(not self.is_done)
        self.is_done = True

    @timeout(after=patience)
    def bark(self):
        when(not self.is_done)
        assert self.is_done


class Terms(Alone):
    """The invariant fails only far beyond the bound."""

    period = Param(101)
    term = Var(Range(3))

    @timeout(after=(period, 300))
    def stand(self):
        within(self.term < 2)
        self.term += 1

    @invariant
    def stays_low(self):
        return self.term < 1_000_000
