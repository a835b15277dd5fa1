"""Local names for records, maps, sets and queues of the state.

A name through which its function changes something stands for the part of the state, as in Python: it is *live*. A name
that is only read holds a copy. Where Python would see a change that the copy lacks, the author is warned.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from conclave.base.errors import ModelMistake
from conclave.compiler.context import Change, Context
from conclave.compiler.expr import Expr
from conclave.compiler.symbolic_values import Alias, Box, Place, Value, truth
from conclave.frontend.core import Node
from conclave.language import types
from conclave.language.warnings import ModelWarning


class Aliases:
    """The aliases of one symbolic execution."""

    def __init__(self, context: Context) -> None:
        self.context, self.terms = context, context.terms
        self._live: dict[Alias, Box] = {}
        """For those that are live on some path, where they are."""
        self._shared: list[tuple[Alias, Alias, Expr]] = []
        """Parts of the state that would be one object in Python, since one was assigned to the other on some path."""

    def of(self, place: Place) -> Alias:
        """A part of the state as it is now."""
        return Alias(place, self.context.load(place), len(self.context.history))

    def part(self, whole: Alias, place: Place, copy: Value) -> Alias:
        """A part of an alias, given that part of what ``shown`` says."""
        is_live = self.is_live(whole) is self.terms.true
        return Alias(place, copy, len(self.context.history), None if is_live else whole)

    def wake(self, alias: Alias) -> None:
        """From here on it is live."""
        if self.is_live(alias) is not self.terms.true:
            box = self._live.setdefault(alias, Box(truth(self.terms.false), self.terms.true))
            self.context.heap = {**self.context.heap, box: truth(self._on_this_path(box))}

    def _on_this_path(self, box: Box) -> Expr:
        context = self.context
        return self.terms.true if context.path is context.base else self.terms.or_(context.path, self._where(box))

    def _where(self, box: Box) -> Expr:
        value: Value = self.context.heap.get(box, box.first)
        return value.leaf

    def is_live(self, alias: Alias) -> Expr:
        """Whether it is live here."""
        terms, box = self.terms, self._live.get(alias)
        live = terms.false if box is None else self._where(box)
        if live.is_const or self.context.exclude(self.context.path, live):
            return terms.bool(live is terms.true)
        return terms.true if self.context.exclude(self.context.path, terms.not_(live)) else live

    def shown(self, alias: Alias, node: Node) -> Value:
        """The value that it shows."""
        live = self.is_live(alias)
        if live is self.terms.false:
            return alias.copy
        # What is not looked at must not count as read by the turn of a loop: parts are loaded when they are read.
        footprints, self.context.footprints = self.context.footprints, []
        now = self.context.load(self.place(alias, node))
        self.context.footprints = footprints
        pairs = zip(now.leaves, alias.copy.leaves, strict=True)
        return Value(now.type, tuple(self.terms.ite(live, new, old) for new, old in pairs))

    def read(self, alias: Alias, node: Node) -> tuple[Value, ModelWarning | None]:
        """The same, and a warning if Python may see something else."""
        value, context = self.shown(alias, node), self.context
        if context.footprints:
            context.load(alias.place)
        first = alias
        while first.whole is not None:
            first = first.whole
        if len(context.history) == first.since or self.is_live(alias) is self.terms.true:
            return value, None
        reached = context.path
        for change, replaces in self._changes(alias):
            if context.exclude(reached, change.path):
                continue
            if not replaces:
                return value, _stale(first, node)
            if isinstance(change.of, Place) and change.of.selector is alias.place.selector:
                reached = self.terms.and_(reached, self.terms.not_(change.path))
        return value, None

    def place(self, alias: Alias, node: Node) -> Place:
        """The part of the state that it stands for; raises ``ModelMistake`` where that may have been replaced."""
        for change, replaces in self._changes(alias):
            if replaces and not self.context.exclude(self.context.path, change.path):
                text = alias.place.text
                problem = f"{node.text} uses a name for {text} after an assignment may have replaced that"
                raise ModelMistake(problem, "read the part through self again after the assignment", node.position)
        return alias.place

    def share(self, target: Place, value: Alias | Box) -> None:
        """Note that a part of the state has been assigned an object that may change."""
        context = self.context
        source = value.place if isinstance(value, Alias) else context.stored.get(value)
        if isinstance(value, Box):
            context.stored[value] = target
        if source is not None and source.rows != target.rows:
            since, nothing = len(context.history), Value(target.type, ())
            first = Alias(source, nothing, value.since if isinstance(value, Alias) else since)
            self._shared.append((first, Alias(target, nothing, since), context.path))

    def note(self, change: Change, node: Node) -> ModelWarning | None:
        """Add a change to the history; a warning if Python would change another variable, too."""
        context = self.context
        context.history.append(change)
        for *both, path in self._shared:
            changes = [found for one in both for found in self._changes(one)]
            is_one = not any(replaces for _, replaces in changes) and not context.exclude(path, change.path)
            if is_one and any(one is change for one, _ in changes):
                source, target = (_variable(one) for one in both)
                problem = f"{node.text} changes one of {source} and {target}; in Python they would be one object"
                return ModelWarning("alias", problem, f"assign a .copy() to {target}", node.position)
        return None

    def _changes(self, alias: Alias) -> Iterator[tuple[Change, bool]]:
        """The changes of its cells since it was read, each with whether it replaces the object that Python holds."""
        history, chain = self.context.history, [alias]
        while chain[-1].whole is not None:
            chain.append(chain[-1].whole)
        if len(history) == chain[-1].since:
            return
        cells = {number for row in alias.place.rows for number in row}
        for k, change in enumerate(history[chain[-1].since :], start=chain[-1].since):
            if isinstance(change.of, Place) and any(not cells.isdisjoint(row) for row in change.of.rows):
                held = next(one for one in chain if one.since <= k and not one.type.is_scalar)
                yield change, change.of.depth + change.in_place <= held.place.depth


def _variable(alias: Alias) -> str:
    """The variable that it is a part of, in the same words for all instances of a rule."""
    return re.sub(r"^(self\.\w+).*", r"\1", alias.place.text)


def _stale(alias: Alias, node: Node) -> ModelWarning:
    of = alias.type.of if isinstance(alias.type, types.OptionalType) else alias.type
    is_nested = isinstance(of, types.MapType) and not of.of.is_scalar
    copied = "copy.deepcopy(...)" if is_nested else ".copy()"
    return ModelWarning(
        "alias",
        f"{node.text} reads a copy of {_variable(alias)} from before it changed in place; Python would see the change",
        f"to keep the old value, take it with {copied}; to see the new value, read it through self",
        node.position,
    )
