"""Random models of three nodes that are alike, or nearly so; and what a renaming of nodes does to their states.

A model is put together of lines that say nothing of a certain node. A *spoiler* is one that does.
"""

from __future__ import annotations

from dataclasses import replace
from random import Random
from typing import Any

from hypothesis import strategies as st

from conclave.language.model import Model, State
from conclave.language.properties import Property, Scope
from tests.generation.drawing import in_turn, strategy_of
from tests.random_models import RandomModel

NODES = 3

VARIABLES = {
    "a": "Map(Node, Range(3))",
    "b": "Map(Node, Optional(Node))",
    "c": "Map(Node, Set(Node))",
    "d": "Var(Optional(Node))",
    "e": "Map(Node, Map(Node, Bool))",
    "f": "Map(Range(2), Set(Node))",
    "g": "Var(Optional(Record(who=Node, what=Range(2))))",
    "h": "Map(Node, Bag(Record(what=Range(2), who=Node), most=2))",
    "k": "Network(Node, carries=Node, capacity=1)",
    "q": "Fifo(Node, capacity=2)",
    "r": "Network(Node, carries=Node, order=ANY, capacity=2)",
    "t": "Map(Node, Timer(most=2))",
    "s": "Network(Node, carries=Node, order=ANY, losses=UNLIMITED, duplicates=UNLIMITED)",
    "z": "Map(Node, Range(2), initial=Anything)",
}

GUARDS = {
    "a": ["self.a[i] == 0", "self.a[j] > 0", "sum(self.a[m] == 1 for m in self.Node) < 2"],
    "b": ["self.b[i] is None", "self.b[i] == j", "self.b[j] != i", "all(self.b[m] != i for m in self.Node)"],
    "c": ["i in self.c[j]", "len(self.c[i]) < 2", "self.c[i] <= self.c[j]", "i not in self.c[i]"],
    "d": ["self.d is None", "self.d == i", "self.d != j"],
    "e": ["not self.e[i][j]", "self.e[j][i]", "not any(self.e[m][i] for m in self.Node)"],
    "f": ["i in self.f[0]", "len(self.f[1]) < 2"],
    "g": ["self.g is None", "self.g is not None and self.g.who == i"],
    "h": ["len(self.h[i]) < 2", "any(m.who == j for m in self.h[i])"],
    "k": ["self.k.count(i, j) == 0"],
    "q": ["len(self.q) < 2", "len(self.q) > 0 and self.q[0] == i", "i not in self.q"],
    "r": ["self.r.count(i, j) == 0", "i != j and self.r.count(i, j) < 2"],
    "t": ["self.t[i] == 0", "self.t[j] > 0"],
    "s": ["i != j"],
    "z": ["self.z[i] == 1"],
}

ACTIONS = {
    "a": ["self.a[i] = 1", "self.a[j] = 2", "self.a[i] = 0"],
    "b": ["self.b[i] = j", "self.b[j] = None", "self.b[i] = self.b[j]"],
    "c": ["self.c[i].add(j)", "self.c[j] |= self.c[i]", "self.c[i].clear()", "self.c[i].discard(i)"],
    "d": ["self.d = i", "self.d = None", "self.d = j if self.d == i else i"],
    "e": ["self.e[i][j] = True", "for m in self.Node:\n            self.e[i][m] = self.e[m][i]"],
    "f": ["self.f[0].add(i)", "self.f[1] = self.f[0]"],
    "g": ["self.g = self.Word(who=j, what=1)", "self.g = None"],
    "h": ["if len(self.h[i]) < 2:\n            self.h[i].add(self.Talk(who=j, what=0))", "self.h[i].clear()"],
    "k": ["if self.k.count(i, j) == 0:\n            self.k.send(i, j, i)"],
    "q": ["if len(self.q) < 2:\n            self.q.append(i)", "if len(self.q) > 0:\n            self.q.popleft()"],
    "r": ["if self.r.count(i, j) == 0:\n            self.r.send(i, j, i)\n            self.r.send(i, j, j)"],
    "t": ["self.t[i] = 2", "self.t[j] = self.t[i]"],
    "s": ["self.s.send(i, j, i)", "self.s.send(i, j, j)"],
    "z": ["self.z[i] = 0"],
}

