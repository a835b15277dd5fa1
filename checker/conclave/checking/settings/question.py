"""Turns a request and its ranges into a parametric automaton, or refuses them with the command for a grid."""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from fractions import Fraction
from itertools import product
from typing import Any

from conclave.base.deadline import Deadline
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.exact import as_fraction, exact
from conclave.base.open_time import CannotOpen, TooWide
from conclave.checking.settings.opening import open_around, open_model
from conclave.checking.settings.ranges import Box, Commands
from conclave.engines.settings.confirmation import existing_point
from conclave.engines.settings.notation import lattice_texts
from conclave.engines.settings.parametric import ParametricAutomaton
from conclave.engines.settings.polytope import Setting, point_of, setting_of
from conclave.engines.settings.samples import round_setting
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parse_parameters, shown_parameters
from conclave.language.params import UNLIMITED
from conclave.language.properties import Scope
from conclave.language.timeouts.parameters import AUTOMATIC, LONGEST_STALL, RESOLUTION, has_durations
from conclave.semantics.requests.request import Request
from conclave.semantics.results.outage import TIME_LIMIT

_MAX_DECIMALS = 5
_REFINEMENTS = (1, 10, 120, 2520)
"""A thin piece may have settings only at such fractions of a step."""


@dataclass(frozen=True)
class Question:
    """``request`` names the invariants. ``own`` is the valid setting of the box that is nearest to the model's."""

    request: Request
    parametric: ParametricAutomaton
    commands: Commands
    own: Setting
    moved: tuple[str, ...]
    steps: list[list[Fraction]]
    """The precisions in which to look for a setting, the coarsest first."""
    notes: tuple[str, ...]

    def named(self, setting: Setting) -> dict[str, float]:
        return dict(zip(self.parametric.names, map(exact, setting), strict=True))

    def command_at(self, setting: Setting, *properties: str) -> str:
        return self.commands.at(self.parametric.parameters_at(setting), properties or self.request.properties)


def share_of(deadline: Deadline, share: float) -> Deadline:
    """Return a deadline with a part of the remaining time."""
    remaining = deadline.remaining
    return Deadline(None if remaining is None else remaining * share)


def bind_in_box(model: type[Model], values: Mapping[str, Any], box: Box) -> Model:
    """Bind a model to the setting of the box that is nearest to its own. If it rejects that, try the corners."""
    if has_durations(model):  # no single tick divides all settings
        values = {**values, RESOLUTION: AUTOMATIC}

    def bind(setting: Setting) -> Model:
        return instantiate(model, {**values, **dict(zip(box, map(exact, setting), strict=True))})

    try:
        return bind(tuple(_nearest_value(model, name, *ends) for name, ends in box.items()))
    except (UsageError, ModelMistake):
        for corner in product(*box.values()):
            with suppress(UsageError, ModelMistake):
                return bind(corner)
        raise


def _default(model: type[Model], name: str) -> Fraction:
    return as_fraction(parse_parameters(model, ()).get(name, model.declared_parameters[name].default))


def _nearest_value(model: type[Model], name: str, low: Fraction, high: Fraction) -> Fraction:
    value = _default(model, name)
    has_no_limit = value == (AUTOMATIC if name == LONGEST_STALL else UNLIMITED)
    return high if has_no_limit else min(max(value, low), high)


def open_question(request: Request, box: Box) -> Question:
    """Open the parameters of the box, or without one, all that can be. Raise ``UsageError`` if that fails."""
    model = request.model
    refusals: Mapping[str, CannotOpen] = {}
    try:
        request = request.for_properties(invariants_of(request))
        if box:
            parametric = open_model(request, box)
        else:
            parametric, refusals = open_around(request)
    except CannotOpen as refusal:
        raise UsageError(f"{refusal}\n    {_remedy(request, box, refusal)}") from None

    names = parametric.names
    own = tuple(as_fraction(model.parameters[name]) for name in names)
    wanted = [_default(type(model), name) for name in names] if box else own
    steps = _precisions(parametric, own)
    own = _nearest_valid(parametric, steps, own)
    moved = tuple(name for name, value, default in zip(names, own, wanted, strict=True) if value != default)

    fixed = {name: text for name, text in shown_parameters(model).items() if name not in names}
    notes = [f"{name} keeps its value: {refusal}" for name, refusal in refusals.items()]
    notes += [f"{name} has no effect in this configuration" for name in parametric.unused]
    return Question(request, parametric, Commands(request.name, fixed), own, moved, steps, tuple(notes))


def _precisions(parametric: ParametricAutomaton, own: Setting) -> list[list[Fraction]]:
    if parametric.lattice.steps:
        return [[*map(Fraction, parametric.lattice.steps)]]
    step = _coarsest_step([*own, *(end for ends in parametric.ranges.values() for end in ends)])
    return [[step / factor] * len(own) for factor in _REFINEMENTS]


def _nearest_valid(parametric: ParametricAutomaton, precisions: list[list[Fraction]], wanted: Setting) -> Setting:
    domain = parametric.domain
    if point_of(wanted) in domain and point_of(wanted) in parametric.lattice:
        return wanted
    for steps in precisions:
        if setting := round_setting(domain, steps, wanted):
            return setting
    point = existing_point(domain, parametric.lattice)
    if point is None:
        needed = " and ".join(lattice_texts(parametric.lattice, parametric.names))
        raise UsageError(f"these ranges have no valid setting in which {needed}: widen them")
    return setting_of(point)


def invariants_of(request: Request) -> tuple[str, ...]:
    """Return the names of the properties to decide. Raise ``CannotOpen`` unless all are invariants."""
    selection = request.selection
    plain = (prop.name for prop in selection.states if prop.scope is Scope.ALWAYS and prop.is_plain)
    invariants = tuple(name for name in plain if name != TIME_LIMIT)
    if not request.properties:
        if "uniqueness" in invariants or ("uniqueness" in selection.left_out and not request.model.invariant_names):
            return ("uniqueness",)
        if not invariants:
            raise CannotOpen((), f"{type(request.model).__name__} has no @invariant, and only these get a formula")
        return invariants

    for name, reason in selection.left_out.items():
        raise CannotOpen((), f"{name} is not checked: {reason}")
    for prop in selection.properties:
        if prop.name not in invariants:
            raise CannotOpen((), f"{prop.name} gets no formula: only uniqueness and other invariants of states do")
    return invariants or tuple(selection.names)


def _remedy(request: Request, box: Box, refusal: CannotOpen) -> str:
    grid = Commands(request.name, shown_parameters(request.model)).grid(box, request.properties)
    if not box:
        return f"for a grid, add ranges such as name=100..400:50 to: {grid}"
    if refusal.names and box.keys() - refusal.names and not isinstance(refusal, TooWide):
        return f"give {' or '.join(refusal.names)} one value, or check a grid: {grid}"
    return f"check a grid instead: {grid}"


def _coarsest_step(values: list[Fraction]) -> Fraction:
    """Return the place of the last decimal that any of the values needs."""
    steps = [Fraction(1, 10**decimals) for decimals in range(_MAX_DECIMALS)]
    return next((step for step in steps if not any(value % step for value in values)), steps[-1])
