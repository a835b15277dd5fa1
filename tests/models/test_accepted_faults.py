"""A shipped model gives verdicts with each fault that it accepts: none ends in a model error."""

import pytest

from conclave import UNLIMITED, check
from conclave.errors import UsageError
from conclave.language.timeouts.timing import timing_of
from conclave.loading.find_model import find_model, shipped_models
from conclave.semantics.results.verdict import Outcome

ONCE = [
    "crashes",
    "partitions",
    "broken_links",
    "cut_links",
    "wrong_suspicions",
    "pauses",
    "hangs",
    "drift",
    "losses",
    "duplicates",
    "party_cuts",
]
FAULTS = [*({name: 1} for name in ONCE), {"crashes": 1, "restarts": 1}, {"order": "any"}, {"links": "any"}]


def has_no_model_error(name, **parameters):
    run = check(name, properties="no model error", engine="explorer", memory="200M", **parameters)
    return run.verdicts[0].outcome is not Outcome.MODEL_ERROR


@pytest.mark.parametrize(
    ("name", "parameters"),
    [
        ("bully", {"cut_links": 1}),
        ("ring", {"links": "any"}),
        ("chang-roberts", {"n": 2, "crashes": UNLIMITED, "restarts": UNLIMITED}),
        ("itai-rodeh", {"n": 2, "duplicates": UNLIMITED}),
    ],
)
@pytest.mark.middle
def test_where_messages_pile_up(name, parameters):
    assert has_no_model_error(name, **parameters)


@pytest.mark.full
@pytest.mark.parametrize("name", [name for name in shipped_models() if find_model(name)().networks])
def test_each_fault_once(name):
    refused = []
    clock = timing_of(find_model(name)())
    for fault in FAULTS:
        parameters = {"drift": clock.resolution} if "drift" in fault else fault
        try:
            assert has_no_model_error(name, **parameters), parameters
        except UsageError:
            refused.append(parameters)
    assert len(refused) <= len(FAULTS) / 2, refused
