"""The speed of live runs, and the share of the programs in their time: ``python -m benchmarks.live``.

A program's own time is that of its threads, with their calls of the virtual machine, and a server's is that of its
handlers. The clock starts when the libraries are imported.
"""

import argparse
import time
from collections.abc import Callable, Iterator
from itertools import islice
from typing import Any
from unittest.mock import patch

from benchmarks import page
from conclave.language.parameter_text import instantiate, parse_parameters
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.systems.actors.sandbox import without_collector
from conclave.systems.programs.live.binding import LiveSystem, live_behavior
from conclave.systems.programs.live.simulation import LONG_RUN, LiveSimulation
from conclave.systems.programs.machine.scheduler import Machine
from conclave.systems.programs.runtime.server_process import ServerProcess

CONFIGURATIONS = (
    "examples/redis_lock.py n=2 crashes=1 restarts=1",
    "examples/redlock_quorum.py n=2 crashes=1",
    "benchmarks/tokens/with_conclave.py:Client n=2 crashes=1",
)
_WARM_UP_RUNS = 3
_STEPS = 15_000


class Stopwatch:
    def __init__(self) -> None:
        self.seconds = 0.0

    def timing(self, function: Callable[..., None]) -> Callable[..., None]:
        def timed(*arguments: Any) -> None:
            started = time.perf_counter()
            function(*arguments)
            self.seconds += time.perf_counter() - started

        return timed


def _take_steps(simulation: LiveSimulation, runs: Iterator[object]) -> None:
    end = simulation.tally.steps + _STEPS
    while simulation.tally.steps < end:
        next(runs)


def measure(configuration: str) -> list[str]:
    name, *parameters = configuration.split()
    cls = find_model(name)
    model = instantiate(cls, parse_parameters(cls, parameters))
    assert isinstance(model, LiveSystem)
    live_behavior(model).separate_libraries()
    simulation = LiveSimulation(model, Request(model).selection.states, 0, LONG_RUN)
    runs = (finding for finding in simulation.findings() if finding is None)
    list(islice(runs, _WARM_UP_RUNS))

    own = Stopwatch()
    before = simulation.tally
    started = time.perf_counter()
    with (
        patch.object(Machine, "run", own.timing(Machine.run)),
        patch.object(ServerProcess, "deliver", own.timing(ServerProcess.deliver)),
        patch.object(ServerProcess, "expire", own.timing(ServerProcess.expire)),
    ):
        _take_steps(simulation, runs)
    seconds = time.perf_counter() - started

    counts = simulation.tally.steps - before.steps, simulation.tally.runs - before.runs
    return [*(f"{count / seconds:.0f}" for count in counts), f"{100 * own.seconds / seconds:.0f} %"]


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.live", description=__doc__)
    parser.add_argument("configurations", nargs="*", default=CONFIGURATIONS, help='such as "node.py n=2 pauses=1"')
    configurations = parser.parse_args().configurations

    print(page.head("program", "steps a second", "runs a second", "own time"))
    for configuration in configurations:
        with without_collector():
            print(page.row(f"`{configuration}`", *measure(configuration)), flush=True)


if __name__ == "__main__":
    main()
