"""``verify-certificate --solver`` chooses who has to prove a certificate, whichever engine wrote it."""

import sys
from pathlib import Path

import pytest

from conclave.base.deadline import GaveUp
from conclave.command.main import main
from conclave.engines.smt import script
from tests.random_cases import middle

MODEL = """
from conclave import Election, Map, rule, when


class Seat(Election):
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def sit_down(self, i: int) -> None:
        when(not any(self.leads[j] for j in self.Node))
        self.leads[i] = True

    def is_leader(self, i: int) -> bool:
        return self.leads[i]
"""


def give_up(*arguments: object) -> None:
    raise GaveUp("out of time")


@pytest.mark.parametrize(
    ("engine", "name"),
    [
        ("induction", "uniqueness"),
        middle("induction", "termination"),
        middle("bdd", "uniqueness"),
        middle("every-n", "uniqueness"),
    ],
)
def test_only_the_chosen_solvers_count(
    engine: str, name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    pytest.importorskip("cvc5")
    monkeypatch.chdir(tmp_path)
    Path("seat.py").write_text(MODEL)
    assert main(["run", "./seat.py", "--engine", engine, "--property", name, "--certificate", "proof.smt2"]) == 0
    verify = ["verify-certificate", "proof.smt2", "--solver"]

    assert main([*verify, "cvc5"]) == 0
    assert "proved by Z3 and cvc5" in capsys.readouterr().out

    monkeypatch.setattr(script, "FreshWorker", give_up)
    assert main([*verify, "z3"]) == 0
    assert "cvc5" not in capsys.readouterr().out
    assert main([*verify, "cvc5"]) == 1
    assert "--solver z3" in capsys.readouterr().out


def test_a_missing_solver_is_a_usage_error(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setitem(sys.modules, "cvc5", None)
    assert main(["verify-certificate", "proof.smt2", "--solver", "cvc5"]) == 2
    assert "pip install cvc5" in capsys.readouterr().err
