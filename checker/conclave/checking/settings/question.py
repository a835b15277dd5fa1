"""Turns a request and its ranges into a parametric automaton, or else into the axes of samples, or refuses them.

A formula comes first. Whatever prevents one raises ``CannotOpen``, whose text becomes the reason for samples. Only a
question that has no time to vary is refused, with the command for a grid.
"""

from collections.abc import Collection, Mapping
from contextlib import suppress
from dataclasses import dataclass
from fractions import Fraction
from itertools import product
from typing import Any

from conclave.base.commands import command_line
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.exact import as_fraction, exact
from conclave.base.open_time import CannotOpen
from conclave.checking.settings.axes import Axis, axes_of, can_be_sampled, has_time
from conclave.checking.settings.opening import open_around, open_model
from conclave.checking.settings.ranges import Box, Commands, RangeWithUnits
from conclave.engines.settings.confirmation import existing_point
from conclave.engines.settings.notation import lattice_texts
from conclave.engines.settings.parametric import ParametricAutomaton
from conclave.engines.settings.polytope import Setting, point_of, setting_of
from conclave.engines.settings.samples import round_setting
from conclave.hints.faults.untried import faults_to_add
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parse_parameters, shown_parameters
from conclave.language.params import UNLIMITED
from conclave.language.properties import Scope
from conclave.language.time_values import as_intended
from conclave.language.timeouts.open_ranges import check_ends
from conclave.language.timeouts.parameters import AUTOMATIC, LONGEST_STALL, RESOLUTION, has_durations
from conclave.loading.find_model import shipped_models
from conclave.semantics.compiler.size_limits import require_size
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.traces.trace_text import join_with_and

_MAX_DECIMALS = 5
_REFINEMENTS = (1, 10, 120, 2520)
"""A thin piece may have settings only at such fractions of a step."""


@dataclass(frozen=True)
class SettingsQuestion:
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


@dataclass(frozen=True)
class Unopened:
    """A question that has no formula, for the reason ``why``. The model of ``request`` has the user's own setting."""

    request: Request
    axes: list[Axis]
    moved: tuple[str, ...]
    why: str


def bind_in_box(model: type[Model], values: Mapping[str, Any], box: Box) -> Model:
    """Bind a model to the setting of the box that is nearest to its own. If it rejects that, try the corners."""
    if has_durations(model):  # no single tick divides all settings
        values = {**values, RESOLUTION: AUTOMATIC}

    def bind(setting: Setting) -> Model:
        chosen = dict(zip(box, map(exact, setting), strict=True))
        with_units = (name for name, ends in box.items() if isinstance(ends, RangeWithUnits))
        chosen |= {name: as_intended(model, name, chosen[name]) for name in with_units}
        return instantiate(model, {**values, **chosen})

    try:
        return bind(tuple(_nearest_value(model, name, *ends) for name, ends in box.items()))
    except UsageError, ModelMistake:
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


def open_question(request: Request, box: Box) -> SettingsQuestion | Unopened:
    """Open the parameters of the box, or without one, all that can be. Raise ``UsageError`` if no samples do either."""
    model = request.model
    _require_times(request, box)
    require_size(model)
    check_ends(model, box)
    refusals: Mapping[str, CannotOpen] = {}
    try:
        request = request.for_properties(invariants_of(request))
        if box:
            parametric = open_model(request, box)
        else:
            parametric, refusals = open_around(request)
    except CannotOpen as refusal:
        return _unopened(request, box, refusal)

    names = parametric.names
    own = tuple(as_fraction(model.parameters[name]) for name in names)
    wanted = [_default(type(model), name) for name in names] if box else own
    steps = _precisions(parametric, own)
    own = _nearest_valid(parametric, steps, own)
    moved = tuple(name for name, value, default in zip(names, own, wanted, strict=True) if value != default)

    fixed = fixed_parameters(model, names)
    notes = [f"{name} keeps its value: {refusal}" for name, refusal in refusals.items()]
    notes += [f"{name} has no effect in this configuration" for name in parametric.unused]
    return SettingsQuestion(request, parametric, Commands(request.name, fixed), own, moved, steps, tuple(notes))


