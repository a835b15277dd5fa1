"""The deciding lines reach every output, and no failure of an explanation costs the verdict."""

import json
import pickle
import signal
from dataclasses import replace
from pathlib import Path

import pytest

from conclave import check
from conclave.base import budgets
from conclave.base.deadline import check_deadlines
from conclave.base.extras import RAISE_BUGS
from conclave.base.work import INTERPRETED_STEP, spend
from conclave.command.main import main
from conclave.command.show import violations_text
from conclave.explaining.shrinking import deciding_lines
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.explaining.why import why_violated
from tests.checking.clocks import clock_speed

MODEL = """
from conclave import Election, Map, Param, rule, when


class Grabs(Election):
    n = Param(2)
    leads = Map(Election.Node, bool)
    free = Map(Election.Node, bool, initial=True)

    @rule(i=Election.Node)
    def grab(self, i):
        when(self.free[i])
        self.free[i] = False
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]
"""
RUN = ["run", "grabs.py", "--property", "uniqueness"]
LINE = "grabs.py:17  return self.leads[i]"


@pytest.fixture(autouse=True)
def model_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("grabs.py").write_text(MODEL)


@pytest.fixture
def lenient(monkeypatch: pytest.MonkeyPatch) -> None:
    """Give the line that users get. In other tests, an explanation that raises is a failure."""
    monkeypatch.delenv(RAISE_BUGS)


def fail(*arguments: object) -> None:
    raise KeyError("unforeseen")


def spin(*arguments: object) -> None:
    while True:
        spend(INTERPRETED_STEP)
        check_deadlines()


def press_ctrl_c(*arguments: object) -> None:
    signal.raise_signal(signal.SIGINT)
    check_deadlines()


@pytest.mark.parametrize("trouble", [fail, spin, press_ctrl_c])
@pytest.mark.parametrize(
    "part", [(deciding_lines, "find_deciding_lines"), (why_violated, "explain_violation")], ids=["slice", "sentences"]
)
def test_the_verdict_outlives_its_explanation(trouble, part, monkeypatch, capsys, lenient) -> None:
    monkeypatch.setattr(*part, trouble)
    main([*RUN, "--json"])
    verdict = json.loads(capsys.readouterr().out)["properties"]["uniqueness"]
    assert verdict["verdict"] == "violated"
    assert len(verdict["trace"]) == 2
    assert ("deciding_lines" in verdict) is (why_violated in part)


@pytest.mark.parametrize("command", [RUN, ["replay", "run.json"]], ids=["run", "replay"])
def test_a_slice_that_raises_leaves_a_line(command, monkeypatch, caplog, lenient) -> None:
    main([*RUN, "--save", "run.json"])
    assert not caplog.text
    monkeypatch.setattr(deciding_lines, "find_deciding_lines", fail)
    main(command)
    (line,) = caplog.messages
    assert (
        "a bug in Conclave has cost the deciding lines of uniqueness, but no verdict (KeyError: 'unforeseen')" in line
    )


def test_a_slice_that_raises_fails_a_test(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(deciding_lines, "find_deciding_lines", fail)
    with pytest.raises(KeyError, match="unforeseen"):
        check("grabs.py", properties=["uniqueness"])


def test_why_depends_on_its_budget_and_not_on_the_machine(monkeypatch: pytest.MonkeyPatch) -> None:
    result = check("row-lease", n=2, pauses=1, skew=501, properties=["uniqueness"])
    verdict = result.verdict("uniqueness").revise_refutation(why="", statements=(), deciding_lines=())

    def explanation(speed: float, work: float) -> tuple[object, ...]:
        monkeypatch.setattr(budgets, "WHY_WORK", work)
        with clock_speed(speed):
            [shown] = simplify_traces(replace(result, verdicts=(verdict,)), may_search=False).verdicts
        return str(shown.why), shown.deciding_lines

    amounts = (0.001, 0.02, 0.04, 0.06, 2.0)
    fast = [explanation(0.1, work) for work in amounts]
    assert fast == [explanation(1000, work) for work in amounts]
    assert len(set(fast)) > 2


def test_without_sentences_why_has_the_findings_which_are_printed_once(monkeypatch, lenient) -> None:
    monkeypatch.setattr(why_violated, "explain_violation", fail)
    verdict = check("grabs.py", properties=["uniqueness"]).verdict("uniqueness")
    fact = verdict.deciding_lines[0].text
    assert fact in verdict.why
    assert " ".join(violations_text([verdict]).split()).count("leads[0] = True since") == 1
    assert fact not in violations_text([verdict])
    assert pickle.loads(pickle.dumps(verdict.deciding_lines)) == verdict.deciding_lines


def test_a_replay_shows_the_lines(capsys: pytest.CaptureFixture[str]) -> None:
    main([*RUN, "--save", "run.json"])
    assert LINE in capsys.readouterr().out
    main(["replay", "run.json"])
    assert LINE in capsys.readouterr().out


def test_the_reports_of_a_suite_show_the_lines() -> None:
    Path("suite.toml").write_text('model = "grabs.py"\n[[configuration]]\nname = "two"\n')
    main(["check", "suite.toml", "--junit", "junit.xml", "--summary", "summary.md"])
    assert LINE in Path("junit.xml").read_text()
    assert LINE in Path("summary.md").read_text()
