"""A watchdog that ends a subprocess with its parent, even if the parent is killed."""

import os
import resource
import sys
import threading
import time
from pathlib import Path

from conclave.base.deadline import POLL_SECONDS


def end_with_parent(parent: int, memory: int | None = None) -> None:
    """Exit soon after the process ``parent`` has ended, or this one has used more than ``memory`` bytes."""
    threading.Thread(target=_watch, args=(parent, memory), daemon=True).start()


def _watch(parent: int, memory: int | None) -> None:
    while os.getppid() == parent and (memory is None or _peak_memory() <= memory):
        time.sleep(POLL_SECONDS)
    os._exit(1)


def _peak_memory() -> int:
    """Return the peak resident set size in bytes."""
    status = Path("/proc/self/status")
    if status.exists():  # on Linux, ru_maxrss includes the parent's memory at the time of the fork
        return next(int(line.split()[1]) << 10 for line in status.open() if line.startswith("VmHWM:"))
    peak = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    return peak if sys.platform == "darwin" else peak << 10  # macOS counts bytes, and the others kilobytes
