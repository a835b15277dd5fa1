"""Emits short-circuit evaluation for large conjunctions and disjunctions."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.compiler.expr import Expr, Op, all_below
from conclave.native.expressions import NativeTranslator

SMALL = 24
"""Evaluating this many expression nodes is cheaper than an unpredictable branch."""
DEEPEST = 3
"""Nesting depth up to which branches are used. Shared subexpressions are duplicated in each branch."""


def lazily(translator: NativeTranslator, condition: Expr) -> str:
    """Evaluate a condition with branches and return its value as a phi."""
    function = translator.function
    if_true, if_false, merge = (function.new_block(stem) for stem in ("yes", "no", "told"))
    branch(translator, condition, if_true, if_false)
    for block in (if_true, if_false):
        function.start(block)
        function.jump(merge)
    function.start(merge)
    return function.value(f"phi i1 [ true, %{if_true} ], [ false, %{if_false} ]")


def branch(translator: NativeTranslator, condition: Expr, if_true: str, if_false: str, depth: int = DEEPEST) -> None:
    """Terminate the current basic block with a branch on ``condition``. The value cache is left unchanged."""
    function, mark = translator.function, translator.at_hand.mark()
    if not depth or not _is_large(condition):
        function.branch(translator.one(condition), if_true, if_false)
    else:
        is_and = condition.op is Op.AND
        for group in _groups(condition.args):
            next_block = function.new_block("more")
            targets = (next_block, if_false) if is_and else (if_true, next_block)
            if len(group) == 1 and depth > 1 and _is_large(group[0]):
                branch(translator, group[0], *targets, depth - 1)
            else:
                value = translator.one(group[0])
                for part in group[1:]:
                    value = function.value(f"{'and' if is_and else 'or'} i1 {value}, {translator.one(part)}")
                function.branch(value, *targets)
            function.start(next_block)
        function.jump(if_true if is_and else if_false)
    translator.at_hand.take_back(mark)


def _is_large(condition: Expr) -> bool:
    return condition.op in (Op.AND, Op.OR) and len(all_below([condition])) > SMALL


def _groups(parts: Sequence[Expr]) -> Iterator[list[Expr]]:
    """Batch the operands, cheapest first, into groups that are small enough to evaluate eagerly."""
    group: list[Expr] = []
    for part in sorted(parts, key=lambda operand: len(all_below([operand]))):
        if group and len(all_below([*group, part])) > SMALL:
            yield group
            group = []
        group.append(part)
    yield group
