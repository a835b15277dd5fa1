"""Who led when, and why each election began."""

from __future__ import annotations

from pathlib import Path

from tests.systems.logs.explained_files import explained_files, explained_lines, lines_of


def test_leadership_transfers(tmp_path: Path) -> None:
    found = explained_lines("hand_over", lines_of("hand_over"), tmp_path)
    assert [(one.leader, one.term, one.why) for one in found.leads] == [
        ("a", 2, "start"),
        ("c", 3, "a handed over"),
        ("b", 4, "c handed over"),
        ("c", 5, "b handed over"),
        ("a", 6, "c handed over"),
    ]
    assert [round(one.seconds, 1) for one in found.leads if one.seconds] == [0.4, 2.5, 0.8, 1.5]


def test_a_leader_that_is_killed(tmp_path: Path) -> None:
    found = explained_lines("etcd", lines_of("etcd"), tmp_path)
    assert [(one.leader, one.term, one.why, one.how_it_ended) for one in found.leads] == [
        ("c", 2, "start", "it was restarted at 07:04:10.274"),
        ("b", 3, "", ""),
    ]
    assert not found.findings


def test_leaders_of_a_run(tmp_path: Path) -> None:
    """Where the format tells no facts, the run of the model does."""
    steps = tmp_path / "all.jsonl"
    steps.write_text(
        '{"node": "a", "step": "timeout", "time": 1}\n'
        '{"node": "b", "from": "a", "message": {"kind": "VOTE"}, "time": 2}\n'
        '{"node": "a", "from": "b", "message": {"kind": "VOTE_RESP"}, "time": 3}\n'
        '{"node": "c", "from": "a", "message": {"kind": "APP"}, "time": 4}\n'
    )
    (lead,) = explained_files("etcd", [steps]).leads
    assert (lead.leader, lead.term, lead.line.number) == ("a", 1, 3)
