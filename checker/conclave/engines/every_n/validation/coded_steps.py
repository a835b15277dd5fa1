"""Checks concrete steps of an instance against the formulas of their transitions."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from random import Random
from typing import Any

import z3

from conclave.base.errors import Position
from conclave.engines.every_n.invariants.structures import NONE
from conclave.engines.every_n.translation.signature import Leaf, Term, as_bool
from conclave.engines.every_n.translation.term_views import name_of
from conclave.engines.every_n.translation.transitions import GuardedTransition
from conclave.engines.every_n.translation.writes import LoopVariable, Write, value_after
from conclave.engines.every_n.validation.errors import TranslationMismatch
from conclave.engines.every_n.validation.formula_code import FormulaCompiler, Function, has_havoc_values
from conclave.engines.every_n.validation.instances import ConcreteInstance, CopyTable, Key, Table, TooManyCases

SAMPLED_KEYS = 8
"""Number of random keys that are checked besides those that are present before or after a step."""


Oracle = Callable[..., Any]
"""Gives the havoc values."""


@dataclass(frozen=True)
class PreState:
    """The tables of a state of an instance, with the arguments of a step from it."""

    instance: ConcreteInstance
    arguments: Mapping[str, Any]
    tables: Sequence[Table]

    def evaluate(self, function: Function, bindings: Mapping[str, Any], oracle: Oracle) -> Any:
        constants = {**self.instance.constants, **self.arguments, **bindings}
        return function(self.tables, constants, self.instance.values(), oracle)

    def has_value(self, function: Function, key: Key, value: Any, oracle: Oracle) -> bool:
        return bool(self.evaluate(function, {f"place {k}": part for k, part in enumerate(key)}, oracle)[0] == value)

    def satisfies(self, formula: Function) -> Callable[[Oracle], bool]:
        return partial(self.has_value, formula, (), True)

    def is_added(self, leaf: Leaf, added: Function, bindings: Mapping[str, Any], after: Table, oracle: Oracle) -> bool:
        """Return whether an element that the formulas add is present. Ill-typed None keys are never read."""
        *key, is_there = self.evaluate(added, bindings, oracle)
        is_read = all(part != NONE or kind.optional is not None for part, kind in zip(key, leaf.keys, strict=True))
        return not is_there or not is_read or tuple(key) in after


class CodedStep:
    """A transition compiled to Python functions. If ``is_exact``, its guard has no undetermined havoc value."""

    def __init__(self, step: GuardedTransition, coder: FormulaCompiler) -> None:
        self.step = step
        self.is_exact = not has_havoc_values(step.guard, ignore_determined=True)
        self.guard = coder.function(step.guard)
        self._coder = coder
        self._random = Random(0)

        written = {name: leaf for name, leaf in coder.leaves.items() if name in step.writes}
        self._after = {name: coder.function(step.after(leaf(*key_names(leaf)))) for name, leaf in written.items()}
        self._added = {name: [*self._additions(coder.leaves[name], step.writes[name])] for name in self._after}

    def _additions(self, leaf: Leaf, writes: Sequence[Write]) -> Iterator[tuple[Function, Sequence[LoopVariable]]]:
        """For each write that may add to a set or link, yield a function for its keys and their final membership."""
        for write in writes:
            if leaf.value.sort == z3.BoolSort() and as_bool(write.value) is not False:
                yield self._coder.function(*write.keys, value_after(leaf, writes, write.keys)), write.loop_vars

    def allows(self, before: PreState) -> bool:
        """Return whether the guard holds. This is meaningful only if it is exact."""
        with suppress(TooManyCases):
            return before.instance.is_satisfiable([before.satisfies(self.guard)])
        return False

    def check(self, before: PreState, after: Sequence[Table], label: str) -> None:
        """Raise ``TranslationMismatch`` unless the formulas allow the step from ``before`` to ``after``."""
        instance = before.instance
        if self.step.is_impossible:
            position = self._failing_position(before)
            raise TranslationMismatch(f"{label} is possible, but its formula says that it never is", position)

        conditions = [before.satisfies(self.guard)]
        checks: dict[str, list[Callable[[Any], bool]]] = {}
        for k, (name, leaf) in enumerate(self._coder.leaves.items()):
            if name in self._after:
                pairs = self._expected_entries(leaf, instance, before.tables[k], after[k])
                checks[name] = [partial(before.has_value, self._after[name], *entry) for entry in pairs]
                for added, loop_vars in self._added[name]:
                    names = (name_of(loop.variable) for loop in loop_vars)
                    iteration = {name: instance.random_value(name, self._random) for name in names}
                    checks[name].append(partial(before.is_added, leaf, added, iteration, after[k]))
            elif before.tables[k] != after[k] and not self.step.is_first:
                raise TranslationMismatch(f"{label} changes {leaf.title}, and its formula does not", self._position)

        with suppress(TooManyCases):
            if instance.is_satisfiable([*conditions, *(test for group in checks.values() for test in group)]):
                return

            # The step is not allowed. The remaining queries only find out which part to blame.
            if not instance.is_satisfiable(conditions):
                position = self._failing_position(before)
                raise TranslationMismatch(f"{label} is possible, but its formula says that it is not", position)
            for name, group in checks.items():
                if not instance.is_satisfiable([*conditions, *group]):
                    sites = [write.position for write in self.step.writes[name] if write.position is not None]
                    problem = f"{label} gives {self._coder.leaves[name].title} another value than its formula says"
                    raise TranslationMismatch(problem, sites[-1] if sites else None)
            raise TranslationMismatch(f"{label} leads to another state than its formula says", self._position)

    def _expected_entries(
        self, leaf: Leaf, instance: ConcreteInstance, before: Table, after: Table
    ) -> Iterator[tuple[Key, Any]]:
        """Yield keys with their values after the step: all keys that are present, and some random ones."""
        if isinstance(after, dict) and not isinstance(after, CopyTable):
            yield from after.items()
            return

        sampled = set()
        for _ in range(SAMPLED_KEYS):
            random_key = instance.random_key(leaf, self._random)
            if random_key is not None:
                sampled.add(random_key)

        for key in {*before, *after, *sampled}:
            value = after[key] if isinstance(after, CopyTable) else key in after
            yield key, value

    def _failing_position(self, before: PreState) -> Position | None:
        """Return the position of the conjunct of the guard that is wrongly false."""
        for condition, position in self.step.requirements:
            test = before.satisfies(self._coder.function(condition))
            if position is not None and not before.instance.is_satisfiable([test]):
                return position
        return self._position

    @property
    def _position(self) -> Position | None:
        """The first known position of a requirement or, failing that, of a write."""
        positions = [position for _, position in self.step.requirements]
        for writes in self.step.writes.values():
            positions += [write.position for write in writes]
        return next((position for position in positions if position is not None), None)


def key_names(leaf: Leaf) -> list[Term]:
    return [z3.Const(f"place {k}", kind.sort) for k, kind in enumerate(leaf.keys)]
