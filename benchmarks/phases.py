"""Where the time of a check goes: ``python -m benchmarks.phases`` prints each phase of each row beside SPIN.

``python -m benchmarks.phases -- MODEL ARGUMENT ...`` does so for any arguments of ``conclave run``.
"""

import argparse
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from benchmarks import page
from benchmarks.cases import BENCHMARKS
from benchmarks.peers import MODES, Conclave, arguments_of
from benchmarks.process import ROOT, ProcessResult, run

MAIN = "main thread"


class Stretch(NamedTuple):
    """An uninterrupted part of a phase on one thread. ``begin`` and ``end`` are seconds since the command started."""

    thread: str
    phase: str
    begin: float
    end: float
    cpu_time: float


def profile(arguments: Sequence[str]) -> tuple[list[Stretch], ProcessResult]:
    """Run ``conclave run`` with these arguments, and return its phases in the order in which they begin."""
    with tempfile.NamedTemporaryFile("r") as log:
        process = run([sys.executable, "-m", "benchmarks.timed_run", log.name, *arguments], ROOT, allowed=(0, 1))
        started = time.time() - process.seconds
        lines = [line.split("\t") for line in log]

    processes = list(dict.fromkeys(line[0] for line in lines))
    stretches = []
    for process_id, thread, phase, begin, end, cpu_time in lines:
        if process_id != processes[0]:
            thread = f"process {processes.index(process_id)}"
        name = MAIN if thread == "MainThread" else thread
        stretches.append(Stretch(name, phase, float(begin) - started, float(end) - started, float(cpu_time)))
    return sorted(stretches, key=lambda stretch: stretch.begin), process


def print_profile(title: str, arguments: Sequence[str]) -> None:
    stretches, process = profile(arguments)
    threads = list(dict.fromkeys(stretch.thread for stretch in stretches))
    print(f"\n{title}: {page.seconds(process.seconds)}, {page.seconds(process.cpu_time)} of processor time\n")
    print(page.head("phase", "from", "to", f"{MAIN}, by the clock", *threads))

    for phase in dict.fromkeys(stretch.phase for stretch in stretches):
        own = [stretch for stretch in stretches if stretch.phase == phase]
        clock = sum(stretch.end - stretch.begin for stretch in own if stretch.thread == MAIN)
        cpu_times = Counter[str]()
        for stretch in own:
            cpu_times[stretch.thread] += round(1e6 * stretch.cpu_time)
        times = own[0].begin, max(stretch.end for stretch in own), clock, *(cpu_times[name] / 1e6 for name in threads)
        print(page.row(phase, *(f"{seconds:.2f}" if seconds else "" for seconds in times)))

    rest = process.cpu_time - sum(stretch.cpu_time for stretch in stretches)
    print(f"\nPython's start, and other programs, such as the optimizer: {page.seconds(rest)}", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.phases", description=__doc__)
    parser.add_argument("arguments", nargs="*", help="arguments of conclave run (default: each row beside SPIN)")
    parser.add_argument("--only", default="", help="rows whose names contain this")
    parser.add_argument("--column", choices=MODES, default="plain", help="how Conclave checks each row (plain)")
    args = parser.parse_args()

    cases = [case for case in BENCHMARKS if args.column != "plain" or not case.needs_reduction]
    rows = {case.name: arguments_of(case, args.column) for case in cases if args.only in case.name}
    if not rows:
        parser.error(f"--only {args.only}: the models are {'; '.join(case.name for case in cases)}")
    if args.arguments:
        rows = {" ".join(args.arguments): args.arguments}

    Conclave().warm_up()
    print(f"{page.machine()}. Seconds; for each thread, of processor time.")
    for title, arguments in rows.items():
        print_profile(title, arguments)
    return 0


if __name__ == "__main__":
    sys.exit(main())
