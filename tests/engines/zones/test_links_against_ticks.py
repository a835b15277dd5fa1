"""Zones agree with ticks on unordered links and partial sends, also beside losses, duplicates and stalls."""

from collections import Counter
from random import Random

import pytest

from conclave import ANY, UNLIMITED
from conclave.base.errors import UsageError
from conclave.checking.dispatch import dispatch
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from tests.engines.zones.against_exact_zones import compare as compare_hulls
from tests.engines.zones.against_ticks import compare, require_answers
from tests.engines.zones.generated_bursts import (
    FAULTS,
    FEATURES,
    bursts,
)
from tests.generation.examples import batches
from tests.laws.subjects import TIMED_FAMILIES, subject

pytestmark = pytest.mark.soundness


def compare_election(seed, folder, **further):
    random = Random(seed)
    question = subject(f"{random.choice(TIMED_FAMILIES)}-{seed}")
    path = folder / f"model_{seed}.py"
    path.write_text(question.source)
    faults = {"slow_links": 0} | FEATURES[seed % len(FEATURES)] | random.choice(FAULTS)
    try:
        model = find_model(f"{path}:{question.class_name}")(**dict(question.parameters) | faults | further)
    except UsageError:  # the family has no such fault
        return Counter()
    return compare(model, seed)


@batches(3, middle=24, full=600)
def test_bursts(seeds: range, tmp_path) -> None:
    require_answers(sum((compare(bursts(seed, tmp_path), seed) for seed in seeds), Counter()))


@pytest.mark.middle
@batches(12, full=600)
def test_elections(seeds: range, tmp_path) -> None:
    require_answers(sum((compare_election(seed, tmp_path) for seed in seeds), Counter()))


@pytest.mark.middle
@batches(7, full=200)
def test_links_that_keep_every_message(seeds: range, tmp_path) -> None:
    faults = {"order": ANY, "losses": UNLIMITED, "duplicates": UNLIMITED}
    require_answers(sum((compare_election(seed, tmp_path, **faults) for seed in seeds), Counter()))


@pytest.mark.middle
@batches(4, full=100)
def test_a_latency_of_thousands_of_ticks(seeds: range, tmp_path) -> None:
    """The interpreter then keeps the ages of messages in another form."""
    for seed in seeds:
        coarse = bursts(seed, tmp_path, order=ANY, latency=2)
        fine = bursts(seed, tmp_path, order=ANY, latency=2, resolution=0.001)
        ticks = dispatch(Request(coarse, threads=1, prefers_zones=False), "explorer")
        zones = dispatch(Request(fine, threads=1, prefers_zones=True), "explorer")
        assert zones.figures.has_zones
        assert zones.refuted.keys() == ticks.refuted.keys(), seed


@pytest.mark.middle
@batches(9, full=300)
def test_hulls(seeds: range, tmp_path) -> None:
    counts = sum((compare_hulls(bursts(seed, tmp_path), seed, room=4) for seed in seeds), Counter())
    assert counts["agreed"] > counts["open"]
