"""Decision diagrams say what the explorer says, or nothing."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from random import Random

import pytest

from conclave.base.deadline import Cause, Deadline
from conclave.base.errors import ModelMistake
from conclave.checking.run_engine import run_engine
from conclave.engines.bdd.confirm import ConfirmationScript
from conclave.engines.bdd.properties import negate_state_property
from conclave.engines.bdd.prover import BddProver, Proved
from conclave.engines.bdd.subject import ProofSubject
from conclave.engines.smt.limits import Limits
from conclave.language.parameter_text import parameters_from_keywords
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.loading.find_model import find_model, shipped_mistakes
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.traces.replay import replay
from tests.engines.bdd.protocols import explored, protocols
from tests.engines.smt.breadth_first import explore, never_at, verdict
from tests.generation.examples import batches, choices, map_examples
from tests.models.caught import CAUGHT
from tests.models.verdicts import refusing_instants
from tests.random_cases import is_full, some
from tests.random_models import RandomModel, random_models

MEMORY = 1 << 30


def compare_protocol(made: RandomModel) -> Counter[str]:
    """How often what was said of the properties of a random protocol."""
    said = Counter[str]()
    request, truth = explored(made, MEMORY)
    if truth is None:
        return said
    found = run_engine(request.with_options({}), "bdd")
    to_bad_states = [one.trace.names for name, one in found.refuted.items() if not name.startswith("claim")]
    for one in found.verdicts:
        real = truth.verdict(one.property)
        assert "when it is checked" not in one.reason, one.reason
        assert one.outcome in (real.outcome, Outcome.UNKNOWN), one.property
        kind = "runs" if one.property.startswith("claim") else "states"
        if one.trace is not None:
            assert real.trace is not None
            # A run to a bad state may begin with a bad prefix, whose length is not that of the explorer's lasso.
            is_shared = kind == "runs" and any(run[: len(one.trace)] == one.trace.names for run in to_bad_states)
            assert is_shared or len(one.trace) == len(real.trace)
        how = " by sets" if "as sets" in one.scope else ""
        said[f"{kind} {real.outcome.value}: {one.outcome.value}{how}"] += 1
    return said


@batches(4, middle=10, full=300)
@pytest.mark.soundness
def test_random_protocols(seeds: range) -> None:
    said = sum(map_examples(compare_protocol, protocols(), seeds=seeds), Counter())
    assert said["runs holds: holds by sets"] and said["runs violated: unknown"], said


def compare_model(made: RandomModel, choice: int) -> Counter[Outcome]:
    """The same for a random model of the whole language, in the exact encoding."""
    rng = Random(choice)
    said = Counter[Outcome]()
    try:
        system = compile_model(made.model(), made.predicates)
        reached = explore(system, 200) if system.initial_is_enumerable and system.labels < 200 else None
    except ModelMistake, ValueError:
        return said
    if reached is None:
        return said
    predicates = [*system.predicates[:2], never_at(system, rng.choice(list(reached.distance)))]
    for predicate in predicates:
        scope = rng.choice(list(Scope))
        outcome, length = verdict(system, reached, predicate, scope)
        subject = ProofSubject(
            system, {"it": negate_state_property(replace(predicate, name="it"), scope)}, {}, False, None, frozenset()
        )
        found = next(BddProver([subject], ["it"], MEMORY, lambda *_: None).findings())
        assert isinstance(found, Proved) == (outcome is Outcome.HOLDS)
        if isinstance(found, Proved):
            seen = ConfirmationScript(subject, found.proof).confirm(Limits())
            assert seen.proved == seen.count, seen
        else:
            trace = replay(system.model, found.initial, found.steps)
            assert (trace.fault is not None) == (found.name == NO_MODEL_ERROR.name)
            assert trace.fault is not None or outcome is not Outcome.VIOLATED or len(trace) == length
        said[outcome] += 1
    return said


@pytest.mark.soundness
@batches(6, middle=15, full=300)
def test_random_models_of_the_whole_language(seeds: range) -> None:
    assert len(sum(map_examples(compare_model, random_models(1), choices(), seeds=seeds), Counter())) > 1


def is_proved(model, name: str) -> bool:
    """Skip the test if the engine does not come to its end: that says nothing about its soundness."""
    verdict = run_engine(Request(model, "model", [name], MEMORY, Deadline(10 if is_full else None)), "bdd").verdict(
        name
    )
    if verdict.cause in (Cause.TIME, Cause.MEMORY):
        pytest.skip(verdict.reason)
    return verdict.outcome is Outcome.HOLDS


@pytest.mark.parametrize(
    "catch", some([one for family in CAUGHT.values() for one in family], 1), ids=lambda c: c.mutant.__name__
)
@pytest.mark.middle
def test_no_seeded_mistake_is_proved(catch) -> None:
    assert not is_proved(catch.model(), catch.violates)


@pytest.mark.full
@pytest.mark.parametrize("name", shipped_mistakes())
def test_no_shipped_mistake_is_proved(name: str) -> None:
    mistake = find_model(name)
    with refusing_instants(mistake):
        assert not is_proved(mistake(**parameters_from_keywords(mistake, mistake.where)), mistake.shows)
