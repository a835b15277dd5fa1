"""``conclave faults`` leaves out no fault that matters, and no qualifier of a verdict."""

from __future__ import annotations

import json
import math
import tomllib
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import Any

import pytest

from conclave import check, check_faults
from conclave.checking.sizing import fit_sizes
from conclave.command.main import main
from conclave.hints.faults.faults import faults_of, switched_off
from conclave.language.faults.clocks import Clocks
from conclave.language.faults.links import UnreliableLinks
from conclave.language.model import Model
from conclave.language.timers import has_instants
from conclave.loading.find_model import find_model, shipped_models
from conclave.regression.faults.job import _provisional
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.random_cases import cases, middle, some

BUDGETS = {"pauses": "pauses_left", "hangs": "hangs_left", "drift": "drift_left"}
BOOKKEEPING = {"paused", "hung", "_stop_hanging_waited", "_timeout_is_due", "_slow_links_left", *BUDGETS.values()}
"""The variables that only record that a fault has happened: also for how long, and that its step has ended a tie."""

HELPERS = """
def ask(m):
    return {sign}

class Probe:
    @staticmethod
    def ask(m):
        return {sign}

TABLE = dict(sign=ask)
"""
WATCHER = """
from conclave import *
import {helpers} as helpers

class Watcher(Election):
    n = Param(2)
    claims = ()
    stalls = Param(0)
    alarm = Var(bool)
    sent = Var(bool)

    @fault
    def stall(self):
        self.sent = True

    @rule
    def send(self):
        when(not self.sent)
        self.sent = True

    @rule
    def notice(self):
        when({call})
        self.alarm = True

    def is_leader(self, i):
        return i == 0

    @invariant
    def is_calm(self):
        return not self.alarm
"""
SIGNS = {
    "wrong suspicion": "m.suspects(0, 1)",
    "reordering": "m.order == ANY",
    "broken link": "not m.reaches(1, 0)",
    "pause": "m.is_paused(1)",
    "hung thread": "m.is_hung(0)",
    "lost message": "m.losses > 0",
}
"""By fault, a condition that is false without faults."""

DISK = """
from conclave import *

class Disk(Model):
    blackouts = Param({budget})
    battery = Param({protection})
    used = Var(Range(3))
    voted = Var(bool)
    votes = Var(Range(4))

    @rule
    def vote(self):
        when(not self.voted{shared})
        self.voted = True
        self.votes += 1

    @fault
    def power_failure(self):
        when({guard})
        self.used += 1
        if not self.battery:
            self.voted = False

    @invariant
    def one_vote(self):
        return self.votes <= 1
"""
BUDGET_GUARD = "self.used < int(self.blackouts)"
FEW_TICKS = {"patroni-timed": {"loop_wait": 10, "retry_timeout": 30, "ttl": 70, "promotion": 10}}
"""Times for models whose defaults have so short a tick that the first levels would show nothing else."""

Loader = Callable[[str], type[Model]]


