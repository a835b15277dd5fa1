"""The columns that the expressions of ``--show`` add to a run."""

from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import one_line


def value_columns(trace: Trace) -> dict[str, list[str]]:
    """Return each expression of the trace's choice with its value in each state, all as printable lines."""
    if not trace.choice.expressions:
        return {}
    from conclave.explaining.expressions.shown_values import shown_values

    columns = shown_values(trace, trace.choice.expressions)
    return {one_line(text): [one_line(str(value)) for value in column] for text, column in columns.items()}
