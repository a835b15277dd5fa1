"""Converts the times that a user gives into the unit of a model, and warns of a bare number in the wrong unit.

``without_units`` converts, before a parameter validates its value. The warning comes when the model is bound, so a time
that was written with its unit carries a mark until then, which ``plain_value`` removes.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from datetime import timedelta
from fractions import Fraction
from math import ceil, floor
from typing import Any

from conclave.base.commands import command_line
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.exact import as_fraction, exact, exact_text
from conclave.language.classes.bytecode import is_user_class
from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.params import TIME_UNIT, UNITS, Parameter, PerNodeParameter, exact_number
from conclave.language.units import SECONDS, UNIT_NAMES, rescaled_time, seconds_in, time_unit_of, unit_of_code

UNIT_WARNING = "unit of time"

_TOO_SHORT = 50
"""A bare number that is so many times below a default of a second or more is likely to be meant as seconds."""
_TOO_LONG = 200
"""One that is so many times above a default in seconds is likely to be meant as milliseconds."""


class _Intended(int):
    """A time that would get the warning, but was written with its unit. Its text has the unit, too."""

    unit: str

    def __str__(self) -> str:
        return f"{int(self)}{self.unit}"


def has_unit(value: Any) -> bool:
    """Return whether a value, or one of those for each node, is a time with a unit."""
    if isinstance(value, str):
        return any(seconds_in(part) is not None for part in value.split(","))
    return any(map(has_unit, value)) if isinstance(value, list | tuple) else isinstance(value, timedelta)


def without_units(cls: Any, name: str, value: Any) -> Any:
    """Return a number for a time with a unit, and any other value as it is. Raise ``UsageError`` if no unit fits."""
    parameter = cls.declared_parameters.get(name)
    if parameter is None or not parameter.is_number:
        return value
    if not has_unit(value):
        _reject_unknown_unit(cls, name, value)
        return value

    if isinstance(value, timedelta) or (isinstance(value, str) and "," not in value):
        return _number(cls, parameter, value)
    if not isinstance(parameter, PerNodeParameter):
        raise UsageError(f"parameter {name} takes one value, not {value!r}")
    if isinstance(value, str):
        value = [part if has_unit(part) else parameter.parse(part) for part in value.split(",")]
    return tuple(without_units(cls, name, part) for part in value)


def _number(cls: Any, parameter: Parameter, written: str | timedelta) -> int | Fraction:
    name = parameter.name
    text = written_time(written).strip()
    time = _in_model_unit(cls, name, text)
    if time is None:
        raise UsageError(f"{name}={text} is negative: give a time of 0 or more")
    if time.denominator == 1:
        whole: int = as_intended(cls, name, time.numerator)
        return whole
    if type(parameter.default) is int and not parameter.is_time:
        unit = _unit_of(cls, name)
        nearest = " or ".join(f"{name}={near}{unit}" for near in (floor(time), ceil(time)) if near)
        raise UsageError(f"{name}={text} is no whole number of {unit}, which {cls.__name__} needs: write {nearest}")
    return time


def _unit_of(cls: Any, name: str) -> str | None:
    return unit_of_code(cls, name) or time_unit_of(cls)


def written_time(value: Any) -> str:
    """Return a Python value as on the command line."""
    return f"{value // timedelta(microseconds=1)}us" if isinstance(value, timedelta) else exact_text(value)


def range_in_model_unit(cls: Any, name: str, parts: Sequence[str]) -> list[str]:
    """Convert the ends and the step of a range to bare numbers. If one has a unit, each needs one, except for 0."""
    times = [without_units(cls, name, part) for part in parts]
    bare = [part for part in parts if not has_unit(part) and exact_number(part)]
    if bare and any(map(has_unit, parts)):
        example = f"{name}=10s..15s{':1s' * (len(parts) > 2)}"
        raise UsageError(f"{bare[0]} has no unit in the range of {name}: give each number one, as in {example}")
    return [time if isinstance(time, str) else exact_text(exact(plain_value(time))) for time in times]


def _in_model_unit(cls: Any, name: str, text: str) -> Fraction | None:
    """Convert a time with a unit; None for other text. Raise ``UsageError`` if the parameter takes no unit."""
    seconds = seconds_in(text)
    if seconds is None:
        return None
    if unit := unit_of_code(cls, name):
        return seconds / SECONDS[unit]
    assignment = f"{name}={text}"
    unit = time_unit_of(cls)
    position = cls.declared_parameters[name].position
    is_inherited = position is None or is_environment_file(position.file)
    from conclave.language.classes.time_inference import is_time_parameter

    if (is_inherited or name == "n") and not is_time_parameter(cls, name):
        raise UsageError(f"{assignment} has a unit, but {name} is no time: give a number without a unit")
    if name in getattr(cls, UNITS, ()):
        remedy = f'give a bare number, or state the unit in the description: {name} = Param(..., "... in ms")'
        raise UsageError(f"{assignment} has a unit, but {name} has no unit of time: {remedy}")
    if unit is None:
        raise UsageError(f"{assignment} has a unit, but {_lack_of_unit(cls)}")
    if not is_time_parameter(cls, name):
        problem = f"{assignment} has a unit, but {name} is not known to be a time: give a number without a unit"
        remedy = f", or, if it is a time in {unit}, declare {name} = Param(..., time=True)"
        raise UsageError(problem + remedy if is_user_class(cls) else problem)
    return seconds / SECONDS[unit]


def _lack_of_unit(cls: Any) -> str:
    """Say why a model has no unit, and what to do."""
    model = cls.__name__
    declared = getattr(cls, TIME_UNIT, None)
    if not is_user_class(cls) or hasattr(cls, "__conclave_implementations__"):
        from conclave.language.timed_variants import timed_variants

        hints = (f"\n    the model {one} takes real times: {command_line('list', one)}" for one in timed_variants(cls))
        return f"{model} has no unit of time: give a bare number, as conclave list describes it{''.join(hints)}"
    if declared is None:
        return f'{model} declares none: give a bare number, or write {TIME_UNIT} = "ms" (or "s") in the class'
    if not isinstance(declared, str) or declared not in SECONDS:
        return f"the {TIME_UNIT} of {model} is none of {UNIT_NAMES}: give a bare number, or declare one of these"
    return (
        f"the default of {rescaled_time(cls)} in {model} is far from the inherited one, so the unit is unknown: "
        f'write {TIME_UNIT} = "{declared}" in the class, or the unit that it uses'
    )


def _reject_unknown_unit(cls: Any, name: str, value: Any) -> None:
    has_word = isinstance(value, str) and re.fullmatch(r"-?[\d.]+ ?(?![eE][+-]?\d)[^\W\d_][\w. ]*", value.strip())
    if not has_word or not _unit_of(cls, name):
        return
    from conclave.language.classes.time_inference import is_time_parameter

    if unit_of_code(cls, name) or is_time_parameter(cls, name):
        remedy = f"write a number of 0 or more with {UNIT_NAMES}, as in {name}=1.5s or {name}=1m30s"
        raise UsageError(f"{name}={value} is no time: {remedy}")


def as_intended(cls: Any, name: str, time: Any) -> Any:
    """Mark a time that was written with a unit, so that it gets no warning."""
    if type(time) is not int or not _likely_unit(cls, name, time):
        return time
    intended = _Intended(time)
    intended.unit = time_unit_of(cls) or ""
    return intended


def _likely_unit(cls: Any, name: str, value: Any) -> str:
    """Return the unit that a bare number is likely to have, if that is not the model's."""
    parameter = cls.declared_parameters.get(name)
    is_bare = isinstance(value, int | float | Fraction) and not isinstance(value, bool | _Intended)
    if parameter is None or not parameter.is_number or not is_bare or not 0 < value < float("inf"):
        return ""
    is_short = value * _TOO_SHORT <= parameter.default
    is_long = 0 < parameter.default * _TOO_LONG <= value
    unit = time_unit_of(cls) if is_short or is_long else None
    if unit is None:
        return ""
    from conclave.language.classes.time_inference import own_times

    if name not in own_times(cls):
        return ""
    if is_short and SECONDS[unit] < 1 <= parameter.default * SECONDS[unit]:
        return "s"
    return "ms" if is_long and unit == "s" and value >= 1000 else ""


