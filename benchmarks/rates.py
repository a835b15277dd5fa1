"""What counters cost: ``python -m benchmarks.rates`` prints the transitions a second of models with and without them.

The plain explorer checks all state properties of each model for a fixed time.
"""

import argparse
import sys

from benchmarks import page
from benchmarks.peers import Conclave
from benchmarks.process import Failed

CONFIGURATIONS = (
    "bully n=5 crashes=1",
    "benchmarks/drafts/ceph.py n=5 crashes=1",
    "lamport n=4 crashes=1",
    "zookeeper n=4 crashes=1",
)
"""The first is the baseline. The last two have unbounded counters."""


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.rates", description=__doc__)
    parser.add_argument("--seconds", default="10", help="for each model (10)")
    parser.add_argument("--threads", type=int, help="threads of Conclave (default: all cores)")
    parser.add_argument("--python", default=sys.executable, help="the interpreter whose Conclave is measured")
    args = parser.parse_args()

    conclave = Conclave(python=args.python, threads=args.threads)
    columns = "bits", "states", "transitions", "search", "transitions a second", "of the first"
    rates: list[float] = []
    conclave.warm_up()
    print(f"{page.machine()}\n\n{page.head('`conclave run`', *columns)}")
    for configuration in CONFIGURATIONS:
        options = "--engine", "explorer", "--no-symmetry", "--seconds", args.seconds
        report, _ = conclave.invoke([*configuration.split(), *options])
        if not report.get("transitions"):
            raise Failed(f"the search of {configuration} did not begin in {args.seconds} s: raise --seconds")

        seconds = report["seconds"]["search"]
        rates.append(report["transitions"] / seconds)
        counts = map(page.count, (report["bits"], report["states"], report["transitions"]))
        speeds = f"{page.rounded(rates[-1] / 1e6)} million", f"{rates[-1] / rates[0]:.2f}"
        print(page.row(f"`{configuration}`", *counts, page.seconds(seconds), *speeds), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
