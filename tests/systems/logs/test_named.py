"""``conclave explain`` counts the members that lines name, names no other store, and takes the timed models."""

import json
from pathlib import Path
from typing import Any

import pytest

from conclave.command.main import main

LOGS = Path(__file__).parent
A, B, C = (letter * 40 for letter in "abc")

VAULT = """\
[ERROR] storage.raft: peer has newer term, stopping replication: peer="{Voter id-c c.example:8201}"
[INFO]  storage.raft: entering follower state: follower="Node at a.example:8201 [Follower]" leader=
"""
ETCD = "INFO: aaaaaaaa1 became follower at term 3\nINFO: raft.node: aaaaaaaa1 elected leader bbbbbbbb2 at term 3\n"
PATRONI = "INFO: no action. I am (a), a secondary, and following a leader (b)\n"
SENTINEL = f"* Sentinel ID is {A}\n* +sentinel sentinel {B} h 2 @ m h 1\n"
RABBIT = (
    "[info] <0.1.0>  node           : rabbit@a\n"
    "[info] <0.1.0> queue 'q' in vhost '/': detected a new leader {'%2F_q',rabbit@b} in term 2\n"
)
REQUESTING = (
    "[info] <0.1.0> queue '{0}' in vhost '/': follower did not have entry at 3 in 3. "
    "Requesting {{'%2F_{0}',rabbit@c}} from 3"
)
ZOOKEEPER = "[myid:1] - INFO New election. My id =  1, proposed zxid=0x0\n[myid:1] - INFO - LEADING\n"


def mongodb(number: int, message: str, **attr: object) -> str:
    return json.dumps({"s": "I", "c": "REPL", "id": number, "ctx": "x", "msg": message, "attr": attr}) + "\n"


MONGODB = mongodb(21393, "Found self in config", hostAndPort="a:1") + mongodb(
    51799, "VoteRequester processResponse ELECTION", term=2, dryRun=True, vote="no", **{"from": "b:1"}
)


def explained(capsys: pytest.CaptureFixture[str], model: str, logs: Path) -> Any:
    main(["explain", model, str(logs), "--json"])
    return json.loads(capsys.readouterr().out)


@pytest.mark.parametrize(
    ("model", "start", "line", "size"),
    [
        ("raft", VAULT, '[INFO]  storage.raft: aborting pipeline replication: peer="{Voter id-b b.example:8201}"', 3),
        ("raft", VAULT, '[ERROR] storage.raft: failed to send snapshot to: peer="{Voter b b:1}" error=x', 3),
        ("raft", VAULT, '[INFO]  storage.raft: aborting pipeline replication: peer="{Nonvoter b b:1}"', 2),
        ("raft", VAULT, '[INFO]  nomad.raft: aborting pipeline replication: peer="{Voter b b:1}"', 2),
        ("raft", ETCD, "I | rafthttp: peer cccccccc3 became inactive", 3),
        ("raft", ETCD, '{"caller":"rafthttp/a.go","msg":"peer became active","peer-id":"cccccccc3"}', 3),
        (
            "raft",
            "INFO: newRaft aaaaaaaa1 [peers: [aaaaaaaa1,bbbbbbbb2], term: 3]\n",
            "peer cccccccc3 became active",
            2,
        ),
        ("patroni", PATRONI, "WARNING: Request failed to c: GET http://c:8008/patroni (timeout)", 3),
        ("sentinel", SENTINEL, f"# -sdown sentinel {C} h 3 @ m h 1", 3),
        ("sentinel", SENTINEL, f"# -sdown sentinel {C} h 3 @ other h 1", 2),
        ("raft", RABBIT, REQUESTING.format("q"), 3),
        ("raft", RABBIT, REQUESTING.format("other"), 2),
        ("zookeeper", ZOOKEEPER, "[myid:1] - Have quorum of supporters, sids: [[1, 2, 3]]; processed zxid: 0x1", 3),
        ("raft", MONGODB, mongodb(21215, "Member is in new state", hostAndPort="c:1", newState="SECONDARY"), 3),
    ],
    ids=range(14),
)
def test_a_member_counts_if_any_line_names_it(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], model: str, start: str, line: str, size: int
) -> None:
    (tmp_path / "a.log").write_text(f"{start}{line}\n")
    assert len(explained(capsys, model, tmp_path)["nodes"]) == size


def test_no_store_is_named_that_no_line_names(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (tmp_path / "a.log").write_text(
        "2025-02-26 07:01:40,000 INFO: no action. I am (a), the leader with the lock\n"
        "2025-02-26 07:02:05,828 INFO: Demoting self (offline)\n"
        "2025-02-26 07:02:12,000 INFO: no action. I am (a), a secondary, and following a leader (b)\n"
    )
    text = json.dumps(explained(capsys, "patroni", tmp_path))
    assert "did not reach the DCS" in text and "etcd" not in text


@pytest.mark.parametrize(
    ("timed", "used", "system"), [("etcd", "raft", "etcd"), ("patroni-timed", "patroni", "patroni")]
)
def test_a_timed_model_stands_for_the_untimed_one(
    capsys: pytest.CaptureFixture[str], timed: str, used: str, system: str
) -> None:
    data = explained(capsys, timed, LOGS / system)
    assert data["explained"] and data["model"] == used
    assert "no timeout or other duration is checked" in data["notes"].pop(0)
    assert data == explained(capsys, used, LOGS / system)

    assert main(["explain", timed, str(LOGS / system), "latency=5"]) == 2
    assert "leave out latency" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("model", "system", "right"),
    [("raft-timed", "etcd", "raft"), ("etcd", "consul", "raft"), ("latch", "zookeeper", "zookeeper")],
)
def test_another_model_is_told_the_right_one(
    capsys: pytest.CaptureFixture[str], model: str, system: str, right: str
) -> None:
    assert main(["explain", model, str(LOGS / system)]) == 2
    assert f"Use conclave explain {right}," in capsys.readouterr().err
