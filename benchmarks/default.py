"""The default engine beside the best single engine: ``python -m benchmarks.default``.

The recordings say which engine is best for each question. The worst rows come first.
"""

import argparse
import json
import math
import sys
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from benchmarks import page
from benchmarks.process import run
from benchmarks.questions import HELD_OUT, arguments_of
from benchmarks.recording import Recording, load
from conclave.semantics.results.engine_names import EXPLORER

MAX_SECONDS = 90
MAX_SLOWDOWN = 1.3
"""If the explorer is the best engine, the default may take this many times as long."""
GUARDED = ("bully n=4 --property uniqueness", "ring n=3 crashes=1 restarts=1")


@dataclass(frozen=True)
class Row:
    """Seconds until all properties are decided; infinite if some stay unknown."""

    question: str
    default: float
    best: float
    engine: str

    @property
    def excess(self) -> float:
        """The time of the default as a multiple of its target."""
        if self.engine == EXPLORER:
            return self.default / (MAX_SLOWDOWN * self.best)
        return self.default / (2 * self.best + 2)


def seconds_to_decide(arguments: Sequence[str]) -> float:
    command = [sys.executable, "-m", "conclave", "run", *arguments, "--seconds", str(MAX_SECONDS), "--json"]
    process = run(command, Path.cwd(), (0, 1))
    verdicts = json.JSONDecoder().raw_decode(process.text, process.text.index("{\n"))[0]["properties"]
    if "--property" in arguments:
        verdicts.pop("no model error", None)
    is_decided = all(verdict["cause"] in (None, "horizon") for verdict in verdicts.values())
    return process.seconds if is_decided else math.inf


def winner(recordings: Mapping[str, Recording]) -> str | None:
    requested = {*recordings[EXPLORER].decidable}
    seconds = {
        name: max(recording.decided[prop] for prop in requested)
        for name, recording in recordings.items()
        if requested <= recording.decided.keys()
    }
    return min(seconds, key=seconds.__getitem__, default=None)


def measure(question: str, engine: str) -> Row:
    arguments = arguments_of(question)
    return Row(question, seconds_to_decide(arguments), seconds_to_decide([*arguments, "--engine", engine]), engine)


def print_rows(rows: Iterable[Row]) -> None:
    """Print those rows that a single engine decides."""
    decided = sorted((row for row in rows if row.best < math.inf), key=lambda row: -row.excess)
    print(page.head("`conclave run`", "default", "best engine", "of the target"))
    for row in decided:
        default = page.seconds(row.default) if row.default < math.inf else "–"
        print(page.row(f"`{row.question}`", default, f"`{row.engine}`, {page.seconds(row.best)}", f"{row.excess:.2f}"))
    print(f"\n{sum(row.excess <= 1 for row in decided)} of {len(decided)} rows meet their target")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("words", nargs="*", help="only the questions with one of these words, such as bully")
    parser.add_argument("--held-out", action="store_true", help="the quarter of the questions that is not for tuning")
    parser.add_argument("--guard", action="store_true", help="two fixed rows; fail if the default is too slow")
    args = parser.parse_args()

    best = {question: engine for question, recordings in load() if (engine := winner(recordings))}
    questions = [question for question in best if any(word in question for word in args.words or [""])]
    if args.guard or args.held_out:
        questions = [question for question in questions if question in (GUARDED if args.guard else HELD_OUT)]

    rows = [measure(question, best[question]) for question in questions]
    print(f"{page.machine()}\n")
    print_rows(rows)
    return int(args.guard and any(row.excess > 1 for row in rows))


if __name__ == "__main__":
    sys.exit(main())
