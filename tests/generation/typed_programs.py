"""Random rules over ``int``, ``Literal``, dataclasses, named tuples, tuples, their unions, and optional ones.

The forms are read as in ``node_programs.py``.
"""

from __future__ import annotations

from hypothesis import strategies as st

from tests.generation.drawing import strategy_of
from tests.generation.node_programs import NodeProgram, node_program

HEADER = """\
from dataclasses import dataclass, replace
from enum import Enum
from typing import Literal, NamedTuple

from conclave import *

__name__ = "tests.generation.typed_programs"  # dataclasses look their module up


class Role(Enum):
    IDLE = "idle"
    BUSY = "busy"


class Ask(NamedTuple):
    term: int


class Tell(NamedTuple):
    term: int


@dataclass(frozen=True)
class Reply:
    ok: bool
    role: Role


@dataclass(frozen=True, order=True)
class Ballot:
    term: int = 1
    high: bool = False

    @property
    def following(self):
        return Ballot(self.term + 1)


NOTHING = Ballot(0)


class Plain:
    def step(self, i):
{body}

    def claim(self):
        i, k, b = 0, 1, True
        return bool({claim})


class M(Model):
    n = Param(2, least=1)
    Server = Range(n)
    term = Map(Server, int)
    phase = Map(Server, Literal["a", "b", ""], initial="b")
    word = Var(Literal["b", "c", "a", "", None])
    role = Var(Optional(Role), initial=Role.BUSY)
    sure = Var(Optional(Bool))
    ballot = Map(Server, Ballot)
    best = Var(Optional(Ballot), initial=NOTHING)
    pair = Map(Server, Optional(tuple[int, Server]), initial=(1, 0))
    last = Var(Ask | Tell | Reply)
    kept = Var(Ask | Reply | None)
    seen = Set(tuple[bool, Role])
    net = Network(Server, carries=Ask | Tell | Reply, capacity=1)
    out = Var(Range(-40, 80))

    claim = Plain.claim
    step = rule(i=Server)(Plain.step)
"""

LEAVES = {
    "int": ["self.term[i]", "self.term[0]", "k", "0", "1", "-1", "self.ballot[i].term"],
    "bool": ["b", "self.sure is None", "self.sure is True", "bool(self.sure)", "self.best is None", "bool(self.kept)"],
    "phase": ["self.phase[i]", "'a'", "'b'", "''"],
    "role": ["Role.IDLE", "Role.BUSY", "(self.role or Role.IDLE)"],
    "ballot": ["self.ballot[i]", "NOTHING", "Ballot()", "(self.best or NOTHING)"],
    "pair": ["(self.pair[i] or (0, i))", "(k, i)"],
    "message": ["self.last", "Ask(k)", "Tell(1)", "(self.kept or Tell(0))"],
}

FORMS = {
    "int": [
        "(<int> - <int>)", "<ballot>.term", "<pair>[0]", "max(self.term.values())", "len(<pair>)",
        "max([self.term[$] + 1 for $ in self.Server])", "max(($b, $a) for $a, $b in self.term.items())[1]",
    ],
    "bool": [
        "<int> < <int>", "<phase> == <phase>", "<phase> == self.word", "self.word in ('c', None)", "bool(<phase>)",
        "self.role is <role>", "<role>.value == 'idle'", "<ballot> < <ballot>", "self.best == <ballot>",
        "<pair> >= <pair>", "self.pair[0] != <pair>", "<message> == <message>", "self.kept == <message>",
        "<message> == (<int>,)", "isinstance(<message>, Ask | Reply)", "isinstance(self.kept, tuple)",
        "(<bool>, self.role) in self.seen", "(<bool> and <bool>)", "self.sure == (<bool>)",
        "len({self.term[$] for $ in self.Server} - {0}) > 1", "<message> in self.net.between(0, i)",
    ],
    "phase": ["(<phase> if <bool> else <phase>)"],
    "ballot": [
        "Ballot(<int>, high=<bool>)", "replace(<ballot>, term=<int>)", "max(<ballot>, <ballot>)", "<ballot>.following",
    ],
    "pair": ["(<int>, i)", "min(<pair>, <pair>)", "(<pair> if <bool> else <pair>)"],
    "message": [
        "Ask(<int>)", "Reply(<bool>, <role>)", "(<message> if <bool> else <message>)", "Tell(0)._replace(term=<int>)",
    ],
    "block": [
        "k = <int>", "b = <bool>", "self.term[i] = <int>", "self.phase[i] = <phase>", "self.word = <phase>",
        "self.word = 'c' if <bool> else None", "self.role = <role> if <bool> else None", "self.sure = <bool>",
        "self.ballot[i] = <ballot>", "self.best = <ballot> if <bool> else None", "self.last = <message>",
        "self.pair[i] = None if <bool> else <pair>", "k, _ = <pair>", "self.seen.add((<bool>, <role>))",
        "self.seen.discard((<bool>, self.role))", "self.net.send(i, 0, <message>)", "when(<bool>)",
        "$ = <message>\nself.kept = None if isinstance($, Tell) else $",
    ],
    "nested": [
        "if <bool>:\n<block>\nelse:\n<block>",
        "match <message>:\n    case Ask($) | Tell(term=$) if <bool>:\n        k = $\n"
        "    case Reply(True, $r):\n        self.role = $r\n    case _:\n        b = True",
        "match self.pair[i]:\n    case (0, $) | ($, 0):\n        k = $\n    case None:\n        k = 2",
        "match self.word:\n    case 'a' | 'c':\n        k = 1\n    case None:\n        b = <bool>",
        "for $ in sorted({($a + 1) % self.n for $a in self.Server if <bool>}):\n    self.phase[$] = 'a'",
    ],
}  # fmt: skip


def typed_programs() -> st.SearchStrategy[NodeProgram]:
    return strategy_of(node_program, HEADER, LEAVES, FORMS)
