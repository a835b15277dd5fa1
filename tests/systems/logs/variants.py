"""The logs of a healthy cluster as somebody else might have saved them, or as another healthy cluster would write."""

from __future__ import annotations

import re
from collections.abc import Callable
from datetime import datetime, timedelta
from random import Random

from tests.systems.logs.samples import Lines

CLOCK = re.compile(r"(?<![\d:.])(\d\d):(\d\d):(\d\d)")
TERM = re.compile(
    r'((?:\b|Term|log)(?:term|Term)"?(?:=|: ?| was | )|\b(?:old|new|sender|current)Term":'
    r"|new-epoch |[0-9a-f]{40} (?=\d+$))(\d+)"
)
FOUNDING = re.compile(r'[tT]erm"?:? ?(?:0|-1)\b|index=0|term was 0')


def clocks(log: list[str]) -> list[str]:
    """When each line was written; one without a time belongs to the line before."""
    found = [""]
    for line in log:
        clock = re.search(r"\d\d:\d\d:\d\d(?:[.,]\d+)?", line[:120])
        found.append(clock[0] if clock else found[-1])
    return found[1:]


def window(logs: Lines, random: Random) -> Lines:
    """All logs from one time to another."""
    times = sorted({"", *(time for log in logs.values() for time in clocks(log))})
    since, until = sorted(random.choices(times, k=2))
    until = random.choice([until, times[-1]])
    return {
        name: [line for line, time in zip(log, clocks(log), strict=True) if since <= time <= until]
        for name, log in logs.items()
    }


def ragged(logs: Lines, random: Random) -> Lines:
    """Each log from one of its lines to another."""
    return {name: log[slice(*sorted(random.choices(range(len(log) + 1), k=2)))] for name, log in logs.items()}


def subset(logs: Lines, random: Random) -> Lines:
    """The logs of some members."""
    return {name: logs[name] for name in random.sample(sorted(logs), random.randint(1, max(len(logs) - 1, 1)))}


def skewed(logs: Lines, random: Random, apart: tuple[int, ...] = (0, 1, -2, 5, -30, 3600)) -> Lines:
    """Each member with a clock of its own."""

    def later(line: str, by: int) -> str:
        def moved(clock: re.Match[str]) -> str:
            return f"{datetime.strptime(clock[0], '%H:%M:%S') + timedelta(seconds=by):%H:%M:%S}"

        return CLOCK.sub(moved, line, count=1)

    shifts = {name: random.choice(apart) for name in logs}
    return {name: [later(line, shifts[name]) for line in log] for name, log in logs.items()}


def backward(logs: Lines, random: Random) -> Lines:
    """The newest line first."""
    return {name: log[::-1] for name, log in logs.items()}


def renamed(logs: Lines, random: Random) -> Lines:
    """Each address as a host of its own, all with one port; the files have other names, in another order."""
    hosts: dict[tuple[str, str], str] = {}

    def moved(address: re.Match[str]) -> str:
        host = hosts.setdefault((address[1], address[3]), f"db-{len(hosts)}.example.org")
        return f"{host}{address[2]}7000"

    def on_hosts(line: str) -> str:
        line = re.sub(r'"port":\d+', '"port":7000', line)
        return re.sub(r"(127\.\d+\.\d+\.\d+)([: ])(\d+)", moved, line)

    names = random.sample(range(len(logs)), len(logs))
    return {f"host{k}/server": list(map(on_hosts, log)) for k, log in zip(names, logs.values(), strict=True)}


def later_terms(logs: Lines, random: Random) -> Lines:
    """A window of a cluster that has been through millions of terms."""
    by = random.randint(4_000, 9_000_000)
    founded = max(
        (time for log in logs.values() for line, time in zip(log, clocks(log), strict=True) if FOUNDING.search(line)),
        default="",
    )
    logs = {
        name: [line for line, time in zip(log, clocks(log), strict=True) if time > founded]
        for name, log in logs.items()
    }

    def moved(term: re.Match[str]) -> str:
        return f"{term[1]}{int(term[2]) + by if int(term[2]) else 0}"

    return {name: [TERM.sub(moved, line) for line in log] for name, log in window(logs, random).items()}


VARIANTS: dict[str, Callable[[Lines, Random], Lines]] = {
    one.__name__: one for one in (window, ragged, subset, skewed, backward, renamed, later_terms)
}
