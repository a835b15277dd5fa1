"""Patroni's timeouts and its watchdog, on both sides of each border."""

from __future__ import annotations

from typing import Any

import pytest

from conclave.base.errors import UsageError
from conclave.language.parameter_text import instantiate, parse_parameters
from conclave.loading.find_model import find_model
from conclave.models.patroni_timed import PatroniTimed
from tests.models.verdicts import refuted, run_of
from tests.random_cases import large


def patroni(words: str) -> Any:
    no_overrun = [] if "overrun" in words else ["overrun=0"]
    return instantiate(PatroniTimed, parse_parameters(PatroniTimed, ["n=2", *words.split(), *no_overrun]))


@pytest.mark.parametrize(
    ("words", "safe", "unsafe"),
    [
        ("party_cuts=1 enforces_rule=false loop_wait=12 retry_timeout=5", "ttl=22", "ttl=21"),
        ("party_cuts=1 loop_wait=3 retry_timeout=9", "ttl=33", "ttl=32"),
        large("party_cuts=1 loop_wait=4 retry_timeout=9", "ttl=27", "ttl=26"),
        large("party_cuts=1 ttl=33 synchronous_mode=true", "sync_delay=3", "sync_delay=4"),
        large("party_cuts=1 ttl=35", "demotion=5", "demotion=6"),
        ("kills=1 watchdog=automatic", "safety_margin=7", "safety_margin=6"),
        large("party_cuts=1 demotion=60 watchdog=required", "safety_margin=7", "safety_margin=6"),
        large("hangs=1 watchdog=required", "safety_margin=15", "safety_margin=14"),
        large("party_cuts=1 ttl=38", "overrun=2", "overrun=3"),
        large("kills=1 watchdog=required retry_timeout=9 safety_margin=8", "overrun=2", "overrun=3"),
        large("kills=1 watchdog=required safety_margin=-1", "overrun=8", "overrun=9"),
        large("hangs=1 watchdog=required safety_margin=-1", "overrun=0", "overrun=1"),
    ],
)
def test_borders(words: str, safe: str, unsafe: str) -> None:
    assert not refuted(patroni(f"{words} {safe}"), "uniqueness")
    assert refuted(patroni(f"{words} {unsafe}"), "uniqueness")


@pytest.mark.parametrize(
    ("words", "adjusted"),
    [
        ("loop_wait=11", "ttl=30 loop_wait=10 retry_timeout=10"),
        ("ttl=25", "ttl=25 loop_wait=5 retry_timeout=10"),
        ("ttl=10", "ttl=20 loop_wait=1 retry_timeout=9"),
        ("retry_timeout=15", "ttl=30 loop_wait=1 retry_timeout=14"),
        ("retry_timeout=2", "ttl=30 loop_wait=10 retry_timeout=3"),
        ("ttl=19 loop_wait=5 retry_timeout=5", "ttl=20 loop_wait=5 retry_timeout=5"),
    ],
)
def test_a_refusal_names_the_setting_that_patroni_uses(words: str, adjusted: str) -> None:
    """The settings are those that ``Config`` of Patroni 4.1.4 computes."""
    with pytest.raises(UsageError, match=f"would run with {adjusted}:"):
        patroni(words)
    patroni(adjusted)
    patroni(f"{words} enforces_rule=false")


@pytest.mark.parametrize(
    ("words", "delay"),
    [
        ("party_cuts=1 overrun=unset", "overrun"),
        ("watchdog=automatic overrun=unset", "overrun"),
        ("synchronous_mode=true", "sync_delay"),
    ],
)
def test_a_check_asks_for_a_delay_that_it_needs(words: str, delay: str) -> None:
    with pytest.raises(UsageError, match=f"add {delay}=SECONDS"):
        patroni(words)


def test_a_counterexample_shows_the_late_call() -> None:
    trace = run_of(patroni("party_cuts=1 overrun=1"), "uniqueness").verdict("uniqueness").trace
    assert trace is not None
    assert any(name.startswith("call_is_late") for name in trace.names)


@pytest.mark.parametrize(("mode", "effect"), [("automatic", "as with watchdog=off"), ("required", "no replica")])
def test_a_watchdog_must_outlast_a_sleep(mode: str, effect: str) -> None:
    words = f"watchdog={mode} ttl=31 retry_timeout=5 safety_margin=-1"
    assert patroni(f"{words} loop_wait=15").watchdog_timeout() == 15
    with pytest.raises(UsageError, match=effect):
        patroni(f"{words} loop_wait=16")


@pytest.mark.parametrize(
    ("name", "parameter", "is_there"),
    [("patroni", "ttl", True), ("bully", "silence", True), ("patroni", "lease", False), ("paxos", "ttl", False)],
)
def test_a_model_without_time_points_to_its_timed_variant(name: str, parameter: str, is_there: bool) -> None:
    with pytest.raises(UsageError) as refusal:
        parse_parameters(find_model(name), [f"{parameter}=30"])
    assert (f"the model {name}-timed has it" in str(refusal.value)) == is_there
