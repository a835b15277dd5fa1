"""At the limits of a model, no engine and no certificate claims what is false of the algorithm.

The truth comes from a twin without limits (``tests/generation/borders.py``). No check has a time limit.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from conclave import check
from conclave.base.deadline import Cause
from conclave.checking.engine import engines
from conclave.checking.verify_certificate import check_certificate
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from tests.generation.borders import BORDERS, PROPERTIES, border_case
from tests.random_cases import large, middle

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")

OPTIONS = {"simulate": {"runs": 30, "steps": 40}, "bmc": {"depth": 8}, "induction": {"depth": 4}}


class Trial:
    """One generated model. The methods that yield describe what an engine gets wrong."""

    def __init__(self, kind: str, seed: int, folder: Path) -> None:
        self.case = border_case(kind, seed)
        self.file = folder / f"{kind.replace(' ', '_')}_{seed}.py"
        self.file.write_text(self.case.source)

    def ask(self, engine: str, *names: str, certificate: Path | None = None, **more: Any) -> Run:
        options = dict(OPTIONS.get(engine, {}))
        if certificate is not None:
            options["certificate"] = certificate
        limits = {"memory": "512M", "threads": 1, **self.case.faults, **more}
        run = check(self.file, engine=engine, properties=names or PROPERTIES, options=options, **limits)
        assert not {verdict.cause for verdict in run.verdicts} & {Cause.TIME, Cause.MEMORY, Cause.INTERRUPT}
        return run

    @cached_property
    def truth(self) -> dict[str, Outcome]:
        twin = self.file.with_stem(f"{self.file.stem}_twin")
        twin.write_text(self.case.twin)
        run = check(twin, engine="explorer", properties=PROPERTIES, options={"exhaustive": True}, **self.case.faults)
        assert all(v.outcome in (Outcome.HOLDS, Outcome.VIOLATED) and not v.horizon for v in run.verdicts)
        return {verdict.property: verdict.outcome for verdict in run.verdicts}

    @cached_property
    def bounded(self) -> Run:
        return self.ask("explorer", bounded=True)

    def is_right(self, verdict: Verdict) -> bool:
        """Whether it is true of the algorithm, or names a horizon up to which the explorer says the same."""
        if verdict.outcome in (Outcome.UNKNOWN, self.truth[verdict.property]):
            return True
        is_within = self.bounded.verdict(verdict.property).outcome is Outcome.HOLDS
        return verdict.outcome is Outcome.HOLDS and bool(verdict.horizon) and is_within

    def describe(self, verdict: Verdict) -> str:
        truth = self.truth[verdict.property].value
        return f"{self.file} {self.case.faults}: {verdict.engine} says {verdict} ({verdict.scope}); the twin: {truth}"

    def false_verdicts(self, engine: str) -> Iterator[str]:
        """Ask about the bounded model, so that no look beyond the horizon covers up for a prover."""
        run = self.ask(engine, bounded=True)
        for verdict in run.verdicts:
            is_same_size = verdict.trace is None or verdict.trace.model.n == 2
            if is_same_size and not self.is_right(verdict):
                yield self.describe(verdict)

    def false_certificates(self, engine: str, name: str) -> Iterator[str]:
        path = self.file.with_name(f"{self.file.stem} {engine} {name}.smt2")
        verdict = self.ask(engine, name, certificate=path, bounded=True).verdict(name)
        is_accepted = path.exists() and check_certificate(path)[1].accepted
        if verdict.outcome is Outcome.HOLDS and not self.is_right(verdict):
            yield self.describe(verdict)
        if is_accepted != (verdict.outcome is Outcome.HOLDS and verdict.certificate is not None):
            yield f"the certificate is {'accepted' if is_accepted else 'refused'}: {self.describe(verdict)}"

    def false_beyond_the_horizon(self) -> Iterator[str]:
        for verdict in self.ask("auto").verdicts:
            if verdict.outcome not in (Outcome.UNKNOWN, self.truth[verdict.property]):
                yield self.describe(verdict)

    def lost_by_a_wider_bound(self) -> Iterator[str]:
        wider = self.ask("explorer", bounded=True, bound=self.case.bound + 2)
        for verdict in self.bounded.verdicts:
            is_final = verdict.outcome is not Outcome.UNKNOWN and (verdict.trace is not None or not verdict.horizon)
            if is_final and wider.verdict(verdict.property).outcome is not verdict.outcome:
                yield self.describe(verdict)


def trials(*usual: tuple[str, int], repeated: Sequence[tuple[str, int]] = (), refused: Sequence[str] = ()) -> list[Any]:
    """Some pairs of a border and a seed, and in a full test the first seeds of all borders that are not refused."""
    kinds = [kind for kind in BORDERS if kind not in refused]
    others = [pair for pair in product(kinds, range(3)) if pair not in (*usual, *repeated)]
    return [*usual, *(middle(*pair) for pair in repeated), *(large(*pair) for pair in others)]


@pytest.mark.soundness
@pytest.mark.parametrize(("kind", "seed"), trials(("spread", 9), repeated=[("dead counter", 0), ("open int", 0)]))
def test_engines_for_one_size(kind: str, seed: int, tmp_path: Path) -> None:
    trial = Trial(kind, seed, tmp_path)
    assert [wrong for engine in engines() if engine != "every-n" for wrong in trial.false_verdicts(engine)] == []


@pytest.mark.soundness
@pytest.mark.parametrize(("kind", "seed"), trials(("within a range", 0), refused=("open queue", "open bag")))
def test_proofs_for_every_n(kind: str, seed: int, tmp_path: Path) -> None:
    trial = Trial(kind, seed, tmp_path)
    assert [wrong for name in ("close", "elects") for wrong in trial.false_certificates("every-n", name)] == []


@pytest.mark.soundness
@pytest.mark.parametrize(("kind", "seed"), trials(("open int", 1), repeated=[("files", 0)]))
@pytest.mark.middle
def test_certificates(kind: str, seed: int, tmp_path: Path) -> None:
    trial = Trial(kind, seed, tmp_path)
    proofs = [*product(["induction", "bdd"], ["close", "elects", "ends close"]), ("pdr", "close"), ("bmc", "close")]
    assert [wrong for proof in proofs for wrong in trial.false_certificates(*proof)] == []


@pytest.mark.parametrize(("kind", "seed"), trials(("within a range", 0), ("within an int", 0), ("spread", 1)))
def test_wider_bounds(kind: str, seed: int, tmp_path: Path) -> None:
    trial = Trial(kind, seed, tmp_path)
    assert [*trial.lost_by_a_wider_bound(), *trial.false_beyond_the_horizon()] == []


@pytest.mark.parametrize("engine", ["induction", "bdd"])
def test_the_provers_do_not_just_say_unknown(engine: str, tmp_path: Path) -> None:
    path = tmp_path / "proof.smt2"
    run = Trial("within a range", 0, tmp_path).ask(engine, "uniqueness", certificate=path)
    assert run.verdict("uniqueness").outcome is Outcome.HOLDS
    assert check_certificate(path)[1].accepted


@pytest.mark.parametrize("engine", ["induction", "bdd", large("pdr"), large("every-n")])
def test_no_certificate_outlasts_a_violation_beyond_the_horizon(engine: str, tmp_path: Path) -> None:
    trial = Trial("within a range", 0, tmp_path)
    path = tmp_path / "proof.smt2"
    run = trial.ask(engine, "close", certificate=path)
    assert run.verdict("close").outcome is trial.truth["close"] is Outcome.VIOLATED
    assert not path.exists()
    assert not any(path.name in note for note in run.notes)


def test_no_certificate_outlasts_a_proof_that_is_due_to_the_horizon(tmp_path: Path) -> None:
    path = tmp_path / "proof.smt2"
    run = Trial("within a range", 0, tmp_path).ask("induction", "ends close", certificate=path, bounded=True)
    assert run.verdict("ends close").outcome is Outcome.UNKNOWN
    assert not path.exists()
    assert [note for note in run.notes if "certificate" in note] == [
        "no certificate is kept: ends close is proved only within limits that hide this result"
    ]