def fixed_parameters(model: Model, varying: Collection[str]) -> dict[str, str]:
    """Return what a command must give besides the parameters that vary. A default may overrule a model's ``where``."""
    supplied = parse_parameters(type(model), ())
    overruled = {name: model.declared_parameters[name].show(model.parameters[name]) for name in supplied}
    overruled = {
        name: text for name, text in overruled.items() if text != model.declared_parameters[name].show(supplied[name])
    }
    return {name: text for name, text in (shown_parameters(model) | overruled).items() if name not in varying}


def _require_times(request: Request, box: Box) -> None:
    """Raise ``UsageError`` unless the model has time, and each range may be one of times or rates."""
    model = request.model
    if not has_time(model):
        problem = f"{type(model).__name__} has no time, so no setting of a timeout makes it safe or unsafe"
        if (timed := f"{request.name}-timed") in shipped_models():
            faults = faults_to_add(instantiate(shipped_models()[timed], {}))
            remedy = f"ask the model that has durations: {command_line('settings', timed, faults)}"
        elif request.name in shipped_models():
            remedy = "conclave list shows the models that have durations"
        else:
            remedy = "give a timeout a duration, as in wait = Param(300) and @timeout(after=wait)"
        raise UsageError(f"{problem}\n    {remedy}\n    to check it without time: {_grid(request, box)}")
    if counts := [name for name in box if not can_be_sampled(model, name)]:
        remedy = f"give {'it' if len(counts) == 1 else 'each'} one value, or check a grid: {_grid(request, box)}"
        raise UsageError(f"only times and rates can have a range here, unlike {join_with_and(counts)}\n    {remedy}")


def _unopened(request: Request, box: Box, refusal: CannotOpen) -> Unopened:
    model = request.model
    selection = request.selection
    if request.properties:
        for name, reason in selection.left_out.items():
            grid = _grid(request.for_properties(()), box)
            raise UsageError(f"{name} is not checked: {reason}\n    change that, or ask about another property: {grid}")
    names = [prop.name for prop in selection.properties] or sorted(selection.names)
    axes = axes_of(model, box, names)
    if not axes:
        problem = f"no parameter of {type(model).__name__} is known to be a time"
        remedy = "declare one, as in wait = Param(300), and write after=wait, or give a range, as in latency=0..50"
        if not Traits.of(model).has_editable_rules:
            remedy = "declare one, as in wait = Param(3), and give it a range, as in wait=1..5"
        raise UsageError(f"{problem}: {remedy}\n    to check its one setting: {_grid(request, box)}")
    moved = tuple(axis.name for axis in axes if box and axis.own != _default(type(model), axis.name))
    return Unopened(request.for_properties(tuple(names)), axes, moved, _why_unopened(model, refusal))


def _why_unopened(model: Model, refusal: CannotOpen) -> str:
    """Durations are compiled first. But no change of a duration helps if a step reads its parameter, too."""
    in_steps = reachable_names(type(model), type(model).rule_names)
    if read := [name for name in refusal.names if name in in_steps]:
        return f"a step reads {join_with_and(read)}, but a formula needs parameters that only after= reads"
    return str(refusal)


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
            raise CannotOpen((), f"{type(request.model).__name__} has no @invariant")
        return invariants

    for name, reason in selection.left_out.items():
        raise CannotOpen((), f"{name} is not checked: {reason}")
    for prop in selection.properties:
        if prop.name not in invariants:
            raise CannotOpen((), f"{prop.name} is no invariant of states")
    return invariants or tuple(selection.names)


def _grid(request: Request, box: Box) -> str:
    with suppress(CannotOpen):
        request = request.for_properties(invariants_of(request))
    fixed = fixed_parameters(request.model, box) | faults_to_add(request.model)
    return Commands(request.name, fixed).grid(box, request.properties)


def _coarsest_step(values: list[Fraction]) -> Fraction:
    """Return the place of the last decimal that any of the values needs."""
    steps = [Fraction(1, 10**decimals) for decimals in range(_MAX_DECIMALS)]
    return next((step for step in steps if not any(value % step for value in values)), steps[-1])
