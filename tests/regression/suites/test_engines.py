"""Suites with other engines than the explorer, with ``only``, and with saved runs."""

import re
import subprocess
import sys
import tomllib
from pathlib import Path

import pytest

from conclave.checking.engine import engines
from conclave.command.main import main
from conclave.loading.find_model import find_model, unload_edited
from conclave.regression.faults.job import FaultTableQuestion
from conclave.regression.faults.rows import FaultRow, FaultTable
from conclave.regression.faults.suite_text import suite_text
from conclave.regression.suites import deciding
from conclave.semantics.results.verdict import Outcome
from tests.editing import edited, with_reasons
from tests.random_cases import large, middle

MODEL = """
from conclave import *

class First(Election):
    n = Param(2)
    leads = Map(Election.Node, Bool)
    beats = Var(Range(3))

    @rule(i=Election.Node)
    def lead(self, i):
        when({guard})
        self.leads[i] = True

    @rule
    def beat(self):
        {bound}(self.beats < 2)
        self.beats += 1

    def is_leader(self, i):
        return self.leads[i]
"""
RIGHT = "not any(self.leads[j] for j in self.Node)"
WRONG = "not self.leads[i]"
SUITE = Path("first.toml")


def write_model(guard=RIGHT, bound="when"):
    Path("first.py").write_text(MODEL.format(guard=guard, bound=bound))
    unload_edited()


def write_suite(engine, more='only = ["uniqueness"]'):
    SUITE.write_text(f'model = "first.py"\n[[configuration]]\nengine = "{engine}"\n{more}\n')


def recorded():
    assert main(["check", str(SUITE), "--record", "--all"]) == ('""' in SUITE.read_text())
    SUITE.write_text(with_reasons(SUITE.read_text()))
    return tomllib.loads(SUITE.read_text())["configuration"][0]


