"""RabbitMQ 4.2 with two quorum queues: the node that leads both is killed, and started again; then the next one is."""

from __future__ import annotations

from pathlib import Path

import pytest

from conclave.base.errors import UsageError
from conclave.loading.find_model import find_model
from conclave.systems.logs.explain import Explanation, explain, parameters_for
from conclave.systems.logs.files import LogFiles
from tests.editing import edited

LOGS = Path(__file__).parents[1] / "rabbitmq"
VOTE = "'%2F_orders',n1@localhost} with last {index, term} {0,0} for term 1 previous"
WIN = "'orders' in vhost '/': candidate -> leader in term: "
NEWS = "detected a new leader {'%2F_orders',n2@localhost} in term 2"


def explained(folder: Path, queue: str = "orders") -> Explanation:
    logs = LogFiles([str(path) for path in sorted(folder.glob("*.log"))], queue).read()
    model = find_model("raft")
    return explain(model(**parameters_for(model, logs, {})), logs)


def changed(to: Path, file: str, old: str, new: str) -> Path:
    for path in LOGS.glob("*.log"):
        text = path.read_text()
        (to / path.name).write_text(edited(text, old, new) if path.stem == file else text)
    return to


@pytest.mark.parametrize("queue", ["orders", "mail"])
def test_each_queue_is_explained(queue: str) -> None:
    """After it has voted for n2, n3 writes that n1 leads in the new term: it names the leader before."""
    found = explained(LOGS, queue)
    assert found.is_explained and not found.doubts
    assert [(one.leader, one.term) for one in found.leads] == [("n1", 1), ("n2", 2), ("n3", 3)]


def test_one_of_several_queues_has_to_be_chosen() -> None:
    with pytest.raises(UsageError, match=r"2 groups .* orders, mail.* --group orders"):
        explained(LOGS, "")
    with pytest.raises(UsageError, match="no group letters; they contain orders, mail"):
        explained(LOGS, "letters")


def test_logs_may_begin_in_the_middle(tmp_path: Path) -> None:
    """Then no line tells whose they are."""
    for path in LOGS.glob("*.log"):
        lines = path.read_text().splitlines(keepends=True)
        (tmp_path / path.name).write_text("".join(line for line in lines if line[11:19] > "18:15:20"))
    found = explained(tmp_path)
    assert found.is_explained and not found.doubts


@pytest.mark.parametrize(
    ("file", "old", "new"),
    [
        ("n2", VOTE, edited(VOTE, "n1@", "n3@")),
        ("n3", VOTE, edited(VOTE, "term 1 ", "term 2 ")),
        ("n3", f"{WIN}3", f"{WIN}2"),
        ("n3", NEWS, edited(NEWS, "n2@", "n3@")),
    ],
)
def test_a_false_line_is_found(tmp_path: Path, file: str, old: str, new: str) -> None:
    assert not explained(changed(tmp_path, file, old, new)).is_explained


def test_a_leader_without_votes(tmp_path: Path) -> None:
    for path in LOGS.glob("*.log"):
        lines = path.read_text().splitlines(keepends=True)
        (tmp_path / path.name).write_text("".join(line for line in lines if VOTE not in line))
    assert not explained(tmp_path).is_explained


def test_half_a_line_is_named(tmp_path: Path) -> None:
    folder = changed(tmp_path, "n2", f"{WIN}2", WIN.removesuffix("der in term: "))
    logs = LogFiles([str(path) for path in sorted(folder.glob("*.log"))], "orders").read()
    assert [Path(line.file).stem for line in logs.unread] == ["n2"]
