"""Checks concrete steps of an instance against the formulas of their transitions."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from random import Random
from typing import Any

import z3

from conclave.base.errors import Position
from conclave.every_n.invariants.worlds import NONE
from conclave.every_n.translation.changes import Round, Write, value_after
from conclave.every_n.translation.signature import Leaf, Term, known
from conclave.every_n.translation.steps import Step
from conclave.every_n.validation.findings import Wrong
from conclave.every_n.validation.formula_code import Coder, Function, speaks_of_unknowns
from conclave.every_n.validation.instances import Copies, Instance, Key, Table, Undecided

KEYS = 8
"""Number of random keys that are checked besides those that are present before or after a step."""


class CodedStep:
    """A transition compiled to Python functions. If ``is_exact``, its guard has no undetermined havoc value."""

    def __init__(self, step: Step, coder: Coder) -> None:
        self.step = step
        self.is_exact = not speaks_of_unknowns(step.guard, but_told=True)
        self.guard = coder.function(step.guard)
        self._coder = coder
        self._random = Random(0)
        self._after = {
            name: coder.function(step.after(leaf(*_places(leaf))))
            for name, leaf in coder.leaves.items()
            if name in step.writes
        }
        self._added = {name: [*self._additions(coder.leaves[name], step.writes[name])] for name in self._after}

    def _additions(self, leaf: Leaf, writes: Sequence[Write]) -> Iterator[tuple[Function, Sequence[Round]]]:
        """For each write that may add to a set or link, yield a function for its keys and their final membership."""
        for write in writes:
            if leaf.value.sort == z3.BoolSort() and known(write.value) is not False:
                yield self._coder.function(*write.keys, value_after(leaf, writes, write.keys)), write.rounds

    def allows(self, instance: Instance, arguments: Mapping[str, Any], before: Sequence[Table]) -> bool:
        """Return whether the guard holds. This is meaningful only if it is exact."""
        with suppress(Undecided):
            return instance.can_be([partial(self._is_possible, instance, {**instance.constants, **arguments}, before)])
        return False

    def check(
        self,
        instance: Instance,
        arguments: Mapping[str, Any],
        before: Sequence[Table],
        after: Sequence[Table],
        label: str,
    ) -> None:
        """Raise ``TranslationMismatch`` unless the formulas allow the step from ``before`` to ``after``."""
        constants = {**instance.constants, **arguments}
        if self.step.is_impossible:
            position = self._denied(instance, constants, before)
            raise Wrong(f"{label} is possible, but its formula says that it never is", position)
        conditions: list[Callable[[Any], bool]] = [partial(self._is_possible, instance, constants, before)]
        checks: dict[str, list[Callable[[Any], bool]]] = {}
        for k, (name, leaf) in enumerate(self._coder.leaves.items()):
            if name in self._after:
                pairs = self._looked_at(leaf, instance, before[k], after[k])
                checks[name] = [partial(self._leads_to, instance, constants, before, name, *kv) for kv in pairs]
                for added, loop_vars in self._added[name]:
                    iteration = {str(loop.variable): instance.some(loop.variable, self._random) for loop in loop_vars}
                    checks[name].append(
                        partial(_adds, leaf, instance, {**constants, **iteration}, before, after[k], added)
                    )
            elif before[k] != after[k] and not self.step.is_first:
                raise Wrong(f"{label} changes {leaf.title}, and its formula does not", self._position)
        with suppress(Undecided):
            if instance.can_be([*conditions, *(test for group in checks.values() for test in group)]):
                return
            if not instance.can_be(conditions):
                position = self._denied(instance, constants, before)
                raise Wrong(f"{label} is possible, but its formula says that it is not", position)
            for name, group in checks.items():
                if not instance.can_be([*conditions, *group]):
                    sites = [write.position for write in self.step.writes[name] if write.position is not None]
                    title = self._coder.leaves[name].title
                    raise Wrong(
                        f"{label} gives {title} another value than its formula says", sites[-1] if sites else None
                    )
            raise Wrong(f"{label} leads to another state than its formula says", self._position)

    def _is_possible(
        self, instance: Instance, constants: Mapping[str, Any], before: Sequence[Table], oracle: Any
    ) -> bool:
        return bool(self.guard(before, constants, instance.values(), oracle)[0])

    def _leads_to(
        self,
        instance: Instance,
        constants: Mapping[str, Any],
        before: Sequence[Table],
        name: str,
        key: Key,
        value: Any,
        oracle: Any,
    ) -> bool:
        bindings = {f"place {k}": part for k, part in enumerate(key)}
        return bool(self._after[name](before, {**constants, **bindings}, instance.values(), oracle)[0] == value)

    def _looked_at(self, leaf: Leaf, instance: Instance, before: Table, after: Table) -> Iterator[tuple[Key, Any]]:
        """Yield keys with their values after the step: all keys that are present, and some random ones."""
        if isinstance(after, dict) and not isinstance(after, Copies):
            yield from after.items()
            return
        sampled = {key for _ in range(KEYS) if (key := instance.key(leaf, self._random)) is not None}
        for key in {*before, *after, *sampled}:
            yield key, after[key] if isinstance(after, Copies) else key in after

    def _denied(self, instance: Instance, constants: Mapping[str, Any], before: Sequence[Table]) -> Position | None:
        """Return the position of the conjunct of the guard that is wrongly false."""
        for condition, position in self.step.demands:
            function = self._coder.function(condition)
            test = partial(_is_true, function, before, constants, instance.values())
            if position is not None and not instance.can_be([test]):
                return position
        return self._position

    @property
    def _position(self) -> Position | None:
        written = (write.position for writes in self.step.writes.values() for write in writes)
        return next((p for p in (*(p for _, p in self.step.demands), *written) if p is not None), None)


def _adds(
    leaf: Leaf,
    instance: Instance,
    constants: Mapping[str, Any],
    before: Sequence[Table],
    after: Table,
    added: Function,
    oracle: Any,
) -> bool:
    """Return whether an element that the formulas add is present. Ill-typed None keys are never read."""
    *key, is_there = added(before, constants, instance.values(), oracle)
    is_read = all(part != NONE or kind.optional is not None for part, kind in zip(key, leaf.keys, strict=True))
    return not is_there or not is_read or tuple(key) in after


def _is_true(
    function: Function, tables: Sequence[Table], constants: Mapping[str, Any], values: Sequence[Any], oracle: Any
) -> bool:
    return bool(function(tables, constants, values, oracle)[0])


def _places(leaf: Leaf) -> list[Term]:
    return [z3.Const(f"place {k}", kind.sort) for k, kind in enumerate(leaf.keys)]
