"""What becomes of single mutants of a shipped model."""

from __future__ import annotations

from dataclasses import replace

import pytest

from conclave.command.new_election import my_election
from conclave.command.reports.mutants_text import mutants_text
from conclave.loading.find_model import find_model
from conclave.models.chang_roberts import ChangRoberts
from conclave.regression.comparing.mutants import Mutant, mutants_of
from conclave.regression.comparing.mutation_testing import MutantStatus, baseline_from_original, fingerprint, run_mutant
from conclave.semantics.compiler.compile import Compiler
from conclave.semantics.requests.request import Request
from conclave.semantics.results.passing import Status
from tests.models.mutants_chang_roberts import SmallestWins, TellsOneOnly


def mutant(line: str, kind: str) -> Mutant:
    """The mistake of this kind in the first such line."""
    return next(one for one in mutants_of(ChangRoberts) if one.kind == kind and one.lines[0].startswith(line))


@pytest.mark.parametrize(
    ("line", "kind", "end", "why"),
    [
        ("self.win(i)", "a call is dropped", MutantStatus.CAUGHT, "agreement: expected holds, found violated"),
        ("if candidate < 0", "a comparison is off by one", MutantStatus.EQUIVALENT, ""),
        ("self.take_part(i, candidate)", "two arguments are mixed up", MutantStatus.CAUGHT, "no model error"),
        # the ring goes round the other way, which no property forbids
        (
            "self.net.send(i, (i + 1) % self.n, candidate)",
            "plus and minus are mixed up",
            MutantStatus.SURVIVED,
            "2 to 1",
        ),
        # only where nodes come back
        ("self.status[i] = Status.NONPARTICIPANT", "a variable is not set", MutantStatus.EQUIVALENT, ""),
    ],
)
def test_without_faults(line: str, kind: str, end: MutantStatus, why: str) -> None:
    usual = baseline_from_original("chang-roberts", {"n": 3, "identities": (3, 1, 2)}, False)
    fate = run_mutant(mutant(line, kind), "chang-roberts", [usual], None)
    assert fate.status is end
    assert why in fate.evidence


def test_a_check_that_runs_out_of_memory_catches_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    usual = baseline_from_original("chang-roberts", {"n": 5}, False)
    monkeypatch.setattr("conclave.regression.comparing.mutation_testing.SEARCH_BYTES", 300 << 10)
    harmless = mutant("if candidate < 0", "a comparison is off by one")
    fate = run_mutant(harmless, "chang-roberts", [usual], None)
    assert fate.status is MutantStatus.UNDECIDED and "memory" in fate.evidence
    assert fate.in_ledger is Status.UNCHECKED and "not decided: 1" in mutants_text([fate])


def test_an_environment_that_the_suite_has_forgotten() -> None:
    usual = baseline_from_original("chang-roberts", {"n": 2}, False)
    forgotten = baseline_from_original("chang-roberts", {"n": 2, "announcement": True}, True)
    silent = mutant("self.leader[i] = elected", "a variable is not set")
    fate = run_mutant(silent, "chang-roberts", [usual, forgotten], None)
    assert (fate.status, fate.configuration, fate.is_outside_suite) == (
        MutantStatus.SURVIVED,
        "n=2 announcement=True",
        True,
    )
    assert fate.evidence == "agreement: expected holds, found violated"
    assert run_mutant(silent, "chang-roberts", [usual], None).status is MutantStatus.EQUIVALENT
    assert run_mutant(silent, "chang-roberts", [usual], 0.0).status is MutantStatus.LEFT_OUT


def test_an_unobservable_mutant_is_equivalent() -> None:
    def of(kind: type[ChangRoberts], **given: int) -> str:
        return fingerprint(Request(kind(n=2, **given), threads=1))

    original = of(ChangRoberts)
    assert original and original == of(TellsOneOnly)
    assert original != of(SmallestWins)
    assert of(ChangRoberts, announcement=True) != of(TellsOneOnly, announcement=True)


def test_too_many_states_have_no_fingerprint() -> None:
    assert [fingerprint(Request(ChangRoberts(n=5), memory=kilobytes << 10)) for kilobytes in (300, 3000)] == ["", ""]


def test_a_mutant_with_the_same_graph_is_compiled_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """Its links have open sizes, so one search finds these, and another its graph."""
    usual = baseline_from_original(my_election.__file__, {"n": 2}, False)
    same = next(one for one in mutants_of(find_model(my_election.__file__)) if "sender >= i" in one.lines[-1])
    compiled = []
    system = Compiler.system
    monkeypatch.setattr(Compiler, "system", lambda *given: compiled.append(0) or system(*given))
    fate = run_mutant(same, my_election.__file__, [replace(usual, is_decided_by_graph=True)], None)
    assert fate.status is MutantStatus.EQUIVALENT and len(compiled) == 1
