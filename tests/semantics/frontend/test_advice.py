"""Advice is tested by following it: the code in a message is pasted into the model, which then gets a verdict."""

# ruff: noqa: E501

from __future__ import annotations

import re
import textwrap
from itertools import product

import pytest

from conclave import Coordination, Election, check
from conclave.base.errors import ModelMistake
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.traces.trace_text import budget_names
from tests.generation.drawing import strategy_of
from tests.generation.examples import map_examples
from tests.random_cases import some
from tests.semantics.frontend.beside_python import load

HEADER = """\
import copy
import random
from dataclasses import dataclass, replace
from conclave import *

@dataclass
class Item:
    version: Range(3)

class M(Crashes):
    Node = Crashes.Node
    x = Var(Range(3))
    served = Map(Node, Bool)

    @rule(i=Node)
    def serve(self, i):
        self.served[i] = True

    def is_done(self):
        return self.served[0]

    def is_among(self, values):
        return self.x in values

    @invariant
    def uses_helpers(self):
        return self.is_done() or self.is_among((0, 1, 2))

"""
NET = "net = Network(Node, carries=Bool)\n"
STEP = "@rule(i=Node)\ndef step(self, i):\n    "
LIVE = "@temporal\ndef live(self):\n    return "

# Each case is the rest of a class body, the code in the hint, and what fills each "..." in that code.
# The code replaces the part in « ».
CASES = [
    (STEP + "when(«served»[i])", "self.served"),
    (STEP + "«x» = 1", "self.x"),
    (STEP + "when(i in «M.Node»)", "self.Node"),
    (STEP + "«when(i > 0, self.x == 0 or i == 1)»", "when(... and ...)", "i > 0", "(self.x == 0 or i == 1)"),
    (STEP + "«super().x» = 1", "self.x"),
    (STEP + "«super(M, self)».wake(i)", "super()"),
    (STEP + "values = [1, 2]\n    self.x = «max(1, 2, default=0)»", "max(values, default=0)"),
    (STEP + "self.y = 1\n«»", "y = Var(...)", "Range(2)"),
    (STEP + "self.y[i] = 1\n«y: Map(Node, Range(2))»", "y = Map(...)", "Node, Range(2)"),
    (STEP + "when(self.«__k»)\n_k = 1", "_k"),
    ("«»\ndef step(self, i):\n    self.x = 1", "@rule(...)", "i=Node"),
    ("y = Var(Range(3), «»)\n«def init(self):\n    self.y = 1»", "initial=...", "1"),
    ("y = Var(Range(8), «»)\n«def __init__(self):\n    self.y = 3»", "initial=3"),
    (LIVE + "eventually(atom(lambda m: «self.served»[1], 'served'))", "m.served"),
    (LIVE + "eventually(atom(lambda state: «self.is_done»(), 'done'))", "state.is_done"),
    (LIVE + "eventually(«atom(lambda m, i: m.served[i], 'served')»)", "atom(..., arguments=(0,))", "lambda m, i: m.served[i], 'served'"),
    (LIVE + "eventually(«lambda m: m.served[0]»)", "atom(lambda m: ..., 'what it says')", "m.served[0]"),
    (LIVE + "«eventually(lambda m: m.served[0])»", "eventually(self.is_done)"),
    (LIVE + "eventually(atom(«lambda: True», 'true'))", "lambda m: ...", "True"),
    ("def has(self, i):\n    return self.served[i]\n" + LIVE + "eventually(«self.has»)", "atom(..., arguments=(0,))", "self.has"),
    (LIVE + "eventually(atom(self.is_among, «arguments=([0, 2],)»))", "arguments=(...,)", "(0, 2)"),
    (LIVE + "eventually(atom(self.is_among, «arguments=({0},)»))", "arguments=(...,)", "frozenset({0})"),
    ("def has(self, i):\n    return self.served[i]\n" + LIVE + "eventually(atom(self.has, «arguments=(1)»))", "arguments=(...,)", "1"),
    ("«y = Range(3)»", "y = Var(...)", "Range(3)"),
    ("«y = Range(3)»", "Y = ...", "Range(3)"),
    ("«Round = Var(Range(3))»", "round = ...", "Var(Range(3))"),
    ("@rule(old=Item, by=None)\ndef step(self, old):\n    «new = old»\n    new.version = 1", "new = copy.deepcopy(old)"),
    ("@rule(old=Record(version=Range(3)), by=None)\ndef step(self, old):\n    «new = old»\n    new.version = 1", "new = copy.deepcopy(old)"),
    ("@rule(old=Set(Node), by=None)\ndef step(self, old):\n    «new = old»\n    new.add(0)", "new = copy.deepcopy(old)"),
    ("y = Var(Record(version=Range(3)))\n" + STEP + "old = self.y\n    «new = replace(old, version=0)»\n    new.version = 1\n    self.y = new", "new = copy.deepcopy(old)"),
    ("«y = x»", "y = Var(...)", "Range(3)"),
    ("«is_alive = True»", "def is_alive(self, i): return self.alive[i]"),
    ("k = Param(2)\ny = Map(«k», Bool)", "Range(k)"),
    ("k = Param(2)\ny = Var(Range(«3 if k > 1 else 4»))", "lambda m: ... m.k ...", "3 if", "> 1 else 4"),
    ("Kind = Range(2)\ny = Var(«Record()»)", "Record(kind=Kind)"),
    ("y = Var(«Range()»)", "Range(8)"),
    ("y = «Fifo(capacity=2)»", "Fifo(Node)"),
    ("y = Var(Range(3), initial=«Permutations»)", "Among([...])", "1, 2"),
    ("y = Var(Range(3), «»)\n@initial\ndef starts(self):\n    return self.y > 0", "initial=Anything"),
    ("y = «Timer(3)»", "Timer(most=3)"),
    ("y = «Timer(Node)»", "Timer(Node, most=3)"),
    ("store = «Party(3)»", 'Party("store")'),
    ("net = Network(Node, carries=Bool, «order='fifo'»)", "order=FIFO"),
    ("«@rule(Node)»\ndef step(self, i): pass", "@rule(i=Node)"),
    ("«@fault(Node)»\ndef step(self, i): pass", "@fault(i=Node)"),
    ("«@rule»\ndef step(self, i): pass", "@rule(i=Node)"),
    ("@rule(i=Node, «fair='very'»)\ndef step(self, i): pass", 'fair="strong"'),
    ("@rule(i=Node, «by='j'»)\ndef step(self, i): pass", 'by="i"'),
    ("@rule(«fair='weak per node'»)\ndef step(self): pass", 'fair="weak per rule"'),
    ("«@rule(k=Range(2))»\ndef step(self, k): pass", '@rule(k=..., by="k")', "Range(2)"),
    ("@rule(i=Node)\n«def step(self, *i): pass»", "def step(self, i): ...", "pass"),
    ("«@rule(i=Node, x=Bool)»\ndef step(self, i, x):\n    when(i > 0« and random.random() > 0»)", "@rule(i=Node, x=Uniform(Range(6)))"),
    ("@rule(b=«Weighted({})»)\ndef step(self, b): pass", "Weighted({True: 0.01, False: ...})", "..."),
    (NET + "«@receive(served)»\ndef take(self, i, sender, message): pass", "@receive(net)"),
    (NET + "@receive(net)\n«def take(self, i, message)»: pass", "def take(self, i, sender, message)"),
    (NET + "@receive(net)\n«def take(self, sender, i, message)»: pass", "def take(self, i, sender, message)"),
    ("«@lemma('termination')»\ndef helps(self): return True", '@lemma(proves="termination")'),
    ("«@measure(True)»\ndef left(self, i): return self.served[i]", "@measure(in_order=True)"),
    ("@measure(in_order=True)\n«def left(self): return 0»", "def left(self, i): ...", "return 0"),
    ("«@temporal('never')»\ndef live(self): return eventually(self.is_done)", "@temporal(otherwise='...')", "never"),
    ("@step_property\n«def grows(self): return True»", "def grows(self, after): return after.x >= self.x"),
]  # fmt: skip


