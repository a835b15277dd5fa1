"""The HTML section on probabilities and expected values, with a plot of the cumulative distribution."""

from __future__ import annotations

from conclave.reports.markup import EMPTY, Markup, element, join
from conclave.reports.quantity_text import format_count, probability_rows
from conclave.runs.probabilistic_results import Chances, Distribution, format_percent, format_rounded

WIDTH, HEIGHT, MARGIN = 480, 140, 36
MAX_BARS = 60
PALE_BARS_NOTE = "; pale: with the best scheduler"


def probability_section(result: Chances) -> Markup:
    quantities = probability_rows(result)
    rows = [element("tr", element("th", name, scope="row"), element("td", text)) for name, text in quantities]
    plot = EMPTY if result.distribution is None else distribution_svg(result.distribution)
    return element("section", element("table", element("tbody", *rows), class_="verdicts"), plot, class_="wide")


def distribution_svg(distribution: Distribution) -> Markup:
    """Plot the fraction of runs that have ended by each round, under the worst-case and best-case schedulers."""
    worst, best = distribution.worst, distribution.best
    stride = -(-len(worst) // MAX_BARS)
    samples = [(k, worst[k], best[k]) for k in range(stride, len(worst), stride)]
    if (distribution.quantile or 0) >= len(worst):
        samples = list(distribution.marks)
    width = WIDTH / max(len(samples), 1)
    bars: list[Markup] = []
    for i, (k, lower, upper) in enumerate(samples):
        left = MARGIN + i * width
        low, high = f"{format_percent(lower)}%", f"{format_percent(upper)}%"
        text = low if low == high else f"{low} to {high}"
        title = element("title", f"at most {format_count(k)} {distribution.what}: {text}")
        bars.append(element("g", title, _bar(left, width, float(upper), "soft"), _bar(left, width, float(lower))))
        if i % max(len(samples) // (10 if samples[-1][0] < 10**4 else 4), 1) == 0:
            bars.append(_text(left + width / 2, HEIGHT + 24, format_rounded(k), "middle"))
    grid = [
        element("path", d=f"M{MARGIN} {10 + HEIGHT * (1 - p):.0f}h{WIDTH}", stroke="var(--line)", stroke_width=0.5)
        for p in (0, 0.5, 1)
    ]
    axis_labels = [_text(MARGIN - 4, 14 + HEIGHT * (1 - p), f"{p:.0%}", "end") for p in (0, 0.5, 1)]
    is_same = all(f"{float(a):.3f}" == f"{float(b):.3f}" for a, b in zip(worst, best, strict=True))
    note = "" if is_same else PALE_BARS_NOTE
    caption = _text(MARGIN + WIDTH / 2, HEIGHT + 40, f"over after so many {distribution.what}{note}", "middle")
    view_box = f"0 0 {MARGIN + WIDTH + 8} {HEIGHT + 46}"
    label = f"which part of all runs is over after so many {distribution.what}"
    style = "max-width: 40em; font: 11px sans-serif"
    shapes = join([*grid, *bars, *axis_labels, caption])
    return element("svg", shapes, viewBox=view_box, role="img", aria_label=label, style=style)


def _bar(left: float, width: float, fraction: float, shade: str = "") -> Markup:
    color = "var(--accent-soft)" if shade else "var(--accent)"
    top = 10 + HEIGHT * (1 - fraction)
    return element("rect", x=left + width * 0.1, y=top, width=width * 0.8, height=HEIGHT * fraction, fill=color)


def _text(x: float, y: float, text: object, anchor: str) -> Markup:
    return element("text", text, x=x, y=y, text_anchor=anchor, fill="var(--muted)")
