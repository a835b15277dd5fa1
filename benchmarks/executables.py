"""The examples of executable nodes: ``python -m benchmarks.executables [--seconds S]``.

It measures the time to each verdict, and the speed and memory of random runs. Builds are not timed.
"""

import argparse
import multiprocessing
import os
import time
from collections.abc import Sequence
from multiprocessing.sharedctypes import Synchronized
from unittest.mock import patch

from benchmarks import page
from benchmarks.peers import Conclave
from benchmarks.process import ROOT, Failed
from conclave import check
from conclave.base.process_memory import proportional_bytes, with_descendants
from conclave.systems.executables.pipe import NodeProcess
from conclave.systems.executables.protocol import Reply

_FOLDER = ROOT / "examples" / "executables"
_RESTART = "n=3 crashes=1 restarts=1"

VERDICTS = {
    f"etcd {_RESTART} lazy_vote=true": "violated",
    f"hashicorp {_RESTART} volatile_vote=true": "violated",
    f"liferaft {_RESTART}": "violated",
    "liferaft n=5 duplicates=1": "violated",
    f"etcd {_RESTART} timed=false": "holds",
    f"etcd {_RESTART} room=2": "holds",
    "liferaft n=3 crashes=1 terms=2 room=2": "holds",
}
"""Each configuration with its verdict on uniqueness."""

_SECONDS = 60
_SAMPLE_SECONDS = 0.5


def _model(library: str) -> str:
    return str(_FOLDER / library / f"check_{library}.py")


def _build(library: str) -> None:
    Conclave().invoke([_model(library), "--engine", "simulate", "--runs", "1"])


def print_verdicts() -> None:
    print(page.head("library and parameters", "uniqueness", "time", "processor time"))
    for configuration, expected in VERDICTS.items():
        library, *parameters = configuration.split()
        _build(library)
        report, process = Conclave().invoke([_model(library), *parameters])
        verdict = report["properties"]["uniqueness"]
        if verdict["verdict"] != expected:
            raise Failed(f"{configuration}: uniqueness is {verdict['verdict']}, but should be {expected}")

        outcome = "holds within limits" if verdict.get("bounded_by") else expected
        extent = f"{len(verdict['trace'])} steps" if verdict["trace"] else f"{page.count(report['states'])} states"
        costs = page.seconds(process.seconds), page.seconds(process.cpu_time)
        print(page.row(f"`{configuration}`", f"{outcome}, {extent}", *costs), flush=True)


def _take_runs(seconds: float, events: Synchronized[int]) -> None:
    """Take random runs of HashiCorp's Raft, and count the events that the nodes answer."""
    exchange = NodeProcess.exchange

    def counting(process: NodeProcess, lines: Sequence[bytes]) -> list[Reply]:
        replies = exchange(process, lines)
        with events.get_lock():
            events.value += len(replies)
        return replies

    with patch.object(NodeProcess, "exchange", counting):
        result = check(_model("hashicorp"), seconds=seconds, n=3, crashes=1, restarts=1, latency=30)
    if problems := [verdict for verdict in result.verdicts if verdict.trace]:
        raise Failed(f"the runs should find nothing, but: {problems[0].reason}")


def print_random_runs(seconds: float = _SECONDS) -> None:
    """Print the rate of events, and the peak of the memory of Conclave and all nodes together."""
    _build("hashicorp")
    context = multiprocessing.get_context("fork")
    events = context.Value("q", 0)
    runs = context.Process(target=_take_runs, args=(seconds, events))
    started = time.perf_counter()
    runs.start()
    peak = 0
    while runs.is_alive():
        peak = max(peak, sum(map(proportional_bytes, with_descendants(os.getpid()))))
        runs.join(_SAMPLE_SECONDS)
    elapsed = time.perf_counter() - started
    if runs.exitcode:
        raise Failed(f"the random runs ended with status {runs.exitcode}")

    print(page.head("library and parameters", "time", "events a second", "peak memory"))
    total = events.get_obj().value  # a worker that was killed at the time limit may hold the lock forever
    rate = page.count(round(round(total / elapsed, -2)))
    print(page.row(f"`hashicorp {_RESTART} latency=30`", page.seconds(elapsed), rate, page.megabytes(peak)))


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.executables", description=__doc__)
    parser.add_argument("--seconds", type=float, default=_SECONDS, help="of the random runs (default: %(default)s)")
    seconds = parser.parse_args().seconds
    print_verdicts()
    print(flush=True)
    print_random_runs(seconds)


if __name__ == "__main__":
    main()