def check_body(tmp_path, body, **options):
    file = tmp_path / f"model_{len(list(tmp_path.iterdir()))}.py"
    file.write_text(HEADER + textwrap.indent(body, "    ") + "\n")
    return check(f"{file}:M", **{"engine": "explorer", "n": 2} | options)


def message_of(tmp_path, body, **options):
    with pytest.raises(ModelMistake) as caught:
        check_body(tmp_path, body, **options)
    return str(caught.value)


def outcomes(result):
    return {verdict.outcome.value for verdict in result.verdicts}


def unmarked(body):
    return re.sub("[«»]", "", body)


def pasted(body, code):
    """Put the code in place of the first marked part, and delete the others."""
    return re.sub("«.*?»", "", re.sub("«.*?»", lambda _: code, body, count=1, flags=re.S), flags=re.S)


@pytest.mark.parametrize("case", some(CASES, 20), ids=lambda case: case[1][:30])
def test_the_code_of_a_hint_leads_to_a_verdict(tmp_path, case):
    body, code, *fillers = case
    message = message_of(tmp_path, unmarked(body))
    assert code in message.partition(": ")[2]
    assert re.match(r"\S+\.py:\d+:\d+: ", message) and "also " not in message
    result = check_body(tmp_path, pasted(body, re.sub(r"\.\.\.", lambda _: fillers.pop(0), code)))
    assert outcomes(result) == {"holds"}


