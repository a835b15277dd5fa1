"""On generated models that draw numbers, a proof with probability 1 by zones is one by ticks, too."""

from collections import Counter
from dataclasses import replace
from random import Random
from typing import Literal

import pytest

from conclave import Election, Map, rule, timeout, when
from conclave.checking.adapters.explorer.zones.check import check_folded, check_with_zones
from conclave.checking.dispatch import dispatch
from conclave.language.data.variant import copy_model, variant_of
from conclave.loading.find_model import find_model
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.engines.zones.against_ticks import without_ticks
from tests.generation.examples import batches

LEADS = 3
PROPERTIES = ("termination", "recovery", "no dead end")
SOURCE = """
from conclave import *

EXPIRY = {expiry}
RECEIPT = {receipt}
SENDS = {sends}

class Lottery(Election):
    claims = with_probability_1("termination", "recovery")
    n = Param(2)
    latency = Param({latency})
    phase = Map(Election.Node, Range(4))
    net = Network(Election.Node, carries=bool)

    @timeout(i=Election.Node, coin={coin}, after=lambda m, i: {waits}[m.phase[i]])
    def expire(self, i, coin):
        when(self.phase[i] != {leads})
        self.enter(i, EXPIRY[self.phase[i]][coin])
        if SENDS[self.phase[i]]:
            self.net.send(i, 1 - i, coin == 1)

    @timeout(i=Election.Node, after={period})
    def beat(self, i):
        when(self.phase[i] == {leads})
        self.net.send(i, 1 - i, True)

    @receive(net, wish=Range({wishes}), coin=Uniform(Range(2)))
    def hear(self, i, sender, message, wish, coin):
        if self.phase[sender] == {leads} and self.phase[i] != {leads}:
            self.phase[i] = 0
            restart_timer(self.expire, i)
        else:
            self.enter(i, RECEIPT[self.phase[i]][int(message)][wish][coin])

    def enter(self, i, phase):
        self.phase[i] = 0 if phase == {leads} and self.phase[1 - i] == {leads} and self.alive[1 - i] else phase

    def is_leader(self, i):
        return self.phase[i] == {leads}

    def leader_of(self, i):
        return i if self.is_leader(i) else (1 - i if self.is_leader(1 - i) else None)
"""
FAULTS = [
    {"slow_links": 0},
    {"slow_links": 0, "crashes": 1},
    {"slow_links": 0, "losses": 1},
    {"slow_links": 1, "longest_stall": 3},
]


def lottery(seed, folder):
    """Return two nodes whose timeouts and receipts lead to phases that coins pick from random tables."""
    random = Random(seed)

    def outcomes(phase):
        if phase == LEADS and random.random() < 0.8:
            return LEADS, LEADS
        return tuple(random.choices((0, 1, 2, LEADS, phase), k=2))

    source = SOURCE.format(
        leads=LEADS,
        expiry=tuple(outcomes(phase) for phase in range(4)),
        receipt=tuple(tuple((outcomes(phase), outcomes(phase)) for _ in "ab") for phase in range(4)),
        sends=tuple(random.random() < 0.6 for _ in range(4)),
        latency=random.randint(1, 2),
        coin=random.choice(["Uniform(Range(2))", "Weighted({0: Fraction(1, 9), 1: ...})"]),
        waits=tuple(random.randint(3, 6) for _ in range(4)),
        period=random.randint(2, 4),
        wishes=random.randint(1, 2),
    )
    path = folder / f"lottery_{seed}.py"
    path.write_text(f"from fractions import Fraction\n{source}")
    return find_model(f"{path}:Lottery")(**random.choice(FAULTS))


def compare(seed, folder) -> Counter:
    """Count the pairs of outcomes, and the proofs that need chance. Odd seeds use the reductions."""
    model = lottery(seed, folder)
    request = Request(model, properties=PROPERTIES, memory=512 << 20, threads=1, options={"exhaustive": True})
    ticks = dispatch(request.with_policy(prefers_zones=False).with_tactics(max_states=100_000), "explorer")
    if not ticks.is_complete:
        return Counter()
    history = SearchHistory(has_many_zones=seed % 2 == 1, drops_messages=seed % 2 == 1)
    zones = check_with_zones(request.about(ticks.model).with_tactics(history=history), without_ticks)

    counts = Counter()
    for name in PROPERTIES:
        expected, found = ticks.verdict(name), zones.verdict(name)
        assert found.outcome in (expected.outcome, Outcome.UNKNOWN), f"seed {seed}, {name}: {expected.reason}"
        counts[expected.outcome, found.outcome] += 1

    if model.slow_links:
        variant = replace(variant_of(ticks.model), extra_stall=0, folds_links=True)
        folded = check_folded(request.about(copy_model(ticks.model, variant=variant)).with_tactics(max_states=20_000))
        for name in filter(lambda name: folded.verdict(name).is_proof, PROPERTIES):
            assert ticks.verdict(name).is_proof, f"seed {seed}, {name} with folded links"
            counts["folded"] += 1

    # A leaderless loop makes the time unbounded, so only chance ends it.
    recovery = zones.verdict("recovery")
    counts["by chance"] += recovery.is_proof and recovery.failover is not None and recovery.failover.time is None
    return counts


@pytest.mark.soundness
@batches(2, middle=30, full=600, first=2)
def test_zones_agree_with_ticks(seeds: range, tmp_path) -> None:
    counts = sum((compare(seed, tmp_path) for seed in seeds), Counter())
    assert counts["by chance"] >= len(seeds) / 5, counts


def test_an_open_claim_leaves_the_proof_that_time_passes(tmp_path):
    """Without it, the invariants would need another search after that of the ticks."""
    request = Request(lottery(18, tmp_path), properties=["recovery"], memory=512 << 20, threads=1)
    result = check_with_zones(request.with_policy(prefers_zones=True), without_ticks)
    assert result.verdict("recovery").outcome is Outcome.UNKNOWN
    assert result.starvation.is_proof


class Rally(Election):
    """Two nodes pass a ball in one instant, until fairness lets the third one take it. Each pass swaps their roles."""

    role = Map(Election.Node, Literal["none", "holds", "waits", "umpire", "leader"])

    @timeout(i=Election.Node, j=Election.Node, after=(22, 23))
    def begin(self, i, j):
        when(i != j and self.role[i] == "none")
        for k in self.Node:
            self.role[k] = "holds" if k == i else "waits" if k == j else "umpire"

    @rule(i=Election.Node, j=Election.Node, prompt=True)
    def play(self, i, j):
        when(self.role[i] == "holds" and self.role[j] == "waits" and not any(self.is_leader(k) for k in self.Node))
        self.role[i] = "waits"
        self.role[j] = "holds"

    @rule(i=Election.Node, prompt=True)
    def take(self, i):
        when(self.role[i] == "umpire")
        self.role[i] = "leader"

    def is_leader(self, i):
        return self.role[i] == "leader"


def test_a_renaming_makes_up_no_run_in_which_time_stops():
    request = Request(Rally(n=3), properties=["termination"], memory=512 << 20, threads=1)
    reduced = check_with_zones(request.with_tactics(history=SearchHistory(has_many_zones=True)), without_ticks)
    assert reduced.figures.states < check_with_zones(request, without_ticks).figures.states
    assert reduced.verdict("termination").is_proof
