"""Models whose rules use much of the compiler, at once or only after a long count, and ways to sabotage it."""

from __future__ import annotations

import linecache
from collections.abc import Callable
from dataclasses import dataclass, replace
from itertools import count

from conclave.semantics.compiler import evaluate, execute
from conclave.semantics.compiler.symbolic_values import NONE
from conclave.semantics.compiler.typed_values import integer, truth
from conclave.semantics.frontend import core

DEEP = 100_000

SOURCE = """
from conclave import *

class Counting(Model):
    ticks = Var(Range({last} + 1))
    x = Var(Range(8), initial=3)
    y = Var(Range(8), initial=5)
    flag = Var(Bool)
    seen = Set(Range(4))
    log = Fifo(Range(8), capacity=3)
    net = Network(Range(2), carries=Range(8), capacity=2)
    done = Var(Bool)

    @rule
    def tick(self):
        when(self.ticks < {last} and not self.done)
        self.ticks += 1
        if self.ticks == {last}:
            self.x, self.y = 2, 6

    @rule
    def act(self):
        when(not self.done)
        if self.ticks == {last}:
            {statement}
            self.done = True

    @receive(net)
    def hear(self, i, sender, number):
        self.y = number

    def helper(self):
        return {predicate}

    @invariant
    def fine(self):
        if self.ticks == {last}:
            return self.helper()
        return True

    @temporal
    def stays_fine(self):
        return always(atom(lambda m: m.ticks < {last} or m.helper(), "all is fine"))
"""

_NUMBERS = count()


def model_with(last: int, statement: str = "pass", predicate: str = "self.x < 8"):
    """The model that runs a statement, and asks a predicate, when it has counted to ``last``."""
    source = SOURCE.format(last=last, statement=statement, predicate=predicate)
    file = f"counting_{next(_NUMBERS)}.py"
    linecache.cache[file] = (len(source), None, source.splitlines(keepends=True), file)
    scope = {"__name__": "counting"}
    exec(compile(source, file, "exec"), scope)
    return scope["Counting"]()


@dataclass(frozen=True)
class Sabotage:
    """The compiler gets one kind of node wrong, wherever the author has written ``text``.

    wrong: gets the right way to execute a node, the node, and the evaluator.
    """

    line: str
    text: str
    kind: type
    wrong: Callable

    def apply(self, monkeypatch) -> None:
        is_statement = issubclass(self.kind, core.Statement)
        table = execute._STATEMENTS if is_statement else evaluate.EXPRESSIONS
        right = table[self.kind]

        def sabotaged(executor, node, *frame):
            if node.text != self.text:
                return right(executor, node, *frame)
            evaluator = executor.evaluator if is_statement else executor
            return self.wrong(lambda changed: right(executor, changed, *frame), node, evaluator)

        monkeypatch.setitem(table, self.kind, sabotaged)

    def __str__(self) -> str:
        return self.line


def changed(**fields):
    return lambda right, node, _: right(replace(node, **fields))


def skipped(right, node, evaluator):
    return NONE


def swapped(right, node, _):
    return right(replace(node, left=node.right, right=node.left))


def always_(value):
    return lambda right, node, evaluator: truth(evaluator.terms.bool(value))


def unfiltered(right, node, _):
    return right(replace(node, clauses=tuple(replace(clause, conditions=()) for clause in node.clauses)))


def exchanged(right, node, _):
    return right(replace(node, then=node.otherwise, otherwise=node.then))


def twice(right, node, _):
    right(node)
    return right(node)


def zero(right, node, evaluator):
    return integer(evaluator.terms.int(0))


OF_STEPS = [
    Sabotage("self.x = self.y - self.x", "self.y - self.x", core.Binary, changed(operator="&")),
    Sabotage("self.x = self.y // self.x", "self.y // self.x", core.Binary, swapped),
    Sabotage("self.flag = self.x <= 2", "self.x <= 2", core.Compare, changed(relation="<")),
    Sabotage(
        "self.flag = self.x == 2 or self.y == 0", "self.x == 2 or self.y == 0", core.Junction, changed(is_and=True)
    ),
    Sabotage("self.flag = not self.flag", "not self.flag", core.Not, always_(False)),
    Sabotage("self.x = 1 if self.y > 5 else 0", "1 if self.y > 5 else 0", core.Conditional, exchanged),
    Sabotage("self.x = min(self.x, self.y)", "min(self.x, self.y)", core.Reduce, changed(kind="max")),
    Sabotage(
        "self.x = sum(1 for j in range(4) if j > self.x)",
        "(1 for j in range(4) if j > self.x)",
        core.Generator,
        unfiltered,
    ),
    Sabotage("self.x = abs(self.x - self.y)", "abs(self.x - self.y)", core.Builtin, zero),
    Sabotage("self.x += 1", "self.x += 1", core.Update, twice),
    Sabotage("self.y = 0", "self.y = 0", core.Assign, skipped),
    Sabotage("self.seen.add(self.x)", "self.seen.add(self.x)", core.Call, skipped),
    Sabotage("self.log.append(self.x)", "self.log.append(self.x)", core.Call, twice),
    Sabotage("self.net.send(0, 1, self.x)", "self.net.send(0, 1, self.x)", core.Call, skipped),
    Sabotage("for j in range(self.x): self.seen.add(j)", "for j in range(self.x):", core.For, skipped),
    Sabotage("while self.x < 4: self.x += 1", "while self.x < 4:", core.While, skipped),
    Sabotage("if self.x == 2: self.flag = True", "self.x == 2", core.Compare, always_(False)),
    Sabotage("assert self.x > 2", "assert self.x > 2", core.Assert, skipped),
    Sabotage("when(self.x > 2)", "when(self.x > 2)", core.Builtin, skipped),
    Sabotage("when(self.x < 3)", "self.x < 3", core.Compare, always_(False)),
    Sabotage("when(self.x <= 2)", "self.x <= 2", core.Compare, changed(relation="<")),
    Sabotage("within(self.x > 2)", "within(self.x > 2)", core.Builtin, skipped),
    Sabotage("within(self.x <= 2)", "self.x <= 2", core.Compare, changed(relation="<")),
]

OF_PREDICATES = [
    Sabotage("self.x > 2", "self.x > 2", core.Compare, always_(True)),
    Sabotage(
        "all(j < self.x for j in range(3))", "all((j < self.x for j in range(3)))", core.Reduce, changed(kind="any")
    ),
    Sabotage("self.y // (self.x - 2) < 9", "self.y // (self.x - 2) < 9", core.Compare, always_(True)),
]
