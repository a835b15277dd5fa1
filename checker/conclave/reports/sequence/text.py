"""A sequence diagram in letters, for a terminal (``--diagram``): a lane for every node, a line for every step.

Lines of text have no slant: a message is drawn where it arrives, after the number of the step that sent it where that
is not the step before.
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
"""Columns of a lane."""


def diagram_text(trace: Trace, width: int = 80) -> str:
    """The diagram within ``width`` columns; the trace in words where its lanes do not fit side by side."""
    flow = flow_of(trace)
    gutter = len(str(len(trace))) + 4
    cuts = in_lines(cuts_of(trace), _WIDEST)
    beside = max((cell_len(line) + 3 for lines in cuts.values() for line in lines), default=0)
    lane = min((width - gutter - max(beside, 7 * bool(cuts))) // len(flow.lanes), _WIDEST)
    names = [_lane_name(flow, node) for node in flow.lanes]
    if lane < max(_NARROWEST, *(cell_len(word) for name in names for word in name.split())):
        return trace_text(trace, width)
    return "\n".join(_Diagram(flow, gutter, lane, cuts).lines())


def _lane_name(flow: Flow, node: Plain | None) -> str:
    return "the system" if node is None else node_name(flow.trace.model, node)


class _Diagram:
    """Lines of one diagram. ``gutter``: columns for numbers and the bracket of a loop; ``lane``: columns of a lane.

    Beside the lanes stands who is cut off from whom, as long as it lasts.
    """

    def __init__(self, flow: Flow, gutter: int, lane: int, cuts: dict[Cut, list[str]]) -> None:
        self.flow, self.gutter, self.lane, self.cuts = flow, gutter, lane, cuts
        self.left = {cut: iter(lines) for cut, lines in cuts.items()}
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
        """What no line could show: the end, and the messages that nobody has received yet."""
        trace = self.flow.trace
        if trace.loop_start is not None:
            yield loop_words(trace)
        if trace.fault is not None:
            yield printable(f"model error: {trace.fault}")
        waiting = [arrow for arrow in self.flow.arrows if arrow.fate is Fate.UNDERWAY]
        if waiting:
            yield "still in transit:"
        for arrow in waiting:
            message = arrow.message
            ends = f"{short_node_name(self.model, message.source)} → {short_node_name(self.model, message.target)}"
            yield f"  {ends}: {content_words(self.model, message)} (sent in step {arrow.sent})"
        yield from textwrap.wrap(trace.remark, self._width())

    # One line: a list of columns.

    def _x(self, lane: int) -> int:
        return self.gutter + lane * self.lane + self.lane // 2

    def _width(self) -> int:
        return self.gutter + self.lane * len(self.flow.lanes)

    def _empty(self, number: int) -> list[str]:
        """The lanes as they are after so many steps."""
        line = [" "] * self._width()
        for k in range(len(self.flow.lanes)):
            line[self._x(k)] = self._lane_sign(k, number)
        return line + self._beside(number)

    def _beside(self, number: int) -> list[str]:
        """Who is cut off from whom after so many steps, in words from where it begins."""
        return next(
            ([*f"╎ {next(left, '')}"] for cut, left in self.left.items() if cut.first <= number <= cut.last), []
        )

    def _lane_sign(self, lane: int, number: int) -> str:
        if any(span.lane == lane and span.first <= number <= span.last for span in self.flow.leading):
            return "┃"
        return "┊" if self.flow.is_down(lane, number) else "│"

    def _put(self, line: list[str], at: int, text: str) -> None:
        """Write text into a line; signs that are two columns wide take two."""
        for sign in text:
            wide = cell_len(sign)
            if at < 0 or at + wide > len(line) or wide == 0:
                continue
            line[at] = sign
            for k in range(1, wide):
                line[at + k] = ""
            at += wide

    def _across(self, line: list[str], text: str) -> None:
        """Draw a line across all lanes, with text between the first two, or further to the right."""
        for x in range(self.gutter, self._width() - 1):
            line[x] = "┄" if line[x] == " " else line[x]
        between = self._x(0) + self.lane // 2 if len(self.flow.lanes) > 1 else self._x(0)
        self._put(line, max(between - cell_len(text) // 2, self.gutter + 1), text)

    def _centered(self, line: list[str], lane: int, text: str) -> tuple[int, int]:
        """Write text in the middle of a lane, or as near as there is room; the columns that it takes.

        Spaces around it are taken, but cover no lane.
        """
        text = _cut(text, self._width() - self.gutter)
        start = self._x(lane) - cell_len(text) // 2
        start = max(min(start, self._width() - cell_len(text)), self.gutter - 1)
        self._put(line, start + len(text) - len(text.lstrip()), text.strip())
        return start, start + cell_len(text)

    @staticmethod
    def _text(line: list[str]) -> str:
        return "".join(line).rstrip()

    # The parts of a diagram.

    def _names(self) -> Iterator[str]:
        names = [_lane_name(self.flow, node) for node in self.flow.lanes]
        is_narrow = any(cell_len(name) >= self.lane for name in names)
        rows = list(zip_longest(*(name.split() if is_narrow else [name] for name in names), fillvalue=""))
        for row in rows:
            line = [" "] * self._width()
            for k, words in enumerate(row):
                self._centered(line, k, words)
            yield self._text(line + ["cut off"] * (bool(self.left) and row is rows[-1]))

    def _feet(self) -> str:
        line = [" "] * self._width()
        for k, standing in enumerate(standings(self.flow)):
            words = standing.words
            self._centered(line, k, words if cell_len(words) < self.lane else words.replace("follows", "→"))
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
        left = [(arrow, self._arrow(line, arrow, step, arrow.fate is Fate.LOST, box)) for arrow in ended]
        yield self._marked(line, step, first=True)
        for arrow, words in left:
            yield from self._below(arrow, words, step, number)
        for arrow in arrows:
            if arrow.sent == step.number and arrow.fate is Fate.VANISHED:
                yield from self._failed(arrow, step, number)

    def _failed(self, arrow: Arrow, step: TraceStep, number: int) -> Iterator[list[str]]:
        """A line of its own for a message that a step loses."""
        line = self._empty(number)
        left = self._arrow(line, arrow, step, broken=True)
        yield self._marked(line, step, first=False)
        yield from self._below(arrow, left, step, number)

    def _below(self, arrow: Arrow, words: str, step: TraceStep, number: int) -> Iterator[list[str]]:
        """What a message says where there was no room on its arrow."""
        if words:
            line = self._empty(number)
            words = _cut(words, self._width() - self.gutter - 2)
            low = min(self._x(self.flow.lane(arrow.message.source)), self._x(self.flow.lane(arrow.message.target)))
            self._put(line, min(low + 1, self._width() - cell_len(words) - 2), f" {words} ")
            yield self._marked(line, step, first=False)

    def _box(self, step: TraceStep, ended: list[Arrow]) -> str:
        """What the step is; where that leaves no room for the message that it is about, the message says enough."""
        lane, sign = self.flow.lane_of(step), ""
        if step.fault is not None:
            sign = "! "
        elif any(span.lane == lane and span.first == step.number for span in self.flow.leading):
            sign = "★ "
        elif any(span.lane == lane and span.first == step.number for span in self.flow.down):
            sign = "✗ "
        text = f" {sign}{box_text(step, self._width())} "
        is_crowded = any(self._room(arrow, text) < cell_len(self._words(arrow, step)) for arrow in ended)
        return f" {sign or '● '}" if is_crowded else text

    def _words(self, arrow: Arrow, step: TraceStep) -> str:
        """What a message says, after the number of the step that sent it where that is not the step before."""
        words = content_words(self.model, arrow.message)
        return words if arrow.sent in (step.number, step.number - 1) else f"({arrow.sent}) {words}"

    def _room(self, arrow: Arrow, box: str) -> int:
        """How many columns the words on an arrow to a box may take."""
        apart = abs(self.flow.lane(arrow.message.target) - self.flow.lane(arrow.message.source)) * self.lane
        return apart - cell_len(box) // 2 - 7

    def _arrow(
        self, line: list[str], arrow: Arrow, step: TraceStep, broken: bool, box: tuple[int, int] | None = None
    ) -> str:
        """Draw a message from lane to lane, or to the box of its receipt; one that is lost ends on its way.

        What it says is returned where there is no room for it.
        """
        source, target = self.flow.lane(arrow.message.source), self.flow.lane(arrow.message.target)
        words = self._words(arrow, step)
        if source == target:
            end = box[1] if box else self._x(target) + 2
            sign = "✗" if broken else "↺"
            has_room = cell_len(words) + 3 < self.lane // 2
            self._put(line, end, f"{sign} {words}" if has_room else sign)
            return "" if has_room else words
        rightward = target > source
        start = self._x(source) + (1 if rightward else -1)
        edge = self._x(target) if box is None else (box[0] if rightward else box[1] - 1)
        tip = edge - 1 if rightward else edge + 1
        if broken:
            tip += -2 if rightward else 2
        low, high = min(start, tip), max(start, tip)
        for x in range(low, high + 1):
            is_lane = any(self._x(k) == x for k in range(len(self.flow.lanes)))
            line[x] = ("┼" if is_lane else "╌") if broken else ("┼" if is_lane else "─")
        line[self._x(source)] = "├" if rightward else "┤"
        line[tip] = "✗" if broken else ("▶" if rightward else "◀")
        label = f" {words} "
        if cell_len(label) > high - low:
            return words
        dashes = min(high - low - cell_len(label), 2)
        self._put(line, low + dashes if rightward else high + 1 - dashes - cell_len(label), label)
        return ""

    def _marked(self, line: list[str], step: TraceStep, first: bool) -> list[str]:
        """The line with the number of its step, and the bracket of the loop that it belongs to."""
        if first:
            number = f"{step.number:>{self.gutter - 4}}"
            self._put(line, 2, number)
            if step.number in self.flow.trace.aside:
                self._put(line, 1 + len(number) - len(str(step.number)), f"({step.number})")
        loop = self.flow.trace.loop_start
        if loop is not None and step.number > loop:
            sign = "╭" if step.number == loop + 1 and first else "╰" if step.number == len(self.flow.trace) else "│"
            line[0] = sign
        return line


def _cut(text: str, most: int) -> str:
    """The text within so many columns."""
    if cell_len(text) <= most:
        return text
    while text and cell_len(text) > most - 1:
        text = text[:-1]
    return f"{text}…"
