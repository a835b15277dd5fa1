"""Renders a sequence diagram as text for ``--diagram``, with a column per node and a line per step.

Arrows cannot slant, so a message is drawn on the line where it arrives. It is prefixed with the number of the sending
step, unless that is the previous step.
"""

from __future__ import annotations

import textwrap
from collections.abc import Iterator
from itertools import zip_longest

from rich.cells import cell_len

from conclave.language.types import Plain
from conclave.reports.cuts import Cut, cuts_of, in_lines
from conclave.reports.flow import Flow, flow_of, standings
from conclave.reports.sequence.frame import box_text
from conclave.reports.text import trace_text
from conclave.runs.arrows import Arrow, Fate
from conclave.runs.trace import Trace, TraceStep
from conclave.runs.words import content_words, loop_words, node_name, printable, short_node_name, step_words

_NARROWEST, _WIDEST = 7, 30


def diagram_text(trace: Trace, width: int = 80) -> str:
    """Draw the diagram in ``width`` columns, falling back to a list of steps if the lanes do not fit."""
    flow = flow_of(trace)
    gutter = len(str(len(trace))) + 4
    partitions = in_lines(cuts_of(trace), _WIDEST)
    side_width = max((cell_len(line) + 3 for lines in partitions.values() for line in lines), default=0)
    lane_width = min((width - gutter - max(side_width, 7 * bool(partitions))) // len(flow.lanes), _WIDEST)
    names = [_lane_name(flow, node) for node in flow.lanes]
    if lane_width < max(_NARROWEST, *(cell_len(word) for name in names for word in name.split())):
        return trace_text(trace, width)
    return "\n".join(_Diagram(flow, gutter, lane_width, partitions).lines())


def _lane_name(flow: Flow, node: Plain | None) -> str:
    return "the system" if node is None else node_name(flow.trace.model, node)


class _Diagram:
    """Produces the lines of one diagram. Partition labels appear to the right of the lanes.

    gutter: the number of columns for step numbers and the loop bracket.
    """

    def __init__(self, flow: Flow, gutter: int, lane_width: int, partitions: dict[Cut, list[str]]) -> None:
        self.flow, self.gutter, self.lane, self.cuts = flow, gutter, lane_width, partitions
        self.left = {span: iter(lines) for span, lines in partitions.items()}
        self.model = flow.trace.model

    def lines(self) -> Iterator[str]:
        trace = self.flow.trace
        yield from self._names()
        yield self._text(self._empty(0))
        for step in trace:
            for line in self._step(step):
                yield self._text(line)
        yield self._text(self._empty(len(trace.states) - 1))
        yield self._feet()
        yield from self._rest()

    def _rest(self) -> Iterator[str]:
        """Yield the loop, model error, messages in transit and remark."""
        trace = self.flow.trace
        if trace.loop_start is not None:
            yield loop_words(trace)
        if trace.fault is not None:
            yield printable(f"model error: {trace.fault}")
        in_transit = [arrow for arrow in self.flow.arrows if arrow.fate is Fate.UNDERWAY]
        if in_transit:
            yield "still in transit:"
        for arrow in in_transit:
            message = arrow.message
            ends = f"{short_node_name(self.model, message.source)} → {short_node_name(self.model, message.target)}"
            yield f"  {ends}: {content_words(self.model, message)} (sent in step {arrow.sent})"
        yield from textwrap.wrap(trace.remark, self._width())

    # A line under construction is a list with one string per column.

    def _x(self, lane: int) -> int:
        return self.gutter + lane * self.lane + self.lane // 2

    def _width(self) -> int:
        return self.gutter + self.lane * len(self.flow.lanes)

    def _empty(self, number: int) -> list[str]:
        """Return a line that shows only the lanes, in the state after step ``number``."""
        line = [" "] * self._width()
        for k in range(len(self.flow.lanes)):
            line[self._x(k)] = self._lane_sign(k, number)
        return line + self._beside(number)

    def _beside(self, number: int) -> list[str]:
        """Return the next line of the label of the current partition, if any."""
        return next(
            ([*f"╎ {next(lines, '')}"] for span, lines in self.left.items() if span.first <= number <= span.last), []
        )

    def _lane_sign(self, lane: int, number: int) -> str:
        if any(span.lane == lane and span.first <= number <= span.last for span in self.flow.leading):
            return "┃"
        return "┊" if self.flow.is_down(lane, number) else "│"

    def _put(self, line: list[str], column: int, text: str) -> None:
        """Write text into a line, allowing for double-width characters."""
        for char in text:
            char_width = cell_len(char)
            if column < 0 or column + char_width > len(line) or char_width == 0:
                continue
            line[column] = char
            for k in range(1, char_width):
                line[column + k] = ""
            column += char_width

    def _across(self, line: list[str], text: str) -> None:
        """Draw a rule across all lanes, with the text between the first two lanes if it fits."""
        for x in range(self.gutter, self._width() - 1):
            line[x] = "┄" if line[x] == " " else line[x]
        between = self._x(0) + self.lane // 2 if len(self.flow.lanes) > 1 else self._x(0)
        self._put(line, max(between - cell_len(text) // 2, self.gutter + 1), text)

    def _centered(self, line: list[str], lane: int, text: str) -> tuple[int, int]:
        """Center text on a lane as far as possible, and return its range of columns.

        Surrounding spaces count toward the range but do not overwrite lanes.
        """
        text = _cut(text, self._width() - self.gutter)
        start = self._x(lane) - cell_len(text) // 2
        start = max(min(start, self._width() - cell_len(text)), self.gutter - 1)
        self._put(line, start + len(text) - len(text.lstrip()), text.strip())
        return start, start + cell_len(text)

    @staticmethod
    def _text(line: list[str]) -> str:
        return "".join(line).rstrip()

    def _names(self) -> Iterator[str]:
        names = [_lane_name(self.flow, node) for node in self.flow.lanes]
        is_narrow = any(cell_len(name) >= self.lane for name in names)
        rows = list(zip_longest(*(name.split() if is_narrow else [name] for name in names), fillvalue=""))
        for row in rows:
            line = [" "] * self._width()
            for k, text in enumerate(row):
                self._centered(line, k, text)
            yield self._text(line + ["cut off"] * (bool(self.left) and row is rows[-1]))

    def _feet(self) -> str:
        line = [" "] * self._width()
        for k, status in enumerate(standings(self.flow)):
            text = status.words
            self._centered(line, k, text if cell_len(text) < self.lane else text.replace("follows", "→"))
        return self._text(line)

    def _step(self, step: TraceStep) -> Iterator[list[str]]:
        arrows = self.flow.arrows
        last = len(self.flow.trace.states) - 1
        number = min(step.number, last)
        for arrow in arrows:
            if arrow.end == step.number and arrow.fate is Fate.DROPPED:
                yield from self._failed(arrow, step, step.number - 1)
        line = self._empty(number)
        lane = self.flow.lane_of(step)
        ended = [a for a in arrows if a.end == step.number and a.fate in (Fate.RECEIVED, Fate.LOST)]
        box = None
        if lane is not None:
            box = self._centered(line, lane, self._box(step, ended))
        elif self.flow.is_across(step):
            self._across(line, self._box(step, ended))
        elif not ended:
            self._put(line, self.gutter, _cut(step_words(self.model, step), self._width() - self.gutter))
        overflow = [(arrow, self._arrow(line, arrow, step, arrow.fate is Fate.LOST, box)) for arrow in ended]
        yield self._marked(line, step, is_first=True)
        for arrow, text in overflow:
            yield from self._below(arrow, text, step, number)
        for arrow in arrows:
            if arrow.sent == step.number and arrow.fate is Fate.VANISHED:
                yield from self._failed(arrow, step, number)

    def _failed(self, arrow: Arrow, step: TraceStep, number: int) -> Iterator[list[str]]:
        """Yield a separate line for a message that the step loses."""
        line = self._empty(number)
        overflow = self._arrow(line, arrow, step, is_lost=True)
        yield self._marked(line, step, is_first=False)
        yield from self._below(arrow, overflow, step, number)

    def _below(self, arrow: Arrow, text: str, step: TraceStep, number: int) -> Iterator[list[str]]:
        """Yield a line for a label that did not fit on its arrow."""
        if text:
            line = self._empty(number)
            text = _cut(text, self._width() - self.gutter - 2)
            left = min(self._x(self.flow.lane(arrow.message.source)), self._x(self.flow.lane(arrow.message.target)))
            self._put(line, min(left + 1, self._width() - cell_len(text) - 2), f" {text} ")
            yield self._marked(line, step, is_first=False)

    def _box(self, step: TraceStep, ended: list[Arrow]) -> str:
        """Return the step's label, or just an icon if the message label needs the space."""
        lane, icon = self.flow.lane_of(step), ""
        if step.fault is not None:
            icon = "! "
        elif any(span.lane == lane and span.first == step.number for span in self.flow.leading):
            icon = "★ "
        elif any(span.lane == lane and span.first == step.number for span in self.flow.down):
            icon = "✗ "
        text = f" {icon}{box_text(step, self._width())} "
        is_crowded = any(self._room(arrow, text) < cell_len(self._words(arrow, step)) for arrow in ended)
        return f" {icon or '● '}" if is_crowded else text

    def _words(self, arrow: Arrow, step: TraceStep) -> str:
        text = content_words(self.model, arrow.message)
        return text if arrow.sent in (step.number, step.number - 1) else f"({arrow.sent}) {text}"

    def _room(self, arrow: Arrow, box: str) -> int:
        """Return the number of columns available for the label of an arrow that ends at ``box``."""
        distance = abs(self.flow.lane(arrow.message.target) - self.flow.lane(arrow.message.source)) * self.lane
        return distance - cell_len(box) // 2 - 7

    def _arrow(
        self, line: list[str], arrow: Arrow, step: TraceStep, is_lost: bool, box: tuple[int, int] | None = None
    ) -> str:
        """Draw a message to its target lane or box, stopping short if it is lost. Return the label if it did not
        fit.
        """
        source, target = self.flow.lane(arrow.message.source), self.flow.lane(arrow.message.target)
        text = self._words(arrow, step)
        if source == target:
            end = box[1] if box else self._x(target) + 2
            icon = "✗" if is_lost else "↺"
            fits = cell_len(text) + 3 < self.lane // 2
            self._put(line, end, f"{icon} {text}" if fits else icon)
            return "" if fits else text
        rightward = target > source
        start = self._x(source) + (1 if rightward else -1)
        edge = self._x(target) if box is None else (box[0] if rightward else box[1] - 1)
        tip = edge - 1 if rightward else edge + 1
        if is_lost:
            tip += -2 if rightward else 2
        low, high = min(start, tip), max(start, tip)
        for x in range(low, high + 1):
            is_lane = any(self._x(k) == x for k in range(len(self.flow.lanes)))
            line[x] = ("┼" if is_lane else "╌") if is_lost else ("┼" if is_lane else "─")
        line[self._x(source)] = "├" if rightward else "┤"
        line[tip] = "✗" if is_lost else ("▶" if rightward else "◀")
        label = f" {text} "
        if cell_len(label) > high - low:
            return text
        dashes = min(high - low - cell_len(label), 2)
        self._put(line, low + dashes if rightward else high + 1 - dashes - cell_len(label), label)
        return ""

    def _marked(self, line: list[str], step: TraceStep, is_first: bool) -> list[str]:
        """Add the step number and the loop bracket to a line."""
        if is_first:
            number = f"{step.number:>{self.gutter - 4}}"
            self._put(line, 2, number)
            if step.number in self.flow.trace.aside:
                self._put(line, 1 + len(number) - len(str(step.number)), f"({step.number})")
        loop = self.flow.trace.loop_start
        if loop is not None and step.number > loop:
            char = "╭" if step.number == loop + 1 and is_first else "╰" if step.number == len(self.flow.trace) else "│"
            line[0] = char
        return line


def _cut(text: str, max_columns: int) -> str:
    if cell_len(text) <= max_columns:
        return text
    while text and cell_len(text) > max_columns - 1:
        text = text[:-1]
    return f"{text}…"
