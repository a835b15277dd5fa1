"""A warning that any layer attaches to a model reaches every place where verdicts are shown."""

import json
from xml.etree import ElementTree

import pytest

from conclave import Map, Model, Range, Set, assert_holds, check, explore, rule
from conclave.command.main import main
from conclave.errors import ConclaveWarning

pytest_plugins = ["pytester"]

MODEL = """\
from conclave import Bool, Model, Var, invariant, rule
from conclave.errors import Position
from conclave.language.diagnostics.warnings import ModelWarning, warn


class Doubtful(Model):
    x = Var(Bool)

    def check_parameters(self):
        for _ in range(2):
            warn(self, ModelWarning("doubt", "x is doubtful", "think twice", Position(__file__, 7, 5)))

    @rule
    def flip(self):
        self.x = not self.x

    @invariant
    def fine(self):
        return self.x or not self.x
"""
SUITE = 'model = "./doubtful.py"\n[[configuration]]\nname = "one"\n[[configuration]]\nname = "two"\n'


@pytest.fixture(autouse=True)
def files(tmp_path, monkeypatch):
    (tmp_path / "doubtful.py").write_text(MODEL)
    (tmp_path / "doubtful.toml").write_text(SUITE)
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize("engine", ["explorer", "induction"])
def test_a_warning_is_printed_below_the_verdicts(capsys, engine):
    assert main(["run", "./doubtful.py", "--engine", engine]) == 0
    assert "\n  warning: doubtful.py:7:5: x is doubtful\n      think twice\n\n" in capsys.readouterr().out


def test_json_and_the_report_of_a_run(capsys, tmp_path):
    main(["run", "./doubtful.py", "--json", "--report", "run.html"])
    position = {"file": "doubtful.py", "line": 7, "column": 5}
    expected = {"kind": "doubt", "problem": "x is doubtful", "remedy": "think twice", "position": position}
    assert json.loads(capsys.readouterr().out)["warnings"] == [expected]
    assert "x is doubtful; think twice" in (tmp_path / "run.html").read_text()


def test_suites_show_it_also_from_the_cache(capsys, tmp_path):
    reports = ["--report", "s.html", "--summary", "s.md", "--junit", "s.xml", "--annotations"]
    for _ in range(2):
        assert main(["check", "doubtful.toml", "--processes", "1", *reports]) == 0
        out = capsys.readouterr().out
        assert out.count("warning: doubtful.py:7:5") == 2 and "\n1 warning\n" in out
        assert out.count("::warning file=doubtful.py,line=7,") == 1
        assert all("x is doubtful" in (tmp_path / name).read_text() for name in ("s.html", "s.md"))
        assert "x is doubtful" in ElementTree.parse("s.xml").find(".//system-err").text


def test_python_gets_a_warning_with_the_line():
    with pytest.warns(ConclaveWarning, match="x is doubtful; think twice") as caught:
        assert_holds("./doubtful.py")
        run = check("./doubtful.py")
    assert [one.lineno for one in caught] == [7, 7]
    assert "x is doubtful" in run._repr_html_() and "1 warning" in repr(run)
    with pytest.warns(ConclaveWarning, match="x is doubtful"):
        assert "x is doubtful" in explore("./doubtful.py").html


def test_pytest_lists_it_for_a_suite(pytester, tmp_path):
    quiet = "-W", "ignore::pytest.PytestAssertRewriteWarning"  # about plugins that this process has imported
    result = pytester.runpytest_inprocess(str(tmp_path / "doubtful.toml"), "-p", "no:cacheprovider", *quiet)
    result.assert_outcomes(passed=2, warnings=2)
    result.stdout.fnmatch_lines(["*doubtful.py:7: ConclaveWarning: x is doubtful; think twice"])


def test_a_set_that_is_updated_and_stored_again_is_accepted() -> None:
    class Tally(Model):
        votes = Map(Range(2), Set(Range(2)))

        @rule(i=Range(2), j=Range(2))
        def vote(self, i, j):
            votes = self.votes[i]
            votes |= {j}
            self.votes[i] = votes

    run = check(Tally)
    assert (run.figures.states, run.warnings) == (4 * 4, ())
