"""Keeps Conclave and its nodes on one core while they take turns. Waking another core costs more than most events."""

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress

import psutil


@contextmanager
def on_this_core() -> Iterator[int | None]:
    """Pin this thread and the processes that it starts, and yield the core; None if the system cannot.

    Between two such blocks, the system may move the thread to a core with less work.
    """
    if sys.platform != "linux":
        yield None
        return
    allowed = os.sched_getaffinity(0)
    core = psutil.Process().cpu_num()
    with suppress(OSError):  # a sandbox may forbid it
        os.sched_setaffinity(0, {core})
    try:
        yield core
    finally:
        with suppress(OSError):
            os.sched_setaffinity(0, allowed)


def move_to(core: int, pid: int) -> None:
    """Pin all threads of a process and of its descendants."""
    with suppress(psutil.Error, OSError):  # one has ended
        process = psutil.Process(pid)
        for member in (process, *process.children(recursive=True)):
            for thread in member.threads():
                os.sched_setaffinity(thread.id, {core})