@pytest.fixture
def load(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Loader:
    monkeypatch.chdir(tmp_path)

    def write_and_load(source: str) -> type[Model]:
        Path("model.py").write_text(source)
        return find_model(str(tmp_path / "model.py"))

    return write_and_load


def states_of(model: Model) -> set[tuple[Any, ...]]:
    """The reachable states without the bookkeeping; of a large model, those of the first levels."""
    interpreter = Interpreter(model)
    kept = [k for k, name in enumerate(model.variables) if name not in BOOKKEEPING]
    level = set(interpreter.initial_states())
    seen = set()
    found: set[tuple[Any, ...]] = set()
    while level and len(found) < cases(1000):
        seen |= level
        found |= {tuple(state[k] for k in kept) for state in level}
        level = {step.state for state in level for step in interpreter.outcomes(state) if step.state is not None} - seen
    return found


def assert_same_states(cls: type[Model], not_tried: Any, **given: Any) -> None:
    """Force each fault on a model that refuses it."""
    values = switched_off(cls) | given
    plain = states_of(fit_sizes(cls(**values)))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(UnreliableLinks, "check_environment", lambda model: None)
        for parameter, variable in BUDGETS.items():
            patch.setitem(vars(vars(Clocks)[variable]), "initial", _budget_of(parameter))

        faults = {fault.name: fault for fault in faults_of(cls)}
        for name in not_tried:
            expected = plain
            if name == "crash while sending":  # it adds nothing to the row of a plain crash
                expected = states_of(fit_sizes(cls(**{**values, "crashes": 1})))
            assert states_of(fit_sizes(cls(**{**values, **faults[name].values}))) == expected, name


def times_in_seconds(cls: type[Model]) -> dict[str, int]:
    """Shorten the times of a model with instants, whose first levels would otherwise have only ticks of 1 ms."""
    if not has_instants(cls):
        return {}
    defaults = {name: parameter.default for name, parameter in cls.declared_parameters.items()}
    return {name: math.ceil(value / 1000) for name, value in defaults.items() if type(value) is int and value >= 100}


def _budget_of(parameter: str) -> Callable[[Model], Any]:
    return lambda model: model.parameters[parameter]


@pytest.mark.parametrize("name", some(list(shipped_models()), 3))
def test_shipped_models_have_the_same_states_with_a_fault_that_is_not_tried(name: str) -> None:
    """The faults that a model of rules refuses are known before any row gets time."""
    cls = find_model(name)
    n = 3 if name in ("franklin", "hirschberg-sinclair") else 2  # a node needs two different neighbors
    times = FEW_TICKS.get(name) or times_in_seconds(cls)
    assert_same_states(cls, check_faults(name, n=n, seconds=0).not_tried, n=n, **times)


@pytest.mark.parametrize("name", some(["lamport", "raft"], 1))
def test_reordering_has_a_row_beside_an_own_fault_that_is_off(name: str) -> None:
    others = {key: off for key, off in switched_off(find_model(name)).items() if key != "order"}
    table = check_faults(name, n=2, properties="uniqueness", seconds=math.inf, **others)
    assert table.survived == ["no fault", "reordering"]


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("seed", [0, 1, *map(middle, range(2, cases(24)))])
def test_random_models_that_notice_a_fault_in_a_helper(load: Loader, seed: int) -> None:
    fault, sign = list(SIGNS.items())[seed % len(SIGNS)]
    helpers = f"fault_helpers_{seed}"
    Path(f"{helpers}.py").write_text("from conclave import ANY\n" + HELPERS.format(sign=sign))
    functions = ["ask", "Probe.ask", "TABLE['sign']"]
    call = Random(seed).choice([*(f"helpers.{name}(self)" for name in functions), sign.replace("m.", "self.")])
    cls = load(WATCHER.format(helpers=helpers, call=call))

    table = check_faults(cls, crashes=0, seconds=math.inf)
    assert_same_states(cls, table.not_tried)
    assert table.row("no fault").outcome is Outcome.HOLDS
    assert table.row(fault).outcome is Outcome.VIOLATED


@pytest.mark.parametrize("shared", ["", " and self.used <= int(self.blackouts)"])
@pytest.mark.parametrize("guard", [BUDGET_GUARD, f"not self.battery and {BUDGET_GUARD}"])
@pytest.mark.parametrize(("budget", "protection"), some([(0, False), (0, 0), (False, 0), (False, False)], 2))
def test_a_protection_hides_no_fault(load: Loader, budget: int, protection: int, guard: str, shared: str) -> None:
    cls = load(DISK.format(budget=budget, protection=protection, guard=guard, shared=shared))
    table = check_faults(cls, seconds=math.inf)
    assert [list(row.switches) for row in table.rows if row.violations] == [["blackouts"]]
    assert "power failure" not in table.survived


def test_a_protection_is_not_taken_for_a_fault_that_is_always_on(load: Loader) -> None:
    table = check_faults(load(DISK.format(budget=1, protection=False, guard=BUDGET_GUARD, shared="")), seconds=math.inf)
    assert table.row("no further fault").outcome is Outcome.VIOLATED
    assert table.survived == ["power failure with battery"]
    assert "power_failure" in table.notes[-1]


def test_a_fault_without_a_switch_is_named(load: Loader) -> None:
    cls = load(DISK.format(budget=1, protection=True, guard="self.used + 1 < self.blackouts", shared=""))
    assert list(check_faults(cls, seconds=math.inf).not_tried) == ["power failure"]


def test_each_report_has_the_qualifiers(load: Loader, capsys: pytest.CaptureFixture[str]) -> None:
    cls = load(
        """
from conclave import *

class Terms(Election):
    claims = ("uniqueness", "validity")
    term = Var(int)

    @rule
    def renew(self):
        within(self.term < 2)
        self.term += 1

    def is_leader(self, i):
        return i == self.term % 2
"""
    )
    off = ("crashes", "partitions", "broken_links", "cut_links", "wrong_suspicions")
    words = ["faults", "./model.py", *(f"{name}=0" for name in off), "--seconds", "inf"]
    assert main([*words, "--suite", "terms.toml", "--verbose"]) == 0
    output = " ".join(capsys.readouterr().out.split())
    assert "◐ no fault holds while term < 2" in output and "vacuous validity" in output

    suite = Path("terms.toml").read_text()
    assert tomllib.loads(suite)["configuration"][0]["vacuous"] == ["validity"]
    assert "term < 2" in suite

    main([*words, "--json"])
    (row,) = json.loads(capsys.readouterr().out)["rows"]
    assert row["vacuous"] == {"validity": check(cls).verdict("validity").vacuous}
    assert row["limits"]["uniqueness"] == [{"kind": "within", "text": "term < 2"}]
    assert main(["check", "terms.toml"]) == 0


def test_an_unfinished_row_does_not_hold_up_to_the_horizon() -> None:
    result = check("raft", n=2, partitions=1, properties="uniqueness")
    verdict = result.verdict("uniqueness")
    assert verdict.outcome is Outcome.HOLDS and verdict.horizon
    assert _provisional(Request(result.model), result).verdict("uniqueness").outcome is Outcome.UNKNOWN
