"""What hulls prove is true of all runs, and their time without a leader is an upper bound."""

from collections import Counter

import pytest

from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.adapters.explorer.zones.hulls import HULLS
from conclave.language.data.sizes import open_sizes, resized
from tests.engines.zones.test_hulls import searches_of
from tests.generation.examples import batches
from tests.stand_ins.comparing import Case, limit_just_missed, proofs_by
from tests.stand_ins.models import Protocol, first_suitable, some_features
from tests.stand_ins.questions import claims_about_near_misses, usual_claims, valuations
from tests.stand_ins.runs import all_runs

pytestmark = pytest.mark.soundness


def draw(rng):
    protocol = Protocol(rng, "latency", *some_features(rng))
    source = protocol.source()
    runs = all_runs(source, 1000)
    if len(valuations(runs)) < 10 or runs.graph.has_instant_loop():
        return None
    claims = usual_claims(rng, runs, is_symmetric=protocol.is_symmetric)
    if not protocol.is_symmetric:
        claims += claims_about_near_misses(rng, runs, 2)
    return Case(source, claims, limit_just_missed(runs)), runs


@batches(2, middle=8, full=200, first=1)
def test_protocols(seeds: range, answers, monkeypatch) -> None:
    """The hulls search to their end here. In a check, the exact search of so small a model would answer first."""
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    compared = Counter()
    for seed in seeds:
        case, runs = first_suitable(seed, draw)
        request = case.request()
        model = resized(request.model, {size.name: 16 for size in open_sizes(request.model) if size.keyword})
        hulls, exact = searches_of(model, request.properties, is_symmetric=True)
        case.compare([*hulls.verdicts.values(), *exact.verdicts.values()], runs)
        compared += case.compared
    assert len(proofs_by(HULLS, answers)) > len(seeds) and compared["✓"] and compared["runs"], compared
