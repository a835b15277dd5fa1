"""Lemmas from the rules: a proof is found, certified and kept."""

from pathlib import Path

import pytest

from conclave.checking.adapters.every_n.lemma_file import write_lemma_file
from conclave.command.main import main
from conclave.engines.every_n.guessing.candidates import Candidates
from conclave.engines.every_n.prover import InvariantProver
from conclave.loading.find_model import models_in_file
from conclave.specs.election import uniqueness
from tests.random_cases import large

DRAFTS = Path(__file__).parents[3] / "benchmarks" / "elections"
TIMED = Path(__file__).parents[2] / "durations" / "elections"
OPTIONS = ["--engine", "every-n", "--property", "uniqueness", "--threads", "1"]


@pytest.mark.parametrize("name", ["lend", *map(large, ("baton", "tally", "arbiter", "learners"))])
def test_kept_lemmas_prove_the_property_without_guessing(
    name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    model = tmp_path / f"kept_{name}.py"
    model.write_text((DRAFTS / f"{name}.py").read_text())
    assert main(["run", str(model), *OPTIONS, "--lemmas", str(tmp_path / "proof.py")]) == 0

    monkeypatch.setattr(Candidates, "excluding", lambda *_: pytest.fail("a lemma is guessed"))
    (proved,) = models_in_file(tmp_path / "proof.py")
    assert isinstance(InvariantProver(proved()).prove(uniqueness), dict)


@pytest.mark.middle
def test_a_certificate_covers_the_history_of_messages(tmp_path: Path) -> None:
    file = tmp_path / "proof.smt2"
    assert main(["run", str(DRAFTS / "once.py"), *OPTIONS, "--certificate", str(file)]) == 0
    assert "net ever" in file.read_text()
    assert main(["verify-certificate", str(file)]) == 0


def test_lemmas_replace_no_file_of_the_user(tmp_path: Path) -> None:
    file = tmp_path / "notes.py"
    file.write_text("x = 1\n")
    assert main(["run", str(DRAFTS / "baton.py"), *OPTIONS, "--lemmas", str(file)]) != 0
    assert file.read_text() == "x = 1\n"


def test_only_unedited_lemmas_are_replaced(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    first_guess = []

    def write_first_guess(path, name, source, guessed):
        """Which lemmas a proof uses depends on the solver's speed."""
        first_guess[:] = first_guess or [source, list(guessed)]
        return write_lemma_file(path, name, first_guess[0], iter(first_guess[1]))

    monkeypatch.setattr("conclave.checking.adapters.every_n.proving.write_lemma_file", write_first_guess)
    file = tmp_path / "proof.py"
    command = ["run", str(DRAFTS / "lend.py"), *OPTIONS, "--lemmas", str(file)]
    assert main(command) == main(command) == 0
    written = file.read_text()
    earlier_release = "".join(line for line in written.splitlines(True) if "Checksum" not in line)

    for original, is_searched in ((written, False), (earlier_release, True)):
        file.write_text(edited := f"{original}# my remark\n")
        capsys.readouterr()
        assert main(command) == 2
        output = capsys.readouterr()
        assert "been edited" in output.err and ("uniqueness" in output.out) == is_searched
        assert file.read_text() == edited

    file.write_text(earlier_release)
    assert main(command) == 0 and file.read_text() == written


@pytest.mark.full
@pytest.mark.parametrize("crashes", [0, 1])
@pytest.mark.parametrize("model", [str(TIMED / "raft.py"), str(TIMED / "prevote.py"), "raft-timed"])
def test_raft_with_heartbeats_needs_no_lemmas(model: str, crashes: int) -> None:
    assert main(["run", model, f"crashes={crashes}", *OPTIONS]) == 0
