"""Shortens the text of a value that a user's expression computes, which may have any size."""

import math
import re
from collections.abc import Iterable

from conclave.base.numerals import plural

MAX_LENGTH = 500
_MAX_DIGITS = 100
_LONG_NUMBER = re.compile(rf"(-?)(?<![0-9])([1-9][0-9]{{{_MAX_DIGITS},}})")


def shortened(text: str, length: int = MAX_LENGTH) -> str:
    if len(text) <= length:
        return text
    return f"{text[:length]}… ({plural(len(text), 'character')})"


def with_magnitudes(text: str) -> str:
    """Replace the huge numbers in a message, so that shortening it keeps its words."""
    return _LONG_NUMBER.sub(lambda found: _about(found[1], math.log10(int(found[2][:9])) + len(found[2]) - 9), text)


def shortened_items(texts: Iterable[str], count: int) -> str:
    """Join the first of ``count`` items. The others are never formatted."""
    shown: list[str] = []
    length = 0
    for text in texts:
        if length > MAX_LENGTH:
            return ", ".join([*shown, f"… ({plural(count, 'item')})"])
        shown.append(text)
        length += len(text) + len(", ")
    return ", ".join(shown)


def is_huge(number: int) -> bool:
    return abs(number) >= int(10**_MAX_DIGITS)


def magnitude(number: int) -> str:
    """Return text such as ``about 1.235e+5000``. Finding all digits would take quadratic time."""
    return _about("-" if number < 0 else "", math.log10(abs(number)))


def _about(sign: str, logarithm: float) -> str:
    exponent, fraction = divmod(logarithm, 1)
    digits, _, carry = f"{10**fraction:.3e}".partition("e")
    return f"about {sign}{digits}e+{int(exponent) + int(carry)}"
