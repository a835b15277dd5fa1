"""``conclave explain``: a system's own logs, step by step."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable
from itertools import takewhile
from pathlib import Path
from types import SimpleNamespace

import pytest

from conclave.command import follow
from conclave.command.main import main
from conclave.command.reports import trace_data
from conclave.command.reports.standalone import standalone_page
from tests.editing import edited

ETCD = Path(__file__).parent.parent / "systems" / "logs" / "etcd"
A = """some other output
{"node": "a", "step": "timeout", "has": {"role": "CANDIDATE", "term": 1}}
{"node": "a", "from": "b", "message": {"kind": "VOTE_RESP", "term": 1}, "has": {"role": "LEADER", "is_leader": true}}
"""
B = """{"node": "b", "from": "a", "message": {"kind": "VOTE"}, "had": {"term": 0}, "has": {"voted_for": "a"}}
{"node": "b", "has": {"leader": "a"}}
"""
C = """{"node": "c", "from": "a", "message": {"kind": "APP"}, "has": {"leader": "a", "votes": []}}
"""


@pytest.fixture
def logs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    monkeypatch.chdir(tmp_path)
    for name, text in zip("abc", (A, B, C), strict=True):
        Path(f"{name}.log").write_text(text)
    return ["a.log", "b.log", "c.log"]


def test_explained(logs: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["explain", "raft", *logs, "room=2", "--diagram", "--report", "run.html"]) == 0
    out = capsys.readouterr().out
    assert "the logs are a run of the model: 6 steps, 1 of which left no line" in out
    assert "node 0 is a" in out and "leads" in out
    assert "timeout" in Path("run.html").read_text()


@pytest.mark.parametrize(("work", "is_embedded"), [(100, False), (10**6, True)])
def test_a_report_embeds_only_a_model_that_compiles_fast(
    logs: list[str], monkeypatch: pytest.MonkeyPatch, work: int, is_embedded: bool
) -> None:
    monkeypatch.setattr(standalone_page, "_MAX_WORK_FOR_LOGS", work)
    assert main(["explain", "raft", *logs, "--report", "run.html"]) == 0
    assert ('id="explorer"' in Path("run.html").read_text()) == is_embedded


def test_only_the_last_steps_of_a_long_run_show_their_lines(logs: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(trace_data, "LONG_RUN", 2)
    assert main(["explain", "raft", *logs, "--report", "run.html"]) == 0
    assert re.findall(r'"source": ?\[(.)', Path("run.html").read_text()) == [*"]]]]][["]


def test_not_explained(logs: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    Path("b.log").write_text(edited(B, '"voted_for": "a"', '"voted_for": "c"'))
    assert main(["explain", "raft", *logs]) == 1
    out = capsys.readouterr().out
    assert "b.log:1\n" in out and "voted_for[b] = a, not c" in out
    assert "waiting for a message that nobody sent" in out and "a.log:3" in out
    assert main(["explain", "raft", *logs, "--json"]) == 1
    told = json.loads(capsys.readouterr().out)
    assert not told["explained"]
    waits = {one["lines"][0]["file"]: one["waits"] for one in told["unexplained"]}
    assert waits == {"b.log": False, "a.log": True, "c.log": True}


@pytest.mark.parametrize(
    "line",
    [
        '{"node": "b", "message": null, "has": {"role": "LEADER"},}',
        "{'node': 'b', 'message': None}",
        '{"Node": "b", "message": null}',
        '{"node": "b", "from": "a", "mess',
    ],
)
def test_a_step_that_cannot_be_read_is_named(logs: list[str], capsys: pytest.CaptureFixture[str], line: str) -> None:
    Path("b.log").write_text(B + line)
    assert main(["explain", "raft", *logs]) == 2
    out = capsys.readouterr().out
    assert f"1 line cannot be read: b.log:3: {line}" in out
    assert "6 of 7 lines are about elections" in out


@pytest.mark.parametrize(
    ("line", "words"),
    [
        ('{"node": "a", "sender": "b"}', "a.log:1: sender is none of node, step, from"),
        ('{"node": "a", "time": "noon"}', "a.log:1: time is a number"),
        ('{"node": "a", "has": "leader"}', "a.log:1: has names variables"),
        ("nothing", "a.log cannot be read"),
    ],
)
def test_unreadable_logs(logs: list[str], capsys: pytest.CaptureFixture[str], line: str, words: str) -> None:
    Path("a.log").write_text(line)
    assert main(["explain", "raft", *logs]) == 2
    assert words in capsys.readouterr().err


def between_reads(monkeypatch: pytest.MonkeyPatch, *actions: Callable[[], object]) -> None:
    """Let --follow do one action in each pause instead of waiting, so that the machine's speed does not matter."""
    pending = list(actions)

    def pause(seconds: float) -> None:
        if pending:
            pending.pop(0)()

    monkeypatch.setattr(follow, "time", SimpleNamespace(monotonic=time.monotonic, sleep=pause))


