"""A suite with ``every-n`` does not skip an invariant that relies on timing."""

from pathlib import Path

import pytest

from conclave.command.main import main

SOURCE = """\
from conclave import *
class Hasty(Election):
    claims = ("uniqueness",)
    early_timeouts = Param(0)
    leads = Map(Election.Node, bool)
    busy = Var(bool)
    @rule()
    def begin(self):
        when(not self.busy and not any(self.leads.values()))
        self.busy = True
    @rule()
    def win(self):
        when(self.busy)
        self.busy = False
        self.leads[0] = True
    @timeout(i=Election.Node)
    def usurp(self, i):
        when(self.busy)
        self.leads[i] = True
    @invariant
    def first_waits(self):
        return self.busy or self.leads[0] or not any(self.leads.values())
    def is_leader(self, i):
        return self.leads[i]
"""


def test_a_failed_proof_fails_the_suite(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "hasty.py").write_text(SOURCE)
    suite = tmp_path / "hasty.toml"
    suite.write_text('model = "./hasty.py"\n[[configuration]]\nname = "all"\nengine = "every-n"\n')
    assert main(["check", str(suite)]) == 1
    assert "uniqueness: expected holds, found unknown" in capsys.readouterr().out
