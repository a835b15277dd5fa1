"""The header repeats what the user has typed, and the line of a verdict says what it means."""

import re
from pathlib import Path

import pytest

from conclave.command.main import main

MODELS = '''from conclave import *
class Once(Election):
    done = Map(Election.Node, bool)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=1000)
    def take(self, i):
        when(not self.done[i])
        self.done[i] = True
        self.until[i] = self.now(i) + 5000

    def is_leader(self, i):
        return self.now(i) < self.until[i]

class Terms(Election):
    """Nodes 0 and 2 have the same term."""
    claims = ("uniqueness",)
    leads = Map(Election.Node, bool)

    @rule
    def crown(self):
        when(not self.leads[0])
        for i in self.Node:
            self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]

    def term_of(self, i):
        return i % 2

class Count(Model):
    count = Var(Range(3))

    @rule
    def add(self):
        when(self.count < 2)
        self.count += 1

    @invariant
    def small(self):
        """The count is below three."""
        return self.count < 3

    @invariant
    def tiny(self):
        """The count is below two."""
        return self.count < 2
'''


@pytest.fixture(autouse=True)
def models(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "own.py").write_text(MODELS)
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    ("command", "line"),
    [
        ("bully crashes=0 n=2", "bully crashes=0 n=2"),
        ("bully n=2", "✓ uniqueness holds: never two leaders"),
        ("bully n=2", "✓ recovery holds: one lasting leader"),
        ("bully n=2 crashes=1", "✓ recovery holds: one lasting leader after the last fault"),
        ("bully n=2 crashes=2", "✓ termination holds: a leader is elected, if enough nodes are available"),
        ("bully n=2 wrong_suspicions=1", "✗ validity violated: node 0 leads, but has no right to"),
        ("lease n=2", "✓ recovery holds: never without a leader forever"),
        ("lease n=2 crashes=1", "✓ recovery holds: a leader again after the last fault"),
        ("chang-roberts n=2 crashes=1", "✗ termination violated: a run never elects a leader"),
        ("chang-roberts n=2 crashes=1", "✗ agreement, no stuck state, no dead end: violated, too"),
        ("./own.py:Terms n=3", "✗ uniqueness violated: nodes 0 and 2 both lead in one term"),
        ("./own.py:Once n=1", "✗ recovery violated: node 0 does not lead, forever"),
        ("./own.py:Count", "✓ small holds: the count is below three"),
        ("./own.py:Count", '✗ tiny violated: "the count is below two" is false'),
    ],
)
def test_a_line_of_the_result(command: str, line: str, capsys: pytest.CaptureFixture[str]) -> None:
    main(["run", *command.split()])
    assert line in [" ".join(printed.split()) for printed in capsys.readouterr().out.splitlines()]


def test_the_reason_and_the_diagram_agree_on_the_end_of_a_run(capsys: pytest.CaptureFixture[str]) -> None:
    """Time still passes, but changes nothing."""
    main(["run", "./own.py:Once", "n=1", "--property", "recovery", "--verbose"])
    out = capsys.readouterr().out
    assert len(re.findall("no step is enabled", out)) == 2
    assert "optional" not in out
