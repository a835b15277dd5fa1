"""Suites with other engines than the explorer, with ``only``, and with saved runs."""

import tomllib
from pathlib import Path

import pytest

from conclave.checking.engine import engines
from conclave.checking.loading.find_model import unload_edited
from conclave.command.main import main
from conclave.suites import deciding
from tests.random_cases import middle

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
    assert main(["check", str(SUITE), "--record", "--all"]) == 0
    SUITE.write_text(SUITE.read_text().replace('""', '"a known bug"'))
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

    SUITE.write_text(SUITE.read_text().replace('"explorer"', '"simulate"') + "options = { runs = 5 }\n")
    asked.clear()
    assert "simulate no longer decides uniqueness" in check(0)
    assert asked == ["simulate", "auto"]


def test_random_runs_never_pass_for_a_proof(check):
    write_suite("simulate")
    assert "expected holds, found neither a proof nor a counterexample" in check(1)
    assert recorded()["options"] == {"runs": 10_000, "seed": 0}
    SUITE.write_text(SUITE.read_text().replace("10000", "1000000000") + "seconds = 0.3\n")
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


@pytest.mark.full
def test_mutants_are_checked_with_the_engine_of_the_suite(check, capsys):
    write_suite("simulate", 'only = ["uniqueness"]\noptions = { runs = 20 }')
    recorded()
    capsys.readouterr()
    assert main(["mutate", "first.py"]) == 1
    assert "by a property: no model error 2, uniqueness 2" in capsys.readouterr().out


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
