"""How many cores this process may use, and the control groups that limit it."""

from __future__ import annotations

import math
import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path, PurePosixPath


def usable_cores(root: Path = Path("/")) -> int:
    """Those that it may run on, within the quotas of its container. root: where ``proc`` and ``sys`` are."""
    allowed = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    return max(1, min([allowed, *map(math.ceil, _quotas(root))]))


def _quotas(root: Path) -> Iterator[float]:
    """Processor time per period. No quota is ``max`` in version 2 of control groups, and -1 in version 1."""
    for group in control_groups("cpu", root):
        for files in (("cpu.max",), ("cpu.cfs_quota_us", "cpu.cfs_period_us")):
            with suppress(OSError, ValueError):
                quota, period = (int(word) for name in files for word in (group / name).read_text().split())
                if quota > 0 and period > 0:
                    yield quota / period


def control_groups(controller: str, root: Path) -> Iterator[Path]:
    """The folders of the groups that this process is in, and of those around them.

    In a container, the outermost one may stand for that of the process.
    """
    with suppress(OSError, ValueError):
        for line in (root / "proc/self/cgroup").read_text().splitlines():
            _, kinds, own = line.split(":", 2)
            if not kinds or controller in kinds.split(","):
                path = PurePosixPath(own.lstrip("/"))
                for name in dict.fromkeys((kinds, kinds and controller)):
                    yield from (root / "sys/fs/cgroup" / name / part for part in (path, *path.parents))
