"""The log of three servers of ZooKeeper 3.8, the leader of which was killed and started again."""

from __future__ import annotations

from pathlib import Path

import pytest

from conclave.loading.find_model import find_model
from conclave.systems.logs.explain import Explanation, explain, parameters_for
from conclave.systems.logs.files import LogFiles
from tests.editing import edited

LOGS = Path(__file__).parent.parent / "zookeeper"


def explained(folder: Path) -> Explanation:
    model, logs = find_model("zookeeper"), LogFiles([str(folder / f"s{k}.log") for k in (1, 2, 3)]).read()
    return explain(model(**parameters_for(model, logs, {})), logs)


def test_real_servers_are_explained() -> None:
    found = explained(LOGS)
    assert found.is_explained and found.hidden_steps < 8
    trace = found.trace
    assert {
        dict(zip(trace.model.variables, trace.states[-1], strict=True))["vote"][node][0] for node in trace.nodes
    } == {1}
    assert [str(step.step) for step in trace if step.step.rule in ("crash", "restart")] == [
        "crash(i=2)",
        "restart(i=2)",
    ]


@pytest.mark.parametrize(
    ("file", "old", "new"),
    [
        ("s1", "leader=3, zxid=0x0, my id=1, my state=FOLLOWING", "leader=2, zxid=0x0, my id=1, my state=FOLLOWING"),
        ("s2", "Updating proposal: 3", "Updating proposal: 1"),
        ("s3", "n.sid:1, n.state:LOOKING, n.leader:1", "n.sid:1, n.state:LOOKING, n.leader:2"),
    ],
)
def test_a_false_line_is_found(tmp_path: Path, file: str, old: str, new: str) -> None:
    for path in LOGS.glob("*.log"):
        text = path.read_text()
        (tmp_path / path.name).write_text(edited(text, old, new, 1) if path.stem == file else text)
    found = explained(tmp_path)
    assert any(new in line.text for stuck in found.stuck for line in stuck.event.lines)
