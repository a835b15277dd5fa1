"""Reads the ranges of a question, such as ``wait=1..1000``, and writes the commands that belong to it."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction
from typing import Any

from conclave.base.commands import command_line
from conclave.base.errors import UsageError
from conclave.base.exact import exact, exact_text
from conclave.language.model import Model
from conclave.language.parameter_text import parameters_from_keywords, parse_parameters
from conclave.language.params import Parameter, exact_number
from conclave.language.time_values import explaining_units, has_unit, range_in_model_unit, written_time
from conclave.language.timeouts.rates import RATE_UNITS

Box = dict[str, tuple[Fraction, Fraction]]
"""The lowest and the highest value of each open parameter."""

_GRID_STEPS = 4
_LARGEST = 10**12
"""Of a numerator or denominator. No model can use more, since its ticks are limited."""


class RangeWithUnits(tuple[Fraction, Fraction]):
    """Its ends were written with a unit, so no value in it can be meant in another."""


def split_assignments(model: type[Model], assignments: Sequence[str]) -> tuple[dict[str, Any], Box]:
    """Return the fixed values and the ranges of a command line. Raise ``UsageError`` for an invalid one."""
    names = [assignment.partition("=")[0] for assignment in assignments]
    fixed = []
    box = {}
    for assignment in assignments:
        name, _, text = assignment.partition("=")
        if names.count(name) > 1:
            raise UsageError(f"parameter {name} is given twice")
        if ".." in text and _is_number(model, name):
            box[name] = _parse_range(model, name, text)
        else:
            fixed.append(assignment)
    return parse_parameters(model, fixed), box


def split_keywords(model: type[Model], keywords: Mapping[str, Any]) -> tuple[dict[str, Any], Box]:
    """Return the fixed values and the ranges of a call, in which a range is a pair or text such as ``"1..9"``."""
    box = {}
    for name, value in keywords.items():
        if not _is_number(model, name):
            continue
        is_per_node = hasattr(model.declared_parameters[name], "expand")
        if isinstance(value, tuple | list) and not is_per_node:
            box[name] = _parse_range(model, name, "..".join(map(written_time, value)))
        elif isinstance(value, str) and ".." in value:
            box[name] = _parse_range(model, name, value)
    fixed = {name: value for name, value in keywords.items() if name not in box}
    return parse_parameters(model, ()) | parameters_from_keywords(model, fixed), box


def _is_number(model: type[Model], name: str) -> bool:
    return name in model.declared_parameters and model.declared_parameters[name].is_number


def _parse_range(model: type[Model], name: str, text: str) -> tuple[Fraction, Fraction]:
    assignment = f"{name}={text}"
    parameter = model.declared_parameters[name]
    if ":" in text:
        raise UsageError(
            f"{assignment} has a step, but this command chooses the values: write {assignment.partition(':')[0]}"
        )

    first, _, last = text.partition("..")
    if parameter.is_rate:
        low, high = _rates(parameter, first, last)
    else:
        low, high = map(exact_number, range_in_model_unit(model, name, [first, last]))
    if low is None or high is None or "..." in text:
        raise UsageError(f"{assignment} is no range: give two numbers, as in {name}=100..400")
    if low > high:
        raise UsageError(f"{assignment} is reversed: write {name}={last}..{first}")
    if low == high:
        raise UsageError(f"{assignment} has only one value: write {name}={first}")
    if low < 0:
        raise UsageError(f"{assignment} has negative times: begin the range at 0 or above")
    if max(*low.as_integer_ratio(), *high.as_integer_ratio()) > _LARGEST:
        raise UsageError(f"{assignment} has too many digits: round its ends, or count time in another unit")
    for end in (low, high):
        with explaining_units(model, {name: end}):
            parameter.accept(exact(end))
    return RangeWithUnits((low, high)) if has_unit([first, last]) else (low, high)


def _rates(parameter: Parameter, *ends: str) -> list[Fraction | None]:
    """As in a grid, the unit of one end applies to both."""
    unit = next((unit for unit in RATE_UNITS for end in ends if end.endswith(unit)), "")
    return [parameter.parse(end if exact_number(end) is None else end + unit) for end in ends]


def box_text(box: Mapping[str, tuple[Any, Any]]) -> str:
    return " ".join(f"{name}={exact(low)}..{exact(high)}" for name, (low, high) in box.items())


def setting_text(setting: Mapping[str, Any]) -> str:
    return " ".join(f"{name}={exact(value)}" for name, value in setting.items())


@dataclass(frozen=True)
class Commands:
    """Writes ``conclave run`` for a model and the parameters that stay fixed."""

    model: str
    fixed: Mapping[str, str]

    def at(self, setting: Mapping[str, Any], properties: Sequence[str]) -> str:
        return self._command({name: exact_text(exact(value)) for name, value in setting.items()}, properties)

    def grid(self, box: Box, properties: Sequence[str]) -> str:
        """Return the command for a grid with a few values of each range."""
        steps = _GRID_STEPS if len(box) < 4 else 1
        ranges = {}
        for name, (low, high) in box.items():
            is_whole = low.denominator == high.denominator == 1
            step = Fraction(f"{float(high - low) / steps:.1g}") if steps > 1 else high - low
            if is_whole:
                step = max(step, Fraction(1))
            ranges[name] = f"{exact(low)!r}..{exact(high)!r}" + (f":{exact(step)!r}" if step != 1 else "")
        return self._command(ranges, properties)

    def _command(self, changes: Mapping[str, str], properties: Sequence[str]) -> str:
        fixed = {name: text for name, text in self.fixed.items() if name not in changes}
        options = (word for name in properties for word in ("--property", name.replace(" ", "_")))
        return command_line("run", self.model, {**fixed, **changes}, *options)
