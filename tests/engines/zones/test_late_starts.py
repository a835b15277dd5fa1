"""Zones agree with ticks on generated models whose nodes start at their own times."""

from collections import Counter

import pytest

from conclave import Election
from conclave.language.data.variant import copy_model
from conclave.language.timeouts.timing import timing_of
from tests.engines.zones.test_against_ticks import compare, generated_election, require_answers
from tests.generation.examples import batches

pytestmark = pytest.mark.soundness


def compare_late_start(seed, folder):
    model, properties = generated_election(seed, folder)
    if not isinstance(model, Election) or not timing_of(model).has_durations:
        return Counter()
    window = (1 + seed % 5) * timing_of(model).resolution
    return compare(copy_model(model, parameters={"start_within": window}), seed, properties)


@batches(2, middle=16, full=300)
def test_elections(seeds: range, tmp_path) -> None:
    require_answers(sum((compare_late_start(seed, tmp_path) for seed in seeds), Counter()))
