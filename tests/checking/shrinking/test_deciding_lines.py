"""The deciding lines reach every output, and no failure of an explanation costs the verdict."""

import json
import pickle
import signal
from pathlib import Path

import pytest

from conclave import check
from conclave.base.deadline import check_deadlines
from conclave.checking.shrinking import deciding_lines
from conclave.command.main import main
from conclave.command.show import violations_text
from conclave.engines.counterexamples import why_violated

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
LINE = "grabs.py:12  when(self.free[i])"


@pytest.fixture(autouse=True)
def model_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("grabs.py").write_text(MODEL)


def fail(*arguments: object) -> None:
    raise KeyError("unforeseen")


def spin(*arguments: object) -> None:
    while True:
        check_deadlines()


def press_ctrl_c(*arguments: object) -> None:
    signal.raise_signal(signal.SIGINT)
    check_deadlines()


@pytest.mark.parametrize("trouble", [fail, spin, press_ctrl_c])
@pytest.mark.parametrize(
    "part", [(deciding_lines, "find_deciding_lines"), (why_violated, "explain_violation")], ids=["slice", "sentences"]
)
def test_the_verdict_outlives_its_explanation(trouble, part, monkeypatch, capsys) -> None:
    monkeypatch.setattr(*part, trouble)
    main([*RUN, "--json"])
    verdict = json.loads(capsys.readouterr().out)["properties"]["uniqueness"]
    assert verdict["verdict"] == "violated"
    assert len(verdict["trace"]) == 2
    assert ("deciding_lines" in verdict) is (why_violated in part)


def test_without_sentences_why_has_the_findings_which_are_printed_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(why_violated, "explain_violation", fail)
    verdict = check("grabs.py", properties=["uniqueness"]).verdict("uniqueness")
    fact = verdict.deciding_lines[0].text
    assert fact in verdict.why
    assert " ".join(violations_text([verdict]).split()).count(fact) == 1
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
