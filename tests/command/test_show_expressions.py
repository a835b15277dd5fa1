"""``--show`` with expressions: their values after each step, in every report."""

import json
import re
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import pytest

from conclave.command.main import main
from conclave.explaining.expressions.shown_values import shown_values
from conclave.explaining.expressions.user_expressions import parse_expression
from conclave.language.steps import Step
from conclave.loading.find_model import find_model
from conclave.semantics.traces.replay import replay

MODELS = """from conclave import *
class Walk(Model):
    x = Var(Range(12), initial=1)
    y = Var(Range(12), initial=2)
    @rule
    def double(self):
        when(self.x < 4)
        self.x *= 2
    def total(self):
        return self.x + self.y
    @invariant
    def small(self):
        return self.x < 4
class Overflows(Walk):
    @rule
    def double(self):
        self.x *= 4
    small = None
class Counts(Model):
    Term = Counter(spread=1)
    term = Map(Range(2), Term)
    rounds = Var(Range(4))
    @rule
    def advance(self):
        when(self.rounds < 3)
        self.term[0] += 1
        self.term[1] += 1
        self.rounds += 1
    @invariant
    def few(self):
        return self.rounds < 3
class Waits(Election):
    lease = Timer(most=4, initial=4)
    @timeout(i=Election.Node, after=9)
    def renew(self, i):
        self.lease = 4
    def is_leader(self, i):
        return False
    @invariant
    def runs_on(self):
        return self.lease > 0
"""
MARKUP = "</script><b>&"


