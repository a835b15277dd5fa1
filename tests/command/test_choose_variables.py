"""``--show`` and ``--hide`` choose the variables of a counterexample."""

import re
from itertools import combinations
from pathlib import Path

import pytest

from conclave.command.main import main

NAMES = ("term", "terms", "vote")
MODEL = """from conclave import *
class Sample(Model):
    Node = Range(2)
    term = Map(Node, bool)
    terms = Map(Node, Record(vote=bool))
    vote = Map(Node, bool)
    @rule(i=Node)
    def stand(self, i):
        self.term[i] = self.terms[i].vote = self.vote[i] = True
    @invariant
    def quiet(self):
        return not self.vote[0]
"""


@pytest.mark.parametrize("names", [names for k in (1, 2, 3) for names in combinations(NAMES, k)])
@pytest.mark.parametrize("flag", ["--show", "--hide"])
def test_choice(tmp_path: Path, capsys: pytest.CaptureFixture[str], flag: str, names: tuple[str, ...]) -> None:
    file = tmp_path / "sample.py"
    file.write_text(MODEL)
    report = tmp_path / "report.html"
    assert main(["run", str(file), flag, ",".join(names), "--report", str(report)]) == 1

    expected = [name for name in NAMES if (name in names) == (flag == "--show")]
    text = capsys.readouterr().out
    assert re.findall(r"(\w+)\[0\]\S*: \S+ → ", text) == expected
    assert re.findall(r"(\w+)(?:  +| = )all ", text) == expected
    (rows,) = re.findall(r'"rows":(.*?)"states"', report.read_text())[:1]
    assert re.findall(r'"name": ?"(\w+)', rows) == expected


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--show leadr", "has no variable leadr; did you mean leader? (its variables: "),
        ("--hide leader,", "--hide has an empty name"),
        ("--show leader --hide leader", "both --show and --hide name leader"),
        ("--hide net", "net is a network"),
    ],
)
def test_bad_names(capsys: pytest.CaptureFixture[str], options: str, message: str) -> None:
    assert main(["run", "bully", *options.split()]) == 2
    assert message in capsys.readouterr().err
