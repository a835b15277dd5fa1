"""Lets checkers take turns on one benchmark, so that a drift of the machine's speed affects all alike."""

import tempfile
from collections.abc import Sequence
from pathlib import Path
from statistics import median, median_low

from benchmarks.cases import Benchmark
from benchmarks.peers import Checker, Measurement

TIME_BUDGET_SECONDS = 6
"""Total time on one benchmark after which a checker is not repeated: noise matters less in long measurements."""

Results = dict[str, Measurement]
"""The measurements of one benchmark, by checker name."""


def measure(case: Benchmark, checkers: Sequence[Checker], rounds: int) -> Results:
    """Return the medians of each checker that can check the benchmark."""
    samples: dict[str, list[Measurement]] = {}
    for _ in range(rounds):
        for checker in (checker for checker in checkers if checker.reduces or not case.needs_reduction):
            if sum(sample.seconds for sample in samples.get(checker.name, ())) < TIME_BUDGET_SECONDS:
                with tempfile.TemporaryDirectory() as directory:
                    if (measured := checker.check(case, Path(directory))) is not None:
                        samples.setdefault(checker.name, []).append(measured)
    return {name: _median(values) for name, values in samples.items()}


def _median(samples: Sequence[Measurement]) -> Measurement:
    seconds = median(sample.seconds for sample in samples)
    cpu_time = median(sample.cpu_time for sample in samples)
    return Measurement(samples[0].states, seconds, cpu_time, median_low(sample.memory for sample in samples))
