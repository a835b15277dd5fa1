"""The HTML report of ``conclave failover``: for each time, the share of the runs that are over by then, and the tables.

A second picture of each has the share that is not yet over on a logarithmic scale, which shows the tail.
"""

from collections.abc import Iterator, Sequence
from itertools import count
from math import floor, log10

import numpy as np

from conclave.command.reports.curves import curve_key, curve_line
from conclave.command.reports.failover_tables import (
    UNTIL_ALL_FOLLOW,
    WITHOUT_LEADER,
    Row,
    Table,
    finite_values,
    headline,
    measured,
    remarks,
    tables,
    warnings_in,
)
from conclave.command.reports.markup import Markup, element, resource
from conclave.command.reports.page import html_page, warning_boxes
from conclave.command.reports.settings_page import fact_row, round_values
from conclave.explaining.failover.distribution import Distribution

_LEFT = 62
_TOP = 12
_WIDTH = 310
_HEIGHT = 200
_POINTS = 160
_STRIPS_PER_LINE = 10
"""Between two lines of the grid, so many times show their values on hover."""

Curve = tuple[int, str, Distribution]
"""The number of a row, its label, and its values."""


def failover_report(rows: Sequence[Row]) -> str:
    labeled = measured(rows)
    figures = []
    for unit in dict.fromkeys(times.unit for _, times in labeled):
        for name, quantity in (("without_leader", WITHOUT_LEADER), ("until_all_follow", UNTIL_ALL_FOLLOW)):
            numbered = enumerate(labeled)
            curves = [(k, label, getattr(times, name)) for k, (label, times) in numbered if times.unit == unit]
            if any(finite_values(values).any() for _, _, values in curves):
                axis = f"{quantity} ({unit})" if unit else quantity
                figures += [_Chart(curves, is_tail).figure(axis) for is_tail in (False, True)]

    keys = (element("span", curve_key(k), label) for k, (label, _) in enumerate(labeled))
    body = element(
        "main",
        element("h1", "Failover times"),
        element("p", headline(rows), class_="reason"),
        warning_boxes(warnings_in(rows)),
        element("div", *keys, class_="chips") if len(rows) > 1 else "",
        element("div", *figures, class_="regions"),
        *map(_table, tables(rows)),
        element("table", *(fact_row(*pair) for pair in remarks(rows).items() if pair[1]), class_="facts"),
    )
    return html_page(f"Failover times: {rows[0].name}", body, "", style=resource("settings.css", "failover.css"))


def _table(table: Table) -> Markup:
    def line(label: str, *cells: str) -> Markup:
        if not label:
            return element("tr", element("td"), *(element("th", cell, scope="col") for cell in cells))
        heading = element("th", label.strip(), scope="row", colspan=None if cells else len(table[0]))
        return element("tr", heading, *(element("td", cell) for cell in cells), class_=None if cells else "quantity")

    return element("table", element("tbody", *(line(*cells) for cells in table)), class_="figures")


class _Chart:
    """Draws distribution functions, or with ``is_tail`` their complements down to the share of a few runs."""

    def __init__(self, curves: Sequence[Curve], is_tail: bool) -> None:
        self._curves = curves
        self._is_tail = is_tail
        self._decades = max(floor(log10(max(values.values.size for _, _, values in curves))) - 1, 1)
        last = 1 - 10.0**-self._decades if is_tail else 0.99
        finite = [finite_values(values) for _, _, values in curves]
        ends = [float(np.quantile(values, last)) for values in finite if values.size]
        self._end = 1.05 * (max(ends) or max(values.max(initial=0) for values in finite))

    def figure(self, axis: str) -> Markup:
        meaning = "runs that take longer" if self._is_tail else "runs that take at most so long"
        picture = element(
            "svg",
            *self._scales(),
            element("text", axis, x=_LEFT + _WIDTH / 2, y=_TOP + _HEIGHT + 38, class_="name"),
            element("rect", x=_LEFT, y=_TOP, width=_WIDTH, height=_HEIGHT, class_="frame"),
            *(self._line(number, distribution) for number, _, distribution in self._curves),
            *self._strips(),
            viewBox=f"0 0 {_LEFT + _WIDTH + 24} {_TOP + _HEIGHT + 44}",
            class_="region",
            role="img",
            aria_label=f"{meaning}, {axis}",
        )
        return element("figure", picture, element("figcaption", meaning, class_="muted"))

    def _line(self, number: int, distribution: Distribution) -> Markup:
        times = np.linspace(0, self._end, _POINTS)
        heights = [self._height(_share_within(time, distribution)) for time in times]
        if self._is_tail and 0 in heights:  # along the axis, it would claim a share that the runs do not show
            heights = heights[: heights.index(0) + 1]
        points = [f"{self._x(time):.1f},{_y(height):.1f}" for time, height in zip(times, heights, strict=False)]
        return curve_line(number, " ".join(points))

    def _strips(self) -> Iterator[Markup]:
        """Cover the chart with strips, each of which has the values of all curves at one time as its tooltip."""
        step = float(round_values(0, self._end)[1]) / _STRIPS_PER_LINE
        for k in range(1, floor(self._end / step - 0.5) + 1):
            lines = [f"{'longer than' if self._is_tail else 'at most'} {k * step:.10g}"]
            for _, label, distribution in self._curves:
                share = _share_within(k * step, distribution)
                percent = f"{100 * (1 - share if self._is_tail else share):.4g} % of the runs"
                lines.append(f"{label}: {percent}" if len(self._curves) > 1 else percent)
            left, right = (round(self._x((k + side) * step), 1) for side in (-0.5, 0.5))
            place = {"x": left, "y": _TOP, "width": round(right - left, 1), "height": _HEIGHT}
            yield element("rect", element("title", "\n".join(lines)), class_="strip", **place)

    def _height(self, share: float) -> float:
        """Return where a share of finished runs is drawn, from 0 to 1."""
        if not self._is_tail:
            return share
        return max(1 + log10(1 - share) / self._decades, 0) if share < 1 else 0

    def _scales(self) -> Iterator[Markup]:
        for value in round_values(0, self._end):
            x = self._x(value)
            yield element("line", x1=x, x2=x, y1=_TOP, y2=_TOP + _HEIGHT)
            yield element("text", value, x=x, y=_TOP + _HEIGHT + 19)
        steps = self._decades if self._is_tail else 4
        percents = (100 / 10**k if self._is_tail else 100 - 25 * k for k in count())
        for k, percent in zip(range(steps + 1), percents, strict=False):
            y = _y(1 - k / steps)
            yield element("line", x1=_LEFT, x2=_LEFT + _WIDTH, y1=y, y2=y)
            yield element("text", f"{percent:g} %", x=_LEFT - 8, y=y + 4, class_="left")

    def _x(self, time: float) -> float:
        return _LEFT + _WIDTH * float(time) / self._end


def _share_within(time: float, distribution: Distribution) -> float:
    return int(np.searchsorted(distribution.values, time, side="right")) / distribution.values.size


def _y(height: float) -> float:
    return _TOP + _HEIGHT * (1 - height)
