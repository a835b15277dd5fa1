"""Compiles a ``Truncation`` (``language/truncation.py``), and words the refusal of code that truncates by itself.

Real time lies less than one period after the last boundary. So a reading with a fixed *lead* over real time has one of
a few multiples of the unit below it, and comparisons tell which. The result is that boundary plus a constant, so a
second truncation only rounds the constant.
"""

import re
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.instants import WALL_CLOCK, instant_leaves
from conclave.language.timers import has_instants
from conclave.language.truncation import BOUNDARY, READ_A_CLOCK, truncation_names, truncation_unit, unit_of_method
from conclave.semantics.compiler.evaluator import Evaluator
from conclave.semantics.compiler.symbolic_values import NONE, Static, Value
from conclave.semantics.compiler.time_forms import Sum, SumAnalysis, Sums
from conclave.semantics.compiler.typed_values import integer
from conclave.semantics.frontend import core
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr, Op

_MAX_LEADS = 64
"""The values of a number that is added to a reading. Zones have room for as many cuts."""
_MAX_MULTIPLES = 60
"""Of a unit in a period. Each takes a cut."""


class _Leads(SumAnalysis[int]):
    """Writes a number as sums of times and a constant, with a case for each value of all other terms."""

    def __init__(self, evaluator: Evaluator, node: Node) -> None:
        self._terms = evaluator.terms
        self._node = node
        places = evaluator.context.cells.places.values()
        self._times = {place.rows[0][leaf] for place in places for leaf, _ in instant_leaves(place.type)}
        self._sums: dict[Expr, Sums[int]] = {}

    def sums(self, number: Expr) -> Sums[int]:
        if number not in self._sums:
            self._sums[number] = self._cases(number)
        return self._sums[number]

    def _cases(self, number: Expr) -> Sums[int]:
        terms = self._terms
        if number.op is Op.CELL and number.data in self._times:
            return {Sum(((number.data, 1),), 0): terms.true}
        if number.args and (cases := self._linear_cases(number)) is not None:
            return cases
        if number.high - number.low >= _MAX_LEADS:
            problem = f"{self._node.text} truncates a sum with a number that has more than {_MAX_LEADS} values"
            raise self._node.refuse(problem, "look the number up in a short tuple")
        return {Sum((), value): terms.eq(number, terms.int(value)) for value in range(number.low, number.high + 1)}

    def _added_offsets(self, left: int, right: int, factor: int) -> int:
        return left + factor * right


def truncated(evaluator: Evaluator, method: Any, arguments: list[Any], node: Node) -> Value:
    """Round a present reading down, which may be truncated already. Raise ``ModelMistake`` for any other argument."""
    if len(arguments) != 1:
        raise node.refuse("a Truncation takes one instant", READ_A_CLOCK)
    if not has_instants(evaluator.model):
        raise _no_reading(node)
    instant = evaluator.number(arguments[0], node)
    unit = unit_of_method(evaluator.model, method)
    if unit == 1:
        return integer(instant)

    terms = evaluator.terms
    shift = None
    for (times, lead), condition in _Leads(evaluator, node).sums(instant).items():
        if times == ((_cell_of(evaluator, BOUNDARY), 1),):
            own = terms.int(lead - lead % unit)
        elif times == ((_cell_of(evaluator, WALL_CLOCK), 1),):
            own = _shift_of_reading(evaluator, lead, unit, node)
        else:
            raise _no_reading(node)
        shift = own if shift is None else terms.ite(condition, own, shift)
    assert shift is not None
    return integer(terms.add(evaluator.context.current(_cell_of(evaluator, BOUNDARY)), shift))


def _shift_of_reading(evaluator: Evaluator, lead: int, unit: int, node: Node) -> Expr:
    """Return how far a truncated reading lies after the last boundary."""
    terms = evaluator.terms
    period = truncation_unit(evaluator.model)
    if period // unit > _MAX_MULTIPLES:
        problem = (
            f"{node.text} truncates a reading to {unit}, but the units of the model coincide only every {period}, "
            f"which is more than {_MAX_MULTIPLES} times as long"
        )
        raise node.refuse(problem, "keep the coarser Truncation, and remove the other")

    now, boundary = (evaluator.context.current(_cell_of(evaluator, name)) for name in (WALL_CLOCK, BOUNDARY))
    rest = lead % unit
    shift = terms.int(lead - rest)
    for age in range(unit - rest, period, unit):
        shift = terms.ite(terms.le(terms.add(boundary, terms.int(age)), now), terms.int(lead + age), shift)
    return shift


def advance_boundary(evaluator: Evaluator) -> Static:
    """Move the boundary, if a tick has brought the wall clock to the next one."""
    context = evaluator.context
    terms = evaluator.terms
    if BOUNDARY in context.cells.places:
        now, boundary = (context.current(_cell_of(evaluator, name)) for name in (WALL_CLOCK, BOUNDARY))
        is_reached = terms.le(terms.add(boundary, terms.int(truncation_unit(evaluator.model))), now)
        context.put(_cell_of(evaluator, BOUNDARY), terms.ite(is_reached, now, boundary))
    return NONE


def _cell_of(evaluator: Evaluator, name: str) -> int:
    return evaluator.context.cells.places[name].rows[0][0]


def _no_reading(node: Node) -> ModelMistake:
    problem = f"{node.text} does not truncate a present reading of a wall clock, so it cannot be checked"
    return node.refuse(problem, f"{READ_A_CLOCK}; store or send the result, if it is needed later")


def truncation_remedy(model: Any, unit: int, node: Node) -> str:
    """Return the declaration that replaces an expression which divides an instant by ``unit``."""
    divisor = node.right.text if isinstance(node, core.Binary) and node.operator in ("/", "//", "%") else ""
    member = re.fullmatch(r"self\.(\w+)", divisor)
    cls = type(model)
    declared = [name for name in truncation_names(cls) if unit_of_method(model, getattr(cls, name)) == unit]
    name = declared[0] if declared else "truncate"
    while not declared and hasattr(cls, name):
        name += "_time"

    declaration = f"{name} = Truncation({f'lambda m: m.{member[1]}' if member else unit})"
    use = f"write self.{name}(self.now(i)) for self.now(i) // {unit} * {unit}"
    variants = f"add {unit // 2} inside the call to round, or {unit - 1} to round up"
    return f"{use}; {variants}" if declared else f"declare {declaration} in the class, and {use}; {variants}"
