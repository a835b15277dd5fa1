"""The values of the expressions that the reader of a trace has asked for, state by state."""

from collections.abc import Iterable, Iterator, Sequence
from functools import partial
from typing import NamedTuple

from conclave.base.errors import ModelFault
from conclave.explaining.expression_limits import evaluate_briefly, evaluate_limited, expression_limits
from conclave.explaining.expressions.shortening import shortened
from conclave.explaining.expressions.user_expressions import evaluator_of, formatter_of
from conclave.language.model import Model, State
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.variable_choice import UserExpression


class ShownValue(NamedTuple):
    """A value as text, or why an expression has none in a state. ``truth`` is the value itself if it is a Boolean."""

    text: str
    is_error: bool = False
    truth: bool | None = None

    def __str__(self) -> str:
        return f"(no value: {self.text})" if self.is_error else self.text


def shown_values(trace: Trace, expressions: Iterable[UserExpression]) -> dict[str, list[ShownValue]]:
    """Return by the text of each expression its value in each state of the run, with absolute counters."""
    trace = with_absolute_counters(trace)
    return {one.text: values_in(one, trace.model, trace.states) for one in expressions}


def values_in(expression: UserExpression, model: Model, states: Sequence[State]) -> list[ShownValue]:
    """Return the value in each state. An expression that a limit has ended once is not evaluated again."""
    limits = expression_limits()
    known = _known_values(expression, model)
    new = [state for state in dict.fromkeys(states) if state not in known]
    if new and expression.source not in limits.abandoned:
        values, ending = evaluate_limited(partial(_evaluate, expression, model, new))
        known.update(zip(new, values, strict=False))
        if ending:
            limits.abandoned[expression.source] = ending
    return [known.get(state) or ShownValue(limits.abandoned[expression.source], is_error=True) for state in states]


def has_quick_values(trace: Trace) -> bool:
    """Return whether the expressions of a trace take so little time that a search can wait for their values."""
    trace = with_absolute_counters(trace)
    for expression in trace.choice.expressions:
        values, ending = evaluate_briefly(partial(_evaluate, expression, trace.model, trace.states))
        _known_values(expression, trace.model).update(zip(trace.states, values, strict=False))
        if ending:
            return False
    return True


def _known_values(expression: UserExpression, model: Model) -> dict[State, ShownValue]:
    known: dict[State, ShownValue] = expression_limits().values.setdefault((expression.source, model), {})
    return known


def _evaluate(expression: UserExpression, model: Model, states: Iterable[State]) -> Iterator[ShownValue]:
    for state in states:
        yield value_in(expression, model, state)


def value_in(expression: UserExpression, model: Model, state: State) -> ShownValue:
    """Evaluate in this process, without any limit."""
    try:
        value = evaluator_of(expression, model)(state)
        return ShownValue(formatter_of(expression, model)(value), truth=value if isinstance(value, bool) else None)
    except ModelFault as fault:
        return ShownValue(fault.problem, is_error=True)
    except Exception as error:  # from the author's ``__repr__``
        return ShownValue(shortened(f"{type(error).__name__}: {error}"), is_error=True)
