"""Checks that the iterations of a loop over a local set commute, since Python guarantees no order for them.

They commute if no iteration accesses what another one writes, except by commuting updates of one class, such as sums.
Any other local variable that the loop assigns cannot be read in a later iteration or after the loop.
"""

from collections import Counter
from collections.abc import Collection, Iterator
from contextlib import contextmanager
from functools import lru_cache
from itertools import product
from typing import Any

from conclave.semantics.compiler.context import READ, WRITE, Footprint
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.kinds import is_set, is_string
from conclave.semantics.compiler.symbolic_values import BOX_NUMBERS, Aggregate, Cases, Frame, Poison
from conclave.semantics.frontend import core

_COMMUTING_OPERATORS = ("+", "-", "*", "|", "&", "^")
"""Two updates ``x op= a`` and ``x op= b`` with one of these operators have the same result in either order."""


class OrderCheck:
    """Records the footprints of the iterations of one loop over a set."""

    def __init__(self, evaluator: Evaluator, loop: core.For, frame: Frame, has_python_order: bool) -> None:
        """``has_python_order``: the elements happen to come in the order of CPython."""
        self.evaluator = evaluator
        self.has_python_order = has_python_order
        self.loop = loop
        self.frame = frame
        self.footprints: list[Footprint] = []
        self.first_box = next(BOX_NUMBERS)
        self.before = evaluator.context.effects, len(evaluator.context.checks)
        self.remedy = f"give it an order: for {loop.target.text} in sorted({loop.over.text})"
        self.accumulators = {name: frame.names.get(name) for name in _accumulators(loop, frame.function)}

    @contextmanager
    def iteration(self) -> Iterator[None]:
        context = self.evaluator.context
        self._poison_locals()
        self.footprints.append({})

        before = context.footprints, context.loop_start
        context.footprints = [*context.footprints, self.footprints[-1]]
        context.loop_start = self.first_box
        try:
            yield
        finally:
            context.footprints, context.loop_start = before

    def leave(self) -> None:
        """Call this after the loop, where the paths that have left it early come in with their own variables."""
        if not self.has_python_order:
            self._poison_locals(core.assigned(*self.loop.otherwise))

    def _poison_locals(self, spared: Collection[str] = ()) -> None:
        for name in core.assigned(self.loop).difference(self.accumulators, spared):
            self.frame.names[name] = Poison(f"{name} depends on the order of a set, which has none", self.remedy)

    def finish(self) -> None:
        """Raise ``ModelMistake`` if the order of the iterations may affect the result."""
        self._poison_locals()
        if self._has_conflict() or not self._accumulators_commute() or not self._exits_commute():
            problem = "a loop over a set made here, which has no order, and whose result depends on the order"
            raise self.loop.over.refuse(problem, self.remedy)

    def _has_conflict(self) -> bool:
        uses: dict[Any, list[tuple[int, Any, set[Any]]]] = {}
        for i, footprint in enumerate(self.footprints):
            for location, kinds in footprint.items():
                owner, part = location if isinstance(location, tuple) else (location, None)
                uses.setdefault(owner, []).append((i, part, kinds))

        for accesses in uses.values():
            if all(kinds == {READ} for _, _, kinds in accesses):
                continue
            for (i, part, kinds), (j, other_part, other_kinds) in product(accesses, repeat=2):
                overlap = part == other_part or None in (part, other_part)  # None stands for the whole object
                if i != j and overlap and (WRITE in kinds or len(kinds | other_kinds) > 1):
                    return True
        return False

    def _accumulators_commute(self) -> bool:
        """Accumulating integers, Booleans or sets commutes. Accumulating sequences does not."""
        evaluator = self.evaluator
        names = self.frame.names
        for name, old in self.accumulators.items():
            value = evaluator.rvalue(names.get(name), self.loop)
            is_sequence = isinstance(value, Aggregate | Cases) and not is_set(value)
            is_text = is_string(value) and not self.has_python_order and _adds_different_values(self.loop, name)
            if names.get(name) is not old and (is_sequence or is_text):
                return False
        return True

    def _exits_commute(self) -> bool:
        """A loop that can exit early must have no other effect, and the same outcome whichever iteration exits."""
        exits = list(_exits(self.loop.body))
        if not exits:
            return True
        context = self.evaluator.context

        # If some iteration surely exits, the later ones were not executed, so their footprints are missing.
        is_cut_short = context.path is self.evaluator.terms.false and not self.has_python_order
        if is_cut_short and any(map(_may_have_effect, core.walk(*self.loop.body))):
            return False

        written = (target for footprint in self.footprints for target, kinds in footprint.items() if kinds != {READ})
        is_read_only = not any(isinstance(target, tuple) and target[0].number < self.first_box for target in written)

        has_constant_exit = len(exits) == 1 and all(map(_is_constant, exits[0]))
        writes = (node for node in core.walk(*self.loop.body) if isinstance(node, core.Assign | core.Update))
        assigned = {name for node in writes if node not in exits[0] for name in core.assigned(node)}
        assigns_only_at_exit = has_constant_exit and assigned.isdisjoint(self.accumulators)
        return is_read_only and assigns_only_at_exit and self.before == (context.effects, len(context.checks))


