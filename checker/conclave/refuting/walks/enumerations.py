"""Executes a model with longer ranges. One such as ``range(4)`` may stand for all numbers, and end with the bound."""

import sys
from collections import defaultdict
from collections.abc import Collection, Hashable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from typing import Any

from conclave.language.classes.referenced_names import user_functions
from conclave.language.data.domains import Domain, Range
from conclave.language.data.sizes import nested_declarations
from conclave.language.data.variant import copy_model
from conclave.language.model import Model
from conclave.questions.lifted.named_numbers import Named, assign, named_values


def _with_nested_ranges(values: list[Named]) -> list[Named]:
    """Add each ``Range`` that is only a part of a type, such as a field of a ``Record``."""
    named = {id(one.value) for one in values}
    nested = {
        id(part): Named(path, part, one.owner)
        for one in values
        if isinstance(one.value, Domain)
        for path, part in nested_declarations(one.value, one.name)
        if isinstance(part, Range) and id(part) not in named
    }
    return [*values, *nested.values()]


class Enumerations:
    """``ends``: those of each range in a named value, and of each call of ``range`` that ``extended`` has seen."""

    def __init__(self, lifted: Model, amount: int) -> None:
        self._model = lifted
        self._amount = amount
        self.ends: Mapping[Hashable, set[int]] = defaultdict(set)
        for one in _with_nested_ranges(named_values(lifted)):
            if isinstance(one.value, range):
                self.ends[one].add(one.value.stop)
            elif isinstance(one.value, Range) and one.value is not getattr(type(lifted), "Node", None):
                numbers: Any = one.value.resolve(lifted.parameters, lifted)
                self.ends[one].add(numbers.most + 1)

    @contextmanager
    def extended(self, chosen: Collection[Hashable]) -> Iterator[Model]:
        """Yield a copy for the interpreter. Raise ``ConclaveError`` if the model refuses it."""

        def longer_range(*arguments: int) -> range:
            caller = sys._getframe(1)
            call = caller.f_code, caller.f_lasti
            numbers = range(*arguments)
            self.ends[call].add(max(numbers.start, numbers.stop))
            return self._longer(numbers) if call in chosen else numbers

        with ExitStack() as undo:
            for function in user_functions(type(self._model)):
                if "range" not in function.__globals__:
                    function.__globals__["range"] = longer_range
                    undo.callback(function.__globals__.pop, "range")
            for one in chosen:
                if isinstance(one, Named):
                    is_type = isinstance(one.value, Range)
                    assign(one, Range(max(self.ends[one]) + self._amount) if is_type else self._longer(one.value), undo)
            yield copy_model(self._model)

    def _longer(self, numbers: range) -> range:
        if numbers.step < 0:
            return range(numbers.start - self._amount * numbers.step, numbers.stop, numbers.step)
        return range(numbers.start, numbers.stop + self._amount, numbers.step)
