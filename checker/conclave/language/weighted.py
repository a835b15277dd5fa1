"""``Weighted``: a parameter of a rule that is drawn with given probabilities; and parameters that are probabilities."""

from __future__ import annotations

from collections.abc import Mapping
from enum import Enum
from fractions import Fraction
from types import EllipsisType
from typing import Any, TypeVar

from conclave.base.errors import ModelMistake
from conclave.language.domains import Range, Uniform
from conclave.language.expressions import evaluate
from conclave.language.params import exact_number
from conclave.language.source_places import mistake_here
from conclave.language.types import Plain, Type
from conclave.language.values import lower

T = TypeVar("T")

_EXAMPLE = "write Weighted({True: 0.01, False: ...})"


class Weighted(Uniform[T]):
    """A rule parameter with a probability for each value: ``Weighted({True: Fraction(1, 10**6), False: ...})``.

    The values are truth values, whole numbers or members of one enum. A probability is a number, an expression over
    parameters or a function of the model; ``...`` stands for what the others leave. A value with the probability 0 is
    never drawn. Engines that know no probabilities try all others.
    """

    def __init__(self, weights: Mapping[T, Any]) -> None:
        if not isinstance(weights, Mapping) or not weights:
            raise mistake_here("Weighted takes a dict of values and their probabilities", _EXAMPLE)
        kind, *others = {type(value) for value in weights}
        if others or not (kind in (bool, int) or issubclass(kind, Enum)):
            raise mistake_here(
                "the values of Weighted are truth values, whole numbers or members of one enum", _EXAMPLE
            )
        numbers: Any = weights
        super().__init__(Range(min(numbers), max(numbers) + 1) if kind is int else kind)  # type: ignore[arg-type]
        self.weights = tuple(weights.items())

    def probabilities(self, of: Type, model: Any) -> tuple[tuple[Plain, Fraction], ...]:
        """The values that may be drawn, in the order of their type. Raises ``ModelMistake`` unless they add up to 1."""
        rest = [value for value, weight in self.weights if isinstance(weight, EllipsisType)]
        if len(rest) > 1:
            raise ModelMistake("more than one probability of Weighted is ...", "give all but one", self.position)
        found = {value: self._given(value, weight, model) for value, weight in self.weights if value not in rest}
        total = sum(found.values(), Fraction(0))
        if total > 1 or (total < 1 and not rest):
            remedy = "they must add up to 1; write ... for one of them, which stands for what the others leave"
            raise ModelMistake(f"the probabilities of Weighted add up to {total}", remedy, self.position)
        drawn = {lower(of, value): part for value, part in (found | dict.fromkeys(rest, 1 - total)).items() if part}
        return tuple(sorted(drawn.items(), key=lambda pair: of.index(pair[0])))

    def _given(self, value: T, weight: Any, model: Any) -> Fraction:
        try:
            given = evaluate(weight, model.parameters, model)
        except (ArithmeticError, TypeError, ValueError, AttributeError) as problem:
            raise ModelMistake(f"the probability of {value} cannot be computed: {problem}", "", self.position) from None
        number = exact_number(given)
        if number is None or number < 0:
            shown = repr(given) if number is None else number
            raise ModelMistake(f"the probability of {value} is {shown}", "give a number from 0 to 1", self.position)
        return number
