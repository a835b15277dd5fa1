"""The examples: classics with the counts of the shipped models, and two libraries from PyPI, unmodified."""

import re
from pathlib import Path

import pytest

from conclave import check

pytestmark = pytest.mark.usefixtures("short_audit")

EXAMPLES = Path(__file__).parents[3] / "examples"
FAULTS = [
    {"crashes": 1},
    {"crashes": 1, "restarts": 1},
    {"losses": 1},
    {"duplicates": 1},
    {"order": "any"},
    {"partitions": 1},
    {"links": "any"},
]
PAIRS = [
    ("Bully", "bully", 3, {}),
    ("ChangRoberts", "chang-roberts", 3, {"identities": (3, 2, 1)}),
    ("Ring", "ring", 2, {}),
]
CASES = [
    pytest.param(
        *pair, faults, id=f"{pair[1]} {faults}", marks=[] if k == j == 0 or (k, j) == (4, 2) else [pytest.mark.full]
    )
    for j, pair in enumerate(PAIRS)
    for k, faults in enumerate(FAULTS)
]


def summary(run):
    return run.figures.states, run.figures.transitions, {one.property: one.outcome for one in run.verdicts}


@pytest.mark.parametrize(("actor", "model", "n", "more", "faults"), CASES)
def test_same_as_the_shipped_model(actor, model, n, more, faults):
    shipped = check(model, n=n, engine="explorer", **more, **faults)
    assert summary(check(f"{EXAMPLES}/classics.py:{actor}", n=n, **faults)) == summary(shipped)


@pytest.mark.middle
@pytest.mark.parametrize(
    "fault", ["delays", *(pytest.param(one, marks=pytest.mark.full) for one in ("pauses", "drift", "wrong_suspicions"))]
)
def test_timeouts_in_ticks_need_fast_messages_and_no_pauses(fault):
    run = check(f"{EXAMPLES}/classics.py:TimedBully", properties="uniqueness", n=2, **{fault: 1})
    assert run.holds == (fault in ("drift", "wrong_suspicions"))


@pytest.mark.full
@pytest.mark.parametrize("votes_first", [False, True])
def test_raft_has_to_store_its_vote_before_it_answers(votes_first):
    run = check(EXAMPLES / "raft.py", properties="uniqueness", terms=1, crashes=1, restarts=1, votes_first=votes_first)
    assert run.holds != votes_first


@pytest.mark.full
def test_pysyncobj_forgets_its_vote_without_a_journal():
    run = check(EXAMPLES / "pysyncobj_adapter.py", properties="uniqueness", crashes=1, restarts=1, room=2, threads=1)
    assert len(run.violated["uniqueness"].trace) == 8


@pytest.mark.full
def test_pysyncobj_with_a_journal():
    assert check(EXAMPLES / "pysyncobj_adapter.py", journal=True, crashes=1, restarts=1, room=2).holds


def test_pysyncobj_elects_a_leader():
    run = check(EXAMPLES / "pysyncobj_adapter.py", n=1, properties="uniqueness")
    assert run.holds and not run.warnings


def test_the_adapter_is_short():
    assert len((EXAMPLES / "pysyncobj_adapter.py").read_text().splitlines()) < 100


@pytest.mark.middle
def test_the_lock_of_redis_py_is_lost_in_a_pause():
    trace = check(EXAMPLES / "redis_lock.py", properties="uniqueness", n=2, pauses=1).violated["uniqueness"].trace
    text = str(trace)
    assert re.search(r"redis_lock.py:16 +SET leader \S+ NX PX 3000 → OK +leads", text) and "is paused" in text
    assert "stopwatch" not in text and "_sessions" not in text


@pytest.mark.full
@pytest.mark.parametrize("example", ["redis_lock.py", "redlock_quorum.py"])
def test_the_locks_of_redis_hold_without_faults(example):
    assert check(EXAMPLES / example, n=2).holds


@pytest.mark.full
def test_redlock_fails_if_one_of_three_servers_restarts():
    verdict = check(EXAMPLES / "redlock_quorum.py", properties="uniqueness", n=2, reboots=1).violated["uniqueness"]
    assert re.search(r"Redis \d crashes", verdict.why)
