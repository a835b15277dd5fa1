"""``--count-messages`` as a student and a lecturer use it. The expected counts are the textbooks' formulas."""

import json
from pathlib import Path
from typing import Any

import pytest

from conclave import Election, Map, Network, Range, check, receive, rule, when, within
from conclave.checking.quantitative.textbook_count import with_textbook_count
from conclave.command.main import main
from conclave.language.model import Model
from conclave.models.bully import Beginning, Bully
from conclave.models.bully_timed import BullyTimed
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.randomized import Randomized
from conclave.models.ring import Ring
from conclave.semantics.results.verdict import Run

Capture = pytest.CaptureFixture[str]


def output(line: str, capsys: Capture, status: int = 0) -> str:
    assert main(["run", *line.split(), "--count-messages"]) == status
    return capsys.readouterr().out


def rows(text: str) -> list[str]:
    return [" ".join(line.split()) for line in text.splitlines()]


def textbook(model: Model) -> tuple[int | None, int | None] | None:
    count = with_textbook_count(Run(model, "model", {}, ())).textbook
    return None if count is None else (count.fewest.value, count.most.value)


@pytest.mark.parametrize("order", ["fifo", "any"])
@pytest.mark.parametrize("announcement", [False, True])
def test_chang_and_roberts_with_every_initiator(announcement: bool, order: str) -> None:
    n = 4
    result = check("chang-roberts", n=n, announcement=announcement, order=order, options={"count_messages": True})
    assert result.textbook is not None
    assert result.textbook.fewest.value == 2 * n - 1 + n * announcement
    assert result.textbook.most.value == n * (n + 1) // 2 + n * announcement


def test_one_initiator_behind_the_largest_takes_3n_minus_1() -> None:
    assert textbook(ChangRoberts(identities=(1, 2, 3, 4, 5), initiators=(1,), announcement=True)) == (14, 14)


@pytest.mark.parametrize(("n", "initiator"), [(3, 0), (6, 0), (8, 4), (8, 0), (8, 6)])
def test_bully_after_the_crash_of_the_leader(n: int, initiator: int) -> None:
    above = n - 1 - initiator
    elections, answers, coordinators = above * (above + 1) // 2, above * (above - 1) // 2, n - 2
    count = elections + answers + coordinators
    assert textbook(Bully(n=n, beginning=Beginning.FAILED_LEADER, initiators=(initiator,))) == (count, count)


def test_each_initiator_of_a_ring_takes_two_rounds() -> None:
    assert textbook(Ring(n=8, beginning=Beginning.FAILED_LEADER, initiators=(2, 5))) == (2 * 2 * 7, 2 * 2 * 7)


class Rally(Election):
    """Two nodes return a ball forever."""

    has_served = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Range(1), capacity=2)

    @rule(i=Election.Node)
    def serve(self, i: int) -> None:
        when(i == 0 and not self.has_served[i])
        self.has_served[i] = True
        self.net.send(0, 1, 0)

    @receive(net)
    def on_ball(self, i: int, sender: int, ball: int) -> None:
        self.reply(i, sender)

    def reply(self, i: int, sender: int) -> None:
        self.net.send(i, sender, 0)

    def is_leader(self, i: int) -> bool:
        return False


class BoundedRally(Rally):
    def reply(self, i: int, sender: int) -> None:
        within(not self.has_served[i])
        super().reply(i, sender)


@pytest.mark.parametrize("model", [Rally, BoundedRally, Randomized, BullyTimed])
def test_there_is_no_textbook_count_unless_the_schedule_ends_the_run(model: type[Model]) -> None:
    assert textbook(model(n=2)) is None


def test_the_student_gets_a_few_lines(capsys: Capture) -> None:
    exercise = "bully identities=1,2,3,4,5,6,7,8 beginning=failed_leader initiators=5"
    lines = rows(output(exercise, capsys))
    assert len(lines) < 20
    assert any(line.startswith("textbook 15 the whole run, if all initiators start first") for line in lines)
    assert not any("counts the nodes from 0" in line for line in lines)


def test_the_runs_are_one_flag_away(capsys: Capture) -> None:
    exercise = "bully n=3 beginning=failed_leader initiators=0"
    assert "initiators= counts the nodes from 0 to 2" in (brief := output(exercise, capsys))
    assert "notice(i=0)" not in brief
    assert "notice(i=0)" in output(f"{exercise} --all", capsys).partition("textbook's minimum: 5")[2]


def test_the_largest_identity_wins_in_bully() -> None:
    options = {"count_messages": True}
    result = check("bully", identities=(5, 9, 7), beginning="failed_leader", initiators=(5,), options=options)
    assert result.holds and result.textbook is not None and result.textbook.most.trace is not None
    assert [step.actor for step in result.textbook.most.trace if step.rule.name == "no_answer"] == [2]


def test_a_range_is_one_table(capsys: Capture, tmp_path: Path) -> None:
    lines = rows(output(f"chang-roberts n=3..4 --report {tmp_path / 'table.html'}", capsys))
    for n in (3, 4):
        most = n * (n + 1) // 2
        assert f"✓ n={n} {2 * n - 1} to {most} {n} to {most}" in lines
    assert "7 to 10" in (tmp_path / "table.html").read_text()


def test_the_mean_where_chance_decides(capsys: Capture) -> None:
    """A round has n (n - 1) messages, and exactly one of n coins shows heads with probability n / 2 ** n."""
    cells: list[dict[str, Any]] = json.loads(output("randomized n=2..3 --json", capsys, status=1))
    assert [cell["mean_messages"]["most"] for cell in cells] == [str((n - 1) * 2**n) for n in (2, 3)]
    assert [cell["bounds"]["all messages"]["fewest"]["value"] for cell in cells] == [2, 6]


def test_a_row_that_is_too_large_costs_no_other(capsys: Capture) -> None:
    lines = rows(output("ring n=2..7:5 --memory 16M --threads 1", capsys, status=1))
    assert any(line.startswith("✓ n=2 8 4 to 8") for line in lines)
    assert f"? n=7 {2 * 7 * 7} ? ?" in lines
    assert "with fewer runs: conclave run ring n=2..7:5 initiators=1 --count-messages" in lines


def test_the_picture_counts_the_whole_election(capsys: Capture, tmp_path: Path) -> None:
    output(f"ring n=8 beginning=failed_leader initiators=2,5 --picture {tmp_path / 'ring.svg'}", capsys)
    assert "the textbook run, with 28 messages" in (tmp_path / "ring.svg").read_text()


def test_an_election_without_followers_is_counted(tmp_path: Path, capsys: Capture) -> None:
    (tmp_path / "greetings.py").write_text("""
from conclave import Election, Map, Network, receive, rule, when

class Greetings(Election):
    has_greeted = Map(Election.Node, bool)
    net = Network(Election.Node, carries=bool)

    @rule(i=Election.Node)
    def greet(self, i):
        when(not self.has_greeted[i])
        self.has_greeted[i] = True
        self.net.send(i, 1 - i, True)

    @receive(net)
    def answer(self, i, sender, message):
        if message:
            self.net.send(i, sender, False)

    def is_leader(self, i):
        return i == 0
""")
    printed = rows(output(f"{tmp_path / 'greetings.py'} n=2 --property uniqueness", capsys))
    assert any(row.startswith("any order 4 ") for row in printed)
