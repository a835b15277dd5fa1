"""Checks concrete steps of an instance against the formulas of their transitions."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from random import Random
from typing import Any

import z3

from conclave.base.errors import Position
from conclave.every_n.invariants.structures import NONE
from conclave.every_n.translation.signature import Leaf, Term, as_bool
from conclave.every_n.translation.transitions import GuardedTransition
from conclave.every_n.translation.writes import LoopVariable, Write, value_after
from conclave.every_n.validation.errors import TranslationMismatch
from conclave.every_n.validation.formula_code import FormulaCompiler, Function, has_havoc_values
from conclave.every_n.validation.instances import ConcreteInstance, CopyTable, Key, Table, TooManyCases

SAMPLED_KEYS = 8
"""Number of random keys that are checked besides those that are present before or after a step."""


class CodedStep:
    """A transition compiled to Python functions. If ``is_exact``, its guard has no undetermined havoc value."""

    def __init__(self, step: GuardedTransition, coder: FormulaCompiler) -> None:
        self.step = step
        self.is_exact = not has_havoc_values(step.guard, ignore_determined=True)
        self.guard = coder.function(step.guard)
        self._coder = coder
        self._random = Random(0)
        self._after = {
            name: coder.function(step.after(leaf(*_key_constants(leaf))))
            for name, leaf in coder.leaves.items()
            if name in step.writes
        }
        self._added = {name: [*self._additions(coder.leaves[name], step.writes[name])] for name in self._after}

    def _additions(self, leaf: Leaf, writes: Sequence[Write]) -> Iterator[tuple[Function, Sequence[LoopVariable]]]:
        """For each write that may add to a set or link, yield a function for its keys and their final membership."""
        for write in writes:
            if leaf.value.sort == z3.BoolSort() and as_bool(write.value) is not False:
                yield self._coder.function(*write.keys, value_after(leaf, writes, write.keys)), write.loop_vars

    def allows(self, instance: ConcreteInstance, arguments: Mapping[str, Any], before: Sequence[Table]) -> bool:
        """Return whether the guard holds. This is meaningful only if it is exact."""
        with suppress(TooManyCases):
            return instance.is_satisfiable(
                [partial(self._guard_holds, instance, {**instance.constants, **arguments}, before)]
            )
        return False

    def check(
        self,
        instance: ConcreteInstance,
        arguments: Mapping[str, Any],
        before: Sequence[Table],
        after: Sequence[Table],
        label: str,
    ) -> None:
        """Raise ``TranslationMismatch`` unless the formulas allow the step from ``before`` to ``after``."""
        constants = {**instance.constants, **arguments}
        if self.step.is_impossible:
            position = self._failing_position(instance, constants, before)
            raise TranslationMismatch(f"{label} is possible, but its formula says that it never is", position)
        conditions: list[Callable[[Any], bool]] = [partial(self._guard_holds, instance, constants, before)]
        checks: dict[str, list[Callable[[Any], bool]]] = {}
        for k, (name, leaf) in enumerate(self._coder.leaves.items()):
            if name in self._after:
                pairs = self._expected_entries(leaf, instance, before[k], after[k])
                checks[name] = [partial(self._has_value_after, instance, constants, before, name, *kv) for kv in pairs]
                for added, loop_vars in self._added[name]:
                    iteration = {
                        str(loop.variable): instance.random_value(loop.variable, self._random) for loop in loop_vars
                    }
                    checks[name].append(
                        partial(
                            _is_addition_present, leaf, instance, {**constants, **iteration}, before, after[k], added
                        )
                    )
            elif before[k] != after[k] and not self.step.is_first:
                raise TranslationMismatch(f"{label} changes {leaf.title}, and its formula does not", self._position)
        with suppress(TooManyCases):
            if instance.is_satisfiable([*conditions, *(test for group in checks.values() for test in group)]):
                return
            if not instance.is_satisfiable(conditions):
                position = self._failing_position(instance, constants, before)
                raise TranslationMismatch(f"{label} is possible, but its formula says that it is not", position)
            for name, group in checks.items():
                if not instance.is_satisfiable([*conditions, *group]):
                    sites = [write.position for write in self.step.writes[name] if write.position is not None]
                    title = self._coder.leaves[name].title
                    raise TranslationMismatch(
                        f"{label} gives {title} another value than its formula says", sites[-1] if sites else None
                    )
            raise TranslationMismatch(f"{label} leads to another state than its formula says", self._position)

    def _guard_holds(
        self, instance: ConcreteInstance, constants: Mapping[str, Any], before: Sequence[Table], oracle: Any
    ) -> bool:
        return bool(self.guard(before, constants, instance.values(), oracle)[0])

    def _has_value_after(
        self,
        instance: ConcreteInstance,
        constants: Mapping[str, Any],
        before: Sequence[Table],
        name: str,
        key: Key,
        value: Any,
        oracle: Any,
    ) -> bool:
        bindings = {f"place {k}": part for k, part in enumerate(key)}
        return bool(self._after[name](before, {**constants, **bindings}, instance.values(), oracle)[0] == value)

    def _expected_entries(
        self, leaf: Leaf, instance: ConcreteInstance, before: Table, after: Table
    ) -> Iterator[tuple[Key, Any]]:
        """Yield keys with their values after the step: all keys that are present, and some random ones."""
        if isinstance(after, dict) and not isinstance(after, CopyTable):
            yield from after.items()
            return
        sampled = {key for _ in range(SAMPLED_KEYS) if (key := instance.random_key(leaf, self._random)) is not None}
        for key in {*before, *after, *sampled}:
            yield key, after[key] if isinstance(after, CopyTable) else key in after

    def _failing_position(
        self, instance: ConcreteInstance, constants: Mapping[str, Any], before: Sequence[Table]
    ) -> Position | None:
        """Return the position of the conjunct of the guard that is wrongly false."""
        for condition, position in self.step.requirements:
            function = self._coder.function(condition)
            test = partial(_is_true, function, before, constants, instance.values())
            if position is not None and not instance.is_satisfiable([test]):
                return position
        return self._position

    @property
    def _position(self) -> Position | None:
        written = (write.position for writes in self.step.writes.values() for write in writes)
        return next((p for p in (*(p for _, p in self.step.requirements), *written) if p is not None), None)


def _is_addition_present(
    leaf: Leaf,
    instance: ConcreteInstance,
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


def _key_constants(leaf: Leaf) -> list[Term]:
    return [z3.Const(f"place {k}", kind.sort) for k, kind in enumerate(leaf.keys)]
