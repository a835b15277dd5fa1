"""Three sentinels of Redis 7.0: the primary is killed, then a sentinel, and an operator asks for a failover."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from conclave.loading.find_model import find_model
from conclave.systems.logs.event import FactKind
from conclave.systems.logs.explain import Explanation, explain, parameters_for
from conclave.systems.logs.files import LogFiles

LOGS = Path(__file__).parents[1] / "sentinel"


def explained(folder: Path) -> Explanation:
    model, logs = find_model("sentinel"), LogFiles([str(path) for path in sorted(folder.glob("*.log"))]).read()
    return explain(model(**parameters_for(model, logs, {})), logs)


def test_real_sentinels_are_explained() -> None:
    found = explained(LOGS)
    assert found.is_explained and found.hidden_steps == 0
    elected = [(fact.node, fact.term) for fact in found.logs.facts if fact.kind is FactKind.LEADS]
    assert sorted(elected, key=lambda one: one[1]) == [("s2", 1), ("s3", 2)]


@pytest.mark.parametrize(
    ("file", "old", "new"),
    [
        ("s1", r"(vote-for-leader) \w+ 1", r"\1 " + 40 * "a" + " 1"),
        ("s2", r"(vote-for-leader \w+) 1", r"\1 3"),
        ("s3", r"(switch-master \S+ \S+ \S+ \S+) \d+", r"\1 32101"),
        ("s2", r"(new-epoch) 1", r"\1 2"),
    ],
)
def test_a_false_line_is_found(tmp_path: Path, file: str, old: str, new: str) -> None:
    for path in LOGS.glob("*.log"):
        text = path.read_text()
        changed = re.sub(old, new, text, count=1)
        assert changed != text or path.stem != file
        (tmp_path / path.name).write_text(changed if path.stem == file else text)
    found = explained(tmp_path)
    assert not found.is_explained or found.logs.missing  # a member that nobody has
