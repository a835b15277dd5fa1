"""Numbers and linear forms as an operator would write them. A number that is rounded says so."""

from collections.abc import Sequence
from fractions import Fraction

from conclave.base.exact import exact, marked_text

_MAX_DECIMALS = 6
_MAX_DENOMINATOR = 1000


def number_text(number: Fraction | int) -> str:
    """Write a number as a short decimal if it is one, and otherwise as a fraction that a reader can grasp."""
    if number.denominator > _MAX_DENOMINATOR:
        return marked_text(exact(number))
    scaled = abs(number) * 10**_MAX_DECIMALS
    if number.denominator == 1 or scaled.denominator != 1:
        return str(number)
    whole, decimals = divmod(int(scaled), 10**_MAX_DECIMALS)
    return f"{'-' * (number < 0)}{whole}.{decimals:0{_MAX_DECIMALS}}".rstrip("0")


def form_text(form: Sequence[Fraction | int], names: Sequence[str]) -> str:
    """Write a form as a sum, with its negative terms last."""
    terms = [*zip(form[1:], names, strict=True), (form[0], "")]
    added = [_term_text(factor, name) for factor, name in terms if factor > 0]
    subtracted = [_term_text(-factor, name) for factor, name in terms if factor < 0]
    return " - ".join([" + ".join(added) or "0", *subtracted])


def _term_text(factor: Fraction | int, name: str) -> str:
    if not name:
        return number_text(factor)
    return name if factor == 1 else f"{number_text(factor)} × {name}"
