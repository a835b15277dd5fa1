"""The right answers for models that invite a wrong one. Each file in ``cases/`` gives the reason for its answer."""

from pathlib import Path

import pytest

from conclave.errors import ModelMistake, UsageError
from tests.laws.question import HOLDS, UNKNOWN, VIOLATED, Figure, Question, answer
from tests.laws.relations import require

pytestmark = pytest.mark.soundness

NO_PROOF = {VIOLATED, UNKNOWN}
"""For a property that is violated only after a bound has stopped time."""

VERDICTS = [
    ("annotated_bound", {"n": 2}, "uniqueness", NO_PROOF),
    ("counted_probes", {"pauses": 1}, "uniqueness", {VIOLATED}),
    ("counted_probes", {"pauses": 1, "slow_links": 0}, "uniqueness", {VIOLATED}),
    ("counted_probes", {"slow_links": 0}, "uniqueness", {HOLDS}),
    ("jitter_standby", {}, "recovery", {VIOLATED}),
    ("jitter_standby", {"latency": 0}, "recovery", {HOLDS}),
    ("lock_delay", {"leader_within": 500}, "leader within", {VIOLATED}),
    ("lock_delay", {"leader_within": 3200}, "leader within", {HOLDS}),
    ("missed_beats", {}, "uniqueness", {VIOLATED}),
    ("missed_beats", {"pauses": 1, "slow_links": 0}, "uniqueness", {VIOLATED}),
    ("missed_beats", {"slow_links": 0}, "uniqueness", {HOLDS}),
    ("never_leads", {"leader_within": 10_000}, "leader within", NO_PROOF),
    ("numbered_beats", {"partitions": 1, "wait": 2000}, "uniqueness", NO_PROOF),
    ("numbered_beats", {"partitions": 1, "wait": 2000}, "recovery", NO_PROOF),
    ("numbered_beats", {"partitions": 1, "wait": 2000}, "no dead end", NO_PROOF),
    ("numbered_beats", {"slow_links": 1, "wait": 400}, "recovery", NO_PROOF),
    ("numbered_beats", {}, "uniqueness", {HOLDS}),
    ("own_resume", {"slow_links": 0}, "never gives up", {VIOLATED}),
    ("short_overlap", {}, "uniqueness", {VIOLATED}),
    ("short_overlap", {"lease": 8810}, "uniqueness", {HOLDS}),
    ("two_networks", {}, "uniqueness", {VIOLATED}),
    ("two_networks", {"slow_links": 0}, "uniqueness", {HOLDS}),
    ("unrelated_timer", {}, "uniqueness", {VIOLATED}),
    ("jitter_with_term", {}, "recovery", NO_PROOF),
    ("lease_age", {}, "uniqueness", {VIOLATED}),
    ("manual_failover", {}, "uniqueness", {VIOLATED}),
    ("monitor_then_standby", {}, "uniqueness", {VIOLATED}),
    ("quorum_of_misses", {"pauses": 1}, "uniqueness", {VIOLATED}),
    ("ranged_lock_delay", {"leader_within": 500}, "leader within", NO_PROOF),
    ("untimed_lock_delay", {"leader_within": 500}, "leader within", NO_PROOF),
    ("timestamps", {"limit": 30, "partitions": 1}, "uniqueness", NO_PROOF),
    ("unanswered_pings", {}, "uniqueness", NO_PROOF),
    ("counted_timer", {"partitions": 1}, "uniqueness", NO_PROOF),
    ("elected_then_numbered", {"partitions": 1}, "uniqueness", NO_PROOF),
    ("extended_reconnect", {"cuts": 1, "crashes": 1, "leader_within": 5}, "leader within", {HOLDS}),
    ("listed_tickets", {}, "uniqueness", {HOLDS}),
    ("one_silent_follower", {}, "nobody evicted", {VIOLATED}),
    ("one_way_silence", {}, "uniqueness", {VIOLATED}),
    ("relayed_beats", {}, "uniqueness", {VIOLATED}),
    ("enable_once", {}, "uniqueness", {VIOLATED}),
    ("one_way_join", {}, "uniqueness", {VIOLATED}),
    ("one_way_restart", {}, "uniqueness", {VIOLATED}),
    ("untimed_reset", {}, "uniqueness", {VIOLATED}),
    ("fast_poll", {"partitions": 1}, "uniqueness", NO_PROOF),
    ("prompt_long", {"partitions": 1}, "uniqueness", NO_PROOF),
    ("if_reconnect", {"cuts": 1, "crashes": 1, "leader_within": 20}, "leader within", {VIOLATED}),
    ("tie_stuck", {"leader_within": 20}, "leader within", {VIOLATED}),
    ("one_way_choice", {}, "uniqueness", {VIOLATED}),
    ("approved_failover", {}, "uniqueness", {VIOLATED}),
    ("join_set", {}, "uniqueness", {VIOLATED}),
    ("leaky_count", {}, "uniqueness", {VIOLATED}),
    ("stale_ack", {}, "uniqueness", {VIOLATED}),
    ("two_windows", {}, "uniqueness", {VIOLATED}),
    ("witness_retries", {}, "uniqueness", {VIOLATED}),
    ("timer_no_reset", {"partitions": 1}, "uniqueness", NO_PROOF),
    ("timer_set", {"partitions": 1}, "uniqueness", NO_PROOF),
    ("timer_stamps", {"partitions": 1}, "uniqueness", NO_PROOF),
    ("adaptive_timeout", {}, "uniqueness", {HOLDS}),
    ("narrow_stale_ack", {}, "uniqueness", NO_PROOF),
    ("numbered_leaky_count", {}, "uniqueness", NO_PROOF),
    ("term_gap", {}, "uniqueness", NO_PROOF),
    ("tick_leaky", {}, "uniqueness", NO_PROOF),
    ("sentinel_turns", {"n": 3, "crashes": 1, "slow_links": 0}, "recovery", {HOLDS}),
    ("late_boot", {}, "uniqueness", NO_PROOF),
    ("spent_terms", {}, "recovery", NO_PROOF),
    ("spent_terms", {}, "no dead end", NO_PROOF),
    ("spent_terms", {"leader_within": 5000}, "leader within", NO_PROOF),
    ("endless_resignations", {}, "settles", NO_PROOF),
    ("vain_successor", {}, "no dead end", NO_PROOF),
    ("vain_retries", {}, "returns", NO_PROOF),
    ("prompt_phases", {}, "uniqueness", NO_PROOF),
]


