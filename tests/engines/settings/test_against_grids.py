"""The formulas of generated races agree with searches of ticks, on a grid and beside their borders."""

from itertools import product
from random import Random

import pytest

from conclave.engines.settings.polytope import point_of
from conclave.engines.settings.samples import borders
from tests.engines.settings.covers import Opened
from tests.generation.examples import batches

pytestmark = pytest.mark.soundness

PHASES = range(4)
DURATIONS = ["a", "b", "a", "b", "2 * a", "a + b", "b + 1", "3", "(a, 2 * a)", "(0, b)", "(b, a + b)"]
DURATIONS += ["lambda m, i: m.a if m.heard[i] else m.b", "lambda m, i: m.a + i * m.b"]
FAULTS = ["", "", "losses=1", "duplicates=1", "crashes=1 restarts=1", "slow_links=1 longest_stall=1..4"]
REACTIONS = [
    "restart_timer(self.leave_{node}_{phase}, i)",
    "self.phase[i] = {phase} + 1",
    "self.heard[i] = True",
    "self.net.send(i, sender, False)",
]

HEAD = """
from conclave import *

class Race(Election):
    a = Param(2)
    b = Param(3)
    phase = Map(Election.Node, Range(4))
    heard = Map(Election.Node, bool)
    net = Network(Election.Node, carries=bool)

    def is_leader(self, i):
        return self.phase[i] == 3
"""
TIMEOUT = """
    @timeout(i=Election.Node, after={duration})
    def leave_{node}_{phase}(self, i):
        when(i == {node} and self.phase[i] == {phase})
        self.phase[i] = {phase} + 1
        if {sends}:
            self.net.send(i, 1 - i, True)
"""
RECEIVE = """
    @receive(net)
    def hear(self, i, sender, is_request):
        if not is_request:
            self.heard[i] = True
"""
REACTION = """\
        elif i == {node} and self.phase[i] == {phase}:
            {reaction}
"""
INVARIANT = """
    @invariant
    def avoids{0}{1}{2}(self):
        return not (self.phase[0] == {0} and self.phase[1] == {1} and (self.heard[0] or self.heard[1]) == bool({2}))
"""
LEASE = """
    lease = Timer(most={length}, initial={length})

    @rule
    def renew(self):
        when(self.lease > {margin} and self.phase[{node}] < 2)
        self.lease = {length}
        self.phase[{node}] += 1

    @rule(prompt={prompt})
    def expire(self):
        when(self.lease == 0 and not self.heard[0])
        self.heard[0] = True
"""
STATES = list(product(PHASES, PHASES, range(2)))


def race(random, states):
    """Return two nodes that pass through their phases and disturb each other, and an invariant against each state."""
    timeouts = []
    reactions = []
    for node, phase in product(range(2), PHASES[:-1]):
        place = {"node": node, "phase": phase}
        timeouts.append(TIMEOUT.format(duration=random.choice(DURATIONS), sends=random.random() < 0.5, **place))
        reactions.append(REACTION.format(reaction=random.choice(REACTIONS).format(**place), **place))
    return "".join([HEAD, *timeouts, RECEIVE, *reactions, *(INVARIANT.format(*state) for state in states)])


def lease(random):
    """Return further rules, which make time discrete."""
    choices = {"length": [3, 4, 5], "margin": [0, 1], "node": [0, 1], "prompt": [True, True, False]}
    return LEASE.format(**{name: random.choice(values) for name, values in choices.items()})


def compare(seed, folder, has_lease=False):
    """Return how many borders the model's formulas have."""
    random = Random(seed)
    states = random.sample(STATES, 8)
    (folder / f"race_{seed}.py").write_text(race(random, states) + (lease(random) if has_lease else ""))
    properties = ["avoids{}{}{}".format(*state) for state in states]
    words = f"race_{seed} n=2 slow_links=0 a=1..7 b=1..7 latency=0..3 {FAULTS[seed % len(FAULTS)]}"
    opened = Opened(words, properties, folder)
    summaries = {name: opened.summary(name) for name in properties}
    assert all(summary.is_exact for summary in summaries.values())

    steps = [1] * len(opened.names)
    found = [border for summary in summaries.values() for border in borders(summary, opened.domain, steps)]
    pairs = sorted({(border.safe, border.unsafe) for border in found if border.safe and border.unsafe})
    beside = [setting for pair in random.sample(pairs, min(len(pairs), 3)) for setting in pair]
    grid = list(product(*(range(int(low), int(high) + 1) for low, high in map(opened.domain.span, opened.domain.axes))))
    for setting in {*beside, *random.sample(grid, 4)}:
        claimed = {name for name, summary in summaries.items() if summary.safe.holds_at(point_of(setting))}
        assert claimed == opened.holding_at(setting, prefers_zones=False), f"seed {seed}, {setting}"
    return len(pairs)


@batches(1, middle=6, full=66)
def test_generated_races(seeds, tmp_path) -> None:
    assert sum(compare(seed, tmp_path) for seed in seeds) > len(seeds)


@batches(1, middle=2, full=12)
def test_generated_races_with_a_lease(seeds, tmp_path) -> None:
    first = 7  # dense time gives this model a wrong border, which few others show
    assert sum(compare(first + seed, tmp_path, has_lease=True) for seed in seeds) > len(seeds)