def _exits(body: core.Block, in_loop: bool = False) -> Iterator[core.Block]:
    """Yield the blocks that exit a loop with this body."""
    if any(isinstance(statement, core.Return if in_loop else core.Return | core.Break) for statement in body):
        yield body
    for statement in body:
        if isinstance(statement, core.If):
            yield from (*_exits(statement.then, in_loop), *_exits(statement.otherwise, in_loop))
        elif isinstance(statement, core.For | core.While):
            yield from (*_exits(statement.body, True), *_exits(statement.otherwise, in_loop))


def _may_have_effect(node: core.Node) -> bool:
    if isinstance(node, core.Assign | core.Update):
        return not all(isinstance(part, core.Local | core.Unpack) for part in core.walk(node.target))
    return isinstance(node, core.Evaluate | core.Delete | core.Assert | core.Fail)


def _adds_different_values(loop: core.For, name: str) -> bool:
    """Return whether a loop may add anything but one constant to an accumulator. Only that gives a string an order."""
    constants = set()
    for node in core.walk(*loop.body):
        if not isinstance(node, core.Assign | core.Update) or not isinstance(node.target, core.Local):
            continue
        if node.target.name == name and _classify_update(node, name)[0] == "+":
            if not isinstance(node.value, core.Constant):
                return True
            constants.add(node.value.value)
    return len(constants) > 1


def _is_constant(statement: core.Statement) -> bool:
    if isinstance(statement, core.Assign | core.Return):
        return isinstance(statement.value, core.Constant)
    return isinstance(statement, core.Break)


@lru_cache(maxsize=1024)
def _accumulators(loop: core.For, function: core.Function) -> frozenset[str]:
    """Return the names that a loop uses only in commuting updates of one class: ``x += 1``, ``x = max(x, y)``."""
    nodes = list(core.walk(loop.target, *loop.body))
    inner = (child for node in function.nodes if isinstance(node, core.Lambda) for child in core.walk(node))
    other_uses = Counter(child.name for child in (*nodes, *inner) if isinstance(child, core.Local | core.Let))

    kinds: dict[str, set[Any]] = {}
    extremes = dict(filter(None, map(_match_min_max, nodes)))
    for node in nodes:
        if isinstance(node, core.Assign | core.Update) and isinstance(node.target, core.Local):
            if node in extremes:
                kind = extremes[node]
                mentions = 2  # in the test, and as the target
            else:
                kind, mentions = _classify_update(node, node.target.name)
            kinds.setdefault(node.target.name, set()).add(kind)
            other_uses[node.target.name] -= mentions

    commuting = (name for name, classes in kinds.items() if len(classes) == 1 and None not in classes)
    return frozenset(name for name in commuting if not other_uses[name])


def _match_min_max(node: core.Node) -> tuple[core.Node, str] | None:
    """Match the pattern ``if x > top: top = x``. Return the assignment, and "min" or "max"."""
    match node:
        case core.If(_, core.Compare(_, relation, left, right), [core.Assign(_, value, target) as only], []):
            is_pure = not any(isinstance(child, core.Call | core.Let) for child in core.walk(value))
            if is_pure and relation[0] in "<>" and {left.text, right.text} == {value.text, target.text}:
                return only, "max" if (relation[0] == ">") == (left.text == value.text) else "min"
    return None


def _classify_update(node: core.Assign | core.Update, name: str) -> tuple[Any, int]:
    """Return the commutation class of an update (None if it may not commute), and how often it mentions ``name``."""
    value = node.value
    if isinstance(node, core.Update):
        return (node.operator if node.operator in _COMMUTING_OPERATORS else None), 1
    if isinstance(value, core.Constant):
        return ("=", repr(value.value)), 1

    kind: Any = None
    operands: tuple[core.Expression, ...] = ()
    if isinstance(value, core.Binary) and value.operator in _COMMUTING_OPERATORS:
        kind = value.operator
        # x = x - y commutes, but x = y - x does not.
        operands = (value.left,) if value.operator == "-" else (value.left, value.right)
    elif isinstance(value, core.Reduce) and value.kind in ("min", "max") and value.key is None:
        kind = value.kind
        operands = value.over.items if isinstance(value.over, core.CollectionLiteral) else ()
    elif isinstance(value, core.Junction) and all(core.is_condition(x) or x.text == name for x in value.operands):
        is_call_free = not any(isinstance(child, core.Call) for child in core.walk(value))
        kind = ("and", value.is_and) if is_call_free else None
        operands = value.operands

    reads_itself = any(isinstance(operand, core.Local) and operand.name == name for operand in operands)
    return (kind if reads_itself else None), 2
