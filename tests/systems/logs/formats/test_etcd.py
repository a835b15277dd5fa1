"""The log of three members of etcd 3.4, the leader of which was killed and started again."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from conclave.loading.find_model import find_model
from conclave.systems.logs.explain import Explanation, explain, parameters_for
from conclave.systems.logs.files import LogFiles

pytestmark = pytest.mark.quick

LOGS = Path(__file__).parent.parent / "etcd"


def explained(folder: Path, missing: int = 0) -> Explanation:
    model, logs = find_model("raft"), LogFiles([str(folder / f"{name}.log") for name in "abc"]).read()
    return explain(model(**parameters_for(model, logs, {})), logs, missing)


def test_a_real_cluster_is_explained() -> None:
    found = explained(LOGS)
    assert found.is_explained and found.hidden_steps < 5
    trace = found.trace
    assert [trace.view(trace.states[-1], "leader_of", node) for node in trace.nodes] == [1, 1, 1]
    assert [trace.view(trace.states[-1], "term_of", node) for node in trace.nodes] == [3, 3, 3]


@pytest.mark.parametrize(
    ("file", "line", "old", "new"),
    [
        ("a", 6, "cast MsgVote for c+", "cast MsgVote for bbbbbbbbbbbbbbbb"),
        ("a", 10, "cast MsgVote", "rejected MsgVote"),
        ("a", 9, "follower at term 3", "follower at term 4"),
        ("b", 7, "elected leader c+", "elected leader aaaaaaaaaaaaaaaa"),
        ("b", 14, "at term 3", "at term 2"),
        ("b", 14, "from a+", "from cccccccccccccccc"),
        ("c", 14, "term: 2", "term: 1"),
    ],
)
def test_a_false_line_is_found(tmp_path: Path, file: str, line: int, old: str, new: str) -> None:
    for path in LOGS.glob("*.log"):
        lines = path.read_text().splitlines()
        if path.stem == file:
            changed = re.sub(old, new, lines[line - 1])
            assert changed != lines[line - 1]
            lines[line - 1] = changed
        (tmp_path / path.name).write_text("\n".join(lines))
    found = explained(tmp_path)
    assert (file, line) in [(Path(one.file).stem, one.number) for stuck in found.stuck for one in stuck.event.lines]


def test_a_missing_line_is_named_if_it_is_allowed(tmp_path: Path) -> None:
    for path in LOGS.glob("*.log"):
        lines = path.read_text().splitlines()
        (tmp_path / path.name).write_text("\n".join(lines[:6] + lines[7:] if path.stem == "b" else lines))
    assert not explained(tmp_path).is_explained
    assert explained(tmp_path, missing=2).missing == (f"{tmp_path}/b.log after line 6",)
