"""Time the explorer and Z3 on every mutant: ``python -m benchmarks.mutants [--only TEXT] [--engines E]``.

Times are processor times from model to verdict. All engines promise a shortest counterexample, so the lengths must
agree. For lassos only the verdicts are compared, since the engines minimize them in different ways.
"""

import argparse
import os
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from conclave.base.deadline import Deadline
from conclave.checking.run_engine import run_engine
from conclave.engines.smt.effort import BOUNDED, METHODS
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Verdict
from tests.models.caught import CAUGHT, Catch

MEMORY = 4 << 30


@dataclass(frozen=True)
class TimedVerdict:
    """An engine's verdict and its processor time."""

    verdict: Verdict
    seconds: float

    @property
    def is_known(self) -> bool:
        return self.verdict.outcome is not Outcome.UNKNOWN

    @property
    def length(self) -> int | None:
        """The length of the counterexample, if there is one."""
        return None if self.verdict.trace is None else len(self.verdict.trace)

    def __str__(self) -> str:
        steps = "" if self.length is None else f", {self.length} steps"
        reason = "" if self.is_known else f"   {self.verdict.reason}"
        return f"{f'{self.verdict.outcome.value}{steps}':22}{self.seconds:6.1f} s{reason}"


def main() -> int:
    """Run the benchmark. Return 1 if two engines disagree on a verdict or on the length of a counterexample."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.mutants", description="Seeded mistakes, by engine.")
    parser.add_argument("--only", default="", help="mutants whose names or families contain this")
    parser.add_argument("--engines", default=BOUNDED, help=f"of {', '.join(METHODS)}, with commas ({BOUNDED})")
    parser.add_argument("--seconds", type=float, default=150, help="time for each of them on each mutant (150)")
    args = parser.parse_args()
    engines = args.engines.split(",")
    if not set(engines) <= set(METHODS):
        parser.error(f"--engines {args.engines}: there are {', '.join(METHODS)}")
    print(f"machine load: {os.getloadavg()[0]:.1f} on {os.cpu_count()} cores", flush=True)
    all_agree = True
    total = 0
    explorer_time = 0.0
    decided = dict.fromkeys(engines, 0)
    cpu_time = dict.fromkeys(engines, 0.0)
    for family, catches in CAUGHT.items():
        for catch in catches:
            if args.only not in f"{family} {catch.name}":
                continue
            total += 1
            explored = _timed(partial(_check_explicit, catch))
            explorer_time += explored.seconds
            print(f"{family:15}{catch.name:26}{catch.violates:17}{'explorer':10}{explored}", flush=True)
            for engine in engines:
                result = _timed(partial(_check_symbolic, catch, engine, args.seconds))
                agree = _agree(explored, result)
                print(f"{'':58}{engine:10}{result}{'' if agree else '   THEY DIFFER'}", flush=True)
                all_agree &= agree
                decided[engine] += result.is_known
                cpu_time[engine] += result.seconds
    print(f"explorer: {explorer_time:.0f} s in all")
    for engine in engines:
        print(f"{engine}: {decided[engine]} of {total} found, {cpu_time[engine]:.0f} s in all")
    return 0 if all_agree else 1


def _timed(check: Callable[[], Verdict]) -> TimedVerdict:
    started = time.process_time()
    return TimedVerdict(check(), time.process_time() - started)


def _check_explicit(catch: Catch) -> Verdict:
    names = [] if catch.violates == NO_MODEL_ERROR.name else [catch.violates]
    return run_engine(Request(catch.model(), catch.name, tuple(names), MEMORY)).verdict(catch.violates)


def _check_symbolic(catch: Catch, engine: str, seconds: float) -> Verdict:
    # A model error is reported under whichever property is checked.
    names = ["uniqueness" if catch.violates == NO_MODEL_ERROR.name else catch.violates]
    options = {"depth": 100}
    result = run_engine(
        Request(catch.model(), catch.name, tuple(names), deadline=Deadline(seconds), options=options), engine
    )
    if not result.verdicts:  # only bounded model checking handles temporal properties
        return Verdict(names[0], Outcome.UNKNOWN, "", engine, reason="not decided by this engine")
    return result.verdict(names[0])


def _agree(explored: TimedVerdict, bounded: TimedVerdict) -> bool:
    if not bounded.is_known or not explored.is_known:
        return True
    if explored.verdict.outcome is not bounded.verdict.outcome:
        return False
    are_finite = all(
        result.verdict.trace is not None and result.verdict.trace.loop_start is None for result in (explored, bounded)
    )
    return not are_finite or explored.length == bounded.length


if __name__ == "__main__":
    sys.exit(main())
