"""An edit that the output spells out is made, word for word, and leads to a verdict."""

import re

import pytest

from conclave import check
from conclave.base.errors import ModelMistake

HEAD = """\
from dataclasses import dataclass, replace
from enum import Enum
from conclave import *

class Role(Enum):
    IDLE = 5
    BOSS = 2

@dataclass(frozen=True)
class Lease:
    version: int = 0

"""


@pytest.fixture
def run(tmp_path):
    def checked(source):
        path = tmp_path / f"draft{len(list(tmp_path.iterdir()))}.py"
        path.write_text(source)
        return check(str(path))

    return checked


RING = """
    net = Network(Node, carries={carries})
    begun = Var(Bool)
    @rule
    def begin(self):
        when(not self.begun)
        self.begun = True
        self.net.send(0, 1, {first})
    @receive(net)
    def hop(self, i, sender, m):
        self.net.send(
            i, sender, {next}
        )
"""
GROWING = {
    "in a message": RING.format(carries="int", first="0", next="m + 1"),
    "falling in a field": RING.format(carries="Lease", first="Lease(0)", next="Lease(m.version - 1)"),
    "in a helper, from far": RING.format(carries="int", first="10", next="self.after(m)")
    + "    def after(self, k):\n        return 1 + k\n",
    "through a copy": """
    lease = Var(Lease)
    seen = Map(Node, Optional(Lease))
    @rule(c=Node)
    def read(self, c):
        self.seen[c] = self.lease
    @rule(c=Node)
    def swap(self, c):
        seen = self.seen[c]
        when(seen is not None)
        if seen == self.lease:
            self.lease = replace(seen, version=seen.version + 1)
        self.seen[c] = None
""",
    "in a table": """
    missed = Map(Node, Map(Node, int))
    @rule(a=Node)
    def miss(self, a):
        for b in self.Node:
            if a != b:
                self.missed[a][b] += 1
""",
}


@pytest.mark.parametrize("body", GROWING.values(), ids=GROWING)
def test_a_number_that_grows_is_bounded_where_it_is_increased(run, body):
    source = f"{HEAD}class M(Model):\n    Node = Range(2){body}"
    ((bound, line),) = re.findall(r"(within\(.*?\)) before line (\d+)", run(source).verdict("no model error").reason)
    lines = source.splitlines()
    lines.insert(int(line) - 1, re.match(" *", lines[int(line) - 1])[0] + bound)
    bounded = run("\n".join(lines))
    assert bounded.holds and bounded.figures.complete and bounded.figures.states > 3


@pytest.mark.parametrize(
    ("declared", "assigned", "claim"),
    [
        ("Var(int)", "x = 7", "x == 7"),
        ("Var(int)", "x = self.n + 1", "x == 3"),
        ("Map(Node, Bool)", "x[0] = True", "x[0] and not self.x[1]"),
        ("Map(Node, Role)", "x[self.n - 1] = Role.BOSS", "x[0] == Role.IDLE and self.x[1] == Role.BOSS"),
        ("Map(Node, Optional(Node))", "x[1] = 0", "x[0] is None and self.x[1] == 0"),
        ("Map(Node, Range(2, 5))", "x[1] = 4", "x[0] == 2 and self.x[1] == 4"),
    ],
)
def test_a_constructor_becomes_initial_values(run, declared, assigned, claim):
    constructor = f"    def __init__(self):\n        super().__init__()\n        self.{assigned}\n"
    source = (
        f"{HEAD}class M(Model):\n    n = Param(2)\n    Node = Range(n)\n    x = {declared}\n{constructor}"
        f"    @rule\n    def idle(self): pass\n    @invariant\n    def claim(self): return self.{claim}\n"
    )
    with pytest.raises(ModelMistake) as refused:
        run(source)
    initial = refused.value.remedy.removeprefix("remove __init__, and declare x with ")
    assert run(source.replace(constructor, "").replace(declared, f"{declared[:-1]}, {initial})")).holds


def test_messages_without_content(run):
    source = f"{HEAD}class M(Model):\n    Node = Range(2){RING.format(carries=None, first=None, next='m')}"
    assert run(source).figures.states == 3  # before the start, and the message on either link