HELPERS = [
    "try:\n    return {0: 1}[k]\nexcept KeyError:\n    return 2",
    "try:\n    x = k\nexcept KeyError as error:\n    x = error\nreturn x",
    "with self.s as entered:\n    x = k\nreturn x + entered",
    "yield k",
    "yield from self.Node",
    "import math as m\nreturn m.isqrt(k)",
    "from math import isqrt\nreturn isqrt(k)",
    "class Local:\n    size = 1\nreturn Local.size",
    "global COST\nreturn k",
    "async def later():\n    pass\nreturn later()",
]
USES = [
    "self.out = helper(1)",
    "self.out = next(helper(1), 8) + sum(helper(2))",
    "when(helper(1))",
    "for j in helper(1):\n    self.out += j",
    "a, b = helper(1)\nself.a[a] = b",
    "self.out = len(list(helper(1))) + max(helper(1)) + helper(1)[0] + helper(1).term",
    "self.flag = 1 in helper(1) or helper(1) < 2 or helper(1) is None or any(helper(1))",
    "self.s = set(helper(1)) | helper(1)",
    "self.log.append(helper(1))",
    "self.entry = Entry(helper(1))",
    "self.out = sorted(helper(1))[0] + abs(-helper(1)) + clamp(helper(1))",
]


@pytest.mark.parametrize("helper", some(HELPERS, 4), ids=lambda helper: helper[:12])
def test_a_refused_construct_draws_no_second_error(helper):
    for use in USES:
        definition = (
            f"\ndef helper(k, self=None):\n{textwrap.indent(helper.replace('self.', ''), '    ')}\ns = Node = ()\n"
        )
        with pytest.raises(ModelMistake) as caught:
            compile_model(load(use, definition)["M"]())
        assert "is not part of the language" in caught.value.problem and "also " not in str(caught.value), use


