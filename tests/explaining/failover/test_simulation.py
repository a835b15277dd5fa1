"""A law: on generated elections, the mean failover is that of a short simulation in plain Python.

The leader counts the expiries of a timer, and sends a heartbeat on every ``count``-th. Each other node has a deadline,
which a heartbeat renews, and takes over at its first chance after it. The deadline is a timeout, a ``Timer`` or an
``Instant``. The simulation knows nothing of periods: it lets the leader crash at any time of a long run.
"""

from bisect import bisect
from itertools import accumulate
from math import ceil, hypot, sqrt
from random import Random
from statistics import fmean, stdev
from typing import NamedTuple

import pytest

from conclave import measure_failover
from tests.language.snippets import load_class
from tests.random_cases import large

pytestmark = pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")

ELECTION = """
from conclave import *

class Drawn(Election):
    n = Param({e.n})
    latency = Param({e.latency})
    leads = Map(Election.Node, bool, initial=lambda m: [True] + [False] * (m.n - 1))
    ticks = Var(Range({e.count} + 1))
    net = Network(Election.Node, carries=None)
    {declaration}

    @timeout(i=Election.Node, after={tick})
    def on_tick(self, i):
        when(i == 0)
        self.ticks = (self.ticks + 1) % {e.count}
        if self.ticks == 0:
            for j in self.Node:
                if j != i:
                    self.net.send(i, j, None)

    @timeout(i=Election.Node, after={wait})
    def watch(self, i):
        when(i != 0)
        if {is_late} and not any(self.leads[j] for j in self.Node if j != 0):
            self.leads[i] = True

    @receive(net)
    def hear(self, i, sender, message):
        {renewal}

    def is_leader(self, i):
        return self.leads[i]
"""
DEADLINES = {
    "timeout": ("", "True", "restart_timer(self.watch, i)"),
    "Timer": ("left = Timer(Election.Node, most={0}, initial={0})", "self.left[i] == 0", "self.left[i] = {0}"),
    "Instant": (
        "until = Map(Election.Node, Instant, initial=START + {0})",
        "self.now(i) >= self.until[i]",
        "self.until[i] = self.now(i) + {0}",
    ),
}


class Setting(NamedTuple):
    """jitter: the range of the leader's timer. spread: that of a timeout. poll: the period of a look at a clock."""

    deadline: str
    n: int
    tick: int
    jitter: int
    count: int
    latency: int
    silence: int
    spread: int
    poll: int

    def model(self):
        declaration, is_late, renewal = (text.format(self.silence) for text in DEADLINES[self.deadline])
        wait = (self.silence, self.silence + self.spread) if self.deadline == "timeout" else self.poll
        tick = (self.tick, self.tick + self.jitter) if self.jitter else self.tick
        texts = {"declaration": declaration, "is_late": is_late, "renewal": renewal}
        return load_class(ELECTION.format(e=self, tick=tick, wait=wait, **texts))


def draw_setting(seed):
    rng = Random(seed)
    tick = rng.randint(1, 7)
    jitter = rng.choice([0, 0, 1])
    count = rng.choice([1, 2, 5, 12])
    latency = rng.randint(0, min(tick * count, 3))
    silence = (tick + jitter) * count + latency + rng.randint(1, 4)
    deadline = [*DEADLINES][seed % len(DEADLINES)]
    numbers = tick, jitter, count, latency, silence, rng.randint(1, 5), rng.randint(1, 9)
    return Setting(deadline, rng.randint(2, 3), *numbers)


def simulated_outages(e, rng, runs):
    ticks = accumulate(rng.uniform(e.tick, e.tick + e.jitter) for _ in range(5000 * e.count))
    beats = [*ticks][e.count - 1 :: e.count]

    def takeover(beat):
        due = beat + rng.uniform(0, e.latency) + e.silence
        return due + rng.uniform(0, e.spread) if e.deadline == "timeout" else ceil(due / e.poll) * e.poll

    for _ in range(runs):
        crash = rng.uniform(beats[0], beats[-1])
        last_beat = beats[bisect(beats, crash) - 1]
        yield min(takeover(last_beat) for _ in range(1, e.n)) - crash


@pytest.mark.parametrize(
    "setting",
    [
        Setting("Instant", n=2, tick=7, jitter=0, count=1, latency=1, silence=9, spread=0, poll=8),
        Setting("Timer", n=2, tick=1, jitter=0, count=12, latency=1, silence=14, spread=0, poll=11),
        *map(draw_setting, range(9)),
        *(large(draw_setting(seed)) for seed in range(9, 120)),
    ],
    ids=str,
)
def test_the_mean_is_that_of_a_simulation(setting):
    times = measure_failover(setting.model(), runs=6000)
    assert times.recovered == times.runs

    ours = times.without_leader.values.tolist()
    theirs = [*simulated_outages(setting, Random(1), 20_000)]
    error = hypot(*(stdev(values) / sqrt(len(values)) for values in (ours, theirs)))
    assert times.without_leader.mean == pytest.approx(fmean(theirs), abs=4 * error)
