"""Measures the memory of processes, in bytes. The result is 0 if a process has ended, or the system is not Linux."""

import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path


def resident_bytes(process: int) -> int:
    """Return the resident set size, which is cheap to read but counts a shared page in each process."""
    try:
        pages = Path(f"/proc/{process}/statm").read_text().split()[1]
    except OSError:
        return 0
    return int(pages) * os.sysconf("SC_PAGE_SIZE")


def proportional_bytes(process: int) -> int:
    """Return the proportional set size (PSS), which divides each page among the processes that share it."""
    try:
        kilobytes = Path(f"/proc/{process}/smaps_rollup").read_text().partition("\nPss:")[2].split()[0]
    except (OSError, IndexError):
        return resident_bytes(process)
    return int(kilobytes) << 10


def with_descendants(process: int) -> Iterator[int]:
    yield process
    with suppress(OSError):
        for thread in Path(f"/proc/{process}/task").iterdir():
            for child in (thread / "children").read_text().split():
                yield from with_descendants(int(child))