@pytest.fixture(scope="module")
def saved(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A run of ``Walk`` in which ``x`` is 1, 2 and 4. The models are beside it."""
    folder = tmp_path_factory.mktemp("show")
    (folder / "models.py").write_text(MODELS)
    assert main(["run", f"{folder}/models.py:Walk", "--save", str(folder / "run.json")]) == 1
    return folder / "run.json"


def output(capsys: pytest.CaptureFixture[str], *arguments: object) -> str:
    capsys.readouterr()
    assert main(list(map(str, arguments))) == 1
    return capsys.readouterr().out


def listed(text: str) -> list[str]:
    """Return the lines below the steps of a list."""
    return re.findall(r"(?m)^ {7}(\S.*: .*)$", text)


def test_values_replace_the_variables(saved: Path, capsys: pytest.CaptureFixture[str]) -> None:
    text = output(capsys, "run", saved.with_name("models.py:Walk"), "--show", "total, max(x, y)", "--diagram")
    assert "initially\n    total      3\n    max(x, y)  2\n" in text
    assert listed(text) == ["total: 3 → 4", "max(x, y): 2", "total: 4 → 6", "max(x, y): 2 → 4"]
    drawn = re.findall(r"(?m)^ {5}((?:total|max\(x, y\)) [=→] \d)", text)
    assert drawn == ["total = 3", "max(x, y) = 2", "total → 4", "total → 6", "max(x, y) → 4"]


@pytest.mark.parametrize("variables", ["x", "self.x", "*"])
def test_beside_variables(saved: Path, capsys: pytest.CaptureFixture[str], variables: str) -> None:
    text = output(capsys, "replay", saved, "--show", f"self.x + self.y,{variables}")
    assert listed(text) == ["x: 1 → 2", "self.x + self.y: 3 → 4", "x: 2 → 4", "self.x + self.y: 4 → 6"]


def test_a_failure_takes_the_place_of_the_value(saved: Path, capsys: pytest.CaptureFixture[str]) -> None:
    failure = "(no value: division by zero)"
    text = output(capsys, "replay", saved, "--show", "8//(x-2)")
    assert listed(text) == [f"8//(x-2): -8 → {failure}", f"8//(x-2): {failure} → 4"]

    plain = json.loads(output(capsys, "replay", saved, "--json"))
    data = json.loads(output(capsys, "replay", saved, "--json", "--show", "8//(x-2),x,'),'"))
    values = {"x": ["1", "2", "4"], "8//(x-2)": ["-8", {"error": "division by zero"}, "4"], "'),'": ["),"] * 3}
    assert data["verdict"].pop("shown") == values
    assert data == plain


def test_a_step_with_a_model_error_has_no_value(saved: Path, capsys: pytest.CaptureFixture[str]) -> None:
    model = saved.with_name("models.py:Overflows")
    text = output(capsys, "run", model, "--show", "total", "--diagram", "--picture", saved.with_name("error.svg"))
    assert listed(text) == ["total: 3 → 6"]


def test_counters_are_absolute(saved: Path, capsys: pytest.CaptureFixture[str]) -> None:
    data = json.loads(output(capsys, "run", saved.with_name("models.py:Counts"), "--show", "10 * term[0]", "--json"))
    assert data["properties"]["few"]["shown"] == {"10 * term[0]": ["0", "10", "20", "30"]}

    model = find_model(str(saved.with_name("models.py:Counts")))()
    normalized = replay(model, next(model.initial_states()), [Step("advance", ())] * 2)
    values = shown_values(normalized, [parse_expression("term[0]", model)])
    assert list(map(str, values["term[0]"])) == ["0", "1", "2"]


def test_a_tick_that_changes_a_value_keeps_its_row(saved: Path, capsys: pytest.CaptureFixture[str]) -> None:
    arguments = ("n=1", "--property", "runs on", "--show", "lease == 3")
    text = output(capsys, "run", saved.with_name("models.py:Waits"), *arguments)
    assert listed(text) == ["lease == 3: False → True", "lease == 3: True → False", "lease == 3: False"]


def test_markup_stays_text(saved: Path, capsys: pytest.CaptureFixture[str]) -> None:
    expression = f"'{MARKUP}\\x1b' * (x > 1)"
    value = f"{MARKUP}\\x1b"
    page, picture = saved.with_name("page.html"), saved.with_name("picture.svg")
    text = output(capsys, "run", saved.with_name("models.py:Walk"), "--show", expression, "--picture", picture)
    assert "\x1b" not in text
    texts = [span.text for span in ElementTree.parse(picture).iter("{http://www.w3.org/2000/svg}tspan")]
    assert texts == [expression, value, value]

    output(capsys, "replay", saved, "--show", f"{expression},x > 2", "--report", page)
    assert MARKUP not in page.read_text()
    scripts = re.findall(r'<script type="application/json"[^>]*>(.*?)</script>', page.read_text(), re.DOTALL)
    table: dict[str, Any] = next(data["table"] for data in map(json.loads, scripts) if "steps" in data)
    assert [row["name"] for row in table["rows"]] == [expression, "x > 2"]
    assert table["states"] == [[[0, ""], [1, "–"]], [[0, value]], [[1, "✓"]]]


@pytest.mark.parametrize(
    ("option", "message"),
    [
        ("--show=totl", "--show: Walk has no variable totl; did you mean total? (its variables: x, y)"),
        ("--show=x,totl() + 1", "--show totl() + 1: Walk has no variable or method totl; did you mean total?"),
        ("--show=max(x, y", "--show max(x, y: this is no Python expression: '(' was never closed"),
        ("--show=double", "--show double: double is a rule"),
        ("--hide=x + y", "--hide: Walk has no variable x + y"),
    ],
)
def test_mistakes(saved: Path, capsys: pytest.CaptureFixture[str], option: str, message: str) -> None:
    for command in (["run", str(saved.with_name("models.py:Walk"))], ["replay", str(saved)]):
        capsys.readouterr()
        assert main([*command, option]) == 2
        out, err = capsys.readouterr()
        assert not out and message in " ".join(err.split())


@pytest.mark.parametrize("subject", ["raft.py", "file_lock.py"])
def test_actors_and_programs_refuse(capsys: pytest.CaptureFixture[str], subject: str) -> None:
    assert main(["run", str(Path(__file__).parents[2] / "examples" / subject), "--show", "term + 1"]) == 2
    assert "--show term + 1: expressions work only for models of rules" in capsys.readouterr().err
