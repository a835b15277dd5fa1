"""``Truncation``: readings of a wall clock in whole seconds, or in any other unit.

The common multiples of a model's units are the *boundaries*, and their distance is the *period*. They are the same
numbers on all wall clocks, so one hidden instant serves all processes: the last boundary that real time has reached.
It moves as time passes, without a step. A run begins at any distance from it.

``semantics/compiler/truncation.py`` has the compiled form. Zones move the boundary in ``engines/zones/phases.py``.
"""

from collections.abc import Callable
from math import lcm
from typing import Any, NamedTuple

from conclave.base.errors import ModelMistake, Position
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.data.domains import Bool, Bound
from conclave.language.data.expressions import evaluate
from conclave.language.data.initial_values import InitialKind, InitialValues
from conclave.language.data.types import INSTANT, ORIGIN
from conclave.language.data.variant import variant_of
from conclave.language.diagnostics.source_positions import as_mistake, current_position
from conclave.language.timeouts.clock import HiddenVariable

BOUNDARY = "_last_boundary"
READ_A_CLOCK = "give it a reading of a wall clock, plus or minus a fixed duration, such as self.now(i) + 15000"

_DECLARATION = "__truncation__"
"""Attribute of the method that ``Truncation`` returns."""
_UNITS = "__truncation_units__"
"""Attribute of a bound model: the unit of each method."""
_MAX_UNIT = 3_600_000
"""An hour in milliseconds. The replay of a saved run looks for its start among so many."""


class _Declaration(NamedTuple):
    unit: Bound
    position: Position | None


def Truncation(unit: Bound) -> Callable[[Any, int], int]:
    """Declare a method that rounds a reading of a wall clock down to a multiple of ``unit``.

    With ``truncate = Truncation(1000)``, ``self.truncate(self.now(i))`` stands for ``self.now(i) // 1000 * 1000``.

    unit: a whole number, or an expression of parameters. 1 turns truncation off.

    Example, in a model::

        truncate = Truncation(1000)
        taken_at = Var(Instant)

        @rule(i=Node)
        def take(self, i):
            super().take(i)
            self.taken_at = self.truncate(self.now(i))
    """

    def truncate(self: Any, instant: int) -> int:
        return _truncated(self, truncate, instant)

    setattr(truncate, _DECLARATION, _Declaration(unit, current_position()))
    return truncate


def is_truncation(member: object) -> bool:
    """Return whether a member of a class is the result of ``Truncation``."""
    return callable(member) and isinstance(getattr(member, "__dict__", {}).get(_DECLARATION), _Declaration)


def truncation_names(cls: type) -> list[str]:
    members = {name: member for base in reversed(cls.__mro__) for name, member in vars(base).items()}
    return [name for name, member in members.items() if is_truncation(member)]


def declared_units(cls: type) -> list[Bound]:
    return [getattr(getattr(cls, name), _DECLARATION).unit for name in truncation_names(cls)]


def truncation_unit(model: Any) -> int:
    """Return the period, which is the distance between two boundaries; 1 if the model has none."""
    return lcm(*vars(model).get(_UNITS, {}).values())


def unit_of_method(model: Any, method: object) -> int:
    """Return the unit of one ``Truncation``. Raise ``ModelMistake`` if the boundaries do not fit it."""
    if unit := vars(model).get(_UNITS, {}).get(method):
        return int(unit)

    # It is no member of the class, as when a method overrides it and calls it through super().
    declaration: _Declaration = getattr(method, _DECLARATION)
    unit = _unit_of(model, "a Truncation", declaration)
    if truncation_unit(model) % unit:
        problem = f"{type(model).__name__} calls a Truncation to {unit} that it overrides or does not declare"
        raise ModelMistake(
            problem, "declare that Truncation in the class, under a name of its own", declaration.position
        )
    return unit


def bind_truncation(model: Any) -> dict[str, HiddenVariable]:
    """Note the units of a model with instants, and return the hidden variable. Raise ``ModelMistake`` for a misuse."""
    cls = type(model)
    units = vars(model).setdefault(_UNITS, {})
    for name in truncation_names(cls):
        declaration: _Declaration = getattr(getattr(cls, name), _DECLARATION)
        unit = _unit_of(model, name, declaration)
        for overridden in filter(is_truncation, (vars(base).get(name) for base in cls.__mro__)):
            units.setdefault(overridden, unit)  # an earlier version in an upgrade keeps its own
        units[getattr(cls, name)] = unit
        if (period := truncation_unit(model)) > _MAX_UNIT:
            problem = f"the unit {unit} of {name} coincides with the others only every {period}, beyond {_MAX_UNIT}"
            raise ModelMistake(problem, "keep the coarser Truncation, and remove the other", declaration.position)
        if name in reachable_names(cls, cls.initial_names):
            raise _initial_mistake("an initial condition", declaration.position)
    return {BOUNDARY: HiddenVariable(INSTANT, Bool, ORIGIN)} if truncation_unit(model) > 1 else {}


def _unit_of(model: Any, name: str, declaration: _Declaration) -> int:
    try:
        unit = evaluate(declaration.unit, model.parameters, model)
    except Exception as error:
        raise as_mistake(error, f"the unit of {name}", declaration.position) from None
    if type(unit) is not int or not 1 <= unit <= _MAX_UNIT:
        remedy = f"give a whole number from 1 to {_MAX_UNIT}, such as 1000 for seconds in a model of milliseconds"
        raise ModelMistake(f"the unit of {name} is {unit!r}", remedy, declaration.position)
    return unit


def _initial_mistake(subject: str, position: Position | None) -> ModelMistake:
    remedy = "store the truncated reading in a first step with prompt=True"
    return ModelMistake(f"{subject} cannot use a Truncation", remedy, position)


def first_boundaries(model: Any) -> InitialValues:
    """Return the initial values of the boundary. A control copy has only the latest, since zones add the others."""
    count = 1 if variant_of(model).is_control else truncation_unit(model)
    return InitialValues(InitialKind.LISTED, INSTANT, range(ORIGIN, ORIGIN - count, -1))


def advance_boundary(model: Any) -> None:
    """Move the boundary up to the wall clock. The compiler treats this function as an intrinsic."""
    state = model._state
    if BOUNDARY in state:
        now = state["_wall_clock"]
        state[BOUNDARY] = now - (now - state[BOUNDARY]) % truncation_unit(model)


def _truncated(model: Any, method: object, instant: int) -> int:
    attributes = vars(model)
    if _UNITS not in attributes:
        raise ModelMistake(f"{type(model).__name__} uses a Truncation, but reads no clock", READ_A_CLOCK)
    if "rules" in attributes and "initial_values" not in attributes:
        raise _initial_mistake("an initial value", None)
    unit = unit_of_method(model, method)
    if unit == 1:
        return instant

    # By these comparisons with the multiples on both sides, a reading learns for how long the result stays the same.
    # A plain number does not move with the clock, so its distance from the clock would change with each tick.
    lead = int(instant - (model._last_boundary if type(instant) is int else model._wall_clock))
    multiple: int = model._last_boundary + ((lead + truncation_unit(model)) // unit + 1) * unit
    while instant < multiple:
        multiple -= unit
    return multiple
