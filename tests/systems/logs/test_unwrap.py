"""The message, the time and the origin of a line are found, whatever wraps it."""

from __future__ import annotations

import json
from datetime import UTC, datetime

import pytest

from conclave.systems.logs.unwrap import unwrap

ZAP = '{"level":"info","ts":"2026-12-24T11:28:08.340Z","msg":"a became leader"}'
PLAIN = "2026-12-24 11:28:08.340000 I | raft: a became leader"
TIME = datetime(2026, 12, 24, 11, 28, 8, 340_000, UTC).timestamp()


@pytest.mark.parametrize(
    ("before", "origin"),
    [
        ("", ""),
        ("Dec 24 11:28:09 master-1 etcd[1224]: ", "master-1 etcd"),
        ("<30>1 2026-12-24T11:28:09.1Z h1 etcd 12 - - ", "<30>1"),
        ("etcd-1  | ", "etcd-1"),
        ("etcd-1  | 2026-12-24T11:28:09.123456789Z ", "etcd-1"),
        ("[pod/etcd-0/etcd] ", "pod/etcd-0/etcd"),
        ("2026-12-24T11:28:09.123456789Z stderr F ", ""),
    ],
)
@pytest.mark.parametrize("line", [ZAP, PLAIN])
def test_line_prefixes(before: str, origin: str, line: str) -> None:
    found = unwrap("a.log", 1, before + line)
    assert found.message.endswith("a became leader")
    assert (found.time, found.clock[:12], found.origin) == (TIME, "11:28:08.340", origin)
    assert not found.is_malformed


@pytest.mark.parametrize(
    "around",
    [
        lambda line: json.dumps({"log": line + "\n", "stream": "stderr", "time": "2026-12-24T11:28:09Z"}),
        lambda line: json.dumps({"MESSAGE": line, "__REALTIME_TIMESTAMP": "1798111689340000"}),
        lambda line: f"{line}   <--- here",
    ],
)
@pytest.mark.parametrize("line", [ZAP, PLAIN])
def test_json_wrappers(around: object, line: str) -> None:
    found = unwrap("a.log", 1, around(line))
    assert "a became leader" in found.message
    assert found.time == TIME


@pytest.mark.parametrize(
    ("text", "clock"),
    [
        ("12345:X 24 Dec 2026 11:28:08.340 # +vote-for-leader", "11:28:08.340"),
        ("2026/12/24 11:28:08 INFO: x", "11:28:08"),
        ("2026-12-24 11:28:08,340 [myid:1] - INFO", "11:28:08.340"),
        ("I1224 11:28:08.340123       1 x.go:1] x", "11:28:08.340123"),
        ("11:28:08.340 x", "11:28:08.340"),
        ('{"t":{"$date":"2026-12-24T11:28:08.340+00:00"},"msg":"x"}', "11:28:08.340"),
        ('{"ts":1798111688.34,"msg":"x"}', "11:28:08.340"),
        ("no time at all", ""),
        ("2026-13-45 11:28:08 no such day", "11:28:08"),
    ],
)
def test_times(text: str, clock: str) -> None:
    assert unwrap("a.log", 1, text).clock == clock


def test_a_zone_counts() -> None:
    there = unwrap("a.log", 1, "2026-12-24T04:28:08.340-0700 x")
    assert there.time == TIME


def test_half_a_line_is_broken() -> None:
    assert unwrap("a.log", 1, ZAP[:-20]).is_malformed
    assert not unwrap("a.log", 1, 'x.go:1\tjoined\t{"id": "a"}').is_malformed
