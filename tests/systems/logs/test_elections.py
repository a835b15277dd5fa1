"""One member's log, and no leader: who stood, how often, with how many votes, and who refused."""

from __future__ import annotations

import json
import re
from pathlib import Path
from random import Random

import pytest

from conclave.command.main import main
from tests.editing import edited
from tests.systems.logs.explained_files import MODELS
from tests.systems.logs.samples import samples, saved

A, B, C = (letter * 16 for letter in "abc")
S1, S2 = "1" * 40, "2" * 40


def etcd_candidate(term: int) -> list[str]:
    return [
        f"{A} is starting a new election at term {term - 1}",
        f"{A} became candidate at term {term}",
        f"{A} received MsgVoteResp from {A} at term {term}",
        *(f"{A} [logterm: 2, index: 5] sent MsgVote request to {other} at term {term}" for other in (B, C)),
        f"{A} received MsgVoteResp rejection from {B} at term {term}",
    ]


def etcd_voter(term: int) -> list[str]:
    return [
        f"{A} [term: {term - 1}] received a MsgVote message with higher term from {B} [term: {term}]",
        f"{A} became follower at term {term}",
        f"{A} [logterm: 2, index: 9, vote: 0] rejected MsgVote from {B} [logterm: 2, index: 5] at term {term}",
    ]


def nomad(term: int) -> list[str]:
    return [
        "nomad.raft: Election timeout reached, restarting election",
        'nomad.raft: entering candidate state: node="Node at h1:4647 [Candidate]" term=5',
        'nomad.raft: failed to make requestVote RPC: target="{Voter x h2:4647}" error="i/o timeout" term=5',
        "nomad.raft: pre-vote campaign failed, waiting for election timeout: term=5 tally=1 refused=2 votesNeeded=2",
    ]


def sentinel(epoch: int) -> list[str]:
    return [
        "# +odown master m h 1 #quorum 2/2",
        f"# +new-epoch {epoch}",
        "# +try-failover master m h 1",
        f"# +vote-for-leader {S1} {epoch}",
        f"* {S2} voted for {S2} {epoch}",
        "# -failover-abort-not-elected master m h 1",
    ]


def mongodb(term: int) -> list[str]:
    answer = {"term": 7, "dryRun": True, "vote": "no", "from": "h2:27017", "reason": "candidate's data is staler"}
    told = [(4615652, "", {}), (21438, "", {"currentTerm": 7}), (51799, "", answer)]
    told.append((0, "Not running for primary, we received insufficient votes", {}))
    return [json.dumps({"c": "ELECTION", "id": k, "ctx": "x", "msg": text, "attr": attr}) for k, text, attr in told]


def zookeeper(term: int) -> list[str]:
    return [
        *(["New election. My id = 1, proposed zxid=0x5"] if term == 5 else []),
        *(f"Cannot open channel to {other} at election address h/10.0.0.{other}:3888" for other in (2, 3)),
    ]


def patroni(term: int) -> list[str]:
    return ["INFO: Lock owner: None; I am a", "INFO: following a different leader because i am not the healthiest node"]


@pytest.mark.parametrize(
    ("model", "attempt", "row"),
    [
        ("raft", etcd_candidate, f"a 3 times 5 to 7 10:00:05 10:00:07 1 of 3 {B} refused; {C} did not answer"),
        (
            "raft",
            etcd_voter,
            f"{B} at least 3 times 5 to 7 before 10:00:05 10:00:07 a refused (the candidate's log is older)",
        ),
        ("raft", nomad, "a 3 times 5 10:00:05 10:00:07 1 of 3 h2:4647 did not answer; lost the pre-vote"),
        ("raft", mongodb, "a 3 times 8 10:00:05 10:00:07 1 of 2 h2:27017 refused (candidate's data is staler)"),
        ("sentinel", sentinel, f"a 3 times 5 to 7 10:00:05 10:00:07 1 of 2 {S2} voted for {S2}"),
        ("zookeeper", zookeeper, "a once 10:00:05 1 of 3 2 and 3 did not answer"),
        ("patroni", patroni, "a never 10:00:05 10:00:07 is not the healthiest member"),
    ],
)
def test_failed_elections_are_reported(tmp_path: Path, capsys, model: str, attempt, row: str) -> None:
    lines = [f"2026-01-01 10:00:0{term} {line}" for term in (5, 6, 7) for line in attempt(term)]
    assert main(["explain", model, *saved({"a": lines}, tmp_path)]) != 1
    out = " ".join(capsys.readouterr().out.split())
    assert "no line names a leader" in out and row in out


