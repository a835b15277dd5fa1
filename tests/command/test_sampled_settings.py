"""``conclave settings`` without a formula. Each model states the border that follows from its times."""

import json
import re
import shlex
import signal
from dataclasses import replace
from fractions import Fraction
from pathlib import Path
from typing import Any

import pytest

from conclave import (
    Election,
    Instant,
    Map,
    Model,
    Optional,
    Param,
    Range,
    Var,
    find_settings,
    invariant,
    timeout,
    when,
)
from conclave.base import budgets
from conclave.base.worker import worker_processes
from conclave.checking.settings import sample_checks
from conclave.command.common import EXIT_FAILED, EXIT_OK
from conclave.errors import UsageError
from conclave.semantics.results.verdict import Outcome
from tests.command.features.commands import Refusal, command
from tests.fast_clock import FAST, set_clock_speed

NO_LIMIT = 900


class Row(Election):
    """The holder stops ``margin`` before the expiry, so it is alone exactly if ``skew <= margin``."""

    n = Param(2)
    ttl = Param(15000)
    margin = Param(500, least=0)

    holder = Var(Optional(Election.Node))
    expires_at = Var(Instant)
    until = Map(Election.Node, Instant)

    def check_parameters(self) -> None:
        if self.margin > 2000:
            raise UsageError("the margin wastes the lease")

    @timeout(i=Election.Node, after=(4000, 5000))
    def acquire(self, i: int) -> None:
        if self.holder == i or self.now(i) >= self.expires_at:
            self.holder = i
            self.expires_at = self.now(i) + self.ttl
            self.until[i] = self.expires_at - self.margin

    def is_leader(self, i: int) -> bool:
        return self.now(i) < self.until[i]


class Handover(Election):
    """Node 0 leads for ``lease``, and node 1 after ``silence``: safe if lease / (1 - r) < silence / (1 + r)."""

    n = Param(2)
    lease = Param(9000)
    silence = Param(10000)

    is_over = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=lambda m, i: m.silence if i else m.lease)
    def expire(self, i: int) -> None:
        when(not self.is_over[i])
        self.is_over[i] = True

    def is_leader(self, i: int) -> bool:
        return self.is_over[i] == (i == 1)


