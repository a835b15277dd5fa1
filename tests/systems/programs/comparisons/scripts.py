"""The base of the state machines whose rules write a script, which then runs for real and on the virtual machine."""

import json
import re
import subprocess
import sys
from contextlib import contextmanager
from typing import NamedTuple

from conclave.systems.programs import departures
from tests.systems.programs.comparisons.generation import Collecting
from tests.systems.programs.comparisons.virtual import SAMPLES, VirtualMachine

_REAL_RUNS = 3
"""Under load, a short timeout may expire before another thread has run. So a difference has to repeat."""
_EXCUSES = {departures.ONE_ENDING, departures.REMOVED_LINKS}
"""The departures that scripts can meet. A result may differ if the verdict would name one of them."""
_ASSIGNMENT = re.compile(r"(\w+(?:, \w+)*) = ")


class Step(NamedTuple):
    """A line that a thread of a process executes. Without a thread, the process crashes and starts again."""

    process: int
    thread: int | None
    line: str


class Bench:
    """Both kinds of machines."""

    def __init__(self, real, virtual):
        self._real = real
        self.virtual = virtual
        self.last_results = []
        """Those of the last real run."""

    def difference(self, sample, size, is_shared, steps):
        """Return the script up to the first real result that the virtual machine does not allow, if there is one."""
        steps = [*steps, *(Step(me, 0, "None") for me in range(size))]  # these collect what has finished last
        source = _source(sample, steps)
        turns = [step[:2] for step in steps]
        results = None
        for _ in range(_REAL_RUNS):
            print(json.dumps([sample, source, size, turns]), file=self._real.stdin, flush=True)
            before = results
            results = json.loads(self._real.stdout.readline())
            self.last_results = results
            if results != before:
                virtual, assumptions = self.virtual.closest(source, size, is_shared, turns, results)
            if virtual == results or assumptions & _EXCUSES:
                return None

        lines = [_shown(step, size, result) for step, result in zip(steps, results[: len(virtual)], strict=False)]
        return "\n".join([*lines, f"but the virtual machine gives: {virtual[-1]}"])


def _source(sample, steps):
    parts = [f"from {sample} import *", "import stepping"]
    for number, step in enumerate(steps):
        assignment = _ASSIGNMENT.match(step.line)
        body = f"global {assignment[1]}; {step.line}" if assignment else f"return {step.line}"
        parts.append(f"def call_{number}(): {body}")
    parts.append(f"CALLS = [{', '.join(f'call_{number}' for number in range(len(steps)))}]")
    return "\n".join([*parts, "desk = {}", "if __name__ == '__main__': stepping.serve_virtually(CALLS, desk)"])


def _shown(step, size, result):
    process = f"process {step.process}: " if size > 1 else ""
    if step.thread is None:
        return f"{process}crashes"
    thread = f"thread {step.thread}: " if step.thread else ""
    return f"{process}{thread}{step.line}  # {result}".removesuffix("  # None")


@contextmanager
def new_bench(directory):
    command = [sys.executable, "-S", SAMPLES / "for_real.py"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as real:
        yield Bench(real, VirtualMachine(directory))


class Script(Collecting):
    """Its steps are lines of Python.

    sample: the module in ``samples/`` whose names the lines use.
    size: the number of processes.
    is_shared: whether their working directory is the shared one.
    """

    sample = ""
    size = 1
    is_shared = False

    def __init__(self, bench):
        super().__init__()
        self.bench = bench

    def add(self, line, process=0, thread=0):
        """Only thread 0 is waited for, so a call that may wait for long needs another one."""
        self.steps.append(Step(process % self.size, thread, line))

    def crash(self, process):
        self.add("None", process, None)

    def compare(self):
        difference = self.bench.difference(self.sample, self.size, self.is_shared, self.steps)
        assert difference is None, f"\n{difference}"
