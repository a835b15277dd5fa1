"""A certificate is refused if it says anything that the model does not, or if its lemmas do not prove the property."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from random import Random

import pytest
import z3

from conclave.checking.verify_certificate import check_certificate
from conclave.command.main import main
from conclave.engines.every_n import consistency
from conclave.engines.every_n.certificate import certificate_text
from conclave.engines.every_n.invariants.goals import translate_goal
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.prover import InvariantProver
from conclave.engines.every_n.translation.transitions import translate_rules
from conclave.engines.every_n.validation import sampled as validation
from conclave.engines.smt.certificate import CertificateSubject
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.smtlib import NotSmtLib, commands, tokenize
from conclave.language.model import Model
from conclave.models.bully import Bully
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.itai_rodeh import ItaiRodeh
from conclave.models.redlock import Redlock
from conclave.specs.election import uniqueness
from tests.editing import edited
from tests.engines.every_n.small_models import Chosen
from tests.random_cases import large, some

MODEL = f"{Path(__file__).parent / 'small_models.py'}:Promoted"


@pytest.fixture(autouse=True)
def few_states(monkeypatch: pytest.MonkeyPatch) -> None:
    """Whether the formulas are those of the model is tested in test_validation.py."""
    monkeypatch.setattr(validation, "MAX_NODES", 2)
    monkeypatch.setattr(validation, "SAMPLED_STATES", 20)


@pytest.fixture(scope="module")
def proof(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The certificate of a model that is right."""
    file = tmp_path_factory.mktemp("every n") / "proof.smt2"
    assert main(["run", MODEL, "--engine", "every-n", "--property", "uniqueness", "--certificate", str(file)]) == 0
    return file


def test_it_is_accepted(proof: Path) -> None:
    origin, found = check_certificate(proof)
    assert found.accepted
    assert origin.parameters == ()


@pytest.mark.middle
@pytest.mark.parametrize("of", [Chosen, large(ItaiRodeh), large(Redlock), large(ChangRoberts), large(Bully)])
def test_lemmas_are_written_as_they_are_read(of: type[Model]) -> None:
    """Z3 reads some formulas in a simpler form than they were made in; on a ring, they need a remainder.

    With lock servers, cvc5 needs to be told what suffices.
    """
    prover = InvariantProver(of())
    proof = prover.prove(uniqueness)
    assert isinstance(proof, dict)
    text = prover.certificate(proof, CertificateSubject("model", (), "uniqueness"))
    assert prover.check(text, uniqueness, Limits()).accepted


def test_havoc_values_are_in_no_certificate() -> None:
    rules = translate_rules(Chosen())
    lemma = Lemma([], z3.Int("any!1") > 3)
    with pytest.raises(NotSmtLib, match="a number that formulas do not know exactly"):
        certificate_text(
            rules,
            {translate_goal(rules.vocabulary, uniqueness): {}, lemma: {}},
            CertificateSubject("model", (), "uniqueness"),
        )


def test_cvc5_cross_checks_the_certificate(proof: Path) -> None:
    pytest.importorskip("cvc5")
    assert check_certificate(proof)[1].reason.endswith(
        "proved by Z3 and cvc5; the assumptions are consistent; about runs without a model error"
    )


def answers_of_z3(text: str) -> list[str]:
    context = z3.Context()
    return z3.Z3_eval_smtlib2_string(context.ref(), text).splitlines()[1::2]


def test_only_the_last_question_is_sat(proof: Path, proof_of_runs: Path) -> None:
    for file in (proof, proof_of_runs):
        *others, last = answers_of_z3(file.read_text())
        assert ({*others}, last) == ({"unsat"}, "sat")


@pytest.mark.parametrize(
    ("old", "new"),
    [(r"\(assert \(>= n 1\)\)", "(assert (< n n))"), (r"(lemma 1. \(\) Bool\n).*?\n(?=\()", r"\1false)\n")],
)
def test_the_last_question_shows_a_reviewer_a_contradiction(proof: Path, old: str, new: str) -> None:
    assert answers_of_z3(re.sub(old, new, proof.read_text(), flags=re.S))[-1] == "unsat"


def test_the_last_question_is_asked_again(proof: Path, tmp_path: Path) -> None:
    """No state has 0 nodes."""
    (changed := tmp_path / "changed.smt2").write_text(re.sub(r"(for n = |\(= n )3", r"\g<1>0", proof.read_text()))
    found = check_certificate(changed)[1]
    assert not found.accepted and found.reason == "its assumptions contradict each other for n = 0"


