"""Elections as actors beside the shipped models, with equal counts: ``python -m benchmarks.actors``."""

import argparse
import sys

from benchmarks import page
from benchmarks.peers import Conclave

DESCENDING = "identities=" + ",".join(map(str, range(11, 0, -1)))
BENCHMARKS = [
    ("Bully", ["bully"], ["n=4"]),
    ("Ring", ["ring"], ["n=3", "crashes=1", "restarts=1"]),
    ("ChangRoberts", ["chang-roberts", DESCENDING], ["n=11"]),
]
"""Each entry is a class in ``examples/classics.py``, the equivalent model, and the parameters of both."""


def main() -> int:
    """Print the table. Return 1 if any counts differ."""
    parser = argparse.ArgumentParser(prog="python -m benchmarks.actors", description=__doc__)
    parser.add_argument("--only", default="", help="actors whose names contain this")
    only = parser.parse_args().only
    print(page.head("actor", "states", "the model: processor time, memory", "the actor: time", "memory"))
    for name, model, parameters in (line for line in BENCHMARKS if only in line[0]):
        (expected, shipped), (actual, actor) = (
            Conclave(threads=1).invoke([*target, *parameters, "--engine", "explorer"])
            for target in (model, [f"examples/classics.py:{name}"])
        )
        if (expected["states"], expected["transitions"]) != (actual["states"], actual["transitions"]):
            print(f"{name}: the actor has other numbers of states or transitions than the model", file=sys.stderr)
            return 1
        costs = f"{page.seconds(shipped.cpu_time)}, {page.megabytes(shipped.memory)}"
        ratios = (
            f"{page.rounded(ratio)}x" for ratio in (actor.cpu_time / shipped.cpu_time, actor.memory / shipped.memory)
        )
        print(page.row(f"`{name} {' '.join(parameters)}`", page.count(expected["states"]), costs, *ratios), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
