"""Probabilities and averages in a page, and how soon most runs are over as a plot."""

from __future__ import annotations

from conclave.reports.markup import NOTHING, Markup, element, join
from conclave.reports.quantity_words import count_words, rows_of
from conclave.runs.chances import Chances, Distribution, percent, rounded

WIDTH, HEIGHT, MARGIN = 480, 140, 36
MOST_BARS = 60
PALE = "; pale: with the best scheduler"


def chances_section(chances: Chances) -> Markup:
    """A row for each number, and the plot."""
    rows = [element("tr", element("th", what, scope="row"), element("td", words)) for what, words in rows_of(chances)]
    plot = NOTHING if chances.distribution is None else distribution_svg(chances.distribution)
    return element("section", element("table", element("tbody", *rows), class_="verdicts"), plot, class_="wide")


def distribution_svg(distribution: Distribution) -> Markup:
    """A bar for each number of rounds: which part of all runs is over by then. Where schedulers differ, up to two."""
    worst, best = distribution.worst, distribution.best
    step = -(-len(worst) // MOST_BARS)
    shown = [(k, worst[k], best[k]) for k in range(step, len(worst), step)]
    if (distribution.quantile or 0) >= len(worst):
        shown = list(distribution.marks)
    width = WIDTH / max(len(shown), 1)
    bars: list[Markup] = []
    for place, (k, least, most) in enumerate(shown):
        left = MARGIN + place * width
        low, high = f"{percent(least)}%", f"{percent(most)}%"
        words = low if low == high else f"{low} to {high}"
        title = element("title", f"at most {count_words(k)} {distribution.what}: {words}")
        bars.append(element("g", title, _bar(left, width, float(most), "soft"), _bar(left, width, float(least))))
        if place % max(len(shown) // (10 if shown[-1][0] < 10**4 else 4), 1) == 0:
            bars.append(_text(left + width / 2, HEIGHT + 24, rounded(k), "middle"))
    lines = [
        element("path", d=f"M{MARGIN} {10 + HEIGHT * (1 - part):.0f}h{WIDTH}", stroke="var(--line)", stroke_width=0.5)
        for part in (0, 0.5, 1)
    ]
    marks = [_text(MARGIN - 4, 14 + HEIGHT * (1 - part), f"{part:.0%}", "end") for part in (0, 0.5, 1)]
    pale = (
        "" if all(f"{a:.3f}" == f"{b:.3f}" for a, b in zip(map(float, worst), map(float, best), strict=True)) else PALE
    )
    caption = _text(MARGIN + WIDTH / 2, HEIGHT + 40, f"over after so many {distribution.what}{pale}", "middle")
    size = f"0 0 {MARGIN + WIDTH + 8} {HEIGHT + 46}"
    label = f"which part of all runs is over after so many {distribution.what}"
    style = "max-width: 40em; font: 11px sans-serif"
    return element(
        "svg", join([*lines, *bars, *marks, caption]), viewBox=size, role="img", aria_label=label, style=style
    )


def _bar(left: float, width: float, part: float, kind: str = "") -> Markup:
    color = "var(--accent-soft)" if kind else "var(--accent)"
    top = 10 + HEIGHT * (1 - part)
    return element("rect", x=left + width * 0.1, y=top, width=width * 0.8, height=HEIGHT * part, fill=color)


def _text(x: float, y: float, text: object, anchor: str) -> Markup:
    return element("text", text, x=x, y=y, text_anchor=anchor, fill="var(--muted)")
