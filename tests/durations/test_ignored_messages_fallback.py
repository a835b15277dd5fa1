"""If a search without ignored messages cannot answer a question, the search of all states does."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import check
from conclave.checking.adapters.explorer import dropping
from conclave.checking.run_engine import run_engine
from conclave.engines.search import exploration
from conclave.semantics.results.verdict import Outcome, Run
from conclave.workers.log import recording
from tests.durations.ignored_messages import drops_messages, request_for
from tests.random_cases import middle
from tests.random_models import RandomModel

pytestmark = pytest.mark.soundness

BASE = """
from conclave import *


class Base(Election):
    n = Param(2)
    slow_links = Param(0)
    longest_stall = Param(2)
    has_sent = Var(bool)
    has_heard = Var(bool)
    is_open = Var(bool)
    net = Network(Election.Node, carries=bool)

    @timeout(after=1)
    def call(self):
        when(not self.has_sent)
        self.has_sent = True
        self.net.send(0, 1, True)

    @receive(net)
    def hear(self, i, sender, message):
        self.has_heard = True

    def is_leader(self, i):
        return i == 1 and self.has_heard

    @temporal
    def heard(self):
        return eventually(atom(lambda m: m.has_heard, "has heard"))


class M(Base):"""

NEEDS_FAIR_MESSAGES = {
    "endless stalls": """
    slow_links = Param(UNLIMITED)
""",
    "strong fairness": """
    @receive(Base.net, fair="strong")
    def hear(self, i, sender, message):
        when(self.is_open)
        self.has_heard = True

    @timeout(after=1)
    def open(self):
        self.is_open = True

    @rule(prompt=True)
    def close(self):
        when(self.is_open)
        self.is_open = False
""",
}

RIVAL_HANDLER = """
    latency = Param(2)
    waiting = Var(Range(5))

    @timeout(after=1)
    def call(self):
        when(not self.has_heard)
        self.waiting += 1
        self.net.send(0, 1, True)

    @receive(Base.net)
    def discard(self, i, sender, message):
        when(self.waiting > 1)
        self.waiting -= 1
"""

COIN = """
    Round = Counter(spread=2)
    round = Var(Round)
    last_round = Var(Round)

    @timeout(coin=Uniform(Range(2)), by=None, after=1)
    def call(self, coin):
        self.last_round = self.round
        self.round += 1
        self.is_open = coin == 1
        self.net.send(0, 1, True)
        self.net.send(1, 0, True)

    @receive(Base.net)
    def hear(self, i, sender, message):
        if self.is_open:
            {effect}

    def leader_of(self, i):
        return 1 if self.has_heard else None
"""

WATCHES_LINKS = """
    slow_links = Param(1)
    has_heard = Var(bool, initial=True)

    @invariant
    def never_slow(self):
        return {condition}
"""


@pytest.fixture(autouse=True)
def reduces_at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """These searches would end within their first slice."""
    run_in_slices = exploration._run_in_slices

    def after_empty_slice(*arguments: Any) -> None:
        search, *_, on_slice = arguments
        if on_slice is not None:
            on_slice(search)
        run_in_slices(*arguments)

    monkeypatch.setattr(dropping, "threshold", lambda _, low: low)
    monkeypatch.setattr(exploration, "_run_in_slices", after_empty_slice)


def checked(body: str, name: str) -> Run:
    model = RandomModel(BASE + body, ()).model()
    return run_engine(request_for(model, properties=[name], may_drop_messages=True))


def test_another_handler_may_take_each_message_before_it_is_due() -> None:
    assert checked(RIVAL_HANDLER, "heard").verdict("heard").outcome is Outcome.VIOLATED


@pytest.mark.parametrize("case", ["endless stalls", middle("strong fairness")])
def test_a_loop_with_a_tick_may_be_unfair_to_a_message(case: str) -> None:
    with recording() as log:
        assert checked(NEEDS_FAIR_MESSAGES[case], "heard").verdict("heard").outcome is Outcome.HOLDS
    *_, full, reduced, again = (entry.answer for entry in log if entry.question == "as given")
    assert full == "stopped, since a search that skips ignored messages takes over"
    assert reduced.startswith("stopped, since a run does not replay")
    assert again.endswith("✓")


@pytest.mark.middle
@pytest.mark.parametrize("elects", [True, False])
def test_a_random_loop_is_told_from_bad_luck(elects: bool) -> None:
    effect = "self.has_heard = True" if elects else "self.has_sent = not self.has_sent"
    run = checked(COIN.format(effect=effect), "termination")
    assert run.verdict("termination").outcome is Outcome.VIOLATED
    assert any("probability 1" in note for note in run.notes) == elects


@pytest.mark.middle
@pytest.mark.parametrize("condition", ["True", "self._slow_links_left == 1", "self._net_stall[0][1] == 0"])
def test_a_model_can_notice_a_stall_at_an_ignored_message(condition: str) -> None:
    run = checked(WATCHES_LINKS.format(condition=condition), "never slow")
    is_blind = condition == "True"
    assert run.verdict("never slow").outcome is (Outcome.HOLDS if is_blind else Outcome.VIOLATED)
    assert drops_messages(run) == is_blind


@pytest.mark.costly
@pytest.mark.parametrize("engine", ["auto", "explorer"])
def test_zones_keep_all_messages_if_the_user_names_the_explorer(engine: str, monkeypatch) -> None:
    monkeypatch.setattr("conclave.checking.adapters.explorer.zones.check.threshold", lambda usual, low: low)
    monkeypatch.setattr("conclave.engines.zones.lookahead.fits_lookahead", lambda _: False)  # it would answer first
    durations = {"period": 100, "shortest": 1000, "longest": 2000, "latency": 5}
    run = check("raft-timed", n=3, slow_links=0, properties="uniqueness", bounded=True, engine=engine, **durations)
    assert run.verdict("uniqueness").extent.unit == "zone"
    assert drops_messages(run) == (engine == "auto")
