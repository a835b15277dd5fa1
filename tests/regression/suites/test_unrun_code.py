"""``check`` names the lines that no configuration of a suite runs."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.regression.suites.commands import conclave

SOURCE = """from conclave import *

class Seat(Election):
    claims = ("uniqueness",)
    n = Param(2)
    counts = Param(False)
    leads = Map(Election.Node, bool)
    seen = Var(bool)

    @rule(i=Election.Node)
    def take(self, i):
        when(not any(self.leads[j] for j in self.Node))
        self.leads[i] = True
        if self.counts:
            self.seen = True  # counts

    def forget(self, i):
        self.leads[i] = False  # crashes

    def wake(self, i):
        '''A docstring is no code.'''
        self.seen = False  # restarts

    def is_leader(self, i):
        return self.leads[i]

    def describe(self):
        return "no step calls this"
"""


@pytest.mark.parametrize(
    ("configurations", "unrun"),
    [
        (["parameters = { crashes = 1 }", "parameters = { counts = true }"], {"restarts"}),
        ([""], {"counts", "crashes", "restarts"}),
        (["", "parameters = { crashes = 1, restarts = 1, counts = true }"], set()),
        (["", 'engine = "bdd"\nparameters = { crashes = 1, counts = true }'], {"restarts"}),
        (["", "large = true\nparameters = { crashes = 1, restarts = 1, counts = true }"], set()),
    ],
)
def test_a_line_is_named_if_no_configuration_has_its_cause(
    configurations: list[str], unrun: set[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("seat.py").write_text(SOURCE)
    Path("seat.toml").write_text("\n[[configuration]]\n".join(['model = "seat.py"', *configurations]))
    expected = [str(k) for k, line in enumerate(SOURCE.splitlines(), 1) if line.partition("# ")[2] in unrun]
    for _ in ("searched", "cached"):
        status, output = conclave("check", "seat.toml")
        named = re.findall(r"no configuration of seat.toml runs seat.py:(.*);", output)
        assert (status, named) == (0, [", ".join(expected)] if unrun else []), output
