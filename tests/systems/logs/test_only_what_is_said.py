"""No line about the primary is skipped, no process is taken for another, and one member's log gives no verdict.

The lines of Patroni are made up from the statements of its ``ha.py`` in version 5.0.0.
"""

import json
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

import pytest

from conclave.command.main import main

LEADS = "no action. I am ({}), the leader with the lock"
FOLLOWS = "no action. I am ({}), a secondary, and following a leader ({})"
TAKES = "promoted self to leader by acquiring session lock"
IN_RECOVERY = LEADS.format("b") + ", in recovery (promotion has not completed)"
FAILSAFE = "continue to run as a leader because failsafe mode is enabled and all members are accessible"
ONE = "1" * 40
TWO = "2" * 40
PRIMARY = "master main 192.0.2.1 6379"

Explain = Callable[..., dict[str, Any]]


@pytest.fixture
def explain(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Explain:
    def explain(*arguments: str, **logs: list[str]) -> dict[str, Any]:
        for name, lines in logs.items():
            (tmp_path / f"{name}.log").write_text("\n".join(lines) + "\n")
        status = main(["explain", arguments[0], str(tmp_path), *arguments[1:], "--json"])
        return {**json.loads(capsys.readouterr().out), "status": status}

    return explain


def said(text: str, times: Iterable[int]) -> list[str]:
    return [f"2027-01-05 10:{time // 60:02}:{time % 60:02},100 INFO: {text}" for time in times]


A_LEADS = said(LEADS.format("a"), (0, 10, 20))
B_FOLLOWS = said(FOLLOWS.format("b", "a"), (0, 10, 20))


@pytest.mark.soundness
@pytest.mark.parametrize(
    "text",
    [
        "PAUSE: continue to run as primary without lock",
        "PAUSE: continue to run as master without lock",
        "PAUSE: continue to run as primary after failing to update leader lock in DCS",
    ],
)
def test_a_second_primary_in_a_pause(explain: Explain, text: str) -> None:
    a = A_LEADS + said(f"PAUSE: {LEADS.format('a')}", range(30, 301, 10))
    result = explain("patroni", a=a, b=B_FOLLOWS + said(text, range(30, 301, 10)))
    (finding,) = result["findings"]
    assert finding.startswith("b runs as primary without the lock for 270.0 s") and "a leads with the lock" in finding
    assert result["status"] == 2


@pytest.mark.soundness
@pytest.mark.parametrize(
    "lines",
    [
        said(FAILSAFE, range(30, 301, 10)),
        said("PAUSE: DCS is not accessible", range(30, 301, 10)),
        said("Leader key is not deleted and Postgresql is not stopped due paused state", [25]),
        said("PostgreSQL shutdown failed, leader key not removed.", [25]),
    ],
    ids=["failsafe", "cut off in a pause", "stopped in a pause", "shutdown fails"],
)
@pytest.mark.parametrize("is_replaced", [False, True])
def test_a_primary_that_is_left_running(explain: Explain, lines: list[str], is_replaced: bool) -> None:
    result = explain("patroni", a=A_LEADS + lines, b=B_FOLLOWS + said(TAKES, [150] * is_replaced))
    assert len(result["findings"]) == is_replaced
    assert result["status"] == (2 if is_replaced else 0)


@pytest.mark.soundness
def test_a_primary_that_is_cut_off_in_a_pause_and_demotes_itself_late(explain: Explain) -> None:
    a = said(LEADS.format("a"), (0, 10, 20)) + said("PAUSE: DCS is not accessible", range(30, 141, 10))
    a += said("Demoting self (immediate-nolock)", [250])
    b = said(FOLLOWS.format("b", "a"), (0, 10, 20)) + said(TAKES, [150])
    assert explain("patroni", a=a, b=b)["status"] == 2


@pytest.mark.soundness
@pytest.mark.parametrize("holder", ["a", "c"])
def test_a_log_that_begins_cut_off_in_a_pause(explain: Explain, holder: str) -> None:
    a = said("PAUSE: DCS is not accessible", range(30, 301, 10))
    b = said(FOLLOWS.format("b", holder), (0, 10, 20)) + said(TAKES, [150])
    result = explain("patroni", a=a, b=b)
    assert any("a leaves its primary running" in finding for finding in result["findings"]) == (holder == "a")
    assert result["status"] == 2


@pytest.mark.parametrize(
    "loop",
    [
        [IN_RECOVERY],
        ["Lock owner: b; I am b", "updated leader lock during promote"],
        ["Postponing promotion because synchronous replication state was updated by somebody else"],
    ],
)
@pytest.mark.parametrize("is_finished", [False, True])
def test_a_slow_promotion(explain: Explain, loop: list[str], is_finished: bool) -> None:
    pending = [line for time in range(60, 600, 10) for text in loop for line in said(text, [time])]
    b = B_FOLLOWS + said(TAKES, [50]) + pending + said(LEADS.format("b"), [600] * is_finished)
    result = explain("patroni", a=A_LEADS, b=b)
    (finding,) = result["findings"]
    assert finding.startswith("b has the lock, and is not yet primary, for 540.0 s")
    assert [one["time"] for one in result["leaders"] if one["leader"] == "b"] == ["10:10:00.100"] * is_finished
    assert result["status"] == (0 if is_finished else 2)


def test_a_prompt_promotion_is_no_finding(explain: Explain) -> None:
    b = B_FOLLOWS + said(TAKES, [50]) + said(IN_RECOVERY, [51]) + said(LEADS.format("b"), [52])
    result = explain("patroni", a=A_LEADS, b=b)
    assert (result["status"], result["findings"], result["leaders"][-1]["time"]) == (0, [], "10:00:50.100")


def test_a_cancelled_promotion_makes_no_leader(explain: Explain) -> None:
    texts = (
        "Releasing the leader key voluntarily because the pre-promote script failed",
        "Leader key released",
        "Promotion cancelled because the pre-promote script failed",
    )
    b = B_FOLLOWS + said(TAKES, [50]) + [line for text in texts for line in said(text, [52])]
    result = explain("patroni", a=A_LEADS, b=b)
    assert [one["leader"] for one in result["leaders"]] == ["a"]
    assert "the promotion is cancelled at 10:00:52" in result["findings"][0]


@pytest.mark.soundness
@pytest.mark.parametrize(
    "line",
    [
        *said("this node serves writes as a second primary", [30]),
        *said(FOLLOWS.format("b", "a") + ", but still accepting writes", [30]),
        "2027-01-05 10:00:30 UTC [41]: WARNING: promotion was forced",
        "Jan 05 10:00:30 b patroni[41]: INFO: stole the lock",
        '{"asctime": "2027-01-05 10:00:30,100", "levelname": "INFO", "message": "became the primary"}',
    ],
)
def test_an_unknown_line_about_the_primary_is_reported(explain: Explain, line: str) -> None:
    result = explain("patroni", a=A_LEADS, b=[*B_FOLLOWS, line])
    assert result["status"] == 2 and "1 line cannot be read" in result["doubts"][0]


def test_the_lines_of_other_programs_are_not_reported(explain: Explain) -> None:
    others = [
        "2027-01-05 10:00:21.000 UTC [7] ERROR:  could not connect to the primary server",
        "2027-01-05 10:00:21.000 UTC [7] LOG:  received promote request",
        "raft2027/01/05 10:00:22 INFO: 8e9e05c52164694d became leader at term 2",
        *said("Selected new etcd server http://master:2379", [23]),
    ]
    assert explain("patroni", a=A_LEADS, b=B_FOLLOWS + others)["status"] == 0


@pytest.mark.soundness
def test_one_log_of_patroni_gives_no_verdict(explain: Explain) -> None:
    a = A_LEADS + said("Demoting self (offline)", [30]) + said(TAKES, [900])
    result = explain("patroni", a=a)
    assert result["status"] == 2 and result["leaders"][-1]["bounds"]["nobody before"] == [0, 870]
    assert explain("patroni", "n=1", a=a)["status"] == 0


@pytest.mark.soundness
def test_a_log_of_postgresql_is_not_that_of_a_member(explain: Explain) -> None:
    a = A_LEADS + said("Assigning synchronous standby status to ['b', 'c']", [21])
    result = explain("patroni", a=a, b=B_FOLLOWS, postgresql=["2027-01-05 10:00:21.000 UTC [7] LOG:  checkpoint"])
    assert result["doubts"] == ["there is no log of c: add it"]


def sentinel(process: int, milliseconds: int, text: str) -> str:
    return f"{process}:X 09 Jan 2027 15:52:21.{milliseconds:03} # {text}"


def candidate(process: int) -> list[str]:
    texts = (f"+sdown {PRIMARY}", f"+odown {PRIMARY} #quorum 2/2", "+new-epoch 7", f"+try-failover {PRIMARY}")
    lines = [sentinel(process, k, text) for k, text in enumerate((*texts, f"+vote-for-leader {ONE} 7"))]
    return [*lines, sentinel(process, 90, f"{TWO} voted for {ONE} 7")]


def voter(process: int, begins: int) -> list[str]:
    return [sentinel(process, begins, "+new-epoch 7"), sentinel(process, begins + 1, f"+vote-for-leader {ONE} 7")]


@pytest.mark.parametrize(
    "lines",
    [
        sorted(candidate(8) + voter(9, 50), key=lambda line: line[1:]),
        candidate(8) + voter(9, 50),
        candidate(8) + voter(9, 95),
    ],
    ids=["mixed", "one below the other", "one after the other"],
)
def test_two_sentinels_in_one_file(explain: Explain, lines: list[str]) -> None:
    result = explain("sentinel", pasted=lines)
    assert not result["broken rules"] and sorted(result["nodes"]) == [ONE, "pasted pid 9"]


def test_two_sentinels_with_one_process_id_are_not_blamed(explain: Explain) -> None:
    result = explain("sentinel", pasted=candidate(1) + voter(1, 95))
    assert result["status"] == 2 and any("pasted.log:7 repeats an epoch" in doubt for doubt in result["doubts"])


@pytest.mark.soundness
def test_a_process_that_no_line_names_is_not_accepted(explain: Explain) -> None:
    pasted = [*candidate(8), sentinel(9, 95, f"+elected-leader {PRIMARY}")]
    result = explain("sentinel", pasted=pasted, b=[sentinel(5, 0, f"Sentinel ID is {TWO}"), *voter(5, 50)])
    assert result["status"] == 2 and "no line shows whose log pasted pid 9 is" in result["doubts"][0]


def test_a_falling_epoch_names_the_epochs_of_the_lines(explain: Explain) -> None:
    result = explain("sentinel", s=[*candidate(1), sentinel(1, 95, "+new-epoch 5")])
    assert result["broken rules"][0]["reason"] == "s is in epoch 7, and later enters epoch 5"


@pytest.mark.soundness
def test_a_manual_failover_does_not_show_that_a_sentinel_is_alone(explain: Explain) -> None:
    texts = (
        f"Sentinel ID is {ONE}", f"+monitor {PRIMARY} quorum 2", "Executing user requested FAILOVER of 'main'",
        "+new-epoch 1", f"+try-failover {PRIMARY}", f"+vote-for-leader {ONE} 1", f"+elected-leader {PRIMARY}",
    )  # fmt: skip
    result = explain("sentinel", s=[sentinel(1, k, text) for k, text in enumerate(texts)])
    assert "do not show the size of the cluster" in result["doubts"][0]


def test_a_lost_leader_keeps_the_term_in_which_it_was_followed(explain: Explain) -> None:
    texts = (
        "a1 [term: 153] received a MsgVote message with higher term from b2 [term: 156]",
        "a1 became follower at term 156",
        "raft.node: a1 lost leader c3 at term 156",
    )
    result = explain("raft", a=[f"Mar 13 05:51:16 alpha etcd[825]: {text}" for text in texts])
    assert [(one["leader"], one["term"], one["latest term"]) for one in result["leaders"]] == [("c3", 0, 153)]


def test_a_successor_that_consul_announces(explain: Explain) -> None:
    lines = [
        "2021-03-02T00:19:51.768Z [ERROR] agent.server.raft: peer has newer term, stopping replication: "
        'peer="{Voter 4 192.0.2.4:8300}"',
        "2021-03-02T00:19:56.990Z [INFO]  agent.server: New leader elected: payload=three",
    ]
    result = explain("raft", one=lines)
    assert result["notes"][0].startswith("one hears at 00:19:56.990 that three is the new leader")
    assert result["leaders"][0]["how it ended"] == "it heard of a later term from 192.0.2.4:8300"
