"""The default engine beside the plain explorer and the best single engine: ``python -m benchmarks.default``.

It finds its own cases. Each model gets more nodes, without and with a crash, and every configuration for which the
fastest choice takes 2 to 60 seconds is a row. The worst rows come first.
"""

from __future__ import annotations

import argparse
import json
import math
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from benchmarks import page
from benchmarks.process import ROOT, run
from conclave.checking.loading.find_model import shipped_models

MIN_SECONDS = 2
MAX_SECONDS = 60
MAX_SLOWDOWN = 1.3
"""The default may take this many times as long as the plain explorer."""
PLAIN = ("--engine", "explorer", "--no-symmetry")
OTHERS = (("--engine", "explorer"), ("--engine", "por"), ("--engine", "bdd"), ("--engine", "bmc", "--try-proofs"))
DRAFTS = sorted((ROOT / "benchmarks/drafts").glob("[a-z]*.py"))
GUARDED = (("bully", "n=4", "--property", "uniqueness"), ("ring", "n=3", "crashes=1", "restarts=1"))
GUARD_SLACK = 1.3
"""The guard allows this much more, since single runs on a shared machine vary."""


@dataclass(frozen=True)
class Row:
    """Seconds until all properties are decided; infinite if some stay unknown."""

    arguments: Sequence[str]
    default: float
    plain: float
    best: float

    @property
    def excess(self) -> float:
        """The time of the default as a multiple of what the targets allow."""
        return self.default / min(MAX_SLOWDOWN * self.plain, 2 * self.best + 3)


def seconds_to_decide(arguments: Sequence[str], limit: float) -> float:
    command = [sys.executable, "-m", "conclave", "run", *arguments, "--seconds", f"{limit:.1f}", "--json"]
    process = run(command, Path.cwd(), (0, 1, 2))
    if '"properties"' not in process.text:  # the model does not take these parameters, or the engine the model
        return math.inf
    verdicts = json.JSONDecoder().raw_decode(process.text, process.text.index("{\n"))[0]["properties"].values()
    is_decided = all(verdict["cause"] in (None, "horizon", "not needed", "model error") for verdict in verdicts)
    return process.seconds if is_decided else math.inf


def measure(arguments: Sequence[str], others: Sequence[Sequence[str]] = OTHERS) -> Row:
    best = plain = seconds_to_decide([*arguments, *PLAIN], MAX_SECONDS)
    if plain < MIN_SECONDS:
        return Row(arguments, plain, plain, plain)
    for choice in others:
        best = min(best, seconds_to_decide([*arguments, *choice], min(best, MAX_SECONDS)))
    return Row(arguments, best if best == math.inf else seconds_to_decide(arguments, 3 * MAX_SECONDS), plain, best)


def guarded_row(arguments: Sequence[str]) -> Row:
    """Measure up to three times: a slow default is slow each time, and a busy machine is not."""
    row = measure(arguments, others=())
    for _ in range(2):
        row = measure(arguments, others=()) if row.excess > GUARD_SLACK else row
    return row


def rows_of(model: str) -> Iterator[Row]:
    for faults in ((), ("crashes=1",)):
        for n in range(3, 10):
            row = measure([model, f"n={n}", *faults])
            if row.best == math.inf:
                break
            if row.best >= MIN_SECONDS:
                yield row


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("models", nargs="*", help="names or files (default: all shipped models and drafts)")
    parser.add_argument("--guard", action="store_true", help="two fixed rows; fail if the default is too slow")
    args = parser.parse_args()
    if args.guard:
        rows = list(map(guarded_row, GUARDED))
    else:
        rows = [row for model in args.models or [*shipped_models(), *map(str, DRAFTS)] for row in rows_of(model)]
    print(f"{page.machine()}\n\n{page.head('`conclave run`', 'default', 'plain explorer', 'best', 'of the target')}")
    for row in sorted(rows, key=lambda row: -row.excess):
        times = (page.seconds(time) if time < math.inf else "–" for time in (row.default, row.plain, row.best))
        print(page.row(f"`{' '.join(row.arguments)}`", *times, f"{row.excess:.2f}"))
    return int(args.guard and any(row.excess > GUARD_SLACK for row in rows))


if __name__ == "__main__":
    sys.exit(main())
