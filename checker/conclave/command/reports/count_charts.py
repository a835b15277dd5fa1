"""Plots the counts of messages against n, with a curve for each model and each value of the other ranges."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from math import inf

from conclave.command.reports.curves import curve_class, curve_key, curve_line
from conclave.command.reports.markup import EMPTY, Markup, element, join
from conclave.command.reports.settings_page import round_values
from conclave.regression.suites.grid import Cell
from conclave.semantics.results.costs import Bound
from conclave.semantics.results.verdict import Run

_LEFT = 48
_TOP = 12
_WIDTH = 320
_HEIGHT = 200

type _Curve = dict[int, float]
"""The count for each n; infinite if it is unbounded."""


def _number(bound: Bound) -> float | None:
    return inf if bound.unbounded else bound.value


def _whole_runs(result: Run, is_most: bool) -> float | None:
    whole = next((cost for cost in result.costs if cost.what == "all messages"), None)
    return None if whole is None else _number(whole.most if is_most else whole.fewest)


def _mean(result: Run) -> float | None:
    if result.mean_messages is None:
        return None
    return inf if result.mean_messages.most is None else float(result.mean_messages.most.high)


_QUANTITIES: dict[str, Callable[[Run], float | None]] = {
    "fewest messages, in any order": lambda result: _whole_runs(result, is_most=False),
    "most messages, in any order": lambda result: _whole_runs(result, is_most=True),
    "most messages, by the textbook": lambda result: None if result.textbook is None else result.textbook.most.value,
    "mean of messages, worst-case scheduler": _mean,
}


def count_charts(cells: Sequence[Cell]) -> Markup:
    """Return a key, and a chart for each kind of count; nothing without counts, or unless n varies."""
    series: dict[str, dict[int, Run]] = {}
    for cell in cells:
        if cell.run is not None and "n" in cell.run.model.parameters:
            label = " ".join(word for word in cell.name.split() if not word.startswith("n="))
            series.setdefault(label or cell.model, {})[cell.run.model.parameters["n"]] = cell.run
    sizes = sorted({n for runs in series.values() for n in runs})
    if len(sizes) < 2:
        return EMPTY

    figures = []
    for quantity, count in _QUANTITIES.items():
        curves = {
            label: {n: value for n, run in runs.items() if (value := count(run)) is not None}
            for label, runs in series.items()
        }
        if any(curves.values()):
            figures.append(_Chart(curves, sizes).figure(quantity))
    if not figures:
        return EMPTY
    keys = (element("span", curve_key(k), label) for k, label in enumerate(series))
    return join([element("div", *keys, class_="chips curve-keys"), element("div", *figures, class_="regions")])


class _Chart:
    def __init__(self, curves: Mapping[str, _Curve], sizes: Sequence[int]) -> None:
        self._curves = curves
        self._sizes = sizes
        highest = max((value for curve in curves.values() for value in curve.values() if value < inf), default=0)
        self._top = max(1.05 * highest, 5)  # a shorter scale would have fractions of a message

    def figure(self, quantity: str) -> Markup:
        picture = element(
            "svg",
            *self._scales(),
            element("text", "n", x=_LEFT + _WIDTH / 2, y=_TOP + _HEIGHT + 38, class_="name"),
            element("rect", x=_LEFT, y=_TOP, width=_WIDTH, height=_HEIGHT, class_="frame"),
            *(shape for k, (label, curve) in enumerate(self._curves.items()) for shape in self._draw(k, label, curve)),
            viewBox=f"0 0 {_LEFT + _WIDTH + 12} {_TOP + _HEIGHT + 44}",
            class_="region",
            role="img",
            aria_label=f"{quantity}, against n",
        )
        unbounded = ", ".join(label for label, curve in self._curves.items() if inf in curve.values())
        remark = element("div", f"unbounded, and not drawn: {unbounded}", class_="muted") if unbounded else EMPTY
        return element("figure", picture, element("figcaption", element("strong", quantity), remark))

    def _draw(self, number: int, label: str, curve: _Curve) -> Iterator[Markup]:
        """A count that is missing leaves a gap, since a line across it would claim a value."""
        points = {n: f"{self._x(n):.1f},{self._y(value):.1f}" for n, value in curve.items() if value < inf}
        for left, right in zip(self._sizes, self._sizes[1:], strict=False):
            if left in points and right in points:
                yield curve_line(number, f"{points[left]} {points[right]}")
        for n, point in points.items():
            title = element("title", f"{label} n={n}: {round(curve[n], 2):g}")
            yield element("polyline", title, points=f"{point} {point}", class_=f"{curve_class(number)} dot")

    def _scales(self) -> Iterator[Markup]:
        for n in self._sizes[:: 1 + len(self._sizes) // 12]:
            yield element("line", x1=self._x(n), x2=self._x(n), y1=_TOP, y2=_TOP + _HEIGHT)
            yield element("text", n, x=self._x(n), y=_TOP + _HEIGHT + 19)
        for value in round_values(0, self._top):
            yield element("line", x1=_LEFT, x2=_LEFT + _WIDTH, y1=self._y(value), y2=self._y(value))
            yield element("text", value, x=_LEFT - 8, y=self._y(value) + 4, class_="left")

    def _x(self, n: int) -> float:
        share = (n - self._sizes[0]) / (self._sizes[-1] - self._sizes[0])
        return _LEFT + _WIDTH * (0.05 + 0.9 * share)

    def _y(self, value: float) -> float:
        return _TOP + _HEIGHT * (1 - value / self._top)
