"""The most nodes with which uniqueness, termination and recovery are decided: ``python -m benchmarks.largest``.

Each algorithm has one crash, and gets more nodes until a property stays unknown within the time and the memory. Nobody
chooses an engine. SPIN checks safety alone, which is all that the models in Promela state.
"""

from __future__ import annotations

import argparse
import json
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from benchmarks import chang_roberts
from benchmarks.bully import Bully
from benchmarks.process import Failed, run
from benchmarks.ring import Ring

GIGABYTES = 4
PROPERTIES = ("uniqueness", "termination", "recovery")


@dataclass(frozen=True)
class Line:
    """An algorithm: its words on a command line and its Promela for n nodes, and the numbers of nodes to try."""

    name: str
    words: Callable[[int], list[str]]
    sizes: Iterable[int] = range(3, 10)
    promela: Callable[[int], str] | None = None
    properties: tuple[str, ...] = PROPERTIES


def _crashing(*words: str) -> Callable[[int], list[str]]:
    return lambda n: [*words, f"n={n}", "crashes=1"]


def _in_one_order(crashes: int) -> Callable[[int], list[str]]:
    return lambda n: [*chang_roberts.conclave(chang_roberts.one_order(n))[:3], f"crashes={crashes}"]


_RINGS = (13, 16, 19, 25, 31, 40)
LINES = [
    Line("Bully", _crashing("bully"), promela=lambda n: Bully(n, 1, 0, False, 2**n + n).promela()),
    Line(
        "Ring, time-outs", _crashing("ring", "time_outs=true"), promela=lambda n: Ring(n, 1, 0, False, n * n).promela()
    ),
    Line("Lamport's", _crashing("lamport")),
    Line("Chang and Roberts, one order", _in_one_order(1), _RINGS),
    Line(
        "the same, no crash",
        _in_one_order(0),
        _RINGS,
        lambda n: chang_roberts.promela(chang_roberts.one_order(n)),
        PROPERTIES[:2],
    ),
    Line("Randomized", _crashing("randomized")),
    Line("Raft", _crashing("raft")),
    Line("Paxos", _crashing("paxos")),
    Line("ZooKeeper", _crashing("zookeeper")),
]


def decided(line: Line, seconds: int) -> Iterator[str]:
    """For each number of nodes that Conclave decides, the cells of a row."""
    asked = [word for name in line.properties for word in ("--property", name)]
    limits = ["--seconds", str(seconds), "--memory", f"{GIGABYTES}G", "--json"]
    for n in line.sizes:
        done = run([sys.executable, "-m", "conclave", "run", *line.words(n), *asked, *limits], Path.cwd(), (0, 1))
        found = json.JSONDecoder().raw_decode(done.text, done.text.index("{"))[0]["properties"]
        verdicts = {name: found[name] for name in line.properties}
        if any(one["verdict"] not in ("holds", "violated") for one in verdicts.values()):
            return
        engines = ", ".join(sorted({one["engine"] for one in verdicts.values()}))
        if any("not wholly confirmed" in one["scope"] for one in verdicts.values()):
            engines += " (Z3 did not finish)"
        violated = ", ".join(name for name, one in verdicts.items() if one["verdict"] == "violated")
        yield f"{n} | {engines} | {violated or 'none'} | {done.seconds:.0f} s"


def spin_finishes(promela: str, seconds: int) -> bool:
    """Whether SPIN, with its partial-order reduction, searches all states."""
    with tempfile.TemporaryDirectory() as folder:
        where = Path(folder)
        (where / "model.pml").write_text(promela)
        try:
            run(["spin", "-a", "model.pml"], where)
            flags = ["-O2", "-DSAFETY", "-DVECTORSZ=4096", f"-DMEMLIM={GIGABYTES << 10}"]
            run(["gcc", *flags, "-o", "pan", "pan.c"], where)
            text = run(["timeout", str(seconds), "./pan", "-m1000000", "-w26"], where).text
        except Failed:
            return False
    return "errors: 0" in text and "Search not completed" not in text and "too small" not in text


def main() -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--only", default="", metavar="TEXT", help="the lines whose names have this text")
    parser.add_argument("--seconds", type=int, default=60, help="for one configuration (default: 60)")
    chosen = parser.parse_args()
    print("| algorithm | nodes | engine | violated | time | SPIN, safety |\n| --- | ---: | --- | --- | ---: | ---: |")
    for line in (one for one in LINES if chosen.only in one.name):
        rows, most = ["– | | |", *decided(line, chosen.seconds)], ""
        for n in line.sizes if line.promela is not None and shutil.which("spin") else ():
            if line.promela is None or not spin_finishes(line.promela(n), chosen.seconds):
                break
            most = str(n)
        print(f"| {line.name} | {rows[-1]} | {most} |", flush=True)


if __name__ == "__main__":
    main()
