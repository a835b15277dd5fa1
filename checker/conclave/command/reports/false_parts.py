"""Formats the false parts of a property or an assertion, as text and for a page."""

from collections.abc import Iterator, Sequence

from conclave.base.numerals import plural
from conclave.command.reports.markup import EMPTY, Markup, element
from conclave.semantics.results.condition import Condition, NamedValues
from conclave.semantics.traces.trace_text import format_position, printable

_MAX_LINES = 24
"""A longer text loses its deepest levels."""


def false_part_lines(conditions: Sequence[Condition], everything: bool = False) -> list[str]:
    """Return indented lines. With ``everything``, no level is left out."""
    lines = list(_lines(conditions, 0))
    shown = lines
    while not everything and len(shown) > _MAX_LINES and (deepest := max(depth for depth, _ in shown)) > 1:
        shown = [(depth, text) for depth, text in shown if depth < deepest]
    if len(shown) < len(lines):
        shown.append((0, "(conclave run --all shows the parts of these conditions)"))
    return [printable("  " * depth + text) for depth, text in shown]


def _lines(conditions: Sequence[Condition], depth: int) -> Iterator[tuple[int, str]]:
    for condition in conditions:
        yield depth, f"{format_position(condition.position)}: {condition.expression} {_truth(condition)}"
        if condition.values:
            yield depth, f"  where {_equations(condition.values)}"
        yield from _lines(condition.parts, depth + 1)
        if condition.omitted:
            yield depth + 1, _omission(condition)


def false_parts_markup(conditions: Sequence[Condition]) -> Markup:
    return element("ul", *map(_item, conditions), class_="false-parts") if conditions else EMPTY


def _item(condition: Condition) -> Markup:
    place = element("span", printable(format_position(condition.position)), class_="muted")
    expression = element("code", element("strong", printable(condition.expression)))
    content = [element("div", place, " ", expression, " ", printable(_truth(condition)))]
    if condition.values:
        content.append(element("p", "where ", element("code", printable(_equations(condition.values)))))
    content.append(false_parts_markup(condition.parts))
    if condition.omitted:
        content.append(element("p", _omission(condition), class_="muted"))
    return element("li", *content)


def _truth(condition: Condition) -> str:
    truth = "is true" if condition.is_true else "is false"
    return f"{truth} for {_equations(condition.bindings)}" if condition.bindings else truth


def _equations(values: NamedValues) -> str:
    return ", ".join(f"{name} = {value}" for name, value in values)


def _omission(condition: Condition) -> str:
    return f"and {plural(condition.omitted, 'more case')}"
