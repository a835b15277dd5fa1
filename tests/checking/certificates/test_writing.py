"""Certificates as files: written for what is proved, found again with their model, refused for another one."""

from __future__ import annotations

from pathlib import Path

import pytest

from conclave.base.deadline import GaveUp
from conclave.base.errors import UsageError
from conclave.checking.verify_certificate import _goal, _rebuild_model, check_certificate
from conclave.command.main import main
from conclave.engines.smt.certificate import CertificateSubject, certificate
from tests.editing import edited
from tests.engines.smt.listed_proofs import listed_proof
from tests.random_cases import some

COIN = Path(__file__).parents[2] / "examples" / "coin.py"
PROVE = ["--engine", "induction", "--certificate"]


def certified(tmp_path: Path, *words: str) -> Path:
    """The certificate that ``conclave run`` writes."""
    file = tmp_path / "proof.smt2"
    assert main(["run", *words, *PROVE, str(file)]) == 0
    return file


@pytest.mark.middle
def test_of_a_shipped_model(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = certified(tmp_path, "chang-roberts", "n=2", "crashes=1", "--property", "uniqueness")
    assert f"the certificate is in {file}" in capsys.readouterr().out
    assert main(["verify-certificate", str(file)]) == 0
    out = capsys.readouterr().out
    assert "chang-roberts n=2 crashes=1: uniqueness" in out
    assert "✓ accepted" in out


def test_of_a_model_by_path(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = certified(tmp_path, f"{COIN}:Counter", "most=2", "--property", "small")
    origin, found = check_certificate(file)
    assert found.accepted
    assert origin.model == f"{COIN}:Counter"


def test_the_model_has_changed(tmp_path: Path) -> None:
    copy = tmp_path / "mine.py"
    copy.write_text(COIN.read_text())
    file = certified(tmp_path, f"{copy}:Counter", "most=2", "--property", "small")
    moved = tmp_path / "moved.py"
    changed = edited(copy.read_text(), "self.count += 1", "self.count += 2")
    assert changed != copy.read_text()
    moved.write_text(changed)
    assert check_certificate(file, f"{copy}:Counter")[1].accepted
    assert not check_certificate(file, f"{moved}:Counter")[1].accepted


STAIRS = """\
from conclave import Bool, Model, Range, Var, invariant, rule, when


class Stairs(Model):
    x = Var(Range(6))
    has_jumped = Var(Bool)
    alarm = Var(Bool)
    jumps = Var(Range(3), initial=1)

    @rule
    def up(self):
        when(self.x < 2)
        self.x += 1

    @rule
    def jump(self):
        when(self.x < 3 and not self.has_jumped)
        self.has_jumped = True
        self.x += 2

    @invariant
    def low(self):
        return self.x < 5 and not self.alarm
"""
EQUIVALENT = {
    "as it is": STAIRS,
    "another form": edited(STAIRS, "when(self.x < 2)", "when(self.x == 0 or self.x == 1)"),
    "otherwise where no run leads": edited(STAIRS, "when(self.x < 2)", "when(self.x < 2 or self.x == 5)"),
    "a constant that no compiler finds": edited(STAIRS, "+= 1", "+= 1\n        self.alarm = self.x == 4"),
    "a step that is never enabled": STAIRS
    + "\n    @rule\n    def fall(self):\n        when(self.x == 5)\n        self.x = 0\n",
    "a second count": edited(
        edited(
            edited(
                STAIRS,
                "self.has_jumped = True",
                "when(self.jumps > 0)\n        self.jumps -= 1\n        self.has_jumped = True",
            ),
            "    jumps = Var(Range(3), initial=1)",
            "    left = Var(Range(2), initial=1)",
        ),
        "self.jumps",
        "self.left",
    ),
}
"""What other compilers may make of a model, written as models."""


@pytest.mark.parametrize("written", some([*EQUIVALENT], 3))
def test_how_a_step_is_compiled_makes_no_difference(
    written: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("conclave.engines.smt.script.find_spec", lambda _: None)
    others = {**EQUIVALENT, "other runs": edited(STAIRS, "self.x += 2", "self.x += 1")}
    models = {name: tmp_path / f"stairs_{k}.py" for k, name in enumerate(others)}
    for name, text in others.items():
        models[name].write_text(text)
    file = tmp_path / "proof.smt2"
    origin = CertificateSubject(str(models[written]), (), "low")
    goal = _goal(origin, _rebuild_model(origin))
    proof = listed_proof(goal)
    file.write_text(certificate(goal, proof.invariant, origin))
    found = {name: check_certificate(file, str(path))[1] for name, path in models.items()}
    assert [name for name, one in found.items() if not one.accepted] == ["other runs"], found


def test_refused_with_status_one(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = certified(tmp_path, "chang-roberts", "n=2", "--property", "uniqueness")
    file.write_text(edited(file.read_text(), "; parameters: n=2", "; parameters: n=2 crashes=1"))
    assert main(["verify-certificate", str(file)]) == 1
    assert "✗ refused" in capsys.readouterr().out


def test_no_certificate_for_a_violated_property(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = tmp_path / "proof.smt2"
    assert main(["run", f"{COIN}:Greedy", "n=2", "--property", "uniqueness", *PROVE, str(file)]) == 1
    assert "no certificate is written: uniqueness is not proved" in capsys.readouterr().out
    assert not file.exists()


@pytest.mark.parametrize("asked", [[], ["--property", "termination"]])
def test_a_certificate_chooses_its_engine(tmp_path: Path, asked: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    file = str(tmp_path / "proof.smt2")
    assert main(["run", "bully", "n=2", "crashes=1", *asked, "--certificate", file]) == 0
    capsys.readouterr()
    assert main(["verify-certificate", file]) == 0
    assert (asked[-1] if asked else "uniqueness") in capsys.readouterr().out


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["run", "ring", "--property", "uniqueness", "--property", "validity", *PROVE, "p.smt2"], "about one property"),
        (
            ["run", "chang-roberts", "n=2", "--engine", "auto", "--certificate", "proof.smt2"],
            "--certificate does not work with --engine auto: it is for --engine bdd, bmc, every-n, induction or pdr",
        ),
        (["run", "chang-roberts", "n=2", "--no-lemmas"], "it is for --engine induction"),
        (["run", "chang-roberts", "n=2", *PROVE, "no/such/place.smt2"], "name a file in a directory that exists"),
        (["verify-certificate", "nothing.smt2"], "cannot read nothing.smt2"),
    ],
)
def test_mistakes_of_usage(words: list[str], message: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(words) == 2
    assert message in capsys.readouterr().err


def test_the_subject_of_a_certificate_is_missing(tmp_path: Path) -> None:
    file = certified(tmp_path, "chang-roberts", "n=2", "--property", "uniqueness")
    text = file.read_text()
    for old, new in [("chang-roberts", "chang"), ("n=2", "m=2"), ("n=2", '"n=2'), ("uniqueness", "beauty")]:
        file.write_text(edited(text, f": {old}", f": {new}", 1))
        with pytest.raises(UsageError):
            check_certificate(file)


def test_where_there_was_no_time_to_encode_the_model_it_is_not_encoded_for_a_certificate(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def no_time(*_: object) -> None:
        raise GaveUp("out of time after 9 s")

    monkeypatch.setattr("conclave.engines.smt.encoding.Encoding.__init__", no_time)
    file = tmp_path / "proof.smt2"
    assert main(["run", "chang-roberts", "n=2", "--property", "uniqueness", *PROVE, str(file)]) == 1
    assert "no certificate is written: uniqueness is not proved" in capsys.readouterr().out
    assert not file.exists()
