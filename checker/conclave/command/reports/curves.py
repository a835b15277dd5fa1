"""Draws the numbered curves of a chart, and their keys. ``failover.css`` has the colors."""

from conclave.command.reports.markup import Markup, element

_COLORS = 6
_DASHES = ("none", "7 4", "2 3", "9 3 2 3")
"""They tell curves apart where colors repeat, or cannot be seen."""


def curve_class(number: int) -> str:
    return f"curve curve-{number % _COLORS}"


def curve_line(number: int, points: str) -> Markup:
    dashes = _DASHES[number % len(_DASHES)]
    return element("polyline", points=points, class_=curve_class(number), stroke_dasharray=dashes)


def curve_key(number: int) -> Markup:
    return element("svg", curve_line(number, "0,6 34,6"), width=40, height=12, class_="key")
