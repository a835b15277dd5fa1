"""Steps as formulas allow them, asked about single steps of an instance."""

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
"""Of the places where nothing is, before a step and after it, so many are looked at."""


class CodedStep:
    """The formulas of a step as functions. ``is_exact``: they say when it is possible, and leave nothing open."""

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
        """For each write that may put something into a set or on a link: where, and whether it is there afterwards."""
        for one in writes:
            if leaf.value.sort == z3.BoolSort() and known(one.value) is not False:
                yield self._coder.function(*one.keys, value_after(leaf, writes, one.keys)), one.rounds

    def allows(self, instance: Instance, arguments: Mapping[str, Any], before: Sequence[Table]) -> bool:
        """Whether the guard is true. Only for an exact one."""
        with suppress(Undecided):
            return instance.can_be([partial(self._is_possible, instance, {**instance.constants, **arguments}, before)])
        return False

    def check(
        self,
        instance: Instance,
        arguments: Mapping[str, Any],
        before: Sequence[Table],
        after: Sequence[Table],
        what: str,
    ) -> None:
        """Raises ``Wrong`` unless the formulas allow a step from one state to another."""
        constants = {**instance.constants, **arguments}
        if self.step.is_impossible:
            place = self._denied(instance, constants, before)
            raise Wrong(f"{what} is possible, but its formula says that it never is", place)
        conditions: list[Callable[[Any], bool]] = [partial(self._is_possible, instance, constants, before)]
        checks: dict[str, list[Callable[[Any], bool]]] = {}
        for k, (name, leaf) in enumerate(self._coder.leaves.items()):
            if name in self._after:
                told = self._looked_at(leaf, instance, before[k], after[k])
                checks[name] = [partial(self._leads_to, instance, constants, before, name, *one) for one in told]
                for added, rounds in self._added[name]:
                    in_one = {str(one.variable): instance.some(one.variable, self._random) for one in rounds}
                    checks[name].append(
                        partial(_adds, leaf, instance, {**constants, **in_one}, before, after[k], added)
                    )
            elif before[k] != after[k] and not self.step.is_first:
                raise Wrong(f"{what} changes {leaf.title}, and its formula does not", self._position)
        with suppress(Undecided):
            if instance.can_be([*conditions, *(one for some in checks.values() for one in some)]):
                return
            if not instance.can_be(conditions):
                place = self._denied(instance, constants, before)
                raise Wrong(f"{what} is possible, but its formula says that it is not", place)
            for name, some in checks.items():
                if not instance.can_be([*conditions, *some]):
                    places = [one.position for one in self.step.writes[name] if one.position is not None]
                    title = self._coder.leaves[name].title
                    raise Wrong(
                        f"{what} gives {title} another value than its formula says", places[-1] if places else None
                    )
            raise Wrong(f"{what} leads to another state than its formula says", self._position)

    def _is_possible(
        self, instance: Instance, constants: Mapping[str, Any], before: Sequence[Table], open_: Any
    ) -> bool:
        return bool(self.guard(before, constants, instance.values(), open_)[0])

    def _leads_to(
        self,
        instance: Instance,
        constants: Mapping[str, Any],
        before: Sequence[Table],
        name: str,
        key: Key,
        value: Any,
        open_: Any,
    ) -> bool:
        """Whether a function has a value after the step."""
        places = {f"place {k}": one for k, one in enumerate(key)}
        return bool(self._after[name](before, {**constants, **places}, instance.values(), open_)[0] == value)

    def _looked_at(self, leaf: Leaf, instance: Instance, before: Table, after: Table) -> Iterator[tuple[Key, Any]]:
        """Keys of a function, each with the value after a step: all where there is something, and some others."""
        if isinstance(after, dict) and not isinstance(after, Copies):
            yield from after.items()
            return
        others = {key for _ in range(KEYS) if (key := instance.key(leaf, self._random)) is not None}
        for key in {*before, *after, *others}:
            yield key, after[key] if isinstance(after, Copies) else key in after

    def _denied(self, instance: Instance, constants: Mapping[str, Any], before: Sequence[Table]) -> Position | None:
        """Where the condition stands that is wrongly false."""
        for condition, position in self.step.demands:
            told = self._coder.function(condition)
            asked = partial(_is_true, told, before, constants, instance.values())
            if position is not None and not instance.can_be([asked]):
                return position
        return self._position

    @property
    def _position(self) -> Position | None:
        """Where the step is described, as far as its formulas know."""
        written = (one.position for writes in self.step.writes.values() for one in writes)
        return next((one for one in (*(place for _, place in self.step.demands), *written) if one is not None), None)


def _adds(
    leaf: Leaf,
    instance: Instance,
    constants: Mapping[str, Any],
    before: Sequence[Table],
    after: Table,
    added: Function,
    open_: Any,
) -> bool:
    """Whether the state after a step has what is written, if it is. What is None where nothing may be, nobody reads."""
    *key, is_there = added(before, constants, instance.values(), open_)
    is_read = all(one != NONE or kind.optional is not None for one, kind in zip(key, leaf.keys, strict=True))
    return not is_there or not is_read or tuple(key) in after


def _is_true(
    function: Function, tables: Sequence[Table], constants: Mapping[str, Any], values: Sequence[Any], open_: Any
) -> bool:
    return bool(function(tables, constants, values, open_)[0])


def _places(leaf: Leaf) -> list[Term]:
    """Constants for the keys of a function."""
    return [z3.Const(f"place {k}", kind.sort) for k, kind in enumerate(leaf.keys)]