class Watchdog(Model):
    """Its patience is rounded down to whole seconds, and must exceed the period: from 3000 on."""

    __assumes__ = {"the bowl is never empty": "", "nobody else feeds it": ""}

    patience = Param(4321)
    meals = Var(Range(3))
    barks = Var(bool)

    @timeout(after=2500)
    def feed(self) -> None:
        when(self.meals == 0)
        self.meals += 1

    @timeout(after=patience // 1000 * 1000)
    def bark(self) -> None:
        when(self.meals == 0)
        self.barks = True

    @invariant
    def silence(self) -> bool:
        return not self.barks


class FailingWatchdog(Watchdog):
    @timeout(after=Watchdog.patience // 1000 * 1000)
    def bark(self) -> None:
        when(self.meals == 0)
        self.meals -= 1


class Halved(Row):
    @timeout(i=Election.Node, after=Row.ttl // 2)
    def acquire(self, i: int) -> None:
        self.expires_at = self.now(i) + self.ttl


def settings(model: type[Model], *words: str) -> tuple[int, str]:
    return command("settings", f"{__file__}:{model.__name__}", "--seconds", str(NO_LIMIT), *words)


@pytest.mark.soundness
def test_the_skew_may_be_as_large_as_the_margin() -> None:
    status, output = settings(Row, "pauses=1", "skew=0..2000")
    assert status == EXIT_OK
    assert "✓ uniqueness  holds at skew=0\n" in output
    assert re.search("skew: .*[✓◐] at 500, ✗ at 501\n", output)
    assert "say nothing about the values between" in output and "exactly if" not in output

    (line,) = re.findall(r"at skew=501:\s+conclave (run .*)", output)
    assert "✗ uniqueness" in command(*shlex.split(line))[1]


def test_an_unsafe_setting_fails_and_a_rejected_one_is_no_violation() -> None:
    status, output = settings(Row, "pauses=1", "skew=2500", "margin=0..3000", "--json")
    answer = json.loads(output)
    assert (status, answer["own"]["verdict"], answer["cause"]) == (EXIT_FAILED, "violated", None)
    assert (answer["verdict"], answer["formula"], answer["exact"]) == ("unknown", None, False)

    upward = answer["sampled"]["sides"][1]
    assert upward["values"] == [{"value": 2000, "verdict": "violated"}, {"value": 2001, "verdict": "rejected"}]
    assert (upward["border"], upward["finished"]) == (False, True)
    reasons = {one["reason"] for one in answer["sampled"]["samples"] if one["setting"]["margin"] > 2000}
    assert reasons == {"the margin wastes the lease"}
    assert max(bug["setting"]["margin"] for bug in answer["unsafe"]) == 2000
    assert all("pauses=1 skew=2500" in bug["command"] for bug in answer["unsafe"])


@pytest.mark.parametrize(
    ("asked", "name", "precision"),
    [
        ({"drift_rate": "0%..10%"}, "drift_rate", 0.0003),
        ({"drift_rate": "1%", "silence": (9000, 10000)}, "silence", 12),
    ],
)
def test_the_border_of_drift(asked: dict[str, Any], name: str, precision: float) -> None:
    safe: Any = find_settings(Handover, seconds=NO_LIMIT, **asked)
    for sample in safe.samples:
        values = {"drift_rate": "0.01", "silence": 10000} | sample.setting
        rate = Fraction(str(values["drift_rate"]))
        is_safe = 9000 / (1 - rate) < values["silence"] / (1 + rate)
        assert sample.outcome in (Outcome.HOLDS if is_safe else Outcome.VIOLATED, Outcome.UNKNOWN)
    (side,) = safe.sides
    first, *_, last = side.shown
    assert (first.outcome, last.outcome) == (Outcome.HOLDS, Outcome.VIOLATED)
    assert abs(first.setting[name] - last.setting[name]) <= precision


def test_a_leader_of_bully_lasts_if_the_silence_exceeds_a_period_and_a_latency() -> None:
    words = ("n=2", "crashes=1", "period=310", "latency=17", "silence=200..500", "--property", "recovery")
    status, output = command("settings", "bully-timed", *words, "--seconds", str(NO_LIMIT))
    assert status == EXIT_OK
    assert f"silence: ✓ at {310 + 17 + 1}, ✗ at {310 + 17}\n" in output
    assert "the longest time without a leader is then" in output


def test_only_the_samples_are_known() -> None:
    safe = find_settings(Watchdog, seconds=NO_LIMIT)
    outcomes = [safe.outcome_at(patience=value).value for value in (2999, 3000, 3001, 4321)]
    assert outcomes == ["violated", "holds", "unknown", "holds"]
    assert (safe.formula, safe.is_exact) == (None, False)
    (bug,) = safe.bugs
    assert bug.verdict.trace is not None and bug.verdict.trace.model.parameters["patience"] == 2999


def test_the_way_from_an_unsafe_setting_to_a_safe_one(tmp_path: Path) -> None:
    status, output = settings(Watchdog, "patience=2222", "--report", str(tmp_path / "safe.html"))
    assert status == EXIT_FAILED
    assert "✗ silence  violated at patience=2222" in output
    assert "patience: ✗ at 2999, ✓ at 3000;" in output
    assert re.search("covered  at patience=3000: .*\nassumed  timeouts expire on time", output)
    page = (tmp_path / "safe.html").read_text()
    assert "✗ at 2999, ✓ at 3000" in page and "sample holds" in page and "<polygon" not in page


def test_a_safe_sample_beside_an_unsafe_setting_has_its_scope() -> None:
    output = settings(Watchdog, "patience=2222")[1]
    assert re.search(r"^covered  at patience=3000: every order of events", output, re.MULTILINE)
    assert "the bowl is never empty" in output


def test_the_assumptions_are_kept_apart() -> None:
    output = settings(Watchdog, "patience=4321..4322")[1]
    assert "; the bowl is never empty; nobody else feeds it" in " ".join(output.split())


def test_the_check_with_faults_keeps_the_time_and_the_memory() -> None:
    output = settings(Row, "ttl=15000..15001", "--memory", "2G", "--require-proof")[1]
    (line,) = re.findall(r"to check that:\s+(conclave settings .*)", output)
    assert line.endswith(f"--seconds {NO_LIMIT} --memory 2G --require-proof")


def test_a_limit_gives_no_proof() -> None:
    status, output = settings(Row, "pauses=1", "skew=400", "margin=399..400", "--require-proof")
    assert status == EXIT_FAILED
    assert re.search(r"◐ uniqueness  holds at margin=400 \(margin moved into the box\), for .*clock offsets", output)
    assert "margin: ◐ at 400, ✗ at 399\n" in output


def test_a_setting_without_any_leader_gets_no_tick() -> None:
    output = settings(Row, "ttl=500..501")[1]
    assert "ttl: ✓ at 501, ○ at 500\n" in output and "vacuous  ttl=500: uniqueness" in output


@pytest.mark.parametrize(
    "words", [("Row", "ttl=15000..15001"), ("Handover", "lease=1..20000")], ids=["samples", "formula"]
)
def test_a_proof_without_faults_names_those_to_try(words: tuple[str, str]) -> None:
    output = command("settings", f"{__file__}:{words[0]}", words[1], "--seconds", str(NO_LIMIT))[1]
    (faults,) = re.findall(r"no fault was tried; such a model should survive ([^;\n]*)", output)
    assert re.search(rf"to check that:\s+conclave settings .* {words[1]} {faults}", output)


def test_the_proposed_start_follows_the_own_setting() -> None:
    output = settings(Handover, "lease=100..40000", "silence=100..30000")[1]
    assert "holds exactly if" in output
    assert re.findall(r"to check that:\s+conclave .* start_within=(\S+)", output) == ["10000"]


def test_a_model_error_is_no_violation() -> None:
    status, output = settings(FailingWatchdog, "patience=2999..3000")
    assert status == EXIT_FAILED
    assert "patience: ✓ at 3000, ! at 2999\n" in output and "model error at patience=2999:" in output


def test_ctrl_c_leaves_the_samples_so_far(monkeypatch: pytest.MonkeyPatch) -> None:
    wait = sample_checks.SampleChecks.wait

    def pressing(checks: sample_checks.SampleChecks, patience: float | None) -> None:
        if patience is not None:  # the own setting has its verdict
            signal.raise_signal(signal.SIGINT)
        wait(checks, patience)

    monkeypatch.setattr(sample_checks.SampleChecks, "wait", pressing)
    before = worker_processes()
    status, output = settings(Watchdog)
    assert status == EXIT_FAILED
    assert "✓ silence  holds at patience=4321" in output and "interrupted" in output and "3000" not in output
    assert set(worker_processes()) <= set(before)


def test_a_slow_machine_finds_the_border(monkeypatch: pytest.MonkeyPatch) -> None:
    set_clock_speed(monkeypatch, FAST)
    safe = find_settings(Watchdog, patience=(2999, 3000))
    assert [safe.outcome_at(patience=value).value for value in (2999, 3000)] == ["violated", "holds"]


def test_a_bisection_ends_when_its_work_is_spent(monkeypatch: pytest.MonkeyPatch) -> None:
    def costly(checks: Any, request: Any, work: float) -> Any:
        return replace(check(checks, request, work), cost=budgets.SETTINGS_WORK)

    check = sample_checks.SampleChecks._check_within
    monkeypatch.setattr(sample_checks.SampleChecks, "_check_within", costly)
    safe: Any = find_settings(Watchdog, patience=(10, 4321))
    assert "--seconds" in safe.reason and not safe.succeeds


def test_a_sample_without_time_is_unknown(monkeypatch: pytest.MonkeyPatch) -> None:
    run_engine = sample_checks.run_engine

    def endless(request: Any, engine: str) -> Any:
        if request.model.parameters["patience"] != 4321:
            signal.pause()
        return run_engine(request, engine)

    monkeypatch.setattr(sample_checks, "run_engine", endless)
    monkeypatch.setattr("conclave.checking.settings.sampling._SHARE_OF_A_SAMPLE", 0)
    monkeypatch.setattr("conclave.checking.settings.sampling._TIMES_THE_OWN", 0)
    status, output = settings(Watchdog, "patience=2600..4321")
    assert status == EXIT_FAILED
    assert "patience: ✓ at 4321, ? at 2600 (unfinished)" in output and "--seconds" in output


@pytest.mark.filterwarnings("ignore:no node leads")
def test_no_edit_is_proposed_that_would_not_give_a_formula() -> None:
    safe: Any = find_settings(Halved, ttl=(15000, 15001), seconds=NO_LIMIT)
    assert safe.why_no_formula.startswith("a step reads ttl") and "//" not in safe.why_no_formula


@pytest.mark.parametrize(
    ("words", "remedy"),
    [
        ("bully n=3", "has no time.*\n.*conclave settings bully-timed crashes=1\n.*conclave run bully n=3"),
        (f"{__file__}:Row crashes=0..1", "only times and rates.*\n.*conclave run .* crashes=0..1"),
        (f"{__file__}:Row margin=2001", "the margin wastes the lease"),
        (f"{__file__}:Row drift_rate=0%..100%", "below 100%"),
        (f"{__file__}:Row drift_rate=5%..1%", "write drift_rate=1%..5%"),
        (f"{__file__}:Row skew=0..0.5", "whole number"),
    ],
)
def test_a_bad_question_gets_a_remedy(words: str, remedy: str) -> None:
    with pytest.raises(Refusal, match=remedy):
        command("settings", *words.split())


class Leaderless(Election):
    claims = ("uniqueness",)
    n = Param(2)
    wait = Param(3)
    has_woken = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=wait)
    def wake_up(self, i: int) -> None:
        when(not self.has_woken[i])
        self.has_woken[i] = True

    def is_leader(self, i: int) -> bool:
        return self.has_woken[i] and i == self.n


class LeaderlessWithoutFormula(Leaderless):
    def is_leader(self, i: int) -> bool:
        return self.has_woken[i] and i == self.wait * self.wait


@pytest.mark.middle
@pytest.mark.filterwarnings("ignore:no node leads")
@pytest.mark.parametrize("model", [Leaderless, LeaderlessWithoutFormula])
def test_settings_at_which_no_node_leads_do_not_pass(model: type[Election]) -> None:
    result = find_settings(model, wait=(2, 4))
    assert (type(result).__name__ == "SampledSettings") == (model is LeaderlessWithoutFormula)
    assert not result.succeeds and result.headline[0] == "○" and "but vacuously" in result.statement()[0]
