"""Compares the verdicts of zones with those of ticks, and generates elections for that."""

from collections import Counter
from dataclasses import replace
from random import Random

from conclave.base.errors import UsageError
from conclave.checking.adapters.explorer.zones.check import check_with_zones
from conclave.checking.dispatch import dispatch
from conclave.loading.find_model import find_model
from conclave.questions.time_method import time_method
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Cause, Outcome, Stop
from tests.laws.subjects import TIMED_FAMILIES, subject

FAULTS = [
    {},
    {"crashes": 1},
    {"crashes": 1, "restarts": 1, "slow_links": 0},
    {"losses": 1},
    {"duplicates": 1},
    {"pauses": 1},
    {"partitions": 1, "slow_links": 0},
    {"early_timeouts": 1},
    {"slow_links": 1},
    {"slow_links": 2},
]


def without_ticks(request):
    return all_unknown(request, "explorer", Stop(Cause.UNSUPPORTED, "no ticks"))


def compare(model, seed, properties=()) -> Counter:
    """Return how often each pair of outcomes occurs. Odd seeds use the reductions."""
    request = Request(model, properties=properties, memory=512 << 20, threads=1, options={"exhaustive": True})
    if not time_method(request.with_policy(prefers_zones=True)).is_by_zones:
        return Counter()
    ticks = dispatch(request.with_policy(prefers_zones=False).with_tactics(max_states=300_000), "explorer")
    if not ticks.is_complete:
        return Counter()
    request = request.about(ticks.model).with_tactics(
        history=SearchHistory(has_many_zones=seed % 2 == 1, drops_messages=seed % 2 == 1)
    )
    zones = check_with_zones(request, without_ticks)

    pairs = Counter()
    for expected in ticks.verdicts:
        found = zones.verdict(expected.property)
        where = f"seed {seed}, {expected.property}: {expected.reason}"
        pairs[expected.outcome, found.outcome] += 1
        if found.outcome is not Outcome.UNKNOWN:
            assert found.outcome is expected.outcome, where
            assert bool(found.vacuous) == bool(expected.vacuous) or found.horizon, where
        if found.failover is not None:
            assert replace(found.failover, is_exact=True) == replace(expected.failover, is_exact=True), where
    return pairs


def require_answers(pairs: Counter) -> None:
    agreed = sum(count for (expected, found), count in pairs.items() if expected is found)
    assert agreed > 0.7 * pairs.total()


def generated_election(seed, folder):
    """Return a model with some faults, and the properties to check."""
    random = Random(seed)
    question = subject(f"{TIMED_FAMILIES[seed % len(TIMED_FAMILIES)]}-{seed}")
    path = folder / f"model_{seed}.py"
    path.write_text(question.source)
    cls = find_model(f"{path}:{question.class_name}")
    parameters = dict(question.parameters)
    if "leader_within" in cls.declared_parameters and random.random() < 0.3:
        parameters["leader_within"] = random.randrange(100, 1500, 50)
    try:
        model = cls(**parameters | random.choice(FAULTS))
    except UsageError:  # the family has no such fault
        model = cls(**parameters)
    is_about_stability = "def leader_of" in question.source and random.random() < 0.3
    return model, ["stability"] if is_about_stability else ()