def test_a_member_that_is_down_all_the_time(tmp_path: Path, capsys) -> None:
    logs = {name: log[:60] for name, log in samples("healthy")["zookeeper-five-one-down"].items()}
    main(["explain", "zookeeper", *saved(logs, tmp_path)])
    assert "there is no log of 2, and no message from there has arrived" in capsys.readouterr().out


@pytest.mark.parametrize("sample", ["patroni-standby-cluster", "etcd-3-kill", "sentinel-6-manual-failover"])
def test_a_folder_with_the_logs_of_other_programs(tmp_path: Path, capsys, sample: str) -> None:
    healthy = samples("healthy")
    others = {"a-zk": healthy["zookeeper-3-kill"]["s1"], "a-queue": healthy["rabbitmq-leader-paused"]["n1"]}
    saved(healthy[sample] | others | {"a-web": ['{"level": "info", "msg": "up", "node": "x"}']}, tmp_path)
    assert main(["explain", MODELS.get(sample.partition("-")[0], "raft"), str(tmp_path)]) == 0
    out = capsys.readouterr().out
    assert "skipped" in out and all(f"{name}.log" in out for name in (*others, "a-web"))


def test_an_unexplained_line_is_a_violation_only_of_a_user_model(tmp_path: Path, capsys) -> None:
    logs = {name: list(log) for name, log in samples("healthy")["etcd-3-kill"].items()}
    del logs["b"][6]
    files = saved(logs, tmp_path)
    assert main(["explain", "raft", *files]) == 2
    assert "the model does not explain the line" in capsys.readouterr().out
    (tmp_path / "own.py").write_text('from conclave.models.raft import Raft\n\n\nclass Own(Raft):\n    """Mine."""\n')
    assert main(["explain", str(tmp_path / "own.py"), *files]) == 1


def test_a_recreated_cluster_is_not_a_violation(tmp_path: Path, capsys) -> None:
    logs = samples("healthy")["etcd-3-kill"]
    twice = {name: [*log, *(edited(line, "T07:", "T08:") for line in log)] for name, log in logs.items()}
    assert main(["explain", "raft", *saved(twice, tmp_path)]) == 2
    assert "empty or restored storage" in capsys.readouterr().out


@pytest.mark.parametrize("ending", ["none", "vote", "vote and victory", "victory"])
@pytest.mark.parametrize("old_vote", ["0", B, C])
def test_a_voter_shows_the_attempts_that_it_answers_and_no_others(tmp_path: Path, capsys, old_vote, ending) -> None:
    failed = Random(old_vote + ending).randrange(2, 6)
    log = "logterm: 7, index: 9"
    events = [f"{A} [{log}, vote: {old_vote}] cast MsgPreVote for {B} [{log}] at term 7"] * failed
    if "victory" in ending:
        events.append(events[0])
    if "vote" in ending:
        events.append(f"{A} [{log}, vote: 0] cast MsgVote for {B} [{log}] at term 8")
    if "victory" in ending:
        events.append(f"raft.node: {A} elected leader {B} at term 8")

    lines = [f"2026-01-01 10:00:{10 + 3 * k} {event}" for k, event in enumerate(events)]
    main(["explain", "raft", *saved({"a": lines}, tmp_path)])
    (row,) = capsys.readouterr().out.partition("not elected")[2].partition("\n\n")[0].splitlines()[1:]
    assert re.match(rf" +{B} +at least {failed} times .*before 10:00:10 +10:00:{7 + 3 * failed} ", row)
    response = "a voted for it" if ending == "vote" else "a granted each pre-vote"
    assert row.endswith(response if "victory" in ending else f"{response}; no line shows the result")