def unit_warnings(cls: Any, values: Mapping[str, Any]) -> Iterator[ModelWarning]:
    """Warn of each bare number that is likely to be meant in another unit."""
    for name, value in values.items():
        parts = value if isinstance(value, tuple | list) else [value]
        likely = {_likely_unit(cls, name, part) for part in parts}
        if len(likely) == 1 and (meant := likely.pop()):
            unit = time_unit_of(cls)
            numbers = [exact_text(exact(as_fraction(part))) for part in parts]
            bare, as_meant, as_read = (",".join(number + end for number in numbers) for end in ("", meant, unit or ""))
            default = exact(cls.declared_parameters[name].default)
            problem = f"{name}={bare} means {bare} {unit}, and its default is {default} {unit}"
            # Harmless: a bare number is in the model's unit, and the result prints the value that it is about.
            yield ModelWarning(UNIT_WARNING, problem, f"write {name}={as_meant}, or {name}={as_read} if that is meant")


@contextmanager
def explaining_units(cls: Any, values: Mapping[str, Any]) -> Iterator[None]:
    """Add the warnings on these values to an error, whose cause they may be."""
    try:
        yield
    except (UsageError, ModelMistake) as error:
        lines = [f"warning: {warning.words}" for warning in unit_warnings(cls, values)]
        message = str(error)
        extended = "\n    ".join([message, *(line for line in lines if line not in message)])
        error.args = tuple(extended if part == message else part for part in error.args)  # it may have other parts
        raise


def shown_as_given(cls: Any, name: str, value: Any) -> str:
    """Validate and format a value. It keeps its unit if it would get the warning without one."""
    parameter = cls.declared_parameters[name]
    with explaining_units(cls, {name: value}):
        accepted = parameter.accept(plain_value(value))
    text: str = parameter.show(value if isinstance(value, _Intended) else accepted)
    return text


def plain_value(value: Any) -> Any:
    """Remove the mark of ``as_intended``."""
    if isinstance(value, tuple) and any(isinstance(part, _Intended) for part in value):
        return tuple(map(plain_value, value))
    return int(value) if isinstance(value, _Intended) else value
