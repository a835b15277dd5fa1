"""The operations allowed on unbounded counters (see ``Counter``): comparison, difference and increment."""

from typing import Any

from conclave.compiler.evaluator import Evaluator
from conclave.compiler.expr import Expr
from conclave.compiler.symbolic_values import Value, describe, integer, without_optional
from conclave.frontend.core import Node
from conclave.language.types import CounterType


def is_counter(value: Any) -> bool:
    return isinstance(value, Value) and isinstance(without_optional(value.type), CounterType)


def comparable_pair(evaluator: Evaluator, a: Any, b: Any, node: Node) -> tuple[Expr, Expr]:
    """Return the expressions of two counters of the same kind. Only their difference is meaningful."""
    a, b = (evaluator.not_none(value, "None where a number is needed", node) for value in (a, b))
    if not (is_counter(a) and is_counter(b) and a.type.is_comparable_to(b.type)):
        kind = a.type if is_counter(a) else b.type
        raise evaluator.refuse(
            f"{describe(b if is_counter(a) else a)} beside a {kind}, which is known by its distance from others only",
            f"compare two of {kind}; where there may be none yet, declare Optional({kind})",
            node,
        )
    return a.leaf, b.leaf


def counter_arithmetic(evaluator: Evaluator, op: str, a: Any, b: Any, node: Node) -> Value:
    terms = evaluator.terms
    if op == "-" and is_counter(a) and is_counter(b):
        return integer(terms.sub(*comparable_pair(evaluator, a, b, node)))
    if op == "+" and is_counter(a) != is_counter(b):
        counter, addend = (a, b) if is_counter(a) else (b, a)
        counter = evaluator.not_none(counter, "None where a number is needed", node)
        increment = evaluator.number(addend, node)
        if increment.low >= 0:
            total = terms.add(counter.leaf, increment)
            return Value(counter.type.with_spread(total.high), (total,))
    kind = next(value.type for value in (a, b) if is_counter(value))
    raise evaluator.refuse(
        f"{node.text}: a {kind} only grows",
        "add a number that is never negative, or take the difference of two",
        node,
    )
