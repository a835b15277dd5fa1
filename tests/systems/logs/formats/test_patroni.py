"""Three members of Patroni 4.1, the primary of which is killed and started again."""

from __future__ import annotations

import tarfile
from pathlib import Path

import pytest

from conclave.loading.find_model import find_model
from conclave.systems.logs.event import FactKind
from conclave.systems.logs.explain import Explanation, explain, parameters_for
from conclave.systems.logs.files import LogFiles
from tests.editing import edited

LOGS = Path(__file__).parents[1] / "patroni"


def explained(folder: Path) -> Explanation:
    model, logs = find_model("patroni"), LogFiles([str(path) for path in sorted(folder.glob("*.log"))]).read()
    return explain(model(**parameters_for(model, logs, {})), logs)


def changed(to: Path, file: str, old: str, new: str) -> Path:
    for path in LOGS.glob("*.log"):
        text = path.read_text()
        (to / path.name).write_text(edited(text, old, new) if path.stem == file else text)
    return to


def test_a_real_cluster_is_explained() -> None:
    found = explained(LOGS)
    assert found.is_explained and found.hidden_steps == 0
    assert [fact.node for fact in found.logs.facts if fact.kind is FactKind.LEADS] == ["pg2", "pg3"]


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("following a leader (pg3)", "following a leader (pg1)"),
        (
            "no action. I am (pg1), a secondary, and following a leader (pg3)",
            "promoted self to leader by acquiring session lock",
        ),
    ],
)
def test_a_false_line_is_found(tmp_path: Path, old: str, new: str) -> None:
    assert not explained(changed(tmp_path, "pg1", old, new)).is_explained


def test_a_damaged_line_is_named(tmp_path: Path) -> None:
    logs = LogFiles(
        [str(path) for path in changed(tmp_path, "pg3", "promoted self to leader", "promoted self to").glob("*")]
    ).read()
    assert [Path(line.file).stem for line in logs.unread] == ["pg3"]


def test_a_member_has_the_name_that_its_lines_give(tmp_path: Path) -> None:
    for path in LOGS.glob("*.log"):
        (tmp_path / f"copy-of-{path.name}").write_text(path.read_text())
    assert sorted(explained(tmp_path).logs.nodes) == ["pg1", "pg2", "pg3"]


@pytest.mark.parametrize(
    "reason",
    [
        "demoted self because failed to update leader lock in DCS",
        "demoting self because I do not have the lock and I was a leader",
        "Demoting self because watchdog could not be activated",
        "switchover: demoting myself",
    ],
)
def test_the_reason_for_a_demotion_is_quoted_although_no_election_follows(tmp_path: Path, reason: str) -> None:
    messages = ["no action. I am (db), the leader with the lock", reason, reason]
    lines = [f"2026-01-01 10:00:0{k},000 INFO: {message}\n" for k, message in enumerate(messages)]
    (tmp_path / "patroni.log").write_text("".join(lines))
    assert explained(tmp_path).logs.notes == (f'db says "{reason}" ({tmp_path}/patroni.log:2)',)


def test_a_leader_without_a_log_does_not_miss_itself(tmp_path: Path) -> None:
    with tarfile.open(LOGS.parent / "archives" / "healthy.tar.xz") as archive:
        (name,) = [name for name in archive.getnames() if name.endswith("patroni-3-leader-paused/pg1.log")]
        (tmp_path / "pg1.log").write_bytes(archive.extractfile(name).read())
    last = explained(tmp_path).leads[-1]
    assert (last.vacancy.least, last.is_late, last.why) == (0, True, "")
