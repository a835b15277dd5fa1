"""A reduced search gives the explorer's verdicts, or none."""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest

from conclave import Actor, check, invariant
from conclave.base.deadline import Cause
from conclave.checking.adapters.por import proof
from conclave.checking.run_engine import run_engine
from conclave.engines.bdd import forking
from conclave.engines.search.symmetry import symmetry_reduction
from conclave.language.parameter_text import parameters_from_keywords
from conclave.language.properties import NO_MODEL_ERROR
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.engines.confluence.protocols import pinned_protocol, protocols
from tests.generation.examples import batches, map_examples
from tests.models.caught import CAUGHT
from tests.models.verdicts import mistake_names, refusing_instants
from tests.random_cases import large, some
from tests.random_models import RandomModel
from tests.systems.actors.copying import class_of, generated

MEMORY = 1 << 30


def compare_protocol(made: RandomModel) -> Counter[str]:
    """Compare the engines on a random protocol, and count what the reduced search has shown."""
    shown = Counter[str]()
    request = Request(made.model(), memory=MEMORY, threads=1, has_company=True, max_states=100_000, is_bounded=True)
    reduced = run_engine(request.with_options({"reduced_only": True}), "por")
    if reduced.figures is None or reduced.figures.states > request.tactics.max_states:
        return Counter(["no reduction"])
    truth = run_engine(request.with_options({"exhaustive": True, "no_symmetry": True}))
    error, reduced_error = (run.verdict(NO_MODEL_ERROR.name) for run in (truth, reduced))
    if error.outcome is Outcome.MODEL_ERROR:
        is_full_link = error.overflow is not None and error.overflow.size.name == "net"
        expected = (Outcome.MODEL_ERROR, Outcome.UNKNOWN)
        assert reduced_error.outcome in expected
        assert is_full_link or reduced_error.cause is not Cause.UNSUPPORTED
        shown["model error"] += 1
    for verdict in reduced.verdicts:
        real = truth.verdict(verdict.property)
        if Outcome.UNKNOWN not in (verdict.outcome, real.outcome):
            assert verdict.outcome is real.outcome
            assert (verdict.vacuous is None) == (real.vacuous is None)
            assert verdict.horizon or not real.horizon
            shown[f"{'runs' if verdict.property.startswith('claim') else 'states'} {real.outcome.value}"] += 1
    if truth.figures is not None and truth.figures.complete and reduced.figures.complete:
        if not any("never read" in note for note in reduced.notes):
            ends = [(run.figures.terminal, run.figures.quiescent) for run in (reduced, truth)]
            assert ends[0] == ends[1]
        shown["fewer states"] += reduced.figures.states < truth.figures.states
        shown["symmetry"] += reduced.figures.representatives is not None
    return shown


@pytest.mark.soundness
@batches(4, middle=20, full=2000)
def test_random_protocols(seeds: range) -> None:
    shown = sum(map_examples(compare_protocol, protocols(), seeds=seeds), Counter())
    assert shown["fewer states"] and shown["states holds"], shown


@pytest.mark.full
@batches(20, full=600)
def test_random_rings(seeds: range, monkeypatch: pytest.MonkeyPatch) -> None:
    """A node that hears from one other has a stubborn set whenever a message waits for it."""
    sizes, prove = [], proof.find_reduction

    def spy(*arguments):
        *_, reduction = prove(*arguments)
        sizes.append(len(reduction.stubborn))
        yield reduction

    monkeypatch.setattr(proof, "find_reduction", spy)
    monkeypatch.setattr(forking, "is_worker", lambda: True)  # so that it records in this process
    shown = sum(map_examples(compare_protocol, protocols(is_ring=True), seeds=seeds), Counter())
    assert shown["states holds"] and sum(map(bool, sizes)) >= 5, (shown, sizes)


@pytest.mark.full
@batches(10, full=300)
def test_random_symmetric_protocols(seeds: range, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(symmetry_reduction, "DETECT_AFTER", 0)
    monkeypatch.setattr(symmetry_reduction, "MIN_DETECTION_SECONDS", 1000)
    shown = sum(map_examples(compare_protocol, protocols(is_symmetric=True), seeds=seeds), Counter())
    assert seeds.start or shown["symmetry"], shown


def test_confluent_steps_whose_end_depends_on_the_names_of_nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(symmetry_reduction, "DETECT_AFTER", 0)
    monkeypatch.setattr(symmetry_reduction, "MIN_DETECTION_SECONDS", 1000)
    assert compare_protocol(pinned_protocol("unliftable"))["model error"]


def compare_actors(seed: int) -> bool:
    """Compare the engines on a generated actor, and return whether there was a reduction."""
    text, faults = generated(Random(seed)), [{}, {"crashes": 1}, {"losses": 1}][seed % 3]
    asked = {"properties": ("no model error", "uniqueness", "small"), "n": 3 if seed % 4 == 0 else 2, **faults}
    truth, reduced = (check(class_of(text, Actor, invariant), engine=name, **asked) for name in ("explorer", "por"))
    assert [v.outcome for v in reduced.verdicts] == [v.outcome for v in truth.verdicts], text
    assert reduced.figures.terminal == truth.figures.terminal, text
    return reduced.figures.states < truth.figures.states


@pytest.mark.middle
@pytest.mark.filterwarnings("ignore:no node leads", "ignore:the model has only one state")
@pytest.mark.parametrize("seed", [1, *map(large, [0, *range(2, 100)])])
def test_random_actors(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("conclave.engines.confluence.reduction.COSTLY_NODES", float("inf"))
    is_reduced = compare_actors(seed)
    assert is_reduced or seed != 1


@pytest.mark.soundness
@pytest.mark.parametrize(
    "catch", some([catch for family in CAUGHT.values() for catch in family], 1), ids=lambda c: c.mutant.__name__
)
def test_seeded_mistakes_are_found(catch) -> None:
    run = run_engine(Request(catch.model(), "model", [catch.violates], MEMORY), "por")
    assert run.verdict(catch.violates).outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR)


@pytest.mark.parametrize("name", some(mistake_names(), 1))
def test_shipped_mistakes_are_found(name: str) -> None:
    mistake = find_model(name)
    model = mistake(**parameters_from_keywords(mistake, mistake.where))
    with refusing_instants(mistake):
        assert mistake.shows in run_engine(Request(model, "model", [mistake.shows], MEMORY), "por").violated


@pytest.mark.middle
@pytest.mark.filterwarnings("ignore:no node leads", "ignore:the model has only one state")
@pytest.mark.parametrize("seed", [1, *map(large, range(2, 12))])
def test_the_explorer_answers_for_actors_if_the_proof_is_costly(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("conclave.engines.confluence.reduction.COSTLY_NODES", 0)
    assert not compare_actors(seed)
