"""With a delay step, bmc finds each violation of generated models within as many steps as the explorer shows."""

import pytest

from conclave.checking.adapters.symbolic.delays import check_with_delays
from conclave.checking.dispatch import dispatch
from conclave.questions.time_method import time_method
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.durations.cases import case_of
from tests.engines.zones import generated_timers
from tests.engines.zones.against_ticks import generated_election, without_ticks
from tests.engines.zones.generated_bursts import bursts
from tests.generation.examples import batches

pytestmark = pytest.mark.soundness

DEPTH_OF_PROOFS = 1


def compare(model, seed) -> int:
    """Return how many violations both bmc and the search of ticks find."""
    request = Request(model, memory=512 << 20, threads=1)
    request = request.for_properties([prop.name for prop in request.selection.states])
    if not request.properties or not time_method(request, "bmc").is_by_delays:
        return 0
    exhaustive = (
        request.with_policy(prefers_zones=False).with_options({"exhaustive": True}).with_tactics(max_states=100_000)
    )
    expected = dispatch(exhaustive, "explorer")
    if not expected.is_complete:
        return 0

    def searched(names, depth):
        question = request.about(expected.model).for_properties(names)
        return check_with_delays(question, depth, without_ticks).verdicts if names else ()

    lengths = {one.property: len(one.trace) for one in expected.verdicts if one.trace is not None}
    verdicts = searched([*lengths], max(lengths.values(), default=0))
    for found in verdicts:
        where = f"seed {seed}, {found.property}: {found.reason}"
        if found.outcome is Outcome.UNKNOWN:  # its work is spent
            assert (found.depth or 0) < lengths[found.property] or found.depth is None, where
        else:
            assert found.outcome is expected.verdict(found.property).outcome, where
    for found in searched([one.property for one in expected.verdicts if one.is_proof], DEPTH_OF_PROOFS):
        assert found.trace is None, f"seed {seed}, {found.property}"
    return sum(found.trace is not None for found in verdicts)


@pytest.mark.middle
@batches(1, full=60)
def test_links(seeds: range, tmp_path) -> None:
    assert sum(compare(bursts(seed, tmp_path), seed) for seed in seeds)


@pytest.mark.middle
@batches(2, full=60)
def test_protocols(seeds: range) -> None:
    assert sum(compare(case_of(seed).made.model(), seed) for seed in seeds)


@pytest.mark.middle
@batches(3, full=60)
def test_elections(seeds: range, tmp_path) -> None:
    assert sum(compare(generated_election(seed, tmp_path)[0], seed) for seed in seeds)


@batches(1, full=40)
def test_timers(seeds: range, tmp_path) -> None:
    assert sum(compare(generated_timers.generated(seed, tmp_path), seed) for seed in seeds)
