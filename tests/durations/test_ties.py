"""What ties excuse, against arithmetic."""

from random import Random

import pytest

from conclave import check
from tests.generation.examples import batches
from tests.language.snippets import load_class
from tests.random_cases import middle

pytestmark = pytest.mark.soundness

JITTER = """
from conclave import *

class Jitter(Election):
    n = Param(2)
    slow_links = Param(0)
    leader = Map(Election.Node, Election.Node)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=lambda m, i: ({wait}, {wait} + 3) if i else (1, {period}), random=True)
    def act(self, i):
        when(i == 0 or self.leader[i] != i)
        self.leader[i] = i
        if i == 0:
            self.net.send(0, 1, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        self.leader[i] = sender
        restart_timer(self.act, i)

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
"""


@batches(1, middle=4, full=24)
def test_a_contest_with_each_heartbeat_does_not_stop(seeds):
    for rng in map(Random, seeds):
        period = rng.randint(4, 7)
        latency = rng.randint(0, 2)
        for wait, sign in ((period + latency, "✗"), (period + latency + 1, "✓")):
            run = check(load_class(JITTER.format(period=period, wait=wait)), properties="recovery", latency=latency)
            assert run.verdict("recovery").outcome.sign == sign, (period, latency, wait)


LOCK = """
from conclave import *

class Lock(Election):
    is_open = Var(bool)
    bidders = Var(Set(Election.Node))
    holder = Var(Optional(Election.Node))

    @timeout(after={delay})
    def end_delay(self):
        when(not self.is_open)
        self.is_open = True

    @timeout(i=Election.Node, after=({shortest}, {longest}), random=True)
    def retry(self, i):
        when(self.holder is None)
        if self.is_open:
            self.bidders.add(i)

    @timeout(after=0)
    def decide(self):
        when(len(self.bidders) > 0)
        if len(self.bidders) == 1 or not {collides}:
            self.holder = min(self.bidders)
        self.bidders.clear()

    def is_leader(self, i):
        return self.holder == i
"""


def sign_within(cls, limit, **settings):
    return check(cls, properties="leader within", leader_within=limit, **settings).verdict("leader within").outcome.sign


@batches(1, middle=3, full=18)
def test_ties_do_not_shorten_the_delay_of_a_lock(seeds):
    for rng in map(Random, seeds):
        delay = rng.randint(5, 20)
        longest = rng.randint(2, 3)
        cls = load_class(LOCK.format(delay=delay, shortest=longest - 1, longest=longest, collides=False))
        assert str(check(cls, properties="recovery").failover) == str(delay + longest)
        assert (sign_within(cls, delay + longest - 1), sign_within(cls, delay + longest)) == ("✗", "✓")


@batches(1, middle=3, full=18)
def test_an_outage_that_cannot_avoid_ties_has_no_limit(seeds):
    for rng in map(Random, seeds):
        delay = rng.randint(8, 20)
        after = (rng.choice([0, delay]), delay)
        cls = load_class(LOCK.format(delay=after, shortest=1, longest=2, collides=True))
        assert sign_within(cls, delay - 1) != "✓"


PINGS = """
from conclave import *

class Pings(Election):
    n = Param(2)
    early_timeouts = Param(0)
    is_asking = Map(Election.Node, bool)
    leader = Map(Election.Node, Election.Node)
    net = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, random=True)
    def ping(self, i):
        when(not self.is_asking[i])
        self.is_asking[i] = True
        self.net.send(i, 1 - i, True)

    @receive(net)
    def on_message(self, i, sender, is_ping):
        self.leader[i] = i if is_ping and self.is_asking[i] and {is_harmful} else 0
        if is_ping:
            self.net.send(i, sender, False)
        else:
            self.is_asking[i] = False

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
"""


@pytest.mark.parametrize("engine", ["explorer", middle("por"), middle("bdd")])
@pytest.mark.parametrize(("is_harmful", "sign"), [(True, "?"), (False, "✓")])
def test_a_contest_that_returns_does_not_stop_without_durations_either(is_harmful, sign, engine):
    run = check(load_class(PINGS.format(is_harmful=is_harmful)), properties="recovery", engine=engine)
    assert run.verdict("recovery").outcome.sign == sign
