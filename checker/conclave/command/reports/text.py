"""Formats results as text: a trace as numbered steps, and message counts, probabilities and expected values.

``trace_text`` lists the initial values that matter, and then each step with what it sends and changes. Ticks in a row
share a line. ``short_list.py`` has the brief form of this list.
"""

import textwrap
from collections.abc import Iterator
from decimal import ROUND_CEILING

from conclave.command.reports.flow import partition_spans, partition_variables
from conclave.command.reports.initial_state import initial_lines
from conclave.command.reports.run_words import describe_irrelevant_steps, format_step_kind
from conclave.command.reports.timeline.text import timeline_text
from conclave.command.reports.value_columns import value_columns
from conclave.explaining.run_ending import describe_loop
from conclave.explaining.time_axis import TimeAxis
from conclave.explaining.timing.clock_rates import footnote, step_readings
from conclave.language.rules import Pace
from conclave.semantics.results.costs import Bound, Cost
from conclave.semantics.results.probabilistic_results import Average, Chances, Value, format_exact, format_rounded
from conclave.semantics.traces.absolute_counters import with_absolute_counters
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.shown_variables import hidden_names
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import budget_names, format_send, format_step, partition_sides, printable

MAX_DIGITS = 15
"""Longer numbers are rounded."""


_MAX_NAME_COLUMN = 24
"""A longer name of a variable does not move the values of the others to the right."""


def trace_text(trace: Trace, width: int | None = None) -> str:
    """Format a trace, wrapped at ``width`` columns unless that is None. Changes of fault budgets are omitted."""
    if timeline := Narrator.of(trace.model).timeline(trace):
        return timeline_text(timeline, width)
    trace = with_absolute_counters(trace)
    return "\n".join(line for text, hang in _lines(trace) for line in _wrap(text, hang, width))


def initial_values(trace: Trace) -> list[tuple[str, str]]:
    """Return the names and values that matter at the start, and who is cut off then."""
    hidden = partition_variables(trace.model) - trace.choice.shown
    values = [(name, value) for name, value in initial_lines(trace) if name not in hidden]
    return values + [("cut off", span.label) for span in partition_spans(Trace(trace.model, trace.initial, ()))]


def _lines(trace: Trace) -> Iterator[tuple[str, int]]:
    """Yield each line with the indentation of its continuation lines."""
    partitions = partition_changes(trace)
    lines = initial_values(trace)
    columns = value_columns(trace)
    lines += [(text, column[0]) for text, column in columns.items()]

    heading = "initially" if lines else "initially: every variable has its first value"
    if lines or not trace.choice:
        yield heading, 0
    column = min(max((len(name) for name, _ in lines), default=0), _MAX_NAME_COLUMN)
    for name, value in lines:
        yield f"    {name:<{column}}  {value}", 6 + column

    margin = len(str(len(trace)))
    axis = TimeAxis(trace)
    cut_off = None
    for step in trace:
        if trace.loop_start == step.number - 1:
            yield "loop:", 0
        cut_off = partitions.get(step.number, cut_off)
        if step.number in axis.merged:
            continue
        yield from _step_lines(trace, step, margin, axis)
        yield from _value_lines(columns, step, margin + 6)
        if cut_off and cut_off != partition_sides(trace.model, step.rule, step.step):
            yield f"{'':{margin + 6}}cut off: {cut_off}", margin + 8
        cut_off = None

    if trace.loop_start is not None:
        yield describe_loop(trace), 0
    if trace.aside:
        yield describe_irrelevant_steps(trace), 0
    if trace.fault is not None:
        yield printable(f"model error: {trace.fault}"), 4
    if note := footnote(trace):
        yield note, 0


def partition_changes(trace: Trace) -> dict[int, str]:
    """Map each step that changes the network's connectivity to the new partition label."""
    spans = partition_spans(trace)
    last = len(trace.states) - 1
    healed = {span.last + 1: "none" for span in spans if span.last < last}
    return healed | {span.first: span.label for span in spans}


def _step_lines(trace: Trace, step: TraceStep, margin: int, axis: TimeAxis) -> Iterator[tuple[str, int]]:
    indent = margin + 2
    kind = format_step_kind(step)
    text = format_step(trace.model, step)
    if kind:
        text = f"{kind}: {text}"
    text = axis.label(step, text)
    if step.number in trace.aside and not trace.choice.shown:
        yield f"{step.number:>{margin}}  ({text})", indent + 4
        return

    yield f"{step.number:>{margin}}  {text}", indent + 4
    for line in (*step.output, *step_readings(trace.model, step)):
        yield printable(f"{'':{indent}}    {line}"), indent + 8
    for message in step.sent:
        yield f"{'':{indent}}    {format_send(trace.model, message, step.before)}", indent + 6
    for line in change_lines(trace, step):
        yield f"{'':{indent}}    {line}", indent + 6


