"""Loops over sets that a rule has made. Python has no order for these, so the turns of such a loop must commute.

They do if no turn touches what another one changes, except by changes of one kind that commute, such as sums. A local
name that the turns assign otherwise cannot be read in a later turn, nor after the loop.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from functools import lru_cache
from typing import Any

from conclave.compiler.context import READ, WRITE, Footprint
from conclave.compiler.evaluator import Evaluator
from conclave.compiler.symbolic_values import BOXES, Cases, Clash, Display, Frame, is_set
from conclave.frontend import core


class Turns:
    """Watches the turns of one such loop."""

    def __init__(self, run: Evaluator, loop: core.For, frame: Frame) -> None:
        self.run, self.loop, self.frame = run, loop, frame
        self.footprints: list[Footprint] = []
        self.first_box = next(BOXES)
        self.before = run.context.effects, len(run.context.checks)
        self.remedy = f"give it an order: for {loop.target.text} in sorted({loop.over.text})"
        self.sums = {name: frame.names.get(name) for name in _accumulators(loop, frame.function)}

    @contextmanager
    def turn(self) -> Iterator[None]:
        """While one turn is executed."""
        context = self.run.context
        self._forget()
        self.footprints.append({})
        before = context.footprints, context.loop_start
        context.footprints, context.loop_start = [*context.footprints, self.footprints[-1]], self.first_box
        try:
            yield
        finally:
            context.footprints, context.loop_start = before

    def _forget(self) -> None:
        for name in core.assigned(self.loop) - self.sums.keys():
            self.frame.names[name] = Clash(f"{name} depends on the order of a set, which has none", self.remedy)

    def finish(self) -> None:
        """Raise ``ModelMistake`` if the order of the turns may have made a difference."""
        self._forget()
        if self._conflict() or not self._sums_commute() or not self._exits_commute():
            problem = "a loop over a set made here, which has no order, and whose result depends on the order"
            raise self.run.refuse(problem, self.remedy, self.loop.over)

    def _conflict(self) -> bool:
        uses: dict[Any, list[tuple[int, Any, set[Any]]]] = {}
        for turn, footprint in enumerate(self.footprints):
            for what, kinds in footprint.items():
                whole, part = what if isinstance(what, tuple) else (what, None)
                uses.setdefault(whole, []).append((turn, part, kinds))
        return any(
            one != other and (part == also or None in (part, also)) and (WRITE in kinds or len(kinds | more) > 1)
            for found in uses.values()
            if any(kinds != {READ} for _, _, kinds in found)
            for one, part, kinds in found
            for other, also, more in found
        )

    def _sums_commute(self) -> bool:
        """Numbers, truth values and sets do; sequences do not."""
        run, names = self.run, self.frame.names
        for name, old in self.sums.items():
            value = run.rvalue(names.get(name), self.loop)
            if names.get(name) is not old and isinstance(value, Display | Cases) and not is_set(value):
                return False
        return True

    def _exits_commute(self) -> bool:
        """A loop that may end early must do nothing else, and the same whichever turn ends it."""
        exits = list(_exits(self.loop.body))
        if not exits:
            return True
        context = self.run.context
        written = (what for one in self.footprints for what, kinds in one.items() if kinds != {READ})
        is_idle = not any(isinstance(what, tuple) and what[0].number < self.first_box for what in written)
        is_plain = len(exits) == 1 and all(map(_is_constant, exits[0]))
        only_there = is_plain and not self.sums.keys() & {
            name
            for one in core.walk(*self.loop.body)
            if isinstance(one, core.Assign | core.Update) and one not in exits[0]
            for name in core.assigned(one)
        }
        return is_idle and only_there and self.before == (context.effects, len(context.checks))


def _exits(body: core.Block, in_loop: bool = False) -> Iterator[core.Block]:
    """The blocks that end a loop with this body."""
    if any(isinstance(one, core.Return) or (isinstance(one, core.Break) and not in_loop) for one in body):
        yield body
    for one in body:
        if isinstance(one, core.If):
            yield from (*_exits(one.then, in_loop), *_exits(one.otherwise, in_loop))
        elif isinstance(one, core.For | core.While):
            yield from (*_exits(one.body, True), *_exits(one.otherwise, in_loop))


def _is_constant(statement: core.Statement) -> bool:
    if isinstance(statement, core.Assign | core.Return):
        return isinstance(statement.value, core.Constant)
    return isinstance(statement, core.Break)


@lru_cache(maxsize=1024)
def _accumulators(loop: core.For, function: core.Function) -> frozenset[str]:
    """The names that occur in a loop only in changes of one kind that commute: ``x += 1``, ``x = max(x, y)``."""
    nodes = list(core.walk(loop.target, *loop.body))
    inner = (one for node in function.nodes if isinstance(node, core.Lambda) for one in core.walk(node))
    left = Counter(one.name for one in (*nodes, *inner) if isinstance(one, core.Local | core.Let))
    kinds: dict[str, set[Any]] = {}
    extremes = dict(filter(None, map(_extreme, nodes)))
    for node in nodes:
        if isinstance(node, core.Assign | core.Update) and isinstance(node.target, core.Local):
            kind, mentions = (extremes[node], 2) if node in extremes else _change(node, node.target.name)
            kinds.setdefault(node.target.name, set()).add(kind)
            left[node.target.name] -= mentions
    return frozenset(name for name, found in kinds.items() if len(found) == 1 and None not in found and not left[name])


def _extreme(node: core.Node) -> tuple[core.Node, str] | None:
    """For ``if x > top: top = x`` and the like, the assignment, and whether that is ``min`` or ``max``."""
    match node:
        case core.If(_, core.Compare(_, relation, left, right), [core.Assign(_, value, target) as only], []):
            is_pure = not any(isinstance(one, core.Call | core.Let) for one in core.walk(value))
            if is_pure and relation[0] in "<>" and {left.text, right.text} == {value.text, target.text}:
                return only, "max" if (relation[0] == ">") == (left.text == value.text) else "min"
    return None


def _change(node: core.Assign | core.Update, name: str) -> tuple[Any, int]:
    """The kind of a change of a name, or None if it may not commute with its like; and how often it has the name."""
    value = node.value
    if isinstance(node, core.Update):
        return node.operator if node.operator in ("+", "-", "*", "|", "&", "^") else None, 1
    if isinstance(value, core.Constant):
        return ("=", repr(value.value)), 1
    kind: Any = None
    operands: tuple[core.Expression, ...] = ()
    if isinstance(value, core.Binary) and value.operator in ("+", "-", "*", "|", "&", "^"):
        kind, operands = value.operator, (value.left,) if value.operator == "-" else (value.left, value.right)
    elif isinstance(value, core.Reduce) and value.kind in ("min", "max") and value.key is None:
        kind, operands = value.kind, value.over.items if isinstance(value.over, core.Display) else ()
    elif isinstance(value, core.Junction) and all(core.is_condition(one) or one.text == name for one in value.operands):
        is_quiet = not any(isinstance(one, core.Call) for one in core.walk(value))
        kind, operands = ("and", value.is_and) if is_quiet else None, value.operands
    return kind if any(isinstance(one, core.Local) and one.name == name for one in operands) else None, 2
