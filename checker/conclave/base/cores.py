"""Counts the cores that this process may use, taking cgroup quotas into account."""

import math
import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path, PurePosixPath


def usable_cores(root: Path = Path("/")) -> int:
    """Return the number of cores in the affinity mask, capped by quotas. ``root`` contains ``proc`` and ``sys``."""
    if hasattr(os, "sched_getaffinity"):
        allowed = len(os.sched_getaffinity(0))
    else:
        allowed = os.cpu_count() or 1
    return max(1, min([allowed, *map(math.ceil, _quotas(root))]))


def _quotas(root: Path) -> Iterator[float]:
    """Yield the CPU quotas in cores. "No quota" is ``max`` in cgroup v2 and -1 in v1."""
    for group in control_groups("cpu", root):
        for files in (("cpu.max",), ("cpu.cfs_quota_us", "cpu.cfs_period_us")):
            with suppress(OSError, ValueError):
                quota, period = (int(word) for name in files for word in (group / name).read_text().split())
                if quota > 0 and period > 0:
                    yield quota / period


def control_groups(controller: str, root: Path) -> Iterator[Path]:
    """Yield the directories of this process's cgroups and their ancestors.

    In a container, the outermost directory may represent the process's own group.
    """
    with suppress(OSError, ValueError):
        for line in (root / "proc/self/cgroup").read_text().splitlines():
            _, controllers, group_path = line.split(":", 2)
            # The line of cgroup v2 names no controllers.
            if not controllers or controller in controllers.split(","):
                path = PurePosixPath(group_path.lstrip("/"))
                for name in dict.fromkeys((controllers, controllers and controller)):
                    yield from (root / "sys/fs/cgroup" / name / part for part in (path, *path.parents))
