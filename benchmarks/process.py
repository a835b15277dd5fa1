"""Run a program and measure its time and peak memory."""

import os
import subprocess
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).parent.parent


@dataclass(frozen=True)
class ProcessResult:
    """The output and cost of a finished program.

    text: standard output and standard error, merged.
    cpu_time: processor seconds of all threads and children.
    memory: peak bytes of the program or one of its children.
    """

    text: str
    seconds: float
    cpu_time: float
    memory: int


PAUSE_SECONDS = 0.2
"""Pause before each program, so that the system can reclaim the memory of the previous one."""


class Failed(SystemExit):
    """A program failed or gave an unexpected result. Any benchmark then prints the message, and ends with status 1."""


def run(command: Sequence[str], directory: Path, allowed: Sequence[int] = (0,)) -> ProcessResult:
    """Run a program in a directory. Raise ``Failed`` if its exit status is not in ``allowed``.

    ``PYTHONDONTWRITEBYTECODE`` is unset, so that Python caches bytecode as it does by default.
    """
    environment = {name: value for name, value in os.environ.items() if name != "PYTHONDONTWRITEBYTECODE"}
    time.sleep(PAUSE_SECONDS)
    with tempfile.TemporaryFile() as output:
        started = time.perf_counter()
        process = subprocess.Popen(
            command, cwd=directory, env=environment, stdout=output, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL
        )
        _, status, usage = os.wait4(process.pid, 0)
        seconds = time.perf_counter() - started
        process.returncode = os.waitstatus_to_exitcode(status)
        output.seek(0)
        text = output.read().decode(errors="replace")
    if process.returncode not in allowed:
        raise Failed(f"{' '.join(command)} ended with status {process.returncode}:\n{text[-2000:]}")
    return ProcessResult(text, seconds, usage.ru_utime + usage.ru_stime, usage.ru_maxrss << 10)
