"""Each reduction agrees with the exact search, whatever feature a model has, and is at work unless that is listed."""

from contextlib import suppress
from random import Random

import pytest

from conclave.base.errors import UsageError
from tests.generation.examples import batches
from tests.reductions.features import FEATURES
from tests.reductions.reductions import REDUCTIONS

pytestmark = [pytest.mark.soundness, pytest.mark.filterwarnings("ignore::conclave.errors.ConclaveWarning")]

_LINK_FAULTS = "losses duplicates any_order unreliable_network partial_sends"
_OWN_CLOCKS = "timer instant wall_clocks coordination"
_OWN_DEADLINES = "prompt_receipt prompt_kind prompt_in_some_states optional_receipt pauses suspends"
_NEEDS_TICKS = "property_of_steps refinement"
_TURNED_OFF_BY = {
    "eager_steps": f"""{_LINK_FAULTS} {_OWN_CLOCKS} {_NEEDS_TICKS} capacity look_into_link empty_link
        message_for_another stall partitions pauses hangs suspends wrong_suspicions early_timeouts late_starts deaf_node
        own_meaning_of_alive party party_with_faults group_of_parties shared_variable step_of_another_process
        random_choice growing_int stale_leader""",
    "hulls": f"{_NEEDS_TICKS} timer coordination",
    "folded_links": f"""{_LINK_FAULTS} {_OWN_CLOCKS} {_OWN_DEADLINES} {_NEEDS_TICKS} capacity look_into_link stall hangs
        wrong_suspicions drift random_duration bound counter growing_int""",
    "ignored_messages": f"""{_LINK_FAULTS} {_OWN_DEADLINES} {_NEEDS_TICKS} capacity look_into_link replaced_fault timer
        coordination formulas_of_steps branching_time""",
    "saturated_gaps": "bounded_terms counter bound",
    "por": """any_order partial_sends instant wall_clocks drift_rate pauses random_duration timer_for_each_peer
        time_limit timer_of_no_process stall""",
}
_TURNED_OFF_BY["refreshing_deliveries"] = f"{_TURNED_OFF_BY['eager_steps']} replaced_fault"
_TURNED_OFF_BY["dead_variables"] = f"{_OWN_CLOCKS} {_NEEDS_TICKS}"
TURNED_OFF_BY = {name: _TURNED_OFF_BY.get(name, "").split() for name in REDUCTIONS}
"""The features with which a reduction may never be at work. It has to agree all the same."""

MAX_DRAFTS = 12

QUICK = {
    "eager_steps": ("prompt_receipt", "prompt_kind", "relay"),
    "refreshing_deliveries": ("crashes",),
    "dead_variables": ("crashes",),
    "hulls": ("crashes",),
    "folded_links": ("restarts",),
    "ignored_messages": ("crashes",),
    "symmetry": ("remembered_node",),
    "saturated_gaps": ("growing_int",),
    "por": ("liveness",),
}
PAIRS = [
    pytest.param(name, feature, marks=[] if feature in QUICK[name] else [pytest.mark.middle])
    for name in REDUCTIONS
    for feature in FEATURES
]


@pytest.mark.parametrize(("name", "feature"), PAIRS)
def test_one_feature(name: str, feature: str) -> None:
    is_off = feature in TURNED_OFF_BY[name]
    assert any(REDUCTIONS[name].meets([feature], seed) or is_off for seed in range(MAX_DRAFTS)), "it was never at work"


@pytest.mark.full
@pytest.mark.parametrize("name", REDUCTIONS)
@batches(20, full=500)
def test_several_features(name: str, seeds: range) -> None:
    allowed = [feature for feature in FEATURES if feature not in TURNED_OFF_BY[name]]
    at_work = 0
    for seed in seeds:
        with suppress(UsageError):  # the language refuses some faults together
            at_work += REDUCTIONS[name].meets(Random(seed).sample(allowed, 1 + seed % 3), seed)
    assert at_work
