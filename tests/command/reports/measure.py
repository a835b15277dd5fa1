"""What is wrong with the layout of a sequence diagram, measured on the finished SVG.

Texts are taken to be as wide as in DejaVu Sans, which is wider than what most readers have.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import combinations, pairwise
from xml.etree import ElementTree

from conclave.command.reports.flow import idle_steps, message_flow
from conclave.command.reports.sequence.layout import DESKTOP_WIDTH, PHONE_WIDTH
from conclave.command.reports.sequence.svg import draw_sequence
from conclave.semantics.traces.trace import Trace

_MONO, _SANS = 0.602, 0.62
_FONTS = {
    "lane-name": (13, _SANS, "middle"),
    "ending": (13, _SANS, "middle"),
    "foot-words": (11, _MONO, "middle"),
    "number": (11, _MONO, "end"),
    "cut-words": (11, _MONO, "start"),
    "loop-words": (11, _MONO, "middle"),
    "message": (11, _MONO, "start"),
    "doubled": (11, _MONO, "start"),
    "box": (12, _MONO, "middle"),
    "across": (11, _MONO, "middle"),
}
"""By class: the size of the letters, the width of one in parts of it, and the anchor where none is written."""

_END = "the end of an arrow"
_Line = tuple[float, float, float, float]


@dataclass(frozen=True)
class Text:
    """Words with the box that they take. kind: the class that says how they are set. inside: the box they belong to.

    has_plate: what runs behind them is interrupted there, so that it may, as long as its ends are seen. is_across: they
    stand on a line across all lanes.
    """

    words: str
    kind: str
    box: _Line
    inside: _Line | None = None
    has_plate: bool = False
    is_across: bool = False


def drawn(trace: Trace, folded: bool = False, ending: str = "✗ uniqueness violated here") -> list[str]:
    """A run as reports show it on a desk and on a phone."""
    flow = message_flow(trace)
    idle = idle_steps(flow) | trace.aside if folded else frozenset[int]()
    return [draw_sequence(flow, ending, idle, room).body for room in (DESKTOP_WIDTH, PHONE_WIDTH)]


def troubles(svg: str) -> list[str]:
    """Texts that overlap, leave their box or the picture, or are crossed by an arrow, a band or the line of a step."""
    top = ElementTree.fromstring(svg)
    whole = (0.0, 0.0, float(top.get("width", 0)), float(top.get("height", 0)))
    texts, lines, bands = list[Text](), list[tuple[str, _Line]](), list[_Line]()
    for kind, thing in _things(top, 0, 0, ""):
        if isinstance(thing, Text):
            texts.append(thing)
        elif kind == "band":
            bands.append(thing)
        else:
            lines.append((kind, thing))
    found = [
        f"{one.words!r} overlaps {two.words!r}" for one, two in combinations(texts, 2) if _overlap(one.box, two.box)
    ]
    for text in texts:
        if not _is_in(text.box, whole):
            found.append(f"{text.words!r} leaves the picture")
        if text.inside is not None:
            found += [] if _is_in(text.box, text.inside) else [f"{text.words!r} leaves its box"]
            continue  # what runs behind a box is hidden
        found += [f"a band runs through {text.words!r}" for band in bands if _overlap(text.box, band)]
        for kind, line in lines:
            is_own = kind == "across" and text.is_across
            if not is_own and (kind == _END or not text.has_plate) and _crosses(line, text.box):
                found.append(f"{kind} is behind {text.words!r}")
    return found


def _things(node: ElementTree.Element, x: float, y: float, kinds: str) -> Iterator[tuple[str, Text | _Line]]:
    """Texts, and the lines and bands that may run through them, with their places in the whole picture."""
    shift = re.match(r"translate\(([\d.-]+) ([\d.-]+)\)", node.get("transform", ""))
    if shift:
        x, y = x + float(shift[1]), y + float(shift[2])
    kinds = f"{kinds} {node.get('class', '')}"
    own = node.get("class", "").split()
    rect = node.find("rect")
    if node.tag == "text":
        kind = next(name for name in [*reversed(kinds.split())] if name in _FONTS)
        yield kind, _text(node, kind, x, y, turned="rotate" in node.get("transform", ""))
    elif node.tag == "rect" and "band" in own:
        yield "band", _rect(node, x, y)
    elif node.tag == "path" and "shaft" in own:
        points = [(a + x, b + y) for a, b in _points(node.get("d", ""))]
        for one, two in pairwise(points):
            yield "an arrow", (*one, *two)
        for one in (points[0], points[-1]):
            yield _END, (*one, *one)
    elif node.tag == "line" and "across" in kinds.split():
        x1, x2, y1, y2 = (float(node.get(name, 0)) for name in ("x1", "x2", "y1", "y2"))
        yield "across", (x1 + x, y1 + y, x2 + x, y2 + y)
    for child in node:
        for kind, thing in _things(child, x, y, kinds):
            if isinstance(thing, Text) and rect is not None and "box" in own:
                thing = replace(thing, inside=_rect(rect, x, y))
            elif isinstance(thing, Text) and rect is not None and rect.get("class") == "plate":
                thing = replace(thing, has_plate=True)
            if isinstance(thing, Text) and "across" in own:
                thing = replace(thing, is_across=True)
            yield kind, thing


def _text(node: ElementTree.Element, kind: str, x: float, y: float, turned: bool) -> Text:
    words = node.text or ""
    size, letter, anchor = _FONTS[kind]
    width = size * letter * len(words)
    left = -width * {"start": 0, "middle": 0.5, "end": 1}[node.get("text-anchor", anchor)]
    box = (left, -0.75 * size, left + width, 0.2 * size)
    if turned:  # to the left, as the words beside a loop
        box = (box[1], -box[2], box[3], -box[0])
    x, y = x + float(node.get("x", 0)), y + float(node.get("y", 0))
    return Text(words, kind, (box[0] + x, box[1] + y, box[2] + x, box[3] + y))


def _rect(node: ElementTree.Element, x: float, y: float) -> _Line:
    left, top, width, height = (float(node.get(name, 0)) for name in ("x", "y", "width", "height"))
    return left + x, top + y, left + x + width, top + y + height


def _points(path: str) -> list[tuple[float, float]]:
    """The corners of a path of straight lines that are round where they meet."""
    numbers = [float(number) for number in re.findall(r"-?[\d.]+", path)]
    return list(zip(numbers[::2], numbers[1::2], strict=True))


def _overlap(one: _Line, two: _Line) -> bool:
    return one[0] < two[2] and two[0] < one[2] and one[1] < two[3] and two[1] < one[3]


def _is_in(one: _Line, two: _Line) -> bool:
    return two[0] <= one[0] and two[1] <= one[1] and one[2] <= two[2] and one[3] <= two[3]


def _crosses(line: _Line, box: _Line) -> bool:
    """Whether any of many points of a line is in a box."""
    x1, y1, x2, y2 = line
    count = int(max(abs(x2 - x1), abs(y2 - y1))) + 1
    if not _overlap((min(x1, x2) - 1, min(y1, y2) - 1, max(x1, x2) + 1, max(y1, y2) + 1), box):
        return False
    points = ((x1 + (x2 - x1) * k / count, y1 + (y2 - y1) * k / count) for k in range(count + 1))
    return any(box[0] < x < box[2] and box[1] < y < box[3] for x, y in points)
