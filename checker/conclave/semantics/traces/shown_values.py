"""The values of the expressions that the reader of a trace has asked for, state by state."""

from collections.abc import Callable, Iterable
from typing import NamedTuple

from conclave.base.errors import ModelFault
from conclave.language.model import Model, State
from conclave.semantics.interpreter.user_expressions import UserExpression
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.trace import Trace


class ShownValue(NamedTuple):
    """A value as text, or why an expression has none in a state. ``truth`` is the value itself if it is a Boolean."""

    text: str
    is_error: bool = False
    truth: bool | None = None

    def __str__(self) -> str:
        return f"(no value: {self.text})" if self.is_error else self.text


def value_reader(expression: UserExpression, model: Model) -> Callable[[State], ShownValue]:
    evaluate = expression.evaluator(model)
    format_value = expression.formatter(model)

    def read(state: State) -> ShownValue:
        try:
            value = evaluate(state)
            return ShownValue(format_value(value), truth=value if isinstance(value, bool) else None)
        except ModelFault as fault:
            return ShownValue(fault.problem, is_error=True)
        except Exception as error:  # from the author's ``__repr__``, or for a number with thousands of digits
            return ShownValue(f"{type(error).__name__}: {error}", is_error=True)

    return read


def shown_values(trace: Trace, expressions: Iterable[UserExpression]) -> dict[str, list[ShownValue]]:
    """Return by the text of each expression its value in each state of the run, with absolute counters."""
    trace = with_absolute_counters(trace)
    return {one.text: list(map(value_reader(one, trace.model), trace.states)) for one in expressions}
