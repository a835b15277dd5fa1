"""A timeline as a sequence diagram: a lane for each process, and beside the lanes the words of each entry."""

import textwrap
from collections.abc import Iterator, Sequence

from conclave.command.reports.markup import Markup, element, svg_image
from conclave.command.reports.sequence.labels import CHAR_WIDTH
from conclave.semantics.traces.timeline import LOOP_HEADING, Direction, Fold, Timeline, TimelineEntry

_MIN_WORDS_WIDTH = 30
_PICTURE_COLUMNS = 130
_LINE_HEIGHT = 17.0


def lane_kind(entry: TimelineEntry, lane: int) -> str:
    if lane in entry.down:
        return "down"
    if lane in entry.leaders:
        return "leads"
    return "paused" if lane in entry.paused else "up"


def arrows_of(entry: TimelineEntry) -> Iterator[tuple[int, int, bool]]:
    """Yield the lanes of the tail and the head of each arrow, and whether it is lost. A reply has its own."""
    for peer in entry.peers:
        if entry.process is not None and peer != entry.process:
            if entry.direction is not Direction.IN:
                yield entry.process, peer, entry.direction is Direction.LOST or peer in entry.unreached
            if entry.direction in (Direction.IN, Direction.BOTH):
                yield peer, entry.process, False


class _Grid:
    """The rows of a diagram in columns of characters, for both text and pictures."""

    def __init__(self, timeline: Timeline, width: int) -> None:
        self.timeline = timeline
        self.gutter = max((len(entry.time) for entry in timeline.entries), default=0) + 1
        self.spacing = max(map(len, timeline.names)) + 2
        self.left = self.gutter + self.spacing * len(timeline.names) + 1
        self._room = max(width - self.left, _MIN_WORDS_WIDTH)

    def column(self, lane: int) -> int:
        return self.gutter + self.spacing * lane + self.spacing // 2

    def lines(self) -> Iterator[tuple[TimelineEntry, bool, str]]:
        """Yield each line: the entry whose lanes it has, whether it is that entry's first, and its words."""
        loop_entry = self.timeline.loop_entry
        for row in self.timeline.rows():
            if isinstance(row, Fold):
                yield row.entries[-1], False, f"⋮ {row.text}"
                continue
            if row is loop_entry:
                yield row, False, LOOP_HEADING
            words = "  ".join(filter(None, [row.place, row.text, row.outcome]))
            for k, line in enumerate(textwrap.wrap(words, self._room, subsequent_indent="  ")):
                yield row, k == 0, line


def timeline_diagram(timeline: Timeline, width: int) -> str:
    grid = _Grid(timeline, width)
    lines = [" " * grid.gutter + "".join(name.center(grid.spacing) for name in timeline.names)]
    for entry, is_first, words in grid.lines():
        cells = list((entry.time if is_first else "").rjust(grid.gutter - 1).ljust(grid.left))
        arrows = [(grid.column(tail), grid.column(head), lost) for tail, head, lost in arrows_of(entry) if is_first]
        for *ends, _ in arrows:
            cells[min(ends) : max(ends)] = "─" * (max(ends) - min(ends))
        for lane in range(len(timeline.names)):
            cells[grid.column(lane)] = {"down": "┊", "leads": "┃", "paused": "╎", "up": "│"}[lane_kind(entry, lane)]
        for tail, head, is_lost in arrows:
            sign = "▶" if head > tail else "◀"
            cells[head - 1 if head > tail else head + 1] = "✗" if is_lost else sign
        if is_first and entry.process is not None:
            cells[grid.column(entry.process)] = "★" if entry.takes_lead else "●"
        lines.append("".join(cells) + words)
    return "\n".join(line.rstrip() for line in [*lines, timeline.ending] if line)


def timeline_svg(timeline: Timeline, caption: str, styles: tuple[str, ...], title: Sequence[str]) -> str:
    grid = _Grid(timeline, _PICTURE_COLUMNS)
    lanes = [CHAR_WIDTH * (grid.column(lane) + 1) for lane in range(len(timeline.names))]
    left = CHAR_WIDTH * (grid.left + 1)
    shapes = [
        element("text", name, x=x, y=18.0, text_anchor="middle") for name, x in zip(timeline.names, lanes, strict=True)
    ]

    y = 20.0
    longest = len(caption)
    for entry, is_first, words in grid.lines():
        y += _LINE_HEIGHT
        longest = max(longest, len(words))
        shapes += [_lane_shape(lane_kind(entry, lane), x, y) for lane, x in enumerate(lanes)]
        shapes.append(element("text", words, x=left, y=y + 4, style="fill: var(--fault)" if entry.is_fault else None))
        if is_first:
            shapes.append(element("text", entry.time, class_="number", x=CHAR_WIDTH * grid.gutter, y=y + 4))
            shapes += [_arrow_shape(lanes[tail], lanes[head], y, lost) for tail, head, lost in arrows_of(entry)]
        if is_first and entry.process is not None:
            shapes.append(element("circle", class_="head", cx=lanes[entry.process], cy=y, r=3))

    y += 1.5 * _LINE_HEIGHT
    shapes.append(element("text", timeline.ending or caption, x=left, y=y, font_weight="bold"))
    return svg_image(round(left + CHAR_WIDTH * (longest + 2)), y + 12, "sequence", styles, *shapes, title=title)


def _lane_shape(kind: str, x: float, y: float) -> Markup:
    top = y - _LINE_HEIGHT / 2
    if kind == "leads":
        return element("rect", class_="band", x=x - 4, y=top, width=8, height=_LINE_HEIGHT + 0.5)
    style = "lane" if kind == "up" else f"lane-{kind}"
    return element("line", class_=style, x1=x, x2=x, y1=top, y2=top + _LINE_HEIGHT)


def _arrow_shape(tail: float, head: float, y: float, is_lost: bool) -> Markup:
    back = -6 if head > tail else 6
    tip = head + back * (3 if is_lost else 0.7)
    end = "m-3,-3 l6,6 m0,-6 l-6,6" if is_lost else f"m{back},-3 l{-back},3 l{back},3"
    path = element("path", class_="shaft", d=f"M{tail:.1f},{y:g} H{tip:.1f} {end}")
    return element("g", path, class_="lost" if is_lost else None)
