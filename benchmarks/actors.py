"""Elections as actors beside the shipped models, with equal counts: ``python -m benchmarks.actors``."""

from __future__ import annotations

import argparse
import json
import sys
from pathlib import Path
from statistics import median

from benchmarks.process import run

TOP = Path(__file__).parent.parent
FALLING = "identities=" + ",".join(map(str, range(11, 0, -1)))
LINES = [
    ("Bully", ["bully"], ["n=4"]),
    ("Ring", ["ring"], ["n=3", "crashes=1", "restarts=1"]),
    ("ChangRoberts", ["chang-roberts", FALLING], ["n=11"]),
]
"""The class in ``examples/classics.py``, the model that does the same, and the parameters of both."""


def main() -> int:
    """Measure each line; 1 if any counts differ."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.actors", description=__doc__)
    parser.add_argument("--repeat", type=int, default=3, help="rounds; medians are printed (3)")
    parser.add_argument("--only", default="", help="lines whose names contain this")
    chosen = parser.parse_args()
    are_equal = True
    for name, model, parameters in (line for line in LINES if chosen.only in line[0]):
        counts, costs = set(), []
        for words in (model, [f"examples/classics.py:{name}"]):
            options = ["--engine", "explorer", "--threads", "1", "--json"]
            command = [sys.executable, "-m", "conclave", "run", *words, *parameters, *options]
            runs = [run(command, TOP, allowed=(0, 1)) for _ in range(chosen.repeat)]
            found = json.JSONDecoder().raw_decode(runs[0].text[runs[0].text.index("{\n") :])[0]
            counts.add((found["states"], found["transitions"]))
            costs.append((median(one.busy for one in runs), median(one.memory for one in runs)))
        (seconds, memory), (actor_seconds, actor_memory) = costs
        print(
            f"{name} {' '.join(parameters)}: states and transitions {counts}; model {seconds:.1f} s, "
            f"{memory / 1e6:.0f} MB; actor {actor_seconds / seconds:.2f}x, {actor_memory / memory:.2f}x",
            flush=True,
        )
        are_equal &= len(counts) == 1
    return 0 if are_equal else 1


if __name__ == "__main__":
    sys.exit(main())