@pytest.fixture
def check(tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    write_model()

    def check(status):
        capsys.readouterr()
        assert main(["check", str(SUITE), "--all"]) == status
        return " ".join("".join(capsys.readouterr()).split())

    return check


@pytest.fixture
def asked(monkeypatch):
    names = []
    run_engine = deciding.run_engine
    monkeypatch.setattr(deciding, "run_engine", lambda request, name: names.append(name) or run_engine(request, name))
    return names


@pytest.mark.parametrize("engine", [name if name == "auto" else middle(name) for name in engines()])
def test_a_bug_is_found_stays_found_and_is_fixed(engine, check, asked):
    write_suite(engine)
    assert recorded().get("expect") == ({"uniqueness": "no violation found"} if engine == "simulate" else None)
    check(0)

    write_model(WRONG)
    assert "found violated" in check(1)
    recorded()
    asked.clear()
    check(0)
    assert asked == (["explorer"] if engine == "explorer" else [])

    write_model()
    output = check(1)
    assert "uniqueness: expected violated" in output
    assert engine == "explorer" or "is no longer possible" in output
    assert "because" not in recorded()
    check(0)


def test_the_recorded_engine_comes_first_and_then_the_others(check, asked):
    write_suite("auto")
    assert recorded()["decided_by"] == {"uniqueness": "explorer"}
    asked.clear()
    check(0)
    assert asked == ["explorer"]

    SUITE.write_text(edited(SUITE.read_text(), '"explorer"', '"simulate"') + "options = { runs = 5 }\n")
    asked.clear()
    assert "simulate no longer decides uniqueness" in check(0)
    assert asked == ["simulate", "auto"]


def test_random_runs_never_pass_for_a_proof(check):
    write_suite("simulate")
    assert "expected holds, found neither a proof nor a counterexample" in check(1)
    assert recorded()["options"] == {"runs": 10_000, "seed": 0}
    SUITE.write_text(edited(SUITE.read_text(), "10000", "1000000000") + "seconds = 0.3\n")
    assert "expected no violation found, found unknown" in check(1)


@pytest.mark.parametrize("engine", ["auto", middle("bdd"), middle("every-n")])
def test_a_weaker_proof_is_a_difference(engine, check):
    write_suite(engine)
    recorded()
    write_model(bound="within")
    assert "a weaker one, which is limited to: beats < 2" in check(1)
    recorded()
    check(0)
    write_model()
    check(0)
    recorded()
    write_model(bound="within")
    check(1)


@pytest.mark.middle
def test_a_lost_proof_names_the_step_and_cannot_be_recorded(check):
    write_suite("every-n")
    recorded()
    write_model(f"i > 20 or {RIGHT}")
    assert "step lead" in check(1)
    assert main(["check", str(SUITE), "--record", "--all"]) == 1


def test_a_listed_run_fails_before_any_search(check, asked):
    write_model(WRONG)
    main(["run", "first.py", "--save", "bug.json"])
    write_model()
    write_suite("explorer", 'replay = ["bug.json"]')
    recorded()
    check(0)
    write_model(WRONG)
    asked.clear()
    assert "the saved run bug.json violates uniqueness" in check(1)
    assert asked == []


def edit_model(before, after):
    file = Path("first.py")
    file.write_text(edited(file.read_text(), before, after))
    unload_edited()


def test_a_saved_model_error_is_replayed_whatever_only_names(check):
    write_suite("simulate", 'only = ["uniqueness"]\noptions = { runs = 1, steps = 1 }')
    recorded()
    edit_model("self.beats < 2", "self.beats < 3")
    main(["run", "first.py", "--property", "no model error", "--save", "bug.json"])
    assert "saved run" not in check(1)
    SUITE.write_text(SUITE.read_text() + 'replay = ["bug.json"]\n')
    assert "no model error: expected holds, found model error" in check(1)
    write_model()
    check(0)


@pytest.mark.middle
@pytest.mark.parametrize(
    ("bound", "definition"),
    [
        ("within(self.beats < TOP)", "TOP = +2"),
        middle("within(self.beats < self.TOP)", "    TOP = +2"),
        middle("within(self.is_low())", "    def is_low(self): return self.beats < +2"),
        middle("within(self.beats < top())", "def top(): return TOP\nTOP = +2"),
        middle("within(self.beats < self.top())", "    most = Param(+2)\n    def top(self): return self.most"),
        middle("top = +2; within(self.beats < top)", ""),
        middle("self.limit(+2)", "    def limit(self, top): within(self.beats < top)"),
    ],
)
def test_a_bound_that_is_defined_elsewhere_is_guarded(bound, definition, check):
    edit_model("when(self.beats < 2)", bound)
    edit_model("return self.leads[i]\n", f"return self.leads[i]\n{definition}\n")
    write_suite("auto")
    recorded()
    edit_model("self.beats += 1", "self.beats = 1 + self.beats")
    check(0)
    edit_model("+2", "+1")
    assert "a weaker one" in check(1)


@pytest.mark.parametrize("engine", [name if name == "auto" else large(name) for name in engines()])
def test_a_rule_that_dies_is_a_difference(engine, check):
    write_suite(engine)
    recorded()
    edit_model("self.beats < 2", "self.beats == 1")
    assert "rule beat: expected to be enabled, found never enabled" in check(1)
    assert recorded()["never"] == ["beat"]
    check(0)


@pytest.mark.middle
def test_a_new_property_that_the_engine_skips_is_a_difference(check):
    edit_model("n = Param(2)", 'n = Param(2)\n    claims = ("uniqueness",)')
    write_suite("pdr", "")
    recorded()
    prop = "    @temporal\n    def idle(self): return eventually(atom(lambda m: m.beats > 2, 'late'))\n"
    edit_model("    def is_leader", f"{prop}    def is_leader")
    assert "idle: expected to be checked, found that the engine pdr cannot decide it" in check(1)
    write_suite("pdr", 'skipped = ["idle"]')
    assert recorded()["skipped"] == ["idle"]
    check(0)


@pytest.mark.middle
@pytest.mark.parametrize(("holding", "engine"), [(("uniqueness",), "auto"), ((), "simulate")])
def test_an_unfinished_row_of_faults_is_guarded(holding, engine, check):
    row = FaultRow("no faults", {}, {"n": "2"}, Outcome.UNKNOWN, "", holding=holding)
    table = FaultTable("first", (row,), {}, (), (), 0, False)
    question = FaultTableQuestion(find_model("first.py"), "first.py", {}, frozenset(), ["uniqueness"])
    SUITE.write_text(suite_text(table, question, SUITE))
    assert recorded()["engine"] == engine
    check(0)
    write_model(WRONG)
    assert "found violated" in check(1)


@pytest.mark.parametrize("engine", [middle("auto"), large("every-n"), large("simulate")])
def test_pytest_uses_the_engine_of_the_suite(engine, check):
    write_suite(engine)
    recorded()
    command = [sys.executable, "-m", "pytest", str(SUITE)]
    assert "1 passed" in subprocess.run(command, capture_output=True, text=True).stdout
    write_model(WRONG)
    output = subprocess.run(command, capture_output=True, text=True).stdout
    assert "1 failed" in output and "found violated" in output


@pytest.mark.full
@pytest.mark.parametrize("engine", ["auto", "every-n", "simulate"])
def test_mutants_are_checked_with_the_engine_of_the_suite(engine, check, capsys):
    write_suite(engine)
    recorded()
    capsys.readouterr()
    assert main(["mutate", "first.py"]) == 1
    assert re.search(r"by a property: .*uniqueness [2-9]", capsys.readouterr().out)


@pytest.mark.parametrize(
    ("engine", "more", "line", "remedy"),
    [
        ("every_n", "", 3, "did you mean every-n"),
        ("auto", 'only = "uniqueness"', 4, 'only = ["..."]'),
        ("auto", "only = []", 4, "name properties"),
        ("auto", 'only = ["uniqeness"]', 4, "did you mean uniqueness"),
        ("auto", 'onyl = ["uniqueness"]', 4, "did you mean only"),
        ("auto", 'only = ["uniqueness"]\nexpect = { agreement = "violated" }', 5, "add it to only"),
        ("auto", '\n[configuration.decided_by]\nuniqueness = "auto"', 5, "write one of"),
        ("bdd", 'decided_by = { uniqueness = "bdd" }', 4, "remove it"),
        ("bdd", "states = 3", 4, "only the explorer finds states"),
        ("bdd", 'options = { certificate = "x" }', 4, "remove options"),
        ("simulate", "seed = 1", 4, "options = { seed"),
        ("simulate", "options = { runs = 0 }", 4, "at least 1"),
        ("auto", "seconds = nan", 4, "a positive number"),
        ("auto", "limits = { uniqueness = 1 }", 4, "is a list"),
        ("auto", 'replay = ["none.json"]', 4, "--save"),
    ],
)
def test_a_mistake_gets_its_line_and_a_remedy(engine, more, line, remedy, check):
    write_suite(engine, more)
    output = check(2)
    assert f"first.toml:{line}:" in output
    assert remedy in output
