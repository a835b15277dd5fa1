"""What may be done with endless numbers in compiled models: see ``Counter``."""

from __future__ import annotations

from typing import Any

from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.symbolic_values import Value, describe, integer
from conclave.frontend.core import Node
from conclave.language import types
from conclave.language.types import CounterType


def is_counter(value: Any) -> bool:
    """Whether a value is an unbounded counter, or may be one."""
    of = value.type if isinstance(value, Value) else None
    return isinstance(of.of if isinstance(of, types.OptionalType) else of, CounterType)


def compared(run: Evaluator, a: Any, b: Any, node: Node) -> tuple[Expr, Expr]:
    """Two endless numbers of one kind, of which only the difference may be looked at."""
    a, b = (run.present(value, "None where a number is needed", node) for value in (a, b))
    if not (is_counter(a) and is_counter(b) and a.type.is_like(b.type)):
        kind = a.type if is_counter(a) else b.type
        raise run.refuse(
            f"{describe(b if is_counter(a) else a)} beside a {kind}, which is known by its distance from others only",
            f"compare two of {kind}; where there may be none yet, declare Optional({kind})",
            node,
        )
    return a.leaf, b.leaf


def counted(run: Evaluator, op: str, a: Any, b: Any, node: Node) -> Value:
    """A sum or difference with an endless number."""
    terms = run.terms
    if op == "-" and is_counter(a) and is_counter(b):
        return integer(terms.sub(*compared(run, a, b, node)))
    if op == "+" and is_counter(a) != is_counter(b):
        number, more = (a, b) if is_counter(a) else (b, a)
        number, by = run.present(number, "None where a number is needed", node), run.number(more, node)
        if by.low >= 0:
            total = terms.add(number.leaf, by)
            return Value(number.type.up_to(total.high), (total,))
    kind = next(value.type for value in (a, b) if is_counter(value))
    raise run.refuse(
        f"{node.text}: a {kind} only grows",
        "add a number that is never negative, or take the difference of two",
        node,
    )
