"""The time until the default engine has found two leaders in a program: ``python -m benchmarks.programs``.

It needs the extra ``examples``, ``pip install --no-deps raftos msgpack``, and ``detangle`` for the first row.
"""

import argparse
import statistics
import sys
from collections.abc import Sequence
from importlib.util import find_spec

from benchmarks import page
from benchmarks.process import ROOT, Failed, run

TOKENS = ROOT / "benchmarks" / "tokens"
BENCHMARKS = [
    ("benchmarks/tokens/with_conclave.py:Client n=2", "asyncio"),
    ("examples/redis_lock.py n=2 pauses=1", "redis"),
    ("examples/redlock_quorum.py n=2 reboots=1", "redlock"),
    ("examples/raftos_node.py n=3 crashes=1 restarts=1", "raftos"),
]
"""Each entry is a configuration, and the module that it needs."""
REPETITIONS = 3


def median_seconds(command: Sequence[str], expected: str) -> float:
    results = [run(command, ROOT, allowed=(1,)) for _ in range(REPETITIONS)]
    if any(expected not in result.text for result in results):
        raise Failed(f"{' '.join(command)} has not found the violation")
    return statistics.median(result.seconds for result in results)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.programs", description=__doc__)
    parser.add_argument("--only", default="", help="configurations that contain this")
    only = parser.parse_args().only

    print(page.head("program", "Conclave", "detangle"))
    for configuration, module in BENCHMARKS:
        if only not in configuration or find_spec(module) is None:
            continue
        command = [sys.executable, "-m", "conclave", "run", *configuration.split(), "--property", "uniqueness"]
        ours = page.seconds(median_seconds(command, "uniqueness: violated"))

        theirs = ""
        if TOKENS.name in configuration and find_spec("detangle") is not None:
            theirs = page.seconds(median_seconds([sys.executable, str(TOKENS / "with_detangle.py")], ""))
        print(page.row(f"`{configuration}`", ours, theirs), flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
