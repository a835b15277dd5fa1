"""Alias tracking for local variables that refer to records, maps, sets and queues in the state.

If a function mutates an object through a local variable, the variable refers to the state, as in Python: the alias is
*live*. A variable that is only read holds a copy. A step is refused if Python would see a change that the copy
misses.
"""

import re
from collections.abc import Iterator

from conclave.base.errors import ModelMistake
from conclave.language.data import types
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.semantics.compiler.context import Change, Context
from conclave.semantics.compiler.symbolic_values import Alias, Box, Place, Value
from conclave.semantics.compiler.typed_values import truth
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr


class Aliases:
    def __init__(self, context: Context) -> None:
        self.context = context
        self.terms = context.terms
        self._live: dict[Alias, Box] = {}
        """For each alias that is live on some path, a box with the condition under which it is live."""
        self._shared: list[tuple[Alias, Alias, Expr]] = []
        """Pairs of places that Python would treat as one object, with the path condition of the assignment."""

    def create(self, place: Place) -> Alias:
        return Alias(place, self.context.load(place), len(self.context.aliasing.history))

    def part(self, whole: Alias, place: Place, copy: Value) -> Alias:
        """Return an alias for a part of ``whole``. ``copy`` is that part of its ``current_value``."""
        is_live = self.is_live(whole) is self.terms.true
        return Alias(place, copy, len(self.context.aliasing.history), None if is_live else whole)

    def make_live(self, alias: Alias) -> None:
        terms = self.terms
        context = self.context
        if self.is_live(alias) is not terms.true:
            box = self._live.setdefault(alias, Box(truth(terms.false), terms.true))
            before = context.heap.get(box, box.first).leaf
            live = terms.true if context.path is context.base else terms.or_(context.path, before)
            context.heap = {**context.heap, box: truth(live)}

    def is_live(self, alias: Alias) -> Expr:
        """Return the condition under which the alias is live, simplified by the path condition."""
        terms = self.terms
        box = self._live.get(alias)
        live: Expr = terms.false if box is None else self.context.heap.get(box, box.first).leaf
        if live.is_const or self.context.are_disjoint(self.context.path, live):
            return terms.bool(live is terms.true)
        if self.context.are_disjoint(self.context.path, terms.not_(live)):
            return terms.true
        return live

    def current_value(self, alias: Alias, node: Node) -> Value:
        """Return the value in the state if the alias is live, and its copy otherwise."""
        live = self.is_live(alias)
        if live is self.terms.false:
            return alias.copy

        # This load must stay out of a loop's footprint: the parts that are used are loaded separately.
        footprints = self.context.recorder.footprints
        self.context.recorder.footprints = []
        current = self.context.load(self.place(alias, node))
        self.context.recorder.footprints = footprints

        pairs = zip(current.leaves, alias.copy.leaves, strict=True)
        return Value(current.type, tuple(self.terms.ite(live, new, old) for new, old in pairs))

    def read(self, alias: Alias, node: Node) -> Value:
        """Return the current value. Raise ``ModelMistake`` if Python may see a different one."""
        value = self.current_value(alias, node)
        context = self.context
        if context.recorder.footprints:
            context.load(alias.place)

        first = alias
        while first.parent is not None:
            first = first.parent
        if len(context.aliasing.history) == first.since or self.is_live(alias) is self.terms.true:
            return value

        # Once an assignment has replaced the object, Python's variable would not see later changes either.
        reached = context.path
        for change, replaces in self._changes(alias):
            if context.are_disjoint(reached, change.path):
                continue
            if not replaces:
                raise _stale_copy(first, node)
            if isinstance(change.target, Place) and change.target.selector is alias.place.selector:
                reached = self.terms.and_(reached, self.terms.not_(change.path))
        return value

    def place(self, alias: Alias, node: Node) -> Place:
        """Return the place that the alias refers to. Raise ``ModelMistake`` if it may have been reassigned."""
        for change, replaces in self._changes(alias):
            if replaces and not self.context.are_disjoint(self.context.path, change.path):
                text = alias.place.text
                problem = f"{node.text} uses a name for {text} after an assignment may have replaced that"
                raise node.refuse(problem, "read the part through self again after the assignment")
        return alias.place

    def share(self, target: Place, value: Alias | Box) -> None:
        """Record that a mutable object was assigned to ``target``."""
        context = self.context
        source = value.place if isinstance(value, Alias) else context.aliasing.stored.get(value)
        if isinstance(value, Box):
            context.aliasing.stored[value] = target

        if source is not None and source.rows != target.rows:
            since = len(context.aliasing.history)
            empty = Value(target.type, ())
            first = Alias(source, empty, value.since if isinstance(value, Alias) else since)
            self._shared.append((first, Alias(target, empty, since), context.path))

    def record(self, change: Change, node: Node) -> ModelWarning | None:
        """Add a change to the history. Return a warning if Python would also change another variable."""
        context = self.context
        context.aliasing.history.append(change)

        for *pair, path in self._shared:
            changes = [entry for side in pair for entry in self._changes(side)]
            is_replaced = any(replaces for _, replaces in changes)
            is_same_object = not is_replaced and not context.are_disjoint(path, change.path)
            if is_same_object and any(earlier is change for earlier, _ in changes):
                source, target = (_variable_name(side) for side in pair)
                problem = f"{node.text} changes one of {source} and {target}; in Python they would be one object"
                # Harmless: the manual says that variables hold values, so the assignment is the copy that was meant.
                return ModelWarning("alias", problem, f"assign a .copy() to {target}", node.position)
        return None

    def _changes(self, alias: Alias) -> Iterator[tuple[Change, bool]]:
        """Yield each change to the alias's cells since it was read, and whether it replaces the object."""
        history = self.context.aliasing.history
        chain = [alias]
        while chain[-1].parent is not None:
            chain.append(chain[-1].parent)
        if len(history) == chain[-1].since:
            return

        cells = {number for row in alias.place.rows for number in row}
        for k, change in enumerate(history[chain[-1].since :], start=chain[-1].since):
            if isinstance(change.target, Place) and any(not cells.isdisjoint(row) for row in change.target.rows):
                owner = next(side for side in chain if side.since <= k and not side.type.is_scalar)
                yield change, change.target.depth + change.in_place <= owner.place.depth


def _variable_name(alias: Alias) -> str:
    return re.sub(r"^(self\.\w+).*", r"\1", alias.place.text)


def _stale_copy(alias: Alias, node: Node) -> ModelMistake:
    value_type = alias.type.element_type if isinstance(alias.type, types.OptionalType) else alias.type
    is_nested = isinstance(value_type, types.MapType) and not value_type.element_type.is_scalar
    copied = "copy.deepcopy(...)" if is_nested else ".copy()"
    return node.refuse(
        f"{node.text} reads a copy of {_variable_name(alias)} from before it changed in place; "
        "Python would see the change",
        f"to keep the old value, take it with {copied}; to see the new value, read it through self",
    )
