"""Logs that do not cover the same time: whoever did nothing wrong is not accused, whatever is cut off."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.systems.logs.explained_files import explained_lines, lines_of


@pytest.mark.parametrize(
    ("system", "member", "first", "last"),
    [
        ("consul", "n1", 5, None),
        ("nomad", "n2", 7, None),
        ("rabbitmq", "n3", 10, None),
        ("mongodb", "m0", 15, None),
        ("mongodb", "m1", 15, None),
        ("sentinel", "s2", 1, None),
        ("sentinel", "s2", 9, None),
        ("sentinel", "s2", 23, None),
        ("sentinel", "s3", 21, None),
    ],
)
def test_a_member_whose_log_is_shorter(tmp_path: Path, system: str, member: str, first: int, last: int | None) -> None:
    lines = lines_of(system)
    lines = {name: [line for line in log if "'mail'" not in line] for name, log in lines.items()}  # another group
    lines[member] = lines[member][first:last]
    found = explained_lines(system, lines, tmp_path)
    assert found.is_explained or found.doubts


@pytest.mark.parametrize(("system", "member"), [("sentinel", "s2"), ("patroni", "pg1")])
def test_a_clock_that_is_ahead(tmp_path: Path, system: str, member: str) -> None:
    lines = lines_of(system)
    lines[member] = [re.sub(r"(\d\d):(\d\d):(\d\d)", _one_second_later, line, count=1) for line in lines[member]]
    found = explained_lines(system, lines, tmp_path)
    assert found.is_explained and not found.doubts


def _one_second_later(clock: re.Match[str]) -> str:
    time = sum(int(part) * by for part, by in zip(clock.groups(), (3600, 60, 1), strict=True)) + 1
    return f"{time // 3600:02}:{time // 60 % 60:02}:{time % 60:02}"


def test_the_leader_from_before_the_logs(tmp_path: Path) -> None:
    """The primary says nothing any more, and the others only that they follow it."""
    lines = {name: [line for line in log if line[11:19] > "15:53:33"] for name, log in lines_of("patroni").items()}
    lines["pg2"] = []
    found = explained_lines("patroni", lines, tmp_path)
    assert found.is_explained and found.doubts == ("there is no log of pg2: add it",)
    assert [one.leader for one in found.leads] == ["pg2", "pg3"]


def test_a_member_without_a_log_beside_logs_of_other_programs(tmp_path: Path) -> None:
    lines = lines_of("sentinel")
    lines["redis"] = ["1:M 24 Dec 2026 15:43:25.009 * Ready to accept connections tcp"]
    del lines["s2"]
    found = explained_lines("sentinel", lines, tmp_path)
    assert any("there is no log of" in doubt for doubt in found.doubts)
