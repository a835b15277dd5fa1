"""Formulas that follow from the algorithms. Fischer's is the published one."""

import pytest

from conclave.engines.settings.formula import Condition
from conclave.engines.settings.notation import clause_text
from tests.engines.settings.covers import Opened

pytestmark = pytest.mark.middle

ONE_CRASH = "n=3 crashes=1 slow_links=0"


def test_fischer_must_wait_longer_than_a_write() -> None:
    opened = Opened("fischer n=3 write=1..1000 wait=1..1000")
    summary = opened.summary()
    assert summary.is_exact
    assert [clause_text(clause, opened.names) for clause in summary.safe.clauses] == ["wait > write"]


def test_a_longer_lease_can_be_less_safe() -> None:
    opened = Opened("dynamo n=2 crashes=1 slow_links=0 lease=5500..6500 heartbeat=7000 latency=10")
    summary = opened.summary()
    expected = {5999: True, 6000: False, 6120: False, 6121: True}
    assert summary.is_exact
    assert {lease: summary.safe.holds_at((1, lease)) for lease in expected} == expected
    assert not opened.holding_at([6000])


@pytest.mark.parametrize(
    ("words", "longest"),
    [
        (
            f"heartbeat {ONE_CRASH} patience=100..1000 stagger=10..500 period=50..500 latency=1..100",
            "patience + stagger + latency",
        ),
        (f"bully {ONE_CRASH} silence=2..6 answer=0.05..1 latency=0.001..0.3", "silence + answer + latency"),
        ("client_go crashes=1 lease=5000..60000 deadline=2000..30000 retry=1000..10000", "lease + 4.4 × retry"),
        (f"carp {ONE_CRASH} latency=0.001..0.5", "latency + 3.390625"),
        (
            f"patroni {ONE_CRASH} ttl=20000..60000 loop_wait=5000..15000 latency=1..2000",
            "at most ttl + loop_wait + 4 × latency",
        ),
    ],
    ids=["heartbeat", "bully", "client_go", "carp", "patroni"],
)
def test_the_longest_failover_of_the_safe_settings(words, longest) -> None:
    opened = Opened(words)
    failover = opened.failover(opened.summary().safe)
    assert ("" if failover.is_exact else "at most ") + failover.text(opened.names) == longest


def test_a_failover_needs_no_safe_setting() -> None:
    opened = Opened(f"ptp {ONE_CRASH} announce_interval=500..4000 latency=1..100")
    assert opened.summary().safe.clauses == ((),)
    failover = opened.failover(Condition(()))
    assert (failover.is_exact, failover.text(opened.names)) == (True, "4 × announce_interval + latency")
