"""Finds the durations in a program's arithmetic, which decide how long its runs have to be in absolute time.

A timestamp loses any mark on its way through ``int``, JSON or a store, so it is known by its value: a number near a
clock, in some unit, or a ``datetime``. The operators only show their operands here; Python applies them as usual.
"""

import ast
import calendar
from dataclasses import dataclass
from typing import Any

from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.programs.compared import NEVER, UNITS, Site
from conclave.systems.programs.machine import traits
from conclave.systems.programs.machine.clock import UPTIME, WALL
from conclave.systems.programs.machine.scheduler import Machine

_ORDER, _PLUS, _MINUS, _PERIOD = range(1, 5)
_ORDERINGS = (ast.Lt, ast.LtE, ast.Gt, ast.GtE)
_SHIFTS: dict[type, int] = {ast.Add: _PLUS, ast.Sub: _MINUS}
_OWN_OPERATORS = _SHIFTS | dict.fromkeys((ast.Div, ast.FloorDiv, ast.Mod), _PERIOD)
_DAY = 86_400
_UPTIME_AHEAD = 1800
"""Seconds. A number that is further ahead of the monotonic clock belongs to another process, or is no time."""
_MAX_NUMBER = 1e30
_SEQUENCES = (str, bytes, tuple, list)


@dataclass(slots=True)
class _Quantity:
    """unit: its count in a second, if known. ahead: for a timestamp, the seconds from now to it."""

    value: float
    unit: int | None = None
    ahead: float | None = None
    compared_at: Site | None = None


def observe_operator(node: ast.AST, file: str, number: int, is_own: bool) -> None:
    """Put ``operand`` around the operands of a node, if it may compute with times."""
    operators = _OWN_OPERATORS if is_own else _SHIFTS

    def observed(value: ast.expr, operator: int | None) -> ast.expr:
        details: Any = (file, getattr(node, "lineno", 1), number), operator, is_own
        name = ast.copy_location(ast.Name(HIDDEN + operand.__name__, ast.Load()), value)
        constants = [ast.copy_location(ast.Constant(detail), value) for detail in details]
        return ast.copy_location(ast.Call(name, [value, *constants], []), value)

    match node:
        case ast.BinOp(right=ast.Constant(complex())):
            pass  # it may be a pattern, which allows no call
        case ast.BinOp(left, operator, right) if type(operator) in operators:
            node.left = observed(left, None)
            node.right = observed(right, operators[type(operator)])
        case ast.Compare(left, orderings, others) if all(isinstance(one, _ORDERINGS) for one in orderings):
            node.left = observed(left, None)
            node.comparators = [observed(other, _ORDER) for other in others]


def operand(value: Any, site: Site, operator: int | None, is_own: bool) -> Any:
    """Return ``value``. ``operator`` is the one on its left, if any."""
    machine = Machine.current
    if machine is None or not machine.world.is_absolute or machine.process is None or machine.is_quiet:
        return value
    if machine.running is None and not machine.process.viewer.is_open:  # an invariant
        return value

    left = machine.operands.get(site)
    right = machine.operands[site] = _quantity(value, machine)
    if operator is None or left is None or right is None:
        return value

    if left.ahead is not None and right.ahead is not None:
        machine.world.compared.note(site, max(left.ahead, right.ahead))
        if operator == _MINUS:
            machine.last_age = _Quantity(left.value - right.value, left.unit)
    elif operator == _ORDER:
        _note_comparison(machine, site, left, right, is_own)
    elif left.ahead is not None:
        _note_shift(machine, site, left, right, operator)
    elif right.ahead is not None and operator == _PLUS:
        _note_shift(machine, site, right, left, operator)
    return value


def _note_shift(machine: Machine, site: Site, stamp: _Quantity, amount: _Quantity, operator: int) -> None:
    assert stamp.unit is not None and stamp.ahead is not None
    seconds = amount.value / stamp.unit
    machine.world.compared.note_operand(site, machine.now, abs(seconds))
    if operator == _PLUS:
        machine.world.compared.note(site, min(seconds, stamp.ahead + seconds))


def _age_at(machine: Machine, site: Site) -> _Quantity | None:
    """The latest age belongs to the next comparison, which may be a chain such as ``0 <= age < lease``."""
    age: _Quantity | None = machine.last_age
    if age is None or age.compared_at not in (None, site):
        machine.last_age = None
        return None
    age.compared_at = site
    return age


def _note_comparison(machine: Machine, site: Site, left: _Quantity, right: _Quantity, is_own: bool) -> None:
    world = machine.world
    age = _age_at(machine, site)
    if left.ahead is not None or right.ahead is not None:
        return  # such as the 0 that stands for "never"
    if age is None and not (left.unit or right.unit):
        return

    for one, other in ((left, right), (right, left)):
        # An age of 0 is the same in any unit. A float keeps a timestamp only to a microsecond.
        is_age = age is not None and age.value and one.value and abs(abs(one.value) - abs(age.value)) < 5e-7
        if unit := age.unit if age and is_age else one.unit:
            world.compared.note_operand(site, machine.now, abs(other.value) / unit)
        if age is not None and world.follows_gaps:  # the age may have been scaled or rounded
            world.compared.note_gap(site, machine.now, one.value, other.value, is_own=is_own)


def _quantity(value: Any, machine: Machine) -> _Quantity | None:
    cls = type(value)
    if cls is int or cls is float:
        return _number(value, machine) if abs(value) < _MAX_NUMBER else None
    if cls in _SEQUENCES:
        return None
    if issubclass(cls, (int, float)):
        number = int.__int__(value) if issubclass(cls, int) else float.__float__(value)
        return _number(number, machine) if abs(number) < _MAX_NUMBER else None

    # A program has its own copies of these classes.
    for base in cls.__mro__:
        if base.__name__ == "Decimal" and base.__module__.endswith("decimal") and value.is_finite():
            return _quantity(float(value), machine)
        if base.__name__ == "timedelta" and base.__module__.endswith("datetime"):
            return _Quantity(value.total_seconds(), 1)
        if base.__name__ == "datetime" and base.__module__.endswith("datetime"):
            return _date(value, machine)
    return None


def _date(date: Any, machine: Machine) -> _Quantity:
    machine.is_quiet = True  # a time zone computes with dates itself
    try:
        offset = date.utcoffset()
    finally:
        machine.is_quiet = False

    seconds = calendar.timegm((date.year, date.month, date.day, date.hour, date.minute, date.second))
    stamp = seconds + date.microsecond / 1e6 - (offset.total_seconds() if offset else 0)
    return _Quantity(stamp, 1, stamp - WALL - machine.now / 1000)


def unit_of_wall_time(value: float) -> int | None:
    """Return the count in a second with which a number is near the wall clock, if there is one."""
    return next((unit for unit in UNITS if -_DAY <= value / unit - WALL <= NEVER), None)


def _number(value: float, machine: Machine) -> _Quantity:
    if value < UPTIME / 2:
        return _Quantity(value)

    now = machine.now / 1000
    if wall_unit := unit_of_wall_time(value):
        return _Quantity(value, wall_unit, value / wall_unit - WALL - now)

    origin = UPTIME + traits.uptime_offset(machine)
    for unit in UNITS:
        seconds = value / unit
        if -1 <= seconds - origin <= now + _UPTIME_AHEAD and seconds != UPTIME:  # a million is rather a factor
            return _Quantity(value, unit, seconds - origin - now)
    return _Quantity(value)
