"""The most nodes with which a model's main claims are decided: ``python -m benchmarks.largest``.

These are uniqueness, termination and recovery; of Paxos, which claims none of them, one value and decision. Each
algorithm has one crash, and gets more nodes until a property stays unknown within the time and the memory. Nobody
chooses an engine. SPIN checks safety alone, which is all that the models in Promela state.

A second table has what is decided for five nodes, property by property. ``--five-nodes`` prints only that one.
"""

import argparse
import json
import shutil
import sys
import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from itertools import takewhile
from pathlib import Path
from typing import Any

from benchmarks import chang_roberts, page
from benchmarks.bully import Bully
from benchmarks.process import Failed, run
from benchmarks.ring import Ring

GIGABYTES = 4
PROPERTIES = ("uniqueness", "termination", "recovery")
_TIMED_OUT = 124


@dataclass(frozen=True)
class Algorithm:
    """An algorithm: its command-line arguments and Promela model for n nodes, and the values of n to try."""

    name: str
    arguments: Callable[[int], list[str]]
    sizes: Sequence[int] = range(3, 10)
    promela: Callable[[int], str] | None = None
    properties: tuple[str, ...] = PROPERTIES


def _with_crash(*arguments: str) -> Callable[[int], list[str]]:
    return lambda n: [*arguments, f"n={n}", "crashes=1"]


def _in_one_order(crashes: int) -> Callable[[int], list[str]]:
    return lambda n: [*chang_roberts.conclave(chang_roberts.one_order(n))[:3], f"crashes={crashes}"]


_RINGS = (13, 19, 25, 31, 40, 50)
_PROVED = (3, 4, 5, 9)
"""A proof for every n takes the same time with any number of nodes."""
ALGORITHMS = [
    Algorithm("Bully", _with_crash("bully"), _PROVED, lambda n: Bully(n, 1, 0, False, 2**n + n).promela(per_node=True)),
    Algorithm(
        "Ring with time-outs",
        _with_crash("ring", "time_outs=true"),
        promela=lambda n: Ring(n, 1, 0, False, n * n).promela(per_node=True),
    ),
    Algorithm("Lamport's", _with_crash("lamport"), _PROVED[2:]),
    Algorithm("Chang and Roberts, one order", _in_one_order(1), _RINGS),
    Algorithm(
        "the same without a crash",
        _in_one_order(0),
        _RINGS,
        lambda n: chang_roberts.promela(chang_roberts.one_order(n), per_node=True),
        PROPERTIES[:2],
    ),
    Algorithm("Randomized", _with_crash("randomized")),
    Algorithm("Raft", _with_crash("raft")),
    Algorithm(
        "Paxos with an elected proposer", _with_crash("paxos", "elected=true"), properties=("one value", "decision")
    ),
    Algorithm("ZooKeeper", _with_crash("zookeeper")),
]


FIVE_NODES = [
    Algorithm("`lamport`", _with_crash("lamport")),
    Algorithm("`zookeeper`", _with_crash("zookeeper")),
    Algorithm("`paxos`", _with_crash("paxos"), properties=("one value",)),
    Algorithm("`ring`", _with_crash("ring")),
]


def _check(algorithm: Algorithm, n: int, seconds: int) -> tuple[dict[str, Any], float]:
    """Return the verdicts as ``--json`` has them, and the seconds that they took."""
    selection = [argument for name in algorithm.properties for argument in ("--property", name)]
    limits = ["--seconds", str(seconds), "--memory", f"{GIGABYTES}G", "--json"]
    process = run(
        [sys.executable, "-m", "conclave", "run", *algorithm.arguments(n), *selection, *limits], Path.cwd(), (0, 1)
    )
    result = json.JSONDecoder().raw_decode(process.text, process.text.index("{"))[0]
    if result["not_claimed"]:
        raise Failed(f"{algorithm.name} does not claim {', '.join(result['not_claimed'])}; measure what it claims")
    return {name: result["properties"][name] for name in algorithm.properties}, process.seconds


