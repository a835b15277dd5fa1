"""Small models that are slow to compile: ``python -m benchmarks.small``. Each must answer within 5 s.

A model is generated from a seed. Its nodes gossip along a random graph. It combines sets of records, parameters that
are sets, nested comprehensions, and perhaps an unbounded counter, a crash, and a list of open size.
"""

import argparse
import json
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from random import Random

TARGET_SECONDS = 5.0
MAX_STATES = 1000

_MODEL = """\
from dataclasses import dataclass

from conclave import *

EDGES = {edges}
Node = Range({n})


@dataclass(frozen=True)
class Offer:
    sender: Node
    value: Node


@dataclass(frozen=True)
class Reply:
    sender: Node
    value: Node
    yes: bool


class Gossip(Crashes):
    n = Param({n})
    Node = Node
    crashes = Param({crashes})
    box = Map(Node, Set(Offer | Reply))
    phase = Map(Node, Range(3))
    chosen = Map(Node, Set(Node))
{variables}
    def neighbors(self, i):
        return {{b for a, b in EDGES if a == i}}

    def is_calm(self, i):
        return {calm}

    @rule(i=Node)
    def offer(self, i):
        when(self.phase[i] == 0 and all(self.phase[j] > 0 or not self.is_alive(j) for j in self.Node if j < i))
        value = min((m.value for m in self.box[i] if isinstance(m, Offer)), default=i)
        for j in self.neighbors(i):
            self.box[j].add(Offer(i, value))
        self.phase[i] = 1
{offering}
    @rule(i=Node, keep=Set(Node))
    def answer(self, i, keep):
        when(self.phase[i] == 1 and all(self.phase[j] == 2 or not self.is_alive(j) for j in self.Node if j < i))
        offers = {{m for m in self.box[i] if isinstance(m, Offer)}}
        when(keep <= {{m.sender for m in offers}} and self.is_calm(i))
        when({keeping})
        for m in offers:
            self.box[m.sender].add(Reply(i, m.value, m.sender in keep))
        self.box[i] -= offers
        self.chosen[i] = keep
        self.phase[i] = 2

    @invariant
    def is_consistent(self):
        return {invariant}

    def is_done(self):
        return all(self.phase[i] == 2 or not self.is_alive(i) for i in self.Node) and {done}

    @temporal
    def ends(self):
        return eventually(self.is_done)
"""

_CALM = (
    "all(a.value <= i or a.sender != b.sender or a == b or isinstance(a, Reply) for a in self.box[i] "
    "for b in self.box[i])",
    "sum(1 for a in self.Node for b in self.Node for c in self.Node if a in self.chosen[b] and b in self.chosen[c] "
    "and c in self.chosen[a]) <= i",
    "not any(all(any(m.sender == a and m.value == b for m in self.box[i]) for b in self.Node) for a in self.Node)",
)
_KEEPING = (
    "all(sum(m.value == v and m.sender in keep for m in offers) == 1 for v in {m.value for m in offers})",
    "len(keep) == min(1, len(offers))",
    "all(a.sender in keep or any(b.sender in keep and b.sender < a.sender for b in offers) for a in offers)",
)
_INVARIANTS = (
    "all(not m.yes or i in self.chosen[m.sender] for i in self.Node for m in self.box[i] if isinstance(m, Reply))",
    "all(a.sender == b.sender or a.value == b.value for i in self.Node for a in self.box[i] for b in self.box[i])",
)
_DONE = (
    "True",
    "all(a.sender != b.sender or a == b for i in self.Node for a in self.box[i] for b in self.box[i])",
    "not any(self.box[i] for i in self.Node)",
)
_FEATURES = (
    ("    Term = Counter(spread=2)\n    term = Map(Node, Term)\n", "        self.term[i] += 1\n"),
    ("    log = Var(list[int])\n", "        self.log.append(i)\n"),
)


def small_model(seed: int, nodes: int | None = None) -> str:
    """Return the source of a model."""
    random = Random(seed)
    n = nodes or random.randint(4, 6)
    pairs = [(a, b) for b in range(n) for a in range(b)]
    features = [feature for feature in _FEATURES if random.random() < 0.5]
    return _MODEL.format(
        n=n,
        edges=tuple(sorted(random.sample(pairs, min(n, len(pairs))))),
        crashes=int(n < 5 and random.random() < 0.7),
        variables="".join(declaration for declaration, _ in features),
        offering="".join(statement for _, statement in features),
        calm=random.choice(_CALM),
        keeping=random.choice(_KEEPING),
        invariant=random.choice(_INVARIANTS),
        done=random.choice(_DONE),
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--models", type=int, default=20, help="how many models to generate")
    slowest = 0.0

    with tempfile.TemporaryDirectory() as folder:
        for seed in range(parser.parse_args().models):
            file = Path(folder, f"gossip_{seed}.py")
            file.write_text(small_model(seed))
            started = time.perf_counter()
            command = [sys.executable, "-m", "conclave", "run", str(file), "--json", "--seconds", "60"]
            output = subprocess.run(command, capture_output=True, text=True, check=False)
            seconds = time.perf_counter() - started

            result = json.loads(output.stdout)
            if "properties" not in result:
                sys.exit(f"seed {seed}: {output.stdout}")
            verdicts = ", ".join(verdict["verdict"] for verdict in result["properties"].values())
            states = result.get("states") or 0
            print(f"seed {seed:3}: {states:5} states, {seconds:4.1f} s: {verdicts}", flush=True)
            if states <= MAX_STATES:
                slowest = max(slowest, seconds)

    print(f"The slowest model with at most {MAX_STATES} states took {slowest:.1f} s.")
    return int(slowest > TARGET_SECONDS)


if __name__ == "__main__":
    sys.exit(main())
