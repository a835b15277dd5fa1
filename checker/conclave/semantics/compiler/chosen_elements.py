"""Finds the parameter of a rule that only chooses an element of a set or bag, as in ``when(message in self.messages)``.

Its type may have thousands of values, of which a state holds a few. So the compiler makes an instance for each slot of
such a bag and skips what such a set never holds, and the interpreter tries only the elements that are present.

The rule is executed with an unknown for the parameter, and without assuming constants, until its guards imply the test.
"""

import math
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import product
from typing import NamedTuple

from conclave.base.errors import Disabled, ModelMistake
from conclave.base.thresholds import threshold
from conclave.language.data import types
from conclave.language.data.counters import counters_in
from conclave.language.diagnostics.warnings import with_own_warnings
from conclave.language.model import Model, Rule
from conclave.language.steps import Argument
from conclave.semantics.compiler.comparison import contains
from conclave.semantics.compiler.context import Cells, Context
from conclave.semantics.compiler.execute import execute_function
from conclave.semantics.compiler.meter import WORK_PER_SECOND, Meter, metered
from conclave.semantics.compiler.packing import unpack
from conclave.semantics.compiler.symbolic_execution import SymbolicExecution
from conclave.semantics.compiler.symbolic_values import Place, SelfReference
from conclave.semantics.compiler.typed_values import as_rule_value, constant
from conclave.semantics.frontend.lowering import lower
from conclave.semantics.transitions.expr import Expr, Sort, Terms

MIN_VALUES = 48
"""With fewer values, an instance for each is fast enough, and has constants to fold."""

_MAX_OTHER_CHOICES = 64
_MAX_WORK = WORK_PER_SECOND // 8
"""A rule that has not come to the test after this much work is taken to have none."""

_UNKNOWN = -3
"""The pseudo cell of the parameter."""


class Collection(NamedTuple):
    """A set or bag in the state: a variable, or its entry at an index for each level of maps."""

    variable: str
    indices: tuple[int, ...]
    place: Place


class ChosenElement(NamedTuple):
    """A step is disabled unless its argument at ``position`` is in the collection for its other arguments."""

    position: int
    collections: Mapping[tuple[Argument, ...], Collection]


def chosen_element(model: Model, cells: Cells, rule: Rule, kinds: tuple[type, ...]) -> ChosenElement | None:
    """``kinds`` are the types of collections to consider."""
    if rule.network is not None or rule.function is None or rule.expiry is not None:
        return None

    for position, parameter in enumerate(rule.parameters):
        if parameter.is_random or counters_in(parameter.type) or parameter.type.size < threshold(MIN_VALUES, low=4):
            continue
        others = [other for other in rule.parameters if other is not parameter]
        variables = (Collection(name, (), place) for name, place in cells.places.items())
        options = [found for variable in variables for found in _collections_in(variable, kinds, parameter.type)]
        if not options or math.prod(other.type.size for other in others) > _MAX_OTHER_CHOICES:
            continue

        scratch = Cells(cells.cells, cells.places, {}, Terms(), cells.frozen)
        choices = product(*([Argument(p.name, p.type, value) for value in p.values()] for p in others))
        with suppress(ModelMistake, _NoTest), metered(Meter()):
            finder = _Finder(with_own_warnings(model), scratch, rule, position, options)
            return ChosenElement(position, {arguments: finder.tested(arguments) for arguments in choices})
    return None


def _collections_in(whole: Collection, kinds: tuple[type, ...], element: types.Type) -> Iterator[Collection]:
    value_type = whole.place.type
    if type(value_type) is types.MapType and not (entry := value_type.element_type).is_scalar:
        for k in range(len(value_type.keys)):
            place = whole.place.part(entry, k * len(entry.leaves), whole.place.text)
            yield from _collections_in(Collection(whole.variable, (*whole.indices, k), place), kinds, element)
    elif isinstance(value_type, kinds) and getattr(value_type, "element_type", None) == element:
        yield whole


class _NoTest(Exception):
    pass


class _Tested(BaseException):
    def __init__(self, collection: Collection) -> None:
        self.collection = collection


class _Finder:
    def __init__(self, model: Model, cells: Cells, rule: Rule, position: int, options: Sequence[Collection]) -> None:
        assert rule.function is not None
        self._model = model
        self._cells = cells
        self._function = rule.function
        self._position = position

        terms = cells.terms
        element_type = rule.parameters[position].type
        packed = terms.cell(_UNKNOWN, 0, (1 << element_type.bits) - 1, Sort.INT)
        self._element = as_rule_value(terms, unpack(terms, element_type, packed))
        reader = SymbolicExecution(model, Context(cells, writable=False))
        self._tests = {
            contains(reader, option.place, self._element, lower(rule.function)): option for option in options
        }

    def tested(self, others: Sequence[Argument]) -> Collection:
        """Return the collection whose test the guards imply, or raise ``_NoTest``."""
        cells = self._cells
        cells.count_work(0)
        cells.meter = Meter(_MAX_WORK, _give_up)
        values = [as_rule_value(cells.terms, constant(cells.terms, other.type, other.value)) for other in others]
        values.insert(self._position, self._element)

        context = _UpToTest(cells, self._tests)
        try:
            execute_function(
                SymbolicExecution(self._model, context), self._function, [SelfReference(), *values], {}, None
            )
        except _Tested as test:
            return test.collection
        raise _NoTest


def _give_up() -> None:
    raise _NoTest


class _UpToTest(Context):
    """Raises ``_Tested`` at the first guard after which the step can neither go on nor have failed without a test."""

    def __init__(self, cells: Cells, tests: Mapping[Expr, Collection]) -> None:
        super().__init__(cells, writable=True, defer_range_checks=True)
        self._tests = tests

    def guard(self, condition: Expr) -> None:
        terms = self.terms
        # A write may fail later, and a loop over a set may only be a trial.
        if self.result.writes or self.recorder.footprints:
            raise _NoTest
        with suppress(Disabled):  # which implies any test
            super().guard(condition)
        cases = [self.result.enabled, *(terms.and_(check.path, check.guard) for check in self.result.checks)]
        for test, collection in self._tests.items():
            if all(self.are_disjoint(case, terms.not_(test)) for case in cases):
                raise _Tested(collection)