# Mistakes that are found at the same stage of loading. {k} makes the names unique, and "#!" marks the line to report.
STAGES = {
    "types": ["y{k} = Var(Range(3, 3))  #!", "y{k} = Bag(Node, most=0)  #!", "y{k} = Set(Set(Node))  #!"],
    "signatures": ["@rule  #!\ndef r{k}(self, i): pass", "@rule(j=Node)  #!\ndef r{k}(self, *j): pass"],
    "initial values": ["y{k} = Var(Range(3), initial=9)  #!", "y{k} = Map(Node, Bool, initial=[True])  #!"],
    "formulas": ["@temporal  #!\ndef t{k}(self): return 3", "@temporal  #!\ndef t{k}(self): return always(self.x)"],
    "methods": [
        "@rule\ndef r{k}(self):\n    self.x = 'high'  #!",
        "@rule\ndef r{k}(self):\n    try:  #!\n        self.x = self.y{k}  #!\n    finally: pass",
        "@invariant\ndef p{k}(self):\n    return self.crashed[0]  #!",
        "@reachable\ndef p{k}(self):\n    return self.x.size > 0  #!",
        "@temporal\ndef t{k}(self):\n    return eventually(atom(lambda m: self.x > 0, 'a{k}'))  #!",
        "def q{k}(self):\n    return len(self.x) > 0  #!\n@temporal\ndef t{k}(self): return eventually(self.q{k})",
    ],
}
ENGINES = ["explorer", "simulate", "bmc", "bdd"]


@pytest.mark.parametrize(("stage", "engine"), list(product(STAGES, ENGINES)))
def test_a_refusal_lists_all_obstacles(tmp_path, stage, engine):
    def obstacles(rng):
        return "\n".join(rng.choice(STAGES[stage]).format(k=k) for k in range(rng.randint(2, 4)))

    def lists_all(body):
        message = message_of(tmp_path, body, engine=engine)
        marked = [k for k, line in enumerate((HEADER + body).splitlines(), start=1) if "#!" in line]
        assert sorted(map(int, re.findall(r"\.py:(\d+):\d+: ", message))) == marked, f"{body}\n{message}"
        assert not re.search(r" at 0x|[a-z]Type\b|<lambda>", message)

    first = 1 + 4 * ENGINES.index(engine)
    map_examples(lists_all, strategy_of(obstacles), seeds=range(first, first + 4))


# A declaration with the type T, and a statement that increases the number.
GROWING = [
    ("y = Var(T)", "self.y += 1"),
    ("y = Map(Node, T)", "self.y[i] = self.y[i] + 1"),
    ("y = Map(Node, Record(low=T, term=T))", "self.y[i].term += 1"),
    ("Lease = Record(owner=Node, etag=T)\ny = Var(Lease)", "self.y = self.Lease(owner=i, etag=self.y.etag + 1)"),
]


@pytest.mark.parametrize(("declaration", "statement"), GROWING)
@pytest.mark.parametrize("engine", ["explorer", "bmc"])
def test_the_remedy_for_a_number_that_only_grows_works(tmp_path, declaration, statement, engine):
    def run(number_type, engine="explorer"):
        return check_body(tmp_path, f"T = {number_type}\n{declaration}\n{STEP}{statement}", engine=engine)

    (note,) = [note for note in run("Range(4)", engine=engine).notes if note.startswith("Range(0, 4) cannot hold 4")]
    assert outcomes(run(re.search(r"declare it as (\S+)", note)[1])) == {"holds"}


def test_a_number_that_also_falls_is_told_to_get_a_wider_range(tmp_path):
    body = (
        "y = Var(«Range(3)», initial=1)\n"
        + STEP
        + "when(self.y < 3)\n    self.y = 3 * (1 - self.y) if self.y < 2 else 0"
    )
    (note,) = [note for note in check_body(tmp_path, unmarked(body)).notes if "cannot hold 3" in note]
    assert outcomes(check_body(tmp_path, pasted(body, re.search(r"at least (Range\(.*\))", note)[1]))) == {"holds"}


@pytest.mark.parametrize("environment", [Election, Coordination])
def test_every_fault_budget_of_the_environment_is_known_to_reports(environment):
    model = environment()
    budgets = {f"{name}_left" for name in model.parameters} & model.variables.keys()
    assert budgets and budgets <= budget_names(model)
