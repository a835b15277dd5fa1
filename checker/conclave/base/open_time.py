"""Times whose values are left open, as linear forms of parameters that range over a box.

An ``OpenTime`` takes the place of a parameter in a model. Each operation on it either has a result that is right for
the whole box, or raises ``NeedsValue``. So whatever the model computes from it holds for every setting.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from fractions import Fraction
from math import isfinite
from numbers import Number, Real
from typing import Any, NoReturn

from conclave.base.errors import Position, UsageError
from conclave.base.exact import OpenNumber, as_fraction
from conclave.base.form_text import form_text

LinearForm = tuple[Fraction, ...]
"""A constant, followed by a factor for each open parameter."""
Ranges = Mapping[str, tuple[Fraction, Fraction]]


class CannotOpen(UsageError):
    """Some parameters must keep their values. Without ``names``, the problem concerns all of them."""

    def __init__(self, names: Sequence[str], problem: str, position: Position | None = None) -> None:
        super().__init__(f"{position}: {problem}" if position else problem)
        self.names = tuple(names)
        self.problem = problem
        self.position = position

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), (self.names, self.problem, self.position)


class TooWide(CannotOpen):
    """Narrower ranges may do."""


class NeedsValue(BaseException):
    """An operation has no linear result. It is no ``Exception``, so that nothing takes it for a model error."""

    def __init__(self, names: Sequence[str], use: str, position: Position | None = None) -> None:
        super().__init__(use)
        self.names = names
        self.use = use
        self.position = position
        self.timeout = ""
        """The rule whose duration was being computed, if any."""


class ChangesInBox(NeedsValue):
    """A comparison has both results in the box."""


class OpenBox:
    """The ranges of the open parameters. ``valid`` is a setting that the model accepts."""

    def __init__(self, ranges: Ranges, valid: Sequence[Fraction]) -> None:
        self.ranges = ranges
        self.names = tuple(ranges)
        self.assumptions: list[tuple[LinearForm, bool]] = []
        """The forms that the model requires to be at least 0, each with whether it must be above 0."""
        self.is_in_duration = False
        self.last_shown: list[str] = []
        """The parameters of the last time that was formatted, as by a declaration that rejects it."""
        self.valid = valid
        self._is_validating = False

    def parameters(self) -> dict[str, OpenTime]:
        return {name: OpenTime(self, self._unit(name)) for name in self.names}

    def form_of(self, time: Any) -> LinearForm:
        """Return the form of an open time or of a number."""
        return time.form if isinstance(time, OpenTime) else (as_fraction(time), *(Fraction(0) for _ in self.names))

    def extremes(self, form: LinearForm) -> tuple[Fraction, Fraction]:
        """Return the least and the greatest value of a form."""
        constant, *factors = form
        ends = [(k * low, k * high) for k, (low, high) in zip(factors, self.ranges.values(), strict=True)]
        return sum(map(min, ends), constant), sum(map(max, ends), constant)

    def names_in(self, *forms: LinearForm) -> list[str]:
        return [name for k, name in enumerate(self.names, start=1) if any(form[k] for form in forms)]

    def is_above(self, first: LinearForm, second: LinearForm) -> bool:
        """Return whether the first form exceeds the second. Only a validation may depend on the setting."""
        excess = difference(first, second)
        least, greatest = self.extremes(excess)
        if least > 0 or greatest <= 0:
            return least > 0
        if not self._is_validating:
            border = f"{form_text(first, self.names)} = {form_text(second, self.names)}"
            use = f"it changes where {border}; narrow the ranges to one side of that"
            raise ChangesInBox(self.names_in(excess), use)
        is_above = value_at(excess, self.valid) > 0
        self.assumptions.append((excess if is_above else difference(second, first), is_above))
        return is_above

    @contextmanager
    def validating(self) -> Iterator[None]:
        """Within the block, a comparison goes as at the valid setting, and becomes one of the ``assumptions``."""
        self._is_validating = True
        try:
            yield
        finally:
            self._is_validating = False

    @contextmanager
    def computing_duration(self, timeout: str, position: Position | None) -> Iterator[None]:
        """Within the block, compiled code may read open times."""
        self.is_in_duration = True
        try:
            yield
        except NeedsValue as need:
            need.timeout = timeout
            need.position = position
            raise
        finally:
            self.is_in_duration = False

    def _unit(self, name: str) -> LinearForm:
        return Fraction(0), *(Fraction(other == name) for other in self.names)


def difference(first: LinearForm, second: LinearForm) -> LinearForm:
    return tuple(a - b for a, b in zip(first, second, strict=True))


def value_at(form: LinearForm, setting: Sequence[Fraction]) -> Fraction:
    return sum((factor * value for factor, value in zip(form[1:], setting, strict=True)), form[0])


@Number.register
class OpenTime(OpenNumber):
    """A linear form with at least one factor that is not 0."""

    box: OpenBox

    def __init__(self, box: OpenBox, form: LinearForm) -> None:
        self.box = box
        self.form = form

    def __repr__(self) -> str:
        if self.box.is_in_duration:
            self.refuse("it needs that value itself")
        self.box.last_shown = self.box.names_in(self.form)
        return form_text(self.form, self.box.names)

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("_") or not (hasattr(int, name) or hasattr(Fraction, name)):
            raise AttributeError(name)
        self.refuse(f"it uses .{name}")

    def __add__(self, other: Any) -> Any:
        return self._with_form(tuple(a + b for a, b in zip(self.form, self._operand(other), strict=True)))

    def __sub__(self, other: Any) -> Any:
        return self._with_form(difference(self.form, self._operand(other)))

    def __rsub__(self, other: Any) -> Any:
        return -self + other

    def __mul__(self, other: Any) -> Any:
        factor = self._constant(other)
        return self._with_form(tuple(part * factor for part in self.form))

    def __truediv__(self, other: Any) -> Any:
        return self * (1 / self._constant(other))

    __radd__ = __add__
    __rmul__ = __mul__

    def __lshift__(self, other: Any) -> Any:
        return self * (1 << other)

    def __neg__(self) -> Any:
        return self * -1

    def __pos__(self) -> Any:
        return self

    def __abs__(self) -> Any:
        return -self if self < 0 else self

    def __gt__(self, other: Any) -> bool:
        return self.box.is_above(self.form, self._operand(other))

    def __lt__(self, other: Any) -> bool:
        return self.box.is_above(self._operand(other), self.form)

    def __ge__(self, other: Any) -> bool:
        return not self < other

    def __le__(self, other: Any) -> bool:
        return not self > other

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Number) and not (self > other or self < other)

    def __bool__(self) -> bool:
        return self != 0

    def check_read(self, position: Position | None) -> None:
        if not self.box.is_in_duration:
            raise NeedsValue(self.box.names_in(self.form), "it is read", position)

    def refuse(self, use: str) -> NoReturn:
        raise NeedsValue(self.box.names_in(self.form), use)

    def _operand(self, other: Any) -> LinearForm:
        if not isinstance(other, OpenTime) and not (isinstance(other, Real) and isfinite(other)):
            self.refuse("an operand is no finite number")
        return self.box.form_of(other)

    def _constant(self, other: Any) -> Fraction:
        if isinstance(other, OpenTime):
            raise NeedsValue(self.box.names_in(self.form, other.form), "only one factor of a product can have a range")
        return self._operand(other)[0]

    def _with_form(self, form: LinearForm) -> Any:
        constant, *factors = form
        if any(factors):
            return OpenTime(self.box, form)
        return constant.numerator if constant.denominator == 1 else constant


ROUNDS_DOWN = "it rounds down"
ROUNDS = "it rounds"
_NOT_LINEAR = {
    "floordiv rshift": ROUNDS_DOWN,
    "int float round trunc floor ceil": ROUNDS,
    "rtruediv rfloordiv": "it divides by that value",
    "mod rmod divmod rdivmod": "it takes a remainder",
    "pow rpow rlshift rrshift": "it takes a power",
    "and rand or ror xor rxor invert": "it computes with bits",
    "index hash": "it uses that value as an index or a key",
}

for _methods, _use in _NOT_LINEAR.items():
    for _method in _methods.split():
        setattr(OpenTime, f"__{_method}__", lambda self, *_, use=_use: self.refuse(use))
