"""Workers whose parent is killed."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from pathlib import Path

import pytest

PARENT = """
import os, time
from conclave.suites.check_suites import process_pool as processes_for
with processes_for(2) as pool:
    tasks = [pool.submit(time.sleep, 100) for _ in range(2)]
    print(*pool._processes, flush=True)
    time.sleep(100)
"""


def is_there(process: int) -> bool:
    try:
        os.kill(process, 0)
    except ProcessLookupError:
        return False
    with open(f"/proc/{process}/stat") as status:  # nobody may have asked for its end yet
        return status.read().rpartition(")")[2].split()[0] != "Z"


@pytest.mark.skipif(not Path("/proc/self/stat").exists(), reason="needs /proc")
def test_workers_end_with_the_process_that_started_them() -> None:
    with subprocess.Popen([sys.executable, "-c", PARENT], stdout=subprocess.PIPE, text=True) as parent:
        assert parent.stdout is not None
        workers = [int(word) for word in parent.stdout.readline().split()]
        assert len(workers) == 2 and all(map(is_there, workers))
        parent.kill()
    until = time.monotonic() + 60
    while any(map(is_there, workers)) and time.monotonic() < until:
        time.sleep(0.1)
    assert not any(map(is_there, workers))


def test_a_process_ends_that_takes_too_much_memory() -> None:
    code = """if True:
        import os, time
        from conclave.base.parent import end_with_parent
        end_with_parent(os.getppid(), 1)
        time.sleep(100)
    """
    assert subprocess.run([sys.executable, "-c", code], timeout=60).returncode == 1


def test_the_parents_memory_does_not_count() -> None:
    code = """if True:
        import subprocess, sys
        much = bytearray(b"x") * (300 << 20)
        child = "import os, time; from conclave.base.parent import end_with_parent; "
        child += "end_with_parent(os.getppid(), 200 << 20); time.sleep(1)"
        sys.exit(subprocess.run([sys.executable, "-c", child]).returncode)
    """
    assert subprocess.run([sys.executable, "-c", code], timeout=60).returncode == 0
