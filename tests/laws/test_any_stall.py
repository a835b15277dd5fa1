"""Folded links have every run with a stall of any length. The reference is the exact search with a long stall."""

from random import Random

import numpy as np
import pytest

from conclave import check
from conclave.checking.adapters.explorer.zones.check import check_folded
from conclave.checking.dispatch import dispatch
from conclave.engines.audit.discrepancy import AuditError
from conclave.engines.zones.folding import FoldedLinks
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.widening import WIDENING_SECONDS
from conclave.semantics.results.verdict import Outcome
from tests.language.own_names import define
from tests.laws.busy_standby import STANDBY, Standby
from tests.random_cases import cases

pytestmark = pytest.mark.soundness

TALK = """
from conclave import *

N = Election.Node

class M(Election):
    n = Param(2)
    latency = Param({latency})
    phase = Map(N, Range(3))
    seen = Map(N, Range({most} + 1))
    is_busy = Map(N, bool)
    leads = Map(N, bool, initial=[True, False])
    net = Network(N, carries=Range(3))

    @timeout(i=N, after={period})
    def talk(self, i):
        when(i == 0 or {answers_alone})
        self.net.send(i, 1 - i, {message})
        self.phase[i] = (self.phase[i] + 1) % {phases}

    @timeout(i=N, after={work})
    def done(self, i):
        when(self.is_busy[i])
        self.is_busy[i] = False

    @timeout(i=N, after={patience})
    def give_up(self, i):
        when(i == 1 and {condition})
        {reaction}

    @receive(net)
    def hear(self, i, sender, message):
        when({guard})
        if message == {counted}:
            self.seen[i] = min(self.seen[i] + 1, {most})
        {effect}

    @invariant
    def has_seen_few(self):
        return self.seen[1] < {most} or {excuse}

    def is_leader(self, i):
        return self.leads[i]
"""


@pytest.fixture(autouse=True)
def with_widening(monkeypatch):
    monkeypatch.setenv(WIDENING_SECONDS, "0.01")


def draw(seed: int, guard: str = ""):
    random = Random(seed)
    resets = f"restart_timer(self.give_up, i); self.seen[i] *= int(message != {random.randrange(3)})"
    choices = {
        "latency": [0, 1, 2],
        "most": [2, 4, 5],
        "period": [3, 4],
        "work": [1, 2],
        "patience": [5, 9],
        "phases": [1, 2, 3],
        "answers_alone": ["False", "self.leads[i]"],
        "message": ["self.phase[i]", "0", "self.phase[i] % 2"],
        "condition": ["True", "self.suspects(i, 0)", "not self.is_busy[i] and self.suspects(i, 0)"],
        "reaction": ["self.leads[i] = True", "self.seen[i] = 0; self.leads[i] = self.suspects(i, 0)"],
        "guard": ["True", "not self.is_busy[i]"],
        "counted": [0, 1],
        "effect": [
            resets,
            "self.is_busy[i] = True",
            "self.is_busy[i] = True; " + resets,
            "if i == 1: self.net.send(i, sender, message)",
            "if message == 2: self.net.drop(i, sender)",
        ],
        "excuse": ["False", "not self.is_busy[1]", "self.phase[0] != 2", "True"],
    }
    chosen = {name: random.choice(values) for name, values in choices.items()}
    return define(TALK.format(**chosen | ({"guard": guard} if guard else {})))["M"]


@pytest.mark.parametrize("seed", range(cases(8)))
def test_what_folded_links_prove_holds_with_a_long_stall(seed: int) -> None:
    cls = draw(seed)
    folded = check_folded(Request(cls(crashes=seed % 2), max_states=50_000))
    exact = dispatch(Request(cls(crashes=seed % 2, longest_stall=30), prefers_zones=True), "explorer")
    proved = [verdict.property for verdict in folded.verdicts if verdict.is_proof]
    assert "no model error" in proved
    assert [name for name in proved if exact.verdict(name).outcome is Outcome.VIOLATED] == []
    if folded.failover is not None and folded.failover.time is not None:
        assert exact.failover.time <= folded.failover.time


def standby(condition: str):
    return define(STANDBY.format(**Standby(5, 20, 40)._asdict(), condition=condition))["M"]


def test_a_backlog_that_starves_a_watchdog_leaves_no_proof() -> None:
    """With only one or two copies of each message, the standby would never be busy for so long."""
    assert not check_folded(Request(standby("True")())).verdict("uniqueness").is_proof


def test_a_takeover_that_waits_for_any_backlog_has_no_longest_time() -> None:
    recovery = check(standby("self.suspects(i, 0) and not self.busy[i]"), crashes=1).verdict("recovery")
    assert recovery.sign == "✓" and not recovery.failover.is_exact


def test_a_harmless_backlog_leaves_the_time_exact() -> None:
    result = check(standby("self.suspects(i, 0)"), crashes=1)
    assert not result.bounded and result.holds and str(result.failover) == "40"
    assert any(text.endswith("stalls for any time") for text in result.assumptions)


def test_a_guard_that_reads_the_message_prevents_folding() -> None:
    found = check_folded(Request(draw(0, guard="message != 1 or not self.is_busy[i]")()))
    assert {verdict.reason.partition(", since ")[0] for verdict in found.verdicts} == {"the links do not fold"}


def test_the_audit_notices_links_without_further_copies(monkeypatch) -> None:
    no_links = np.full(1000, -1)

    def without_receivers(links, automaton, native, usual=FoldedLinks.__init__):
        usual(links, automaton, native)
        links.fields.link_of = no_links

    monkeypatch.setattr(FoldedLinks, "__init__", without_receivers)
    with pytest.raises(AuditError, match="on_record"):
        check_folded(Request(standby("self.suspects(i, 0)")()))
