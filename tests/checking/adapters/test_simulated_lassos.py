"""Random runs refute a temporal property only if the explorer does, and mostly then."""

from __future__ import annotations

from collections import Counter

import pytest

from conclave.checking.run_engine import run_engine
from conclave.language.formulas.formula import is_ctl
from conclave.loading.find_model import find_model, shipped_models
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.checking.adapters.simulation import MEMORY, simulated
from tests.engines.bdd.protocols import explored, protocols
from tests.engines.smt.far_lamports import Restless, Unheard
from tests.generation.examples import batches, map_examples
from tests.random_cases import large
from tests.random_models import RandomModel


def compare(made: RandomModel) -> Counter[str]:
    said = Counter[str]()
    request, truth = explored(made, MEMORY)
    if truth is None:
        return said

    run = run_engine(request.with_options({"runs": 200, "steps": 40}), "simulate")
    for prop, formula in request.selection.temporal:
        real, found = truth.verdict(prop.name).outcome, run.verdict(prop.name).outcome
        assert found is Outcome.UNKNOWN or found is real is Outcome.VIOLATED, prop.name
        if not is_ctl(formula):
            said[f"{real.value}: {found.value}"] += 1
    return said


@batches(4, middle=10, full=200)
@pytest.mark.soundness
def test_random_protocols(seeds: range) -> None:
    said = sum(map_examples(compare, protocols(), seeds=seeds), Counter())
    assert said["holds: unknown"] and said["violated: violated"] > 2 * said["violated: unknown"], said


@pytest.mark.middle
@pytest.mark.parametrize(("variant", "loops"), [large(Unheard, False), (Restless, True)])
def test_a_variant_of_lamports_that_needs_five_nodes(variant, loops: bool) -> None:
    trace = simulated(variant(n=5, crashes=1), "recovery", runs=5000).verdict("recovery").trace
    assert trace is not None and (trace.loop_start < len(trace)) is loops
    assert len(trace) < 40


@pytest.mark.parametrize("name", ["raft", *(large(name) for name in shipped_models() if name != "raft")])
def test_shipped_models_with_their_counters_and_horizons(name: str) -> None:
    kind = find_model(name)
    model = kind(crashes=1) if "crashes" in kind().declared_parameters else kind()
    truth = run_engine(Request(model, max_states=300_000))
    for violated in simulated(model, runs=300).violated:
        assert truth.verdict(violated).outcome is not Outcome.HOLDS