def test_the_last_question_cannot_be_made_easier(proof: Path, tmp_path: Path) -> None:
    head, _, tail = proof.read_text().rpartition("(assert |lemma 1|)\n")
    assert "must be sat" in head
    (changed := tmp_path / "changed.smt2").write_text(head + tail)
    assert "other things than the model demands" in check_certificate(changed)[1].reason


def test_a_question_that_z3_cannot_answer_is_left_out(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(consistency, "FIRST_RLIMIT", 1)
    file = tmp_path / "proof.smt2"
    assert main(["run", MODEL, "--engine", "every-n", "--property", "uniqueness", "--certificate", str(file)]) == 0
    assert "Z3 has found no state" in file.read_text() and {*answers_of_z3(file.read_text())} == {"unsat"}
    found = check_certificate(file)[1]
    assert found.accepted and "consistent" not in found.reason


@pytest.mark.parametrize(
    ("old", "new"),
    some(
        [
            (r"(lemma 1. \(\) Bool\n).*?\n(?=\()", r"\1true)\n"),
            (r"\(assert \|lemma 1\|\)", "(assert false)"),
            (r"(\(assert .*?)\(and ", r"\1(or "),
            (r"\(check-sat\)\n", ""),
            ("property: uniqueness", "property: validity"),
            (":Promoted", ":TwoFromFiveOn"),
        ],
        3,
    ),
)
def test_changes_are_noticed(proof: Path, tmp_path: Path, old: str, new: str) -> None:
    text, count = re.subn(old, new, proof.read_text(), count=1, flags=re.S)
    assert count == 1
    changed = tmp_path / "changed.smt2"
    changed.write_text(text)
    assert not check_certificate(changed)[1].accepted


@pytest.mark.parametrize("seed", some(range(3), 1))
def test_the_order_of_operands_is_no_change(proof: Path, tmp_path: Path, seed: int) -> None:
    """Z3 orders operands by numbers that it reuses, so two runs may write the same formula differently."""
    rng = Random(seed)

    def shuffled(tokens: Iterator[str]) -> list[str]:
        parts = []
        while (token := next(tokens, ")")) != ")":
            parts.append(f"({' '.join(shuffled(tokens))})" if token == "(" else token)
        return parts[:1] + rng.sample(parts[1:], len(parts) - 1) if parts[:1] in (["and"], ["or"], ["="]) else parts

    text = original = proof.read_text()
    for command in sorted({command for keyword, command in commands(original) if keyword == "assert"}):
        text = edited(text, command, shuffled(iter(tokenize(command)))[0])
    assert tokenize(text) != tokenize(original)
    (changed := tmp_path / "changed.smt2").write_text(text)
    assert check_certificate(changed)[1].accepted


def test_a_lemma_about_something_unknown_is_refused(proof: Path, tmp_path: Path) -> None:
    changed = tmp_path / "changed.smt2"
    changed.write_text(re.sub(r"self\.rank", "self.stranger", proof.read_text()))
    assert "unknown constant self.stranger" in check_certificate(changed)[1].reason


@pytest.fixture(scope="module")
def proof_of_runs(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """The certificate that the runs of a model end as they should. Formulas are compared for few nodes only."""
    file, model = tmp_path_factory.mktemp("runs") / "proof.smt2", Path(__file__).parent / "endless_models.py"
    about = ["--property", "done in the end", "order=any"]
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(validation, "MAX_NODES", 1)
        assert main(["run", f"{model}:TakesTurns", "--engine", "every-n", *about, "--certificate", str(file)]) == 0
        yield file


@pytest.mark.parametrize(
    ("old", "new", "is_accepted"),
    [("", "", True), (r"(lemma 1. \(\) Bool\n).*?\n(?=\()", r"\1true)\n", False), ("order=any", "order=fifo", False)],
)
def test_measures_are_those_of_the_model(
    proof_of_runs: Path, tmp_path: Path, old: str, new: str, is_accepted: bool
) -> None:
    changed = tmp_path / "changed.smt2"
    changed.write_text(re.sub(old, new, proof_of_runs.read_text(), count=1, flags=re.S))
    assert check_certificate(changed)[1].accepted is is_accepted
