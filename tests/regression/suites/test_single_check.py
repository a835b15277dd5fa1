"""A configuration with durations whose exact search is large is checked as by ``conclave run``.

The limit of the exact search is lowered, so that small models take that way. ``conclave run`` is the reference.
"""

import tomllib
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from conclave import check
from conclave.base.deadline import Deadline
from conclave.checking.scopes import any_stall
from conclave.loading.find_model import find_model
from conclave.regression.comparing.mutation_testing import MutantStatus, _classify, baseline_from_original
from conclave.regression.suites import single_check
from conclave.semantics.requests.widening import WIDENING_SECONDS
from tests.editing import edited, with_reasons
from tests.regression.suites.commands import conclave

HEARTBEAT = (Path(__file__).parents[3] / "benchmarks" / "drafts" / "heartbeat.py").read_text()
SUITE = """\
model = "heartbeat.py"

[[configuration]]
name = "a crash"
parameters = { n = 2, crashes = 1 }
only = ["uniqueness", "termination", "recovery"]
"""
MAIN = ["--property", "uniqueness", "--property", "termination", "--property", "recovery"]


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("heartbeat.py").write_text(HEARTBEAT)
    Path("heartbeat.toml").write_text(SUITE)


@pytest.fixture
def large(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(single_check, "MAX_EXACT_STATES", 10)


def recorded() -> dict[str, Any]:
    """Record the suite, give its reasons, and return its configuration."""
    suite = Path("heartbeat.toml")
    conclave("check", suite.name, "--record", "--all")
    suite.write_text(with_reasons(suite.read_text()))
    configuration: dict[str, Any] = tomllib.loads(suite.read_text())["configuration"][0]
    return configuration


def checked() -> tuple[int, str]:
    status, output = conclave("check", "heartbeat.toml", "--all")
    return status, " ".join(output.split())


def edit_suite(old: str, new: str) -> None:
    Path("heartbeat.toml").write_text(edited(Path("heartbeat.toml").read_text(), old, new))


@pytest.mark.soundness
@pytest.mark.usefixtures("large")
def test_a_proof_for_some_stalls_does_not_pass_for_one_of_any_stall(monkeypatch: pytest.MonkeyPatch) -> None:
    assert recorded()["engine"] == "auto"

    monkeypatch.setattr(any_stall, "_may_succeed", lambda result: False)
    status, output = checked()
    assert status == 1
    assert "recovery: expected the recorded proof, found a weaker one, which is limited to: stalls up to" in output


@pytest.mark.usefixtures("large")
def test_a_large_configuration_records_the_verdicts_of_run_and_no_sizes(monkeypatch: pytest.MonkeyPatch) -> None:
    configuration = recorded()
    assert not configuration.keys() & {"states", "transitions", "counterexamples", "decided_by", "never"}
    assert checked()[0] == 0
    assert recorded() == configuration
    assert conclave("check", "heartbeat.toml", "--require-proof")[0] == 0

    monkeypatch.delenv(WIDENING_SECONDS)
    result = check("heartbeat.py", n=2, crashes=1)
    assert configuration["expect"] == dict.fromkeys(result.violated, "violated")
    assert configuration["without_leader"] == result.failover.stored


@pytest.mark.usefixtures("large")
def test_a_settled_start_gets_a_single_check() -> None:
    edit_suite("only =", "settled = true\nonly =")
    assert recorded()["engine"] == "auto"
    status, output = checked()
    assert status == 0
    assert "settled cluster" in output


def test_an_exact_search_is_kept_once_it_is_recorded_or_asked_for(monkeypatch: pytest.MonkeyPatch) -> None:
    small = recorded()
    assert "engine" not in small
    assert small["states"] > 10

    monkeypatch.setattr(single_check, "MAX_EXACT_STATES", 10)
    assert checked()[0] == 0
    assert recorded() == small

    Path("heartbeat.toml").write_text(SUITE + 'engine = "explorer"\n')
    assert recorded()["states"] == small["states"]


@pytest.mark.usefixtures("large")
def test_a_shorter_stall_than_the_recorded_one_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(any_stall, "_may_succeed", lambda result: False)
    limits = (form for forms in recorded()["limits"].values() for form in forms)
    stall = next(form for form in limits if form.startswith("longest stall"))
    assert checked()[0] == 0

    edit_suite(stall, f"{stall}0")
    assert checked()[0] == 1


@pytest.mark.parametrize(("suite", "passes"), [("550", False), ("at most 549", False), ("at most 551", True)])
def test_an_upper_bound_is_no_exact_failover(suite: str, passes: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("conclave.semantics.results.outage.Failover.stored", "at most 550")
    edit_suite('"uniqueness", "termination", "recovery"]', f'"recovery"]\nengine = "auto"\nwithout_leader = "{suite}"')
    assert (checked()[0] == 0) == passes


@pytest.mark.full
@pytest.mark.usefixtures("large")
def test_a_table_of_faults_writes_a_suite_that_passes() -> None:
    conclave("faults", "heartbeat.py", "n=2", *MAIN, "--suite", "table.toml")
    rows = tomllib.loads(Path("table.toml").read_text())["configuration"]
    single = [row for row in rows if row.get("engine") == "auto"]
    assert single
    assert all("recorded_with" in row and "states" not in row for row in single)
    assert conclave("check", "table.toml")[0] == 0


@pytest.mark.usefixtures("large")
def test_single_checks_catch_a_mutant_and_clear_one_that_does_the_same() -> None:
    model = find_model("heartbeat.py")
    base = baseline_from_original("heartbeat.py", {"n": 2, "crashes": 1, "slow_links": 0}, is_new=False)
    assert base.is_single

    def classify(name: str, old: str, new: str) -> MutantStatus:
        Path(name).write_text(edited(HEARTBEAT, old, new))
        return _classify(Mock(), find_model(name), model, [base], Deadline()).status

    assert classify("deaf.py", "restart_timer(self.take_over, i)", "pass") is MutantStatus.CAUGHT
    assert classify("same.py", "sender < i", "i > sender") is MutantStatus.EQUIVALENT


@pytest.mark.usefixtures("large")
@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("sender < i", "i > sender", "rules, properties and durations agree for"),
        ("self.leader[i] = sender", "pass", "recovery: holds"),
    ],
)
def test_diff_compares_single_checks(old: str, new: str, expected: str) -> None:
    Path("new.py").write_text(edited(HEARTBEAT, old, new))
    status, output = conclave("diff", "heartbeat.py", "new.py", "n=2", "crashes=1", "latency=7")
    assert status == (0 if "agree" in expected else 1)
    assert expected in " ".join(output.split())
