"""The default stall outlasts a standby that waits k periods, however it counts them."""

from functools import partial
from random import Random

import pytest

from conclave import check
from conclave.checking.loading.find_model import find_model
from conclave.checking.questions import first_question
from conclave.language.timeouts.timing import timing_of
from tests.language.snippets import load_class
from tests.random_cases import middle

pytestmark = pytest.mark.soundness

STANDBY = """
from conclave import *

class Standby(Election):
    n = Param(2)
    leads = Map(Election.Node, bool, initial=[True, False])
    count = Var({kind})
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after={period})
    def period(self, i):
        if i == 0:
            self.net.send(0, 1, None)
        elif not self.leads[1]:
            {tick}

    def miss(self):
        {miss}
        self.leads[1] = {is_over}

    @receive(net)
    def on_beat(self, i, sender, message):
        {reset}

    def is_leader(self, i):
        return self.leads[i]
{more}
"""
COUNTS = {
    "up": ("int", "self.count += 1", "self.count >= {k}", "self.count = 0"),
    "exactly": ("int", "self.count += 1", "self.count == {k}", "self.count = 0"),
    "down": ("Range({k} + 1), initial={k}", "self.count -= 1", "self.count == 0", "self.count = {k}"),
    "time": ("int", "self.count += 7", "self.count >= 7 * {k}", "self.count = 0"),
    "modulo": ("Range({k})", "self.count = (self.count + 1) % {k}", "self.count == 0", "self.count = 0"),
    "flags": ("Set(Range({k}))", "self.count.add(len(self.count))", "len(self.count) == {k}", "self.count.clear()"),
    "queue": ("Fifo(bool)", "self.count.append(True)", "len(self.count) == {k}", "self.count.clear()"),
}
POLLS = """
    store = Party("store")
    calls = Network(Election.Node, store, carries=None)

    @receive(calls, at=store)
    def answer(self, s, sender, message):
        self.calls.send(s, sender, None)

    @receive(calls)
    def on_answer(self, i, sender, message):
        if not self.leads[1]:
            self.miss()
"""
OTHER_TIMER = """
    @timeout(i=Election.Node, after={after})
    def log(self, i):
        pass
"""
SETTINGS = {
    "alone": ("self.miss()", ""),
    "answers": ("self.calls.send(1, self.store, None)", POLLS),
    "faster timer": ("self.miss()", OTHER_TIMER.format(after=1)),
    "slower timer": ("self.miss()", OTHER_TIMER.format(after=7000)),
}


def standby(count, setting, k, period):
    kind, miss, is_over, reset = (part.format(k=k) for part in COUNTS[count])
    tick, more = SETTINGS[setting]
    parts = {"kind": kind, "miss": miss, "is_over": is_over, "reset": reset, "tick": tick, "more": more}
    return load_class(STANDBY.format(period=period, **parts))


def default_stall(cls):
    timing = timing_of(first_question(cls()))
    return timing.longest_stall * timing.resolution


@pytest.mark.parametrize("setting", SETTINGS)
@pytest.mark.parametrize("count", COUNTS)
def test_the_stall_outlasts_the_count(count, setting):
    k = Random(count + setting).randint(10, 20)
    assert k * 1000 < default_stall(standby(count, setting, k, 1000)) < (k + 20) * 1000


@pytest.mark.parametrize("count", ["up", "exactly", "time"])
def test_a_long_count_is_not_taken_for_a_term(count):
    assert default_stall(standby(count, "alone", 5000, 10)) > 50_000


@pytest.mark.parametrize("fault", [{}, middle({"slow_links": 0, "pauses": 1})], ids=str)
@pytest.mark.parametrize("count", ["down", *map(middle, sorted({*COUNTS} - {"down"}))])
def test_the_standby_takes_over(count, fault):
    cls = standby(count, "answers", Random(count).randint(5, 7), 100)
    assert "uniqueness" in check(cls, properties="uniqueness", **fault).violated


@pytest.mark.parametrize(("name", "stall"), [("raft-timed", 400 + 100 + 100), ("lamport-timed", 600 + 300 + 300 + 100)])
def test_a_term_is_no_count(name, stall):
    assert default_stall(partial(find_model(name), slow_links=1)) == stall
