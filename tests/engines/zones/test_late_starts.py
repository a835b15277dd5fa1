"""Zones agree with ticks on generated models whose nodes start at their own times."""

from collections import Counter

import pytest

from conclave import Election
from conclave.checking.dispatch import dispatch
from conclave.language.data.variant import copy_model
from conclave.language.timeouts.timing import timing_of
from conclave.loading.find_model import find_model
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request
from tests.editing import edited
from tests.engines.zones.against_ticks import compare, generated_election, require_answers
from tests.engines.zones.generated_timers import generated
from tests.generation.examples import batches

pytestmark = pytest.mark.soundness


def compare_late_start(seed, folder):
    model, properties = generated_election(seed, folder)
    if not isinstance(model, Election) or not timing_of(model).has_durations:
        return Counter()
    window = (1 + seed % 5) * timing_of(model).resolution
    return compare(copy_model(model, parameters={"start_within": window}), seed, properties)


@batches(1, middle=16, full=300)
def test_elections(seeds: range, tmp_path) -> None:
    require_answers(sum((compare_late_start(seed, tmp_path) for seed in seeds), Counter()))


def compare_timers(seed, folder):
    """In two of three models, the timers of the nodes have an initial value, which they keep until their start."""
    model = generated(seed, folder)
    source = (folder / f"timers_{seed}.py").read_text()
    if seed % 3:
        source = edited(source, "Node, most=30", "Node, most=30, initial=3")
        # Zones cannot compare such a timer with one that runs.
        source = source.replace("self.row + ", "2 + ").replace(", self.row)", ", 2)")
    path = folder / f"late_{seed}.py"
    path.write_text(source)
    return compare(copy_model(model, cls=find_model(str(path)), parameters={"start_within": 1 + seed % 5}), seed)


@batches(2, middle=12, full=400)
def test_timers(seeds: range, tmp_path) -> None:
    require_answers(sum((compare_timers(seed, tmp_path) for seed in seeds), Counter()))


@pytest.mark.middle
def test_nodes_that_start_late_are_symmetric() -> None:
    model = find_model("kubernetes")(n=3, start_within=100)
    whole, reduced = (
        dispatch(Request(model, properties=("uniqueness",), history=SearchHistory(has_many_zones=is_large)), "explorer")
        for is_large in (False, True)
    )
    assert reduced.figures.has_zones
    assert reduced.verdict("uniqueness").is_proof
    assert 2 * reduced.figures.states < whole.figures.states
