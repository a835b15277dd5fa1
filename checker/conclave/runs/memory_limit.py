"""How much memory a search may take: what the user says, or most of what is free."""

from __future__ import annotations

import os
import re
import resource
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from conclave.base.cores import control_groups
from conclave.base.errors import UsageError

_UNITS = {"": 1 << 20, "k": 1 << 10, "m": 1 << 20, "g": 1 << 30, "t": 1 << 40}
_MOST = 1 << 46
"""Bytes: more than that cannot even be reserved."""
_LEAST = 64 << 20
_SHARE = 0.8
"""The part of the free memory that a search takes unless told otherwise."""


def parse_memory(text: str) -> int:
    """Bytes from ``500M``, ``2G``, ``1.5GiB``, or a bare number of mebibytes; raises ``UsageError`` otherwise."""
    match = isinstance(text, str) and re.fullmatch(r"(\d+(?:\.\d+)?)\s*([kmgt]?)(?:i?b)?", text.strip().lower())
    if not match or float(match[1]) <= 0:
        raise UsageError(f"--memory takes a size such as 500M or 2G, not {text}")
    return int(min(float(match[1]) * _UNITS[match[2]], _MOST))


def default_memory() -> int:
    """Bytes: most of what is free now, within the limits of a container and of the process."""
    most = max(_LEAST, int(free_memory() * _SHARE))
    return min(most, searchable_memory() or most)


def more_memory() -> str:
    """What lets a search have more."""
    if searchable_memory() is None:
        return "give more with --memory"
    return "allow more address space (ulimit -v)"


# What is free: in the machine, in the control groups of this process, and within its own limits.

_SEVERAL = 16
"""Address space that a search takes for each byte of its limit: it reserves room for what might be needed."""

_GROUP_FILES = (
    ("memory.max", "memory.current", "inactive_file"),
    ("memory.limit_in_bytes", "memory.usage_in_bytes", "total_inactive_file"),
)
"""Of a control group, version 2 and 1: its limit, what it uses with the groups within, and the cache among that."""


def free_memory(root: Path = Path("/")) -> int:
    """Bytes that are free. root: where ``proc`` and ``sys`` are."""
    return max(0, min([_free_in_machine(root), *_free_in_groups(root)]))


def searchable_memory() -> int | None:
    """The highest limit of a search that the address space of this process has room for; None for any."""
    left = []
    for limit, used in ((resource.RLIMIT_AS, "VmSize"), (resource.RLIMIT_DATA, "VmData")):
        most, _ = resource.getrlimit(limit)
        if most != resource.RLIM_INFINITY:
            left.append(max(0, most - _in_table(Path("/proc/self/status"), used)))
    return min(left) // _SEVERAL if left else None


def _free_in_machine(root: Path) -> int:
    free = _in_table(root / "proc/meminfo", "MemAvailable")
    if free:
        return free
    with suppress(OSError, ValueError, AttributeError):
        return os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") // 2
    return 2 << 30


def _free_in_groups(root: Path) -> Iterator[int]:
    """What is free in each control group that this process is in, and in those around it."""
    for group in control_groups("memory", root):
        for limit, usage, cached in _GROUP_FILES:
            with suppress(OSError, ValueError):  # there is no such group, or no limit
                most = int((group / limit).read_text())
                cache = _in_table(group / "memory.stat", cached, unit=1)  # given up when memory is short
                yield most - max(0, int((group / usage).read_text()) - cache)


def _in_table(path: Path, name: str, unit: int = 1 << 10) -> int:
    """The number behind a name in a file that has one a line; 0 for none."""
    with suppress(OSError, ValueError):
        for line in path.read_text().splitlines():
            if line.replace(":", " ").split()[:1] == [name]:
                return int(line.split()[1]) * unit
    return 0
