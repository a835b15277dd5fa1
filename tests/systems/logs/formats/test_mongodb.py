"""The log of a replica set of MongoDB 8: the primary is killed and started again, then the next one steps down.

Of each line, only the fields that tell of elections are kept.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from conclave.loading.find_model import find_model
from conclave.systems.logs.event import FactKind
from conclave.systems.logs.explain import Explanation, explain, parameters_for
from conclave.systems.logs.files import LogFiles
from tests.editing import edited

LOGS = Path(__file__).parents[1] / "mongodb"


def explained(folder: Path) -> Explanation:
    model, logs = find_model("raft"), LogFiles([str(path) for path in sorted(folder.glob("*.log"))]).read()
    return explain(model(**parameters_for(model, logs, {})), logs)


def changed(to: Path, file: str, old: str, new: str) -> Path:
    for path in LOGS.glob("*.log"):
        text = path.read_text()
        (to / path.name).write_text(edited(text, old, new) if path.stem == file else text)
    return to


def test_a_real_replica_set_is_explained() -> None:
    found = explained(LOGS)
    assert found.is_explained and found.hidden_steps == 0
    facts = [(fact.node, fact.term) for fact in found.logs.facts if fact.kind is FactKind.LEADS]
    assert sorted(facts, key=lambda one: one[1]) == [("m0", 1), ("m1", 2), ("m0", 3)]


def test_logs_may_begin_in_the_middle(tmp_path: Path) -> None:
    for path in LOGS.glob("*.log"):
        lines = path.read_text().splitlines(keepends=True)
        first = next(k for k, line in enumerate(lines) if "15:35:4" in line)
        (tmp_path / path.name).write_text("".join(lines[first:]))
    assert explained(tmp_path).is_explained


@pytest.mark.parametrize(
    ("file", "old", "new"),
    [
        ("m2", "dryRun: false, term: 2, candidateIndex: 1", "dryRun: false, term: 2, candidateIndex: 0"),
        ("m2", '"senderAndPrimaryId":1', '"senderAndPrimaryId":2'),
        ("m1", '"term":2,"dryRun":false,"vote":"yes"', '"term":2,"dryRun":false,"vote":"no"'),
        ("m1", 'primary role","attr":{"term":2}', 'primary role","attr":{"term":3}'),
    ],
)
def test_a_false_line_is_found(tmp_path: Path, file: str, old: str, new: str) -> None:
    assert not explained(changed(tmp_path, file, old, new)).is_explained


def test_half_a_line_is_named(tmp_path: Path) -> None:
    logs = LogFiles(
        [str(path) for path in sorted(changed(tmp_path, "m1", '"id":6015300,', '"id":6015').glob("*.log"))]
    ).read()
    assert [Path(line.file).stem for line in logs.unread] == ["m1"]
