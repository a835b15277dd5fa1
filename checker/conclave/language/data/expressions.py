"""Deferred arithmetic on parameters in the body of a model class, as in ``Range(n + 1)``."""

import operator
import re
from collections.abc import Callable, Mapping
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.arity import check_takes_model
from conclave.language.diagnostics.source_positions import mistake_here, position_of_draw

_ARITHMETIC = {"add": "+", "sub": "-", "mul": "*", "truediv": "/", "floordiv": "//", "mod": "%", "pow": "**"}
_COMPARISONS = {"lt": "<", "le": "<=", "gt": ">", "ge": ">=", "eq": "==", "ne": "!="}


class Expression:
    """An expression over parameters, evaluated when the model is bound."""

    def __init__(self, compute: Callable[[Mapping[str, Any]], Any], text: str) -> None:
        self.compute = compute
        self._text = text

    @property
    def text(self) -> str:
        return self._text

    def __repr__(self) -> str:
        return self.text

    def __get__(self, model: Any, owner: type) -> Any:
        """Let a rule read ``quorum = n // 2 + 1`` as a number. Other objects have no parameters."""
        return self.compute(model.parameters) if hasattr(model, "parameters") else self

    def _unbound_error(self, complaint: str) -> ModelMistake:
        if (draw := position_of_draw()) is not None:
            remedy = "for a duration, give the whole range, as in after=(150, 300), random=True"
            return ModelMistake("Python cannot draw a number from parameters, which are not known yet", remedy, draw)

        name = re.split(r"\W+", self.text.strip("(-"))[0]
        problem = f"{self.text} {complaint}: parameters are not known yet in the body of the class"
        return mistake_here(problem, f"write a function of the model in its place: lambda m: ... m.{name} ...")

    def __bool__(self) -> bool:
        raise self._unbound_error("has no truth value here")

    def __index__(self) -> int:
        raise self._unbound_error("has no value here")

    def __len__(self) -> int:
        raise self._unbound_error("has no length here")

    def __iter__(self) -> Any:
        raise self._unbound_error("cannot be looped over here")

    def __hash__(self) -> int:
        return id(self)

    def __neg__(self) -> Expression:
        return Expression(lambda parameters: -self.compute(parameters), f"-{self.text}")

    def __getitem__(self, index: Any) -> Expression:
        return Expression(lambda parameters: self.compute(parameters)[index], f"{self.text}[{index}]")


def _define_operator(name: str, symbol: str, function: Callable[[Any, Any], Any]) -> None:
    def forward(self: Expression, operand: object) -> Expression:
        text = f"({self.text} {symbol} {operand})"
        return Expression(lambda parameters: function(self.compute(parameters), evaluate(operand, parameters)), text)

    def backward(self: Expression, operand: object) -> Expression:
        text = f"({operand} {symbol} {self.text})"
        return Expression(lambda parameters: function(evaluate(operand, parameters), self.compute(parameters)), text)

    setattr(Expression, f"__{name}__", forward)
    if name in _ARITHMETIC:
        setattr(Expression, f"__r{name}__", backward)


for _name, _symbol in (_ARITHMETIC | _COMPARISONS).items():
    _define_operator(_name, _symbol, getattr(operator, _name))


def evaluate(value: Any, parameters: Mapping[str, Any], model: Any = None) -> Any:
    """Evaluate an argument of a declaration: compute an expression, call a function on ``model``, or keep a value."""
    if isinstance(value, Expression):
        return value.compute(parameters)
    if model is not None and callable(value) and not isinstance(value, type):
        try:
            return value(model)
        except TypeError:
            check_takes_model(value)
            raise
    return value
