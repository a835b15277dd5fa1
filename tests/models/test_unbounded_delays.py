"""A delay that a real system does not bound is a parameter, and each result names its value."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest

from conclave import check
from conclave.checking.isolated_failover import isolated_failover
from conclave.command.main import main
from conclave.errors import ModelMistake
from conclave.loading.find_model import shipped_models
from conclave.semantics.requests.request import Request
from tests.language.own_names import ROLES, derive
from tests.random_cases import large

SHIPPED: dict[str, Any] = shipped_models()
SILENT_ETCD = "patroni-timed n=2 party_cuts=1 ttl=20 loop_wait=11 retry_timeout=3 demotion=3"
WATCHDOG = "patroni-timed n=2 party_cuts=1 watchdog=required safety_margin=7 demotion=60"


def printed(command: str, capsys: pytest.CaptureFixture[str]) -> str:
    main([*command.split(), "--property", "uniqueness"])
    return " ".join(capsys.readouterr().out.split())


@pytest.mark.parametrize(
    ("setting", "delays", "longer"),
    [
        # Real Patroni took writes until 26.2 s after its last renewal. Without an overrun, the model stops at 20 s.
        (SILENT_ETCD, "overrun=0 and demotion=3", "overrun=3.1"),
        # The real client came to its keepalive 13.3 s after the renewal, and not within 6.7 s.
        (WATCHDOG, "overrun=0 and demotion=60", "overrun=10"),
        ("client-go n=2 party_cuts=1 lease=12000", "response=0 and demotion=0", "response=1"),
        large("client-go n=2 party_cuts=1 response=1s", "response=1000 and demotion=0", "demotion=2001"),
    ],
)
def test_a_proof_names_the_delays(setting: str, delays: str, longer: str, capsys: pytest.CaptureFixture[str]) -> None:
    shortest = "overrun=0" if "overrun" in longer else ""
    proviso = f"holds: never two leaders, for delays up to {delays} (real ones can be longer)"
    assert f"✓ uniqueness {proviso}" in printed(f"run {setting} {shortest}", capsys)
    assert "✗ uniqueness violated" in printed(f"run {setting} {longer}", capsys)


@pytest.mark.middle
def test_a_grid_names_the_delays(capsys: pytest.CaptureFixture[str]) -> None:
    assert "✓ holds for delays up to overrun=0 and demotion=60" in printed(
        f"run {WATCHDOG} overrun=0 ttl=30..31", capsys
    )


@pytest.mark.middle
def test_a_formula_gives_no_value_to_a_delay_with_a_range(capsys: pytest.CaptureFixture[str]) -> None:
    statement, _, assumed = printed(f"settings {WATCHDOG} overrun=0..5", capsys).partition(" assumed ")
    assert "that is for delays up to demotion=60 (real" in statement
    assert "at most overrun late" in assumed
    assert "within demotion=60;" in assumed


@pytest.mark.middle
def test_samples_name_the_delays(capsys: pytest.CaptureFixture[str]) -> None:
    statement = printed("settings client-go n=2 party_cuts=1 lease=14999..15000", capsys).partition(" assumed ")[0]
    assert "that is for delays up to response=0 and demotion=0" in statement


@pytest.mark.middle
def test_a_suite_names_the_delays(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    suite = tmp_path / "cluster.toml"
    suite.write_text(
        'model = "patroni-timed"\n[[configuration]]\nparameters = { n = 2, party_cuts = 1, overrun = 0 }\n'
    )
    assert "for delays up to overrun=0 and demotion=0" in printed(f"check {suite} --processes 1", capsys)


@pytest.mark.middle
def test_a_row_of_faults_names_the_delays(capsys: pytest.CaptureFixture[str]) -> None:
    table = printed("faults patroni-timed n=2 overrun=0", capsys)
    assert "party_cuts=1 holds for delays up to overrun=0 and demotion=0 (real ones can be longer)" in table


def test_reports_name_the_delays() -> None:
    verdict = check("patroni-timed", properties="uniqueness", n=2, party_cuts=1, overrun=0).verdict("uniqueness")
    assert "overrun=0 and demotion=0" in verdict.qualifier


@pytest.mark.middle
@pytest.mark.parametrize(
    ("name", "delays", "failover"),
    [
        ("patroni-timed", {"overrun": 2, "takeover_delay": 7, "promotion": 1}, 30 + 2 * (10 + 2) + 1 + 7),
        ("client-go", {"response": 100}, 15000 + 2 * (4400 + 2 * 100) - 1),
        ("read-lease", {"slow_links": 0, "takeover_delay": 5000}, 2 + 19000 + 5000),
    ],
)
def test_delays_lengthen_a_failover(name: str, delays: dict[str, Any], failover: int) -> None:
    found = check(name, properties="recovery", n=2, crashes=1, **delays).failover
    assert found is not None
    assert found.time == failover


@pytest.mark.parametrize("delays", [{"demotion": 2000}, large({"response": 100})], ids=str)
def test_a_delay_may_also_be_shorter(delays: dict[str, int], monkeypatch: pytest.MonkeyPatch) -> None:
    """The leader stops as early as it can, and both polls of the candidate are as late as they can be."""

    def failover() -> Any:
        figure = isolated_failover(Request(SHIPPED["client-go"](n=2, party_cuts=1, **delays)))
        assert figure is not None and figure.failover is not None
        return figure.failover.time

    longest_poll = 4400 + 2 * delays.get("response", 0)
    assert failover() == 15000 + 2 * longest_poll - 1
    monkeypatch.setattr("conclave.language.quorums.stores_of", lambda _: ())  # now a leader works until it stops
    assert failover() == 15000 + 2 * longest_poll - 1 - (2000 + 10000)


def test_the_rule_for_shorter_delays_exists_only_with_a_delay() -> None:
    def has_rule(model: Any) -> bool:
        return any(rule.name == "stop_sooner" for rule in model.rules)

    client_go = SHIPPED["client-go"]
    assert has_rule(client_go(demotion=1)) and has_rule(client_go(response=1)) and not has_rule(client_go())
    assert has_rule(derive(client_go, ROLES["rule"], "stop_sooner")())


@pytest.mark.parametrize(
    ("name", "delay"),
    [("patroni-timed", "overrun"), ("patroni-timed", "takeover_delay"), ("read-lease", "takeover_delay")],
)
def test_a_variable_of_a_subclass_is_not_taken_for_a_delay(name: str, delay: str) -> None:
    with pytest.raises(ModelMistake, match=f"has `{delay}` as a parameter.*it is a variable here"):
        derive(SHIPPED[name], ROLES["scalar"], delay)(n=2)


@pytest.mark.parametrize("name", SHIPPED)
def test_each_delay_is_a_parameter_with_a_line_of_its_own(name: str) -> None:
    model = SHIPPED[name]
    lines = [line for base in model.__mro__ for _, line in vars(base).get("__assumes__", {})]
    named = [re.findall(r"\{(\w+)\}", line) for line in lines]
    assert all(len(names) <= 1 for names in named)
    delays = {delay for names in named for delay in names}
    assert {*getattr(model, "__unsafe_delays__", ())} <= delays <= {*model.declared_parameters}
