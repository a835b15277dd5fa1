"""Members that lead at once and primaries that cannot demote are reported, and nothing that no line says."""

from __future__ import annotations

import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest

from conclave.command.main import main
from tests.editing import edited

LEADS = "no action. I am (a), the leader with the lock"
FOLLOWS = "no action. I am ({}), a secondary, and following a leader ({})"
NO_DCS = "self because DCS is not accessible and I was a leader"
TAKES = "promoted self to leader by acquiring session lock"

Log = Sequence[tuple[float, str]]


def stamp(seconds: float) -> str:
    return f"2026-05-01 10:{int(seconds // 60):02}:{seconds % 60:06.3f}".replace(".", ",")


@pytest.fixture
def explain(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> Any:
    def explain(model: str, **logs: Log) -> dict[str, Any]:
        for name, log in logs.items():
            prefix = f"[myid:{name[1:]}] - INFO  [QuorumPeer@1] -" if model == "zookeeper" else "INFO:"
            (tmp_path / f"{name}.log").write_text("".join(f"{stamp(time)} {prefix} {text}\n" for time, text in log))
        status = main(["explain", model, str(tmp_path)])
        text = " ".join(capsys.readouterr().out.split())
        main(["explain", model, str(tmp_path), "--json"])
        result = json.loads(capsys.readouterr().out)
        assert text.count(" ! ") == len(result["findings"])
        return {**result, "status": status}

    return explain


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ([(1, "LEADING")], [(1, "LEADING")]),
        ([(1, "LEADING")], [(1.4, "LEADING")]),
        ([(1, "LEADING"), (30, "LOOKING")], [(0, "FOLLOWING"), (9, "LOOKING"), (10, "LEADING")]),
    ],
    ids=["in one instant", "from one election", "until the first steps down"],
)
def test_two_servers_lead_at_once(explain: Any, first: Log, second: Log) -> None:
    result = explain("zookeeper", s1=first, s2=second, s3=[(1, "FOLLOWING")])
    (finding,) = result["findings"]
    assert finding.startswith("s1 and s2 lead at once")
    later = result["leaders"][1]
    assert (later["why"], later["nobody before"]) == ("", None)


@pytest.mark.parametrize(
    "first",
    [
        [(1, "LEADING")],
        [(1, "LEADING"), (8, "LOOKING")],
        [(1, "LEADING"), (30, "Starting quorum peer, myid=1")],
    ],
    ids=["its log ends", "it steps down", "it restarts"],
)
def test_a_leader_after_another_is_no_finding(explain: Any, first: Log) -> None:
    second = [(1, "FOLLOWING"), (9, "LOOKING"), (10, "LEADING")]
    result = explain("zookeeper", s1=first, s2=second, s3=[(1, "FOLLOWING"), (10, "FOLLOWING")])
    assert not result["findings"]
    assert [one["why"] for one in result["leaders"]] == ["", ""]


@pytest.mark.parametrize(
    ("begins", "goes_on"),
    [
        (f"demoting {NO_DCS}", f"updated leader lock during demoting {NO_DCS}"),
        (f"demoting {NO_DCS}", f"demoting {NO_DCS}"),
        (f"demoted {NO_DCS}", f"demoted {NO_DCS}"),
        (f"demoting {NO_DCS}", f"demoting {NO_DCS} in progress"),
        ("switchover: demoting myself", "updated leader lock during switchover: demote"),
        ("manual failover: demoting myself", "updated leader lock during manual failover: demote"),
    ],
)
def test_a_primary_that_cannot_demote(explain: Any, begins: str, goes_on: str) -> None:
    a = [(0, LEADS), (10, begins), *((time, goes_on) for time in range(20, 120, 10))]
    result = explain("patroni", a=a, b=[(time, FOLLOWS.format("b", "a")) for time in (0, 110)])
    (finding,) = result["findings"]
    assert finding.startswith("a is demoting itself for 100.0 s")
    assert finding.endswith("no line shows that the demotion ends")
    assert result["status"] == 2
    assert [(one["why"], one["how it ended"]) for one in result["leaders"]] == [("", "")]


@pytest.mark.parametrize(("ends", "is_reported"), [(11, False), (45, True)])
def test_a_takeover_during_a_demotion(explain: Any, ends: int, is_reported: bool) -> None:
    a = [(0, LEADS), (10, "Demoting self (offline)"), (ends, f"demoted {NO_DCS}"), (50, FOLLOWS.format("a", "b"))]
    result = explain("patroni", a=a, b=[(0, FOLLOWS.format("b", "a")), (31, TAKES)])
    assert ["b takes the lock at 10:00:31" in finding for finding in result["findings"]] == [True] * is_reported
    assert result["status"] == (2 if is_reported else 0)


def test_two_primaries_that_only_the_clocks_could_excuse_get_no_verdict(explain: Any) -> None:
    a = [(0, LEADS), (32, LEADS), (33, f"demoted {NO_DCS}"), (50, FOLLOWS.format("a", "b"))]
    b = [(0, FOLLOWS.format("b", "a")), (31, TAKES), (50, edited(LEADS, "(a)", "(b)"))]
    result = explain("patroni", a=a, b=b)
    assert result["findings"][0].startswith("a and b lead at once")
    assert result["status"] == 2