PREDICATES = {
    "a": ["sum(self.a[m] for m in self.Node) < 4"],
    "b": ["any(self.b[m] is None for m in self.Node)", "not all(self.b[m] == m for m in self.Node)"],
    "c": ["all(len(self.c[m]) < 3 for m in self.Node)"],
    "d": ["self.d is None"],
    "e": ["not all(self.e[m][m] for m in self.Node)"],
    "f": ["len(self.f[1]) < 2"],
    "g": ["self.g is None or self.g.what == 0"],
    "h": ["all(len(self.h[m]) < 2 for m in self.Node)"],
    "k": ["sum(self.k.count(m, l) for m in self.Node for l in self.Node) < 2"],
    "q": ["len(self.q) < 2"],
    "r": ["all(self.r.count(m, m) < 2 for m in self.Node)"],
    "t": ["sum(self.t[m] for m in self.Node) < 4"],
    "s": ["True"],
    "z": ["any(self.z[m] == 1 for m in self.Node)"],
}

OWN = {
    "a": ["self.a[i] == 1", "self.a[i] == 0"],
    "b": ["self.b[i] is None", "any(self.b[m] == i for m in self.Node)"],
    "c": ["i in self.c[i]", "len(self.c[i]) < 2"],
    "d": ["self.d == i", "self.d != i"],
    "e": ["any(self.e[i][m] for m in self.Node)"],
    "f": ["i in self.f[0]"],
    "g": ["self.g is not None and self.g.who == i"],
    "h": ["len(self.h[i]) == 0"],
    "k": ["any(self.k.count(i, m) > 0 for m in self.Node)"],
    "q": ["i in self.q"],
    "r": ["self.r.count(i, i) == 0"],
    "t": ["self.t[i] > 0"],
    "s": ["True"],
    "z": ["self.z[i] == 1"],
}

CLAIMS = [
    "eventually(self.p0)",
    "eventually_always(self.p0)",
    "always_eventually(self.p1)",
    "leads_to(self.p0, self.p1)",
    "eventually(self.p0) | eventually_always(self.p1)",
    "AG(implies(atom(M.p0), EF(atom(M.p1))))",
    "implies(eventually_always(~step('r0')), eventually(self.p0) | eventually_always(self.p1))",
    "implies(eventually_always(~step('r0')), eventually_always(self.p0))",
    "reduce(or_, [eventually_always(atom(M.own, arguments=(m,))) for m in range(3)])",
    "reduce(or_, [eventually_always(atom(M.own, arguments=(m,)) | atom(M.p0)) for m in range(3)])",
    "reduce(and_, [always_eventually(atom(M.own, arguments=(m,))) for m in range(3)])",
    "eventually(reduce(and_, [atom(M.own, arguments=(m,)) for m in range(3)]))",
]

SPOILED_GUARDS = {
    "a": ["self.a[0] < 2", "self.a[i] <= i"],
    "b": ["self.b[i] != 2", "self.b[j] != 0 or i == 1"],
    "c": ["1 not in self.c[i]"],
    "d": ["i < j"],
    "e": ["not self.e[i][(i + 1) % 3]"],
    "f": ["2 not in self.f[0]"],
    "g": ["i != 1"],
    "h": ["all(m.who != 0 for m in self.h[i])"],
    "k": ["self.k.count(0, 1) == 0"],
    "q": ["len(self.q) == 0 or self.q[0] <= i"],
    "r": ["self.r.count(0, 1) == 0"],
    "t": ["self.t[i] == i"],
    "s": ["i == 0"],
    "z": ["self.z[2] == 0"],
}

SPOILED_ACTIONS = {
    "a": ["self.a[i] = i", "self.a[0] = 1"],
    "b": ["self.b[i] = 2", "self.b[i] = max(i, j)"],
    "c": ["self.c[i].add(0)"],
    "d": ["for m in self.Node:\n            if m != i:\n                self.d = m"],
    "e": ["self.e[i][(i + 1) % 3] = True"],
    "f": ["self.f[1].discard(1)"],
    "g": ["self.g = self.Word(who=0)"],
    "h": ["self.h[0].clear()"],
    "k": ["self.k.drop(1, 2)"],
    "q": ["if len(self.q) == 2:\n            self.q.remove(max(self.q[0], self.q[1]))"],
    "r": ["if self.r.count(i, j) == 0:\n            self.r.send(i, j, 1)"],
    "t": ["self.t[1] = 2"],
    "s": ["self.s.send(i, j, 0)"],
    "z": ["self.z[0] = 0"],
}


