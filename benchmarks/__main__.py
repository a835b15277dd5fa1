"""Conclave beside SPIN, Rumur and TLC: ``python -m benchmarks`` prints the first tables of ``README.md``.

Every checker starts from the source of a model and ends with a verdict. They take turns; medians are printed. All must
find the same numbers of states and transitions, except where SPIN's partial-order reduction leaves some out.
"""

from __future__ import annotations

import argparse
import os
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from statistics import median, median_low

from benchmarks import page
from benchmarks.lines import LINES, RECORDED, Line
from benchmarks.peers import PEERS, Checker, Conclave, Measured
from benchmarks.process import Failed

ENOUGH = 10
"""Seconds on one line after which a checker gets no further round: noise matters less in long runs."""

WARM_UP = ("chang-roberts", "n=6", "--exhaustive")
"""A search with temporal properties that is long enough to have the optimized kernels compiled and cached."""

Results = dict[str, Measured]
"""Of one line, by checker; Conclave is the first."""


def main() -> int:
    """Measure the chosen lines; 1 if any counts differ."""
    chosen = _arguments()
    conclaves = [Conclave(threads=chosen.threads)]
    if chosen.beside:
        conclaves.append(Conclave("other Conclave", chosen.beside, chosen.threads))
    checkers: list[Checker] = []
    for one in (*conclaves, *(peer for peer in PEERS if not chosen.peer or peer.name in chosen.peer)):
        if one.missing():
            print(f"{one.name} is left out: {one.missing()} is not installed", file=sys.stderr)
        else:
            checkers.append(one)
    lines = [line for line in LINES if chosen.only in line.name and (not chosen.guard or line.name in RECORDED)]
    try:
        for one in (one for one in conclaves if one in checkers):
            one.ask(WARM_UP)
        print(f"{page.machine()}. {'; '.join(dict.fromkeys(one.version() for one in checkers))}.\n")
        print(page.head("model", *(one.name for one in checkers)), flush=True)
        results = []
        for line in lines:
            results.append(_measure(line, checkers, chosen.repeat))
            print(page.row(line.name, *(_times(one.name, results[-1]) for one in checkers)), flush=True)
    except Failed as failure:
        print(failure, file=sys.stderr)
        return 1
    print("\n" + page.head("model", "states", "transitions", "states, SPIN reduced", "memory, Conclave", "SPIN"))
    for line, found in zip(lines, results, strict=True):
        reduced = page.count(found["SPIN reduced"].states) if "SPIN reduced" in found else "–"
        memory = [page.megabytes(found[name].memory) if name in found else "–" for name in ("Conclave", "SPIN")]
        print(page.row(line.name, page.count(line.states), page.count(line.transitions), reduced, *memory))
    return 1 if chosen.guard and any(map(_is_slow, lines, results)) else 0


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m benchmarks", description="Conclave beside other checkers.")
    parser.add_argument(
        "--repeat", type=int, default=3, help=f"rounds (3); a checker stops after {ENOUGH} s on one model"
    )
    parser.add_argument("--threads", type=int, help="threads of Conclave (default: all cores)")
    parser.add_argument("--only", default="", help="models whose names contain this")
    names = [peer.name for peer in PEERS]
    parser.add_argument("--peer", choices=names, action="append", help="only this peer (may be repeated)")
    parser.add_argument("--beside", metavar="PYTHON", help="also the Conclave that this interpreter has installed")
    parser.add_argument(
        "--guard", action="store_true", help="two models; fail if Conclave is half as fast beside SPIN as recorded"
    )
    chosen = parser.parse_args()
    if chosen.repeat < 1:
        parser.error("--repeat must be at least 1")
    if not any(chosen.only in line.name for line in LINES):
        parser.error(f"--only {chosen.only}: the models are {'; '.join(line.name for line in LINES)}")
    return chosen


def _measure(line: Line, checkers: Sequence[Checker], rounds: int) -> Results:
    runs: dict[str, list[Measured]] = {}
    for _ in range(rounds):
        for one in checkers:
            if sum(run.seconds for run in runs.get(one.name, ())) < ENOUGH:
                with tempfile.TemporaryDirectory() as where:
                    if (found := one.check(line, Path(where))) is not None:
                        runs.setdefault(one.name, []).append(found)
    return {name: _median(own) for name, own in runs.items()}


def _median(runs: Sequence[Measured]) -> Measured:
    seconds, busy = median(run.seconds for run in runs), median(run.busy for run in runs)
    return Measured(runs[0].states, seconds, busy, median_low(run.memory for run in runs))


def _times(name: str, found: Results) -> str:
    """Of Conclave both times; of a peer the time by the clock, and both as multiples of Conclave's."""
    if name not in found:
        return "–"
    own, one = found["Conclave"], found[name]
    if one is own:
        return f"{page.seconds(own.seconds)} ({page.seconds(own.busy)})"
    ratios = page.rounded(one.seconds / own.seconds), page.rounded(one.busy / own.busy)
    return f"{page.seconds(one.seconds)}, {ratios[0]}x ({ratios[1]}x)"


def _is_slow(line: Line, found: Results) -> bool:
    if "SPIN" not in found:
        return False
    if os.getloadavg()[0] > 1.5 * (os.cpu_count() or 1):
        print("the machine is too busy to tell how fast this is", file=sys.stderr)
        return False
    ratio, recorded = found["SPIN"].busy / found["Conclave"].busy, RECORDED[line.name]
    if ratio < recorded / 2:
        print(f"{line.name}: SPIN takes {ratio:.1f} times as long, not {recorded} as recorded", file=sys.stderr)
    return ratio < recorded / 2


if __name__ == "__main__":
    sys.exit(main())