def case(name: str) -> Question:
    return Question(Path(__file__).with_name("cases").joinpath(f"{name}.py").read_text(encoding="utf-8"))


@pytest.mark.parametrize(("name", "parameters", "asked", "right"), VERDICTS)
def test_the_verdict_is_right(name: str, parameters: dict[str, int], asked: str, right: set[str]) -> None:
    question = case(name).given(**parameters).about(asked)
    found = answer(question).verdicts[asked]
    require(found in right, f"{asked}: {found}, instead of {' or '.join(sorted(right))}", question)


@pytest.mark.parametrize("parameters", [{}, {"n": 2, "resolution": 50}])
def test_a_tie_does_not_restart_the_time_without_a_leader(parameters: dict[str, int]) -> None:
    question = case("lock_delay").given(**parameters)
    require(answer(question).figure == Figure(3200), "the figure is not 3200", question)


def test_drift_without_a_clock_that_drifts_gets_a_refusal_or_a_warning() -> None:
    question = case("idle_drift").given(drift=200).about("uniqueness")
    try:
        remarks = answer(question).warnings
    except UsageError as refusal:
        remarks = (str(refusal),)
    require(any("drift" in remark for remark in remarks), "no remark on drift", question)


def test_the_timers_that_do_not_drift_are_named_if_another_one_does() -> None:
    idle = "\n    @timeout(i=Election.Node, after=100)\n    def log(self, i):\n        pass\n"
    question = Question(case("idle_drift").source + idle).given(drift=200).about("uniqueness")
    is_named = any("drift does not affect beat and take_over" in text for text in answer(question).assumptions)
    require(is_named, "no remark on drift", question)


def test_the_waits_of_two_nodes_are_no_range() -> None:
    question = case("own_wait").given(wait=(100, 400)).about("uniqueness")
    try:
        found = answer(question).verdicts["uniqueness"]
    except ModelMistake as refusal:
        assert "claim" in str(refusal)
    else:
        require(found == HOLDS, f"uniqueness: {found}", question)
