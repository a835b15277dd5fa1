"""Makes the parametric automaton for a request: its box, its open sizes and its reductions."""

from collections.abc import Sequence
from contextlib import suppress
from fractions import Fraction
from math import ceil, floor

from conclave.base.deadline import GaveUp
from conclave.base.errors import ModelMistake
from conclave.base.exact import as_fraction
from conclave.base.open_time import CannotOpen, Ranges, TooWide
from conclave.checking.adapters.explorer.obsolete_proof import find_obsolete
from conclave.checking.adapters.explorer.zones.check import require_exact_stalls
from conclave.checking.sizing import enlarge_after_overflow, guess_first_sizes
from conclave.engines.settings.parametric import ParametricAutomaton
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.undecided import Undecided
from conclave.language.model import Model
from conclave.language.timeouts.open_ranges import check_ranges, may_be_duration
from conclave.language.timeouts.waits import has_phases
from conclave.questions.sizes.unrolling import reject_open_iteration
from conclave.questions.time_method import time_method
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.trace import Trace

_WIDE = Fraction(1, 2), Fraction(2)
_NARROW = Fraction(9, 10), Fraction(11, 10)
"""The factors of a default range. A capped duration is often linear only in the narrow one."""


def open_model(request: Request, ranges: Ranges) -> ParametricAutomaton:
    """Return the automaton for these ranges. Raises ``CannotOpen``."""
    check_ranges(request.model, ranges)
    return _compile(_prepared(request), ranges)


def open_around(request: Request) -> tuple[ParametricAutomaton, dict[str, CannotOpen]]:
    """Open as many durations as possible around their values. Also return why each of the others keeps its value."""
    check_ranges(request.model, {})
    request = _prepared(request)
    model = request.model
    ranges = {name: _range_around(model, name, _WIDE) for name in _candidates(model)}
    refusals: dict[str, CannotOpen] = {}
    while ranges:
        try:
            opened = _compile(request, ranges)
        except CannotOpen as refusal:
            names = refusal.names or [name for name in ranges if _worth(request, name) is None][:1]
            if not names:
                raise
            narrow = {name: _range_around(model, name, _NARROW) for name in names}
            if isinstance(refusal, TooWide) and not narrow.items() <= ranges.items():
                ranges |= narrow
            else:
                closed = _least_worth(request, names)
                refusals[closed] = refusal
                del ranges[closed]
            continue
        if not opened.unused:
            return opened, refusals
        ranges = {name: ends for name, ends in ranges.items() if name not in opened.unused}

    reasons = "; ".join(dict.fromkeys(map(str, refusals.values())))
    raise CannotOpen([*refusals], reasons or "no duration depends on a parameter above 0")


def with_room(opened: ParametricAutomaton, trace: Trace) -> ParametricAutomaton:
    """Return the automaton with room for a run that overflows an open size. Raise ``GaveUp`` if there is none."""
    request = Request(opened.model, properties=[prop.name for prop in opened.properties])
    try:
        return ParametricAutomaton(enlarge_after_overflow(request, trace), opened.ranges, opened.properties)
    except ModelMistake as mistake:
        raise GaveUp(f"the model needs larger sizes, but then {mistake.problem}") from None


def reduced_space(request: Request, opened: ParametricAutomaton) -> ZoneSpace:
    """Return the compiled automaton with symmetry, and without obsolete messages. Neither proof asks for a time."""
    may_drop = opened.automaton.timing.links and opened.automaton.phases is None
    found = find_obsolete(request, opened.control, wants_idle=False) if may_drop else ()
    ignored = [link for link in found if link.obsolete is not None]
    return opened.space(request.memory // 2, ignored, is_symmetric=not request.options.get("no_symmetry"))


def _prepared(request: Request) -> Request:
    """Return the request with its first sizes. Raise ``CannotOpen`` if zones cannot answer it."""
    request = request.with_policy(prefers_zones=True)
    for cause, way_round in time_method(request).obstacles:
        raise CannotOpen((), f"open durations need zones, but {cause}: {way_round}")
    reject_open_iteration(request.model)
    with suppress(ModelMistake):  # a message has only so many bits
        return request.about(guess_first_sizes(request, request.model))
    return request


def _compile(request: Request, ranges: Ranges) -> ParametricAutomaton:
    opened = ParametricAutomaton(request.model, ranges, request.selection.states)
    try:
        require_exact_stalls(opened.automaton)
    except Undecided as obstacle:
        raise CannotOpen((), f"open durations need zones, but {obstacle}") from None
    return opened


def _candidates(model: Model) -> list[str]:
    """Return the parameters that seem to be durations, and have room to vary."""
    numbers = (one for one in model.declared_parameters.values() if may_be_duration(model, one))
    times = (one for one in numbers if one.is_time or isinstance(one.default, Fraction))
    return [one.name for one in times if model.parameters[one.name] > 0 and (one.most is None or one.least != one.most)]


def _range_around(model: Model, name: str, factors: tuple[Fraction, Fraction]) -> tuple[Fraction, Fraction]:
    """Return a range within the parameter's own limits. A whole value gets whole ends, unless finer ones help."""
    declared = model.declared_parameters[name]
    value = as_fraction(model.parameters[name])
    low, high = (value * factor for factor in factors)
    if value.denominator == 1 and (value - low >= 1 or has_phases(model)):
        low = Fraction(ceil(low))
        high = max(Fraction(floor(high)), value + 1)
    return max(low, Fraction(declared.least or 0)), min(high, Fraction(declared.most or high))


def _least_worth(request: Request, names: Sequence[str]) -> str:
    """Choose which of some parameters keeps its value, such as the count in ``missed * period``."""
    if len(names) == 1:
        return names[0]
    return min(names, key=lambda name: (_worth(request, name) or 0, request.model.parameters[name]))


def _worth(request: Request, name: str) -> int | None:
    """Return how many forms depend on a parameter if only that one is open; None if it cannot be."""
    try:
        opened = _compile(request, {name: _range_around(request.model, name, _NARROW)})
    except CannotOpen:
        return None
    return sum(factor != 0 for _, factor in opened.forms)
