"""Z3 confirms the zones of generated models. That compares the kernels with the encoding, which has its own clocks."""

import pytest

from conclave.checking.dispatch import dispatch
from conclave.language.data.sizes import open_sizes, resized
from conclave.questions.time_method import time_method
from conclave.semantics.requests.request import Request
from tests.durations.cases import case_of
from tests.engines.zones import generated_instants, generated_timers
from tests.engines.zones.against_ticks import generated_election
from tests.generation.examples import batches

pytestmark = pytest.mark.soundness

MAX_ZONES = 300


def count_confirmed(model) -> int:
    """Compare ``induction`` with the explorer, and return how many proofs Z3 has confirmed."""
    model = resized(model, {size.name: 4 for size in open_sizes(model) if size.keyword})
    names = ["no model error", *(prop.name for prop in Request(model).selection.states)]
    request = Request(model, properties=names, prefers_zones=True, finds_sizes=False, max_states=MAX_ZONES, threads=1)
    if not time_method(request).is_by_zones:
        return 0
    expected = dispatch(request, "explorer")
    if not expected.is_complete or not expected.figures.has_zones:
        return 0
    found = dispatch(request, "induction")
    for verdict in found.verdicts:
        assert verdict.outcome is expected.verdict(verdict.property).outcome, verdict.reason
    return sum("by Z3 and an invariant" in verdict.scope for verdict in found.verdicts)


@batches(1, middle=4, full=200)
def test_protocols(seeds: range) -> None:
    assert sum(count_confirmed(case_of(seed).made.model()) for seed in seeds)


@pytest.mark.middle
@batches(4, full=200)
def test_elections(seeds: range, tmp_path) -> None:
    assert sum(count_confirmed(generated_election(seed, tmp_path)[0]) for seed in seeds)


@pytest.mark.middle
@batches(6, full=60)
@pytest.mark.parametrize("family", [generated_timers, generated_instants], ids=["timers", "instants"])
def test_timers_and_instants(family, seeds: range, tmp_path) -> None:
    assert sum(count_confirmed(family.generated(seed, tmp_path)) for seed in seeds)
