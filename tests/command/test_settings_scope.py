"""``find_settings`` must not promise a setting more than ``check`` grants it."""

import re
import shlex

import pytest

from conclave import (
    Election,
    Network,
    Param,
    Range,
    Timer,
    Var,
    check,
    find_settings,
    receive,
    restart_timer,
    rule,
    timeout,
    when,
)
from conclave.semantics.results.verdict import Outcome

pytestmark = pytest.mark.middle

Node = Election.Node


class Polling(Election):
    """Node 1 polls node 0, rests after each answer, and takes over after two waits without one."""

    n = Param(2)
    wait = Param(100)
    rest = Param(0)

    has_asked = Var(bool)
    misses = Var(Range(3))
    net = Network(Node, carries=None)

    @timeout(i=Node, after=rest)
    def poll(self, i: int) -> None:
        when(i == 1 and not self.has_asked)
        self.has_asked = True
        self.net.send(i, 0, None)

    @timeout(i=Node, after=wait)
    def miss(self, i: int) -> None:
        when(i == 1 and self.misses < 2)
        self.misses += 1

    @receive(net)
    def hear(self, i: int, sender: int, message: None) -> None:
        if i == 0:
            self.net.send(i, sender, None)
        else:
            self.has_asked = False
            self.misses = 0
            restart_timer(self.miss, i)

    def is_leader(self, i: int) -> bool:
        return i == 0 or self.misses == 2


class Yielding(Polling):
    """Nobody leads from a first miss until the answer."""

    def is_leader(self, i: int) -> bool:
        return i == 0 and self.misses == 0


class Leasing(Election):
    """Node 1 leads after its wait, and node 0 until its lease of 30 ends."""

    n = Param(2)
    wait = Param(40)
    margin = Param(1)

    lease = Timer(Node, most=30, initial=[30, 0])
    has_waited = Var(bool)

    @timeout(after=wait + margin)
    def take_over(self) -> None:
        when(not self.has_waited)
        self.has_waited = True

    def is_leader(self, i: int) -> bool:
        return self.lease[i] > 0 if i == 0 else self.has_waited


def test_a_model_with_a_timer_gets_whole_settings() -> None:
    found = find_settings(Leasing)
    assert found.box == {"wait": (20, 80), "margin": (1, 2)}
    assert (found.is_exact, found.formula) == (True, "wait + margin ≥ 30")


def test_settings_at_which_time_stops_are_cut_from_the_box() -> None:
    found = find_settings(Polling, slow_links=0, wait=(10, 200), rest=(0, 50), latency=(0, 50))
    assert found.is_exact
    assert found.requirements == ("rest + latency > 0",)
    assert found.room == {"rest": "rest > 0", "latency": "latency > 0"}
    for rest, latency in [(0, 0), (0, 10), (10, 0)]:
        result = check(Polling, properties=["uniqueness"], slow_links=0, rest=rest, latency=latency)
        assert found.outcome_at(rest=rest, latency=latency) is result.verdict("uniqueness").outcome


def test_a_bug_beyond_the_default_stall_is_noted_with_its_command(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("CONCLAVE_WIDENING_SECONDS")
    found = find_settings(Polling, rest=10, wait=(50, 200), latency=(1, 50), seconds=600)
    assert found.is_exact
    (note,) = [note for note in found.notes if note.startswith("beyond")]
    assignments = [word.split("=") for word in shlex.split(note) if re.fullmatch(r"\w+=\d+", word)]
    setting = {name: int(value) for name, value in assignments}
    assert found.outcome_at(wait=setting["wait"], latency=setting["latency"]) is Outcome.HOLDS
    assert check(Polling, properties=["uniqueness"], **setting).verdict("uniqueness").outcome is Outcome.VIOLATED


def test_a_time_without_a_leader_is_never_negative() -> None:
    found = find_settings(Yielding, slow_links=0, rest=10, latency=(1, 80), seconds=600)
    assert found.failover is not None
    assert found.failover.text == "max(2 × latency - 90, 0)"


class Spinning(Polling):
    """After a miss, urgent retries keep the second one from ever coming."""

    is_odd = Var(bool)

    @rule(prompt=True)
    def retry(self) -> None:
        when(self.misses == 1)
        self.is_odd = not self.is_odd


def test_a_standstill_far_from_the_own_setting_gets_no_proof() -> None:
    found = find_settings(Spinning, slow_links=0, latency=5, rest=(10, 300))
    result = check(Spinning, properties=["uniqueness"], slow_links=0, latency=5, rest=150)
    assert found.outcome_at(rest=150) is result.verdict("uniqueness").outcome is Outcome.UNKNOWN
    assert "time can stop" in found.reason


class Hurrying(Polling):
    hurry = Param(60)

    @timeout(i=Node, after=lambda m, i: m.wait - m.misses * m.hurry)
    def miss(self, i: int) -> None:
        when(i == 1 and self.misses < 2)
        self.misses += 1


def test_a_moved_setting_is_round() -> None:
    found = find_settings(Hurrying, slow_links=0, rest=10, wait=(50, 200))
    assert found.own["wait"] % 1 == 0
