"""Large conditions, evaluated only as far as it takes to tell them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.compiler.expr import Expr, Op, all_below
from conclave.native.expressions import NativeTranslator

SMALL = 24
"""Expressions that cost less than a branch that is often mispredicted."""
DEEPEST = 3
"""Levels of junctions that get branches; what their parts share is written once for each."""


def lazily(translator: NativeTranslator, condition: Expr) -> str:
    """The value of a condition."""
    function = translator.function
    yes, no, after = (function.new_block(stem) for stem in ("yes", "no", "told"))
    branch(translator, condition, yes, no)
    for block in (yes, no):
        function.start(block)
        function.jump(after)
    function.start(after)
    return function.value(f"phi i1 [ true, %{yes} ], [ false, %{no} ]")


def branch(translator: NativeTranslator, condition: Expr, yes: str, no: str, depth: int = DEEPEST) -> None:
    """End the block: go on to ``yes`` or to ``no``. Nothing more is at hand afterwards."""
    function, mark = translator.function, translator.at_hand.mark()
    if not depth or not _is_large(condition):
        function.branch(translator.one(condition), yes, no)
    else:
        is_and = condition.op is Op.AND
        for group in _groups(condition.args):
            more = function.new_block("more")
            targets = (more, no) if is_and else (yes, more)
            if len(group) == 1 and depth > 1 and _is_large(group[0]):
                branch(translator, group[0], *targets, depth - 1)
            else:
                value = translator.one(group[0])
                for part in group[1:]:
                    value = function.value(f"{'and' if is_and else 'or'} i1 {value}, {translator.one(part)}")
                function.branch(value, *targets)
            function.start(more)
        function.jump(yes if is_and else no)
    translator.at_hand.take_back(mark)


def _is_large(condition: Expr) -> bool:
    return condition.op in (Op.AND, Op.OR) and len(all_below([condition])) > SMALL


def _groups(parts: Sequence[Expr]) -> Iterator[list[Expr]]:
    """The parts, cheap ones first, as many at a time as are small together."""
    group: list[Expr] = []
    for part in sorted(parts, key=lambda one: len(all_below([one]))):
        if group and len(all_below([*group, part])) > SMALL:
            yield group
            group = []
        group.append(part)
    yield group