def change_lines(trace: Trace, step: TraceStep, has_waiting_times: bool = True) -> Iterator[str]:
    """Yield text such as ``leader[0]: none → 0`` for each change that the reader wants to see."""
    waiting_times = hidden_names(trace.model) if has_waiting_times else frozenset()
    hidden = (budget_names(trace.model) - waiting_times) | partition_variables(trace.model)
    is_tick = step.rule.timing is Pace.TICK
    for change in step.changes:
        is_routine = change.variable in hidden or (is_tick and change.after != "0")  # a timer matters when it expires
        if not trace.choice.shows(change.attribute or change.variable, by_default=not is_routine):
            continue
        yield printable(f"{change.place}: {change.before} → {change.after}")


def _value_lines(columns: dict[str, list[str]], step: TraceStep, indent: int) -> Iterator[tuple[str, int]]:
    if step.state is not None:
        for expression, values in columns.items():
            before, after = values[step.number - 1 : step.number + 1]
            value = after if before == after else f"{before} → {after}"
            yield f"{'':{indent}}{expression}: {value}", indent + 2


def _wrap(text: str, hang: int, width: int | None) -> list[str]:
    if width is None or len(text) <= width:
        return [text]

    first = " " * (len(text) - len(text.lstrip()))
    hang = min(hang, max(width // 2, 0))
    return textwrap.wrap(
        text.lstrip(), max(width, hang + 8), initial_indent=first, subsequent_indent=" " * hang, break_on_hyphens=False
    )


def describe_cost(cost: Cost) -> str:
    """Return text such as ``minimum 4, maximum 10``, plus the range for runs that never reach the goal."""
    minimum = "no run reaches this;" if cost.fewest.value is None else f"minimum {cost.fewest},"
    text = f"{minimum} maximum {describe_maximum(cost.most)}"
    if cost.fewest_in_vain.value is None:
        return text
    return f"{text}; {cost.fewest_in_vain} to {describe_maximum(cost.most_in_vain)} in runs that never reach this"


def describe_maximum(maximum: Bound) -> str:
    if maximum.unbounded and not maximum.fair:
        return "any number (each fair run takes finitely many)"
    return "unbounded" if maximum.unbounded else str(maximum)


def attained_bounds(costs: tuple[Cost, ...]) -> list[tuple[str, Bound]]:
    """Return each bound that has a witness trace, with a label such as ``maximum of steps in all``."""
    bounds = []
    for cost in costs:
        quantity = cost.what.removeprefix("all ")
        suffix = " in all" if cost.what != quantity else ""
        bounds += [(f"minimum of {quantity}{suffix}", cost.fewest), (f"maximum of {quantity}{suffix}", cost.most)]
    return [(label, bound) for label, bound in bounds if bound.trace is not None]


def probability_rows(probabilities: Chances) -> list[tuple[str, str]]:
    """Return (quantity, description) rows for the probability and each expected value."""
    rows = [(probabilities.event, _describe_probability(probabilities))]
    for average in probabilities.averages:
        rows.append((average.what, _describe_expectation(average)))
        if average.at_random is not None:
            rows.append(("", f"{format_value(average.at_random)} if the next step is chosen uniformly at random"))
    endless = "infinite in expectation, since runs that miss the goal count as infinite"
    return rows + [(cost, endless) for cost in probabilities.infinite]


def _describe_probability(probabilities: Chances) -> str:
    minimum = probabilities.least
    maximum = probabilities.most
    if minimum == maximum:
        return f"with probability {format_value(minimum)} under every fair scheduler"
    return f"with probability {format_value(minimum)} to {format_value(maximum)}, depending on the fair scheduler"


def _describe_expectation(average: Average) -> str:
    minimum = average.least
    maximum = average.most
    if maximum is None:
        return f"{format_value(minimum)} expected at least; no maximum: {average.why_no_most}"
    if str(minimum) == str(maximum):
        caveat = "" if minimum.is_exact else ", up to rounding"
        return f"{format_value(minimum)} expected, under every scheduler{caveat}"
    return f"{format_value(minimum)} to {format_value(maximum)} expected, depending on the scheduler"


def format_value(value: Value) -> str:
    """Return ``16``, ``2.667 (8/3)``, or ``≈2.666666667`` if the exact fraction is unknown."""
    text = str(value)
    if not value.is_exact or (value.low.denominator == 1 and len(text) <= MAX_DIGITS):
        return text
    rounded = format_rounded(value.low)
    if len(text) > 2 * MAX_DIGITS:  # a fraction has two numbers
        return rounded
    return f"{rounded} ({text})"


def format_count(number: int) -> str:
    return format_exact(number) if number < 10**MAX_DIGITS else format_rounded(number, 4, ROUND_CEILING)
