"""The base of the numbers on which the model's own Python runs to show how its answers depend on an unknown."""

import operator
from abc import abstractmethod
from collections.abc import Callable
from typing import Any

Comparison = Callable[[Any, Any], bool]


class IntProxy:
    """Derives the linear operators and the comparisons from three methods. A subclass decides on all other uses.

    It only claims to be an ``int``, since Python would read the value of a subclass unnoticed, as in ``range(term)``.
    """

    __slots__ = ()
    __class__ = int  # type: ignore[assignment]

    @abstractmethod
    def __add__(self, other: Any) -> Any: ...

    @abstractmethod
    def __mul__(self, other: Any) -> Any: ...

    @abstractmethod
    def _compare(self, compare: Comparison, other: Any) -> bool:
        """Return the result of a comparison, and note for which values of the unknown it stays the same."""

    def __radd__(self, other: Any) -> Any:
        return self + other

    def __rmul__(self, other: Any) -> Any:
        return self * other

    def __neg__(self) -> Any:
        return self * -1

    def __sub__(self, other: Any) -> Any:
        return self + -other

    def __rsub__(self, other: Any) -> Any:
        return -self + other

    def __abs__(self) -> Any:
        return -self if self < 0 else self

    def __bool__(self) -> bool:
        return self != 0

    def __eq__(self, other: object) -> bool:
        return self._compare(operator.eq, other)

    def __ne__(self, other: object) -> bool:
        return self._compare(operator.ne, other)

    def __lt__(self, other: Any) -> bool:
        return self._compare(operator.lt, other)

    def __le__(self, other: Any) -> bool:
        return self._compare(operator.le, other)

    def __gt__(self, other: Any) -> bool:
        return self._compare(operator.gt, other)

    def __ge__(self, other: Any) -> bool:
        return self._compare(operator.ge, other)


def by_value(function: Callable[..., Any]) -> Callable[..., Any]:
    """Return a method that applies a function to the plain value of a proxy."""
    return lambda number, *arguments: function(int(number), *arguments)


def first_change(compare: Comparison, start: int, slope: int) -> int | None:
    """Return the least k > 0 for which ``start + slope * k`` compares with 0 unlike ``start``, or None."""
    result = compare(start, 0)
    crossing = -start // slope
    for k in (crossing, crossing + 1):  # only these can change the sign
        if k > 0 and compare(start + slope * k, 0) != result:
            return k
    return None