def test_logs_are_followed(
    logs: list[str], capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def write() -> None:
        with Path("c.log").open("a") as file:
            file.write('{"node": "c", "step": "timeout", "has": {"term": 7}}\n')

    between_reads(monkeypatch, write)
    assert main(["explain", "raft", *logs, "--follow"]) == 1
    told = capsys.readouterr()
    assert "7 steps are explained" in told.err
    assert "c.log:2" in told.out


@pytest.mark.middle
def test_a_log_that_comes_later_than_others_is_waited_for(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """s1 has heard of a new primary from s2, whose log does not tell of the promotion yet."""
    monkeypatch.setattr(follow, "LAG_SECONDS", 1e-6)
    between_reads(monkeypatch)
    for file in sorted((ETCD.parent / "sentinel").glob("*.log")):
        lines = file.read_text().splitlines(keepends=True)
        (tmp_path / file.name).write_text("".join(takewhile(lambda line: "+elected" not in line, lines)))
    assert main(["explain", "sentinel", *map(str, sorted(tmp_path.glob("*.log"))), "--follow"]) == 2
    told = capsys.readouterr()
    assert "waiting: the log of s2 ends before" in told.err
    assert "add the rest" in told.out


def test_a_log_that_is_empty_still_is_waited_for(
    logs: list[str], capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    wrong = '{"node": "c", "step": "timeout", "has": {"term": 7}}\n'
    Path("c.log").write_text("")
    between_reads(monkeypatch, lambda: Path("c.log").write_text(wrong))
    assert main(["explain", "raft", *logs, "--follow"]) == 1
    told = capsys.readouterr()
    assert "waiting: c.log cannot be read" in told.err
    assert "c.log:1" in told.out


def test_the_start_of_the_explanation_is_reported(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    files = [ETCD / "a.log", ETCD / "b.log", tmp_path / "c.log"]
    files[-1].write_text("\n".join((ETCD / "c.log").read_text().splitlines()[6:]) + "\n")
    assert main(["explain", "raft", *map(str, files)]) == 0
    assert "c already ran when its log began: explained from " in " ".join(capsys.readouterr().out.split())
    assert main(["explain", "raft", *(str(path) for path in ETCD.glob("*.log"))]) == 0
    assert "already ran" not in capsys.readouterr().out


def test_logs_of_other_nodes(logs: list[str], capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["explain", "raft", "n=3"]) == 2
    assert main(["explain", "bully", *(str(path) for path in ETCD.glob("*.log"))]) == 2
    assert "logs of another system" in capsys.readouterr().err
    assert main(["explain", "raft", "none.log"]) == 2
    assert main(["explain", "raft", *logs, "n=4"]) == 2
    assert "there are logs of 3 nodes, and the model has 4 nodes" in capsys.readouterr().err
