"""Numbers of the form ``start + slope * k``, with which the interpreter executes all rounds k of a loop at once.

A comparison answers for k = 0, and notes the first k for which its answer would differ. Up to that k, the model's
Python takes the same path. Any operation whose result is not linear in k raises ``NotLinear``.
"""

import operator
import sys
from dataclasses import dataclass
from types import FrameType
from typing import Any, NoReturn

from conclave.engines.counterexamples import confirm
from conclave.language.data import data_types, types
from conclave.language.data.lifted_bounds import Ceiling
from conclave.semantics.interpreter import interpreter
from conclave.semantics.interpreter.int_proxy import Comparison, IntProxy, first_change

_BOOKKEEPERS = (confirm.__name__, interpreter.__name__)
"""The modules that may hash a plain value, to tell messages apart. A proof compares these itself."""
_TYPES = (types.__name__, data_types.__name__)


class NotLinear(BaseException):
    """It is no ``Exception``, which the interpreter would take for a model error."""


class MixedLines(NotLinear):
    """Two numbers meet whose k are independent of each other."""


@dataclass
class Validity:
    """The number of rounds in which all comparisons so far keep their answers; None if they do so forever."""

    rounds: int | None = None


class Linear(IntProxy):
    """The number ``start + slope * k`` in round k."""

    def __init__(self, start: int, slope: int, validity: Validity) -> None:
        self.start = start
        self.slope = slope
        self._validity = validity

    def _new(self, start: int, slope: int) -> Any:
        return linear(start, slope, self._validity)

    def __add__(self, other: Any) -> Any:
        if type(other) is Linear and other._validity is not self._validity:
            raise MixedLines
        start, slope = coefficients(other)
        return self._new(self.start + start, self.slope + slope)

    def __mul__(self, other: Any) -> Any:
        factor = _constant(other)
        return self._new(self.start * factor, self.slope * factor)

    def __divmod__(self, other: Any) -> tuple[Any, int]:
        divisor = _constant(other)
        if self.slope % divisor:
            raise NotLinear
        return self._new(self.start // divisor, self.slope // divisor), self.start % divisor

    def __floordiv__(self, other: Any) -> Any:
        return divmod(self, other)[0]

    def __mod__(self, other: Any) -> Any:
        return divmod(self, other)[1]

    def _compare(self, compare: Comparison, other: Any) -> bool:
        if type(other) is Ceiling:
            return compare(0, other)
        if compare in (operator.eq, operator.ne) and not isinstance(other, int | float):
            return compare is operator.ne

        gap, slope = coefficients(self - other)
        if slope and (k := first_change(compare, gap, slope)):
            self._validity.rounds = min(k, self._validity.rounds or k)
        return compare(gap, 0)

    def __int__(self) -> int:
        """A type may ask for the rank of a number. That of a map's key is right for one round only."""
        caller = sys._getframe(1)
        if _module_of(caller) not in _TYPES:
            raise NotLinear
        if not _is_sorting(caller):
            self._validity.rounds = 1
        return self.start

    def __hash__(self) -> int:
        if _module_of(sys._getframe(1)) not in _BOOKKEEPERS:
            raise NotLinear
        return self.start

    def __deepcopy__(self, memo: object) -> Linear:
        return self

    def _refuse(self, *_: object) -> NoReturn:
        raise NotLinear

    __index__ = __pow__ = __rpow__ = __truediv__ = __rtruediv__ = __rfloordiv__ = __rmod__ = __invert__ = _refuse
    __and__ = __rand__ = __or__ = __ror__ = __xor__ = __rxor__ = __getattr__ = __rdivmod__ = __pos__ = _refuse
    __lshift__ = __rlshift__ = __rshift__ = __rrshift__ = __round__ = _refuse


def _module_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__"))


def _is_sorting(frame: FrameType | None) -> bool:
    """Return whether a type computes the key that orders a bag. A proof compares the numbers in bags itself."""
    while frame is not None and _module_of(frame) in _TYPES:
        if frame.f_code is types.Type.scalars.__code__:
            return True
        frame = frame.f_back
    return False


def linear(start: int, slope: int, validity: Validity) -> Any:
    return Linear(start, slope, validity) if slope else start


def coefficients(number: Any) -> tuple[int, int]:
    """Return the start and the slope of a linear or plain integer."""
    if type(number) is Linear:
        return number.start, number.slope
    if not isinstance(number, int):
        raise NotLinear
    return number, 0


def _constant(number: Any) -> int:
    start, slope = coefficients(number)
    if slope:
        raise NotLinear
    return start
