"""Generated protocols with timeouts, strong fairness and guards on the network: a proof agrees with the explorer."""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest

from conclave.checking.run_engine import run_engine
from conclave.semantics.results.verdict import Outcome
from tests.engines.bdd.protocols import explored
from tests.generation.drawing import strategy_of
from tests.generation.examples import batches, map_examples
from tests.random_cases import middle
from tests.random_models import RandomModel

MODEL = """
from conclave import *


class M(Crashes):
    n = Param(2)
    crashes = Param({crashes})
    {early}
    phase = Map(Crashes.Node, Range(3))
    peer = Map(Crashes.Node, Crashes.Node)
    net = Network(Crashes.Node, carries=Range(2))

    def is_quiet(self):
        return all(self.net.count(i, j) == 0 for i in self.Node for j in self.Node)

    @{retry}
    def retry(self, i):
        when(self.phase[i] < 2 and {may_retry})
        {bound}
        self.net.send(i, 1 - i, 0)
        {on_retry}

    @{finish}
    def finish(self, i):
        when(self.phase[i] {may_finish} and {waits})
        self.phase[i] = 2

    @receive(net{fair})
    def on_message(self, i, sender, message):
        when(message == 0 or {takes})
        if message == 0:
            {bound}
            self.net.send(i, sender, 1)
            {on_request}
        else:
            {on_reply}

    def is_done(self):
        return {done}(self.phase[i] == 2 or not self.alive[i] for i in self.Node)

    @temporal
    def ends(self):
        return eventually(self.is_done)

    @temporal
    def settles(self):
        return eventually_always(self.is_done)

    @temporal
    def can_end(self):
        return recoverable(self.is_done)
"""

ACTIONS = (
    "pass",
    "pass",
    "self.peer[i] = 1 - self.peer[i]",
    "self.phase[i] = max(self.phase[i], 1)",
    "self.phase[i] = 2 if self.phase[i] == 2 else 1 - self.phase[i]",
    "self.phase[i] = min(self.phase[i], 1)",
    "self.phase[i] = 2",
)
WAITS = (
    "self.is_quiet()",
    "self.net.count(self.peer[i], 1 - self.peer[i]) == 0",
    "sum(self.net.count(j, 1 - j) for j in self.Node) == 0",
    "sum(self.net.count(j, 1 - j) for j in self.Node) < 2",
    "0 not in self.net.between(self.peer[i], 1 - self.peer[i])",
)


def timed_protocol(rng: Random, kind: str) -> RandomModel:
    """Two nodes ask each other again and again. Only fairness can make them finish."""
    is_timed = kind == "timeouts"
    is_bounded = kind == "bounded links"
    fairness = ["'strong'", "'strong'", "'strong'", "'weak'", "'strong per node'", "'strong per rule'"]
    parts = {name: rng.choice(ACTIONS) for name in ("on_retry", "on_request", "on_reply")}
    for name in ("retry", "finish"):
        parts[name] = f"{'timeout' if is_timed else 'rule'}(i=Crashes.Node, fair={rng.choice(fairness)})"

    source = MODEL.format(
        crashes=int(rng.random() < 0.3),
        early=f"early_timeouts = Param({int(rng.random() < 0.2)})" * is_timed,
        may_retry="self.is_quiet()" if kind == "guards" else "True",
        bound="within(self.net.count(i, 1 - i) < 2)" * is_bounded,
        may_finish=rng.choice(["< 2", "< 2", "== 1", "== 0"]),
        waits="True" if is_timed else rng.choice(WAITS),
        fair=rng.choice(["", "", ", fair='strong'"]),
        takes=rng.choice(["True", "True", "self.phase[i] != 2"]),
        done=rng.choice(["any", "all"]),
        **parts,
    )
    return RandomModel(source, ())


def compare(made: RandomModel) -> Counter[tuple[Outcome, bool]]:
    """Count the true outcomes of liveness, and whether it was proved with links as sets."""
    said = Counter[tuple[Outcome, bool]]()
    request, truth = explored(made, 1 << 28)
    if truth is None:
        return said
    for verdict in run_engine(request.with_options({}).with_tactics(max_states=None), "bdd").verdicts:
        real = truth.verdict(verdict.property).outcome
        assert "when it is checked" not in verdict.reason, verdict.reason
        assert verdict.outcome in (real, Outcome.UNKNOWN), verdict.property
        if verdict.property in ("ends", "settles"):
            said[real, "as sets" in verdict.scope] += 1
    return said


FIRST_SEEDS = {"timeouts": 8, "guards": 0, "bounded links": 0}
"""By kind of protocol: with this seed it finishes, and with the next it does not."""


@pytest.mark.soundness
@pytest.mark.parametrize("kind", ["guards", middle("timeouts"), middle("bounded links")])
@batches(2, middle=4, full=16)
def test_proofs_of_protocols_that_retry_agree_with_the_explorer(kind: str, seeds: range) -> None:
    shifted = [FIRST_SEEDS[kind] + seed for seed in seeds]
    said = sum(map_examples(compare, strategy_of(timed_protocol, kind), seeds=shifted), Counter())
    assert seeds.start or (said[Outcome.HOLDS, True] and said[Outcome.VIOLATED, False]), said