def alike_model(random: Random, is_spoiled: bool) -> RandomModel:
    """A model of two or three variables, with the predicates p0 and p1."""
    names = random.sample(sorted(VARIABLES), random.choice([2, 2, 3]))
    rules = []
    for number in range(random.choice([2, 3])):
        guards = [random.choice(GUARDS[random.choice(names)]) for _ in range(random.choice([1, 2]))]
        actions = [random.choice(ACTIONS[random.choice(names)]) for _ in range(random.choice([1, 2]))]
        rules.append((number, guards, actions))
    if is_spoiled:
        where = random.randrange(2)
        table = (SPOILED_GUARDS, SPOILED_ACTIONS)[where]
        random.choice(rules)[1 + where].append(random.choice(table[random.choice(names)]))
    lines = [
        "from functools import reduce",
        "from operator import and_, or_",
        "from conclave import *",
        "class M(Model):",
        f"    Node = Range({NODES})",
        "    Word = Record(who=Node, what=Range(2))",
        "    Talk = Record(what=Range(2), who=Node)",
        *(f"    {name} = {VARIABLES[name]}" for name in names),
    ]
    if "g" in names:
        lines[-len(names) + names.index("g")] = "    g = Var(Optional(Word))"
    if "h" in names:
        lines[-len(names) + names.index("h")] = "    h = Map(Node, Bag(Talk, most=2))"
    for number, guards, actions in rules:
        kinds = ["rule(fair=None, ", "fault(", "rule("] if number == 0 else ["rule(", "rule(fair='strong', ", "fault("]
        kind = random.choice(kinds)
        lines += [f"    @{kind}i=Node, j=Node)", f"    def r{number}(self, i, j):"]
        lines += [f"        when({' and '.join(guards)})", *(f"        {action}" for action in actions)]
    for net in "krs":
        if net in names:
            of = next((name for name in names if name != net), net)
            lines += [f"    @receive({net})", f"    def hear_{net}(self, i, sender, j):"]
            lines += [f"        {random.choice(ACTIONS[of])}"]
    lines += ["    def is_alive(self, i):", "        return True", "    reaches = lambda self, i, j: True"]
    for number in range(2):
        lines += [f"    def p{number}(self):", f"        return {random.choice(PREDICATES[random.choice(names)])}"]
    lines += ["    def own(self, i):", f"        return {random.choice(OWN[random.choice(names)])}"]
    for number, claim in enumerate(random.sample(CLAIMS, 4)):
        lines += ["    @temporal", f"    def t{number}(self):", f"        return {claim}"]
    return RandomModel("\n".join(lines) + "\n", ("p0", "p1"))


def alike_models(*spoiled: bool) -> st.SearchStrategy[RandomModel]:
    """Models whose ``is_spoiled`` is each of the arguments in turn."""
    return in_turn(*spoiled).flatmap(lambda is_spoiled: strategy_of(alike_model, is_spoiled))


def scopes() -> st.SearchStrategy[tuple[Scope, Scope]]:
    scope = st.sampled_from([Scope.ALWAYS, Scope.ALWAYS, Scope.QUIESCENT, Scope.STUCK])
    return st.tuples(scope, scope)


def properties_of(made: RandomModel, where: tuple[Scope, Scope]) -> list[Property]:
    """The predicates as properties with these scopes. A pruned model may have fewer."""
    return [replace(one, scope=scope) for one, scope in zip(made.predicates, where, strict=False)]


def renamed(model: Model, state: State, to: tuple[int, ...]) -> State:
    """A state in which each node k is called ``to[k]``, written down for each variable by hand."""

    def by_node(values: Any) -> tuple[Any, ...]:
        found = [None] * NODES
        for node, value in enumerate(values):
            found[to[node]] = value
        return tuple(found)

    def maybe(node: int | None) -> int | None:
        return None if node is None else to[node]

    rename: dict[str, Any] = {
        "a": by_node,
        "b": lambda value: by_node(map(maybe, value)),
        "c": lambda value: by_node(frozenset(to[m] for m in some) for some in value),
        "d": maybe,
        "e": lambda value: by_node(map(by_node, value)),
        "f": lambda value: tuple(frozenset(to[m] for m in some) for some in value),
        "g": lambda value: None if value is None else (to[value[0]], value[1]),
        "h": lambda value: by_node(
            tuple(sorted(((what, to[who]) for what, who in some), key=lambda one: (one[1], one[0]), reverse=True))
            for some in value
        ),
        "k": lambda value: by_node(by_node(tuple(to[m] for m in link) for link in row) for row in value),
        "q": lambda value: tuple(to[m] for m in value),
        "r": lambda value: by_node(
            by_node(tuple(sorted((to[m] for m in link), reverse=True)) for link in row) for row in value
        ),
        "s": lambda value: by_node(by_node(tuple(sorted(to[m] for m in link)) for link in row) for row in value),
        "t": by_node,
        "z": by_node,
    }
    return tuple(rename[name](value) for name, value in zip(model.variables, state, strict=True))