def five_nodes_cells(algorithm: Algorithm, seconds: int) -> tuple[str, ...]:
    """Return what is decided for five nodes and by which engine, what is not, and the time."""
    verdicts, taken = _check(algorithm, 5, seconds)
    decided = []
    undecided = []
    for name, verdict in verdicts.items():
        caveat = "" if verdict["extent"]["confirmed"] else ", not wholly confirmed"
        if verdict["verdict"] in ("holds", "violated"):
            decided.append(f"{name} {verdict['verdict']} (`{verdict['engine']}`{caveat})")
        else:
            undecided.append(name)
    return ", ".join(decided) or "nothing", ", ".join(undecided) or "nothing", page.seconds(taken)


def table_cells(algorithm: Algorithm, n: int, seconds: int) -> tuple[str, ...]:
    """Return the cells of a table row, or none if Conclave leaves a property undecided."""
    verdicts, taken = _check(algorithm, n, seconds)
    summary = ", ".join(f"{name} {verdict['verdict']}" for name, verdict in verdicts.items())
    print(f"{algorithm.name}, n={n}, {page.seconds(taken)}: {summary}", file=sys.stderr, flush=True)
    if any(verdict["verdict"] not in ("holds", "violated") for verdict in verdicts.values()):
        return ()
    engines = ", ".join(sorted({f"`{verdict['engine']}`" for verdict in verdicts.values()}))
    if any(not verdict["extent"]["confirmed"] for verdict in verdicts.values()):
        engines += ", not wholly confirmed"
    violated = ", ".join(name for name, verdict in verdicts.items() if verdict["verdict"] == "violated")
    return str(n), engines, violated or "none", page.seconds(taken)


def spin_finishes(promela: str, seconds: int) -> bool:
    """Return whether SPIN, with partial-order reduction, finishes within the limits."""
    with tempfile.TemporaryDirectory() as folder:
        directory = Path(folder)
        (directory / "model.pml").write_text(promela)
        run(["spin", "-a", "model.pml"], directory)
        flags = ["-O2", "-DSAFETY", "-DCOLLAPSE", "-DVECTORSZ=4096", f"-DMEMLIM={GIGABYTES << 10}"]
        run(["gcc", *flags, "-o", "pan", "pan.c"], directory)
        text = run(["timeout", str(seconds), "./pan", "-m1000000", "-w26"], directory, (0, 1, _TIMED_OUT)).text
    if "too small" in text or ("errors:" in text and "errors: 0" not in text):
        raise Failed(f"SPIN stopped for another reason than time or memory:\n{text[:2000]}")
    return "errors: 0" in text and "Search not completed" not in text


def _largest_for_spin(algorithm: Algorithm, seconds: int) -> str:
    promela = algorithm.promela
    if promela is None or not shutil.which("spin"):
        return "–"
    return str(max(takewhile(lambda n: spin_finishes(promela(n), seconds), algorithm.sizes), default="none"))


def _print_largest(algorithms: Sequence[Algorithm], seconds: int) -> None:
    print(f"\n{page.head('algorithm', 'nodes', 'engine', 'violated', 'time', 'SPIN: nodes')}")
    for algorithm in algorithms:
        rows = [("none", "", "", ""), *takewhile(bool, (table_cells(algorithm, n, seconds) for n in algorithm.sizes))]
        print(page.row(algorithm.name, *rows[-1], _largest_for_spin(algorithm, seconds)), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", default="", metavar="TEXT", help="the lines whose names have this text")
    parser.add_argument("--seconds", type=int, default=60, help="for one configuration (default: 60)")
    parser.add_argument("--five-nodes", action="store_true", help="only what is decided with n=5 crashes=1")
    args = parser.parse_args()
    print(page.machine())
    if not args.five_nodes:
        _print_largest([entry for entry in ALGORITHMS if args.only in entry.name], args.seconds)

    print(f"\n{page.head('n=5 crashes=1', 'decided', 'undecided', 'time')}")
    for algorithm in (entry for entry in FIVE_NODES if args.only.lower() in entry.name):
        print(page.row(algorithm.name, *five_nodes_cells(algorithm, args.seconds)), flush=True)


if __name__ == "__main__":
    main()
