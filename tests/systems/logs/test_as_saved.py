"""Logs are explained as operators have them: wrapped, in one file or in several, from the middle on, and long."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from pathlib import Path

import pytest

from tests.random_cases import large, some
from tests.systems.logs.explained_files import explained_files, explained_lines, lines_of
from tests.systems.logs.long_logs import FORMATS, elections

WRAPS: dict[str, Callable[[str, str], str]] = {
    "journald": lambda name, line: f"Dec 24 14:03:50 host-{name} etcd[12{ord(name[-1])}]: {line}",
    "compose": lambda name, line: f"\x1b[36m{name}-1  |\x1b[0m {line}",
    "docker": lambda name, line: json.dumps({"log": line + "\n", "stream": "stderr", "time": "2026-12-24T14:03:50Z"}),
    "kubectl": lambda name, line: f"[pod/{name}/main] {line}",
}


@pytest.mark.parametrize("system", ["hand_over", "zookeeper"])
@pytest.mark.parametrize("wrap", WRAPS)
def test_wrapped(tmp_path: Path, system: str, wrap: str) -> None:
    lines = {name: [WRAPS[wrap](name, line) for line in log] for name, log in lines_of(system).items()}
    found = explained_lines(system, lines, tmp_path)
    assert found.is_explained and not found.doubts


@pytest.mark.parametrize("system", ["hand_over", "zookeeper"])
def test_all_members_in_one_file(tmp_path: Path, system: str) -> None:
    lines = [WRAPS["compose"](name, line) for name, log in lines_of(system).items() for line in log]
    found = explained_lines(system, {"all": lines}, tmp_path)
    assert found.is_explained and not found.doubts
    assert len(found.names.nodes) == 3


def test_rotated_files(tmp_path: Path) -> None:
    for name, log in lines_of("hand_over").items():
        (tmp_path / f"{name}.log.1").write_text("\n".join(log[:30]) + "\n")
        (tmp_path / f"{name}.log").write_text("\n".join(log[30:]) + "\n")
    found = explained_files("hand_over", sorted(tmp_path.iterdir()))
    assert found.is_explained and not found.doubts
    assert list(found.names.nodes) == ["a", "b", "c"]


@pytest.mark.parametrize("system", ["etcd", large("hand_over"), large("zookeeper")])
def test_from_any_time_on(tmp_path: Path, system: str) -> None:
    """Each log begins where the last one did, as with ``--since``."""
    logs = lines_of(system)

    def time(line: str) -> str:
        found = re.search(r"\d\d:\d\d:\d\d.\d+", line)
        assert found
        return found[0].replace(",", ".")

    times = sorted({time(line) for log in logs.values() for line in log})
    for since in times[:: len(times) // 12]:
        found = explained_lines(system, {n: [x for x in log if time(x) >= since] for n, log in logs.items()}, tmp_path)
        assert found.is_explained or found.doubts, (since, found.stuck)


@pytest.mark.parametrize("system", some([*FORMATS], 3))
def test_work_grows_with_the_length(tmp_path: Path, system: str) -> None:
    tried = []
    for times in (17, 34):
        found = explained_lines(system, elections(system, times), tmp_path)
        assert found.is_explained and not found.doubts and len(found.leads) == times, found.stuck
        tried.append(found.tried)
    assert tried[1] < min(2.5 * tried[0], 34 * 40)
