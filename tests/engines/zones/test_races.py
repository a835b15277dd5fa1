"""Each stage of races refutes only what the exact search refutes, and the last one agrees with it in everything."""

from contextlib import suppress
from random import Random

import pytest

from conclave.base.errors import ModelMistake
from conclave.checking.adapters.explorer.zones.check import ZoneCheck
from conclave.checking.adapters.explorer.zones.stages import StagedCheck
from conclave.checking.race_limit import FEW_RACES
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.sizes import open_sizes, resized
from conclave.questions.ahead import JobsAhead
from conclave.questions.time_method import time_method
from conclave.regression.comparing.mutants import mutants_of
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from conclave.verdicts.decision import has_run
from tests.durations.cases import case_of
from tests.engines.zones.against_ticks import generated_election
from tests.engines.zones.generated_timers import generated
from tests.generation.examples import batches

pytestmark = pytest.mark.soundness


def compare(model, seed, properties=()) -> int:
    """Return the number of verdicts that were compared. Odd seeds use symmetry."""
    model = resized(model, {size.name: 16 for size in open_sizes(model) if size.keyword})
    request = Request(model, properties=properties, memory=512 << 20, threads=1, prefers_zones=True)
    request = request.with_options({"exhaustive": True})
    if not time_method(request).is_by_zones:
        return 0
    try:
        exact = ZoneCheck(request.with_tactics(max_states=20_000), JobsAhead()).run()
    except Undecided:
        return 0
    if not exact.is_complete:
        return 0

    request = request.with_tactics(history=SearchHistory(has_many_zones=seed % 2 == 1))
    compared = 0
    for stage in StagedCheck(request, JobsAhead()).stages():
        for found in stage.verdicts:
            expected = exact.verdict(found.property)
            is_claimed = has_run(found) or FEW_RACES.is_exact(stage)
            if is_claimed and Outcome.UNKNOWN not in (found.outcome, expected.outcome):
                assert (found.outcome, found.failover) == (expected.outcome, expected.failover), (seed, found.property)
                assert bool(found.vacuous) == bool(expected.vacuous), (seed, found.property)
                compared += 1
    assert FEW_RACES.is_exact(stage), seed
    return compared


@batches(1, middle=4, full=300)
def test_protocols(seeds: range) -> None:
    assert sum(compare(case_of(seed).made.model(), seed) for seed in seeds)


@batches(1, middle=4, full=300)
def test_elections_and_their_mutants(seeds: range, tmp_path) -> None:
    compared = 0
    for seed in seeds:
        model, properties = generated_election(seed, tmp_path)
        compared += compare(model, seed, properties)
        mutant = Random(seed).choice(mutants_of(type(model)))
        with suppress(ModelMistake):
            compared += compare(mutant.load()(**model.parameters), seed, properties)
    assert compared


@batches(1, middle=2, full=40)
def test_timers(seeds: range, tmp_path) -> None:
    assert sum(compare(generated(seed, tmp_path), seed) for seed in seeds)
