"""Draws the steps of a run into lanes of text. A line is a list with one string per column.

Arrows cannot slant, so a message is drawn on the line where it arrives. It is prefixed with the number of the sending
step, unless that is the previous step. A step takes further lines only for what has no room in its own.
A message that a stall keeps from arriving is drawn below that stall, and stops short of its target.
"""

import textwrap
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from rich.cells import cell_len

from conclave.command.reports.flow import (
    MessageFlow,
)
from conclave.command.reports.margin import Margin
from conclave.command.reports.sequence.frame import box_text, global_text, lane_stars, step_icon
from conclave.command.reports.step_words import plain_words
from conclave.explaining.why.arrows import Arrow, MessageOutcome
from conclave.language.timers import has_instants
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import (
    format_content,
    format_step,
)

_ICONS = {"star": "★ ", "down": "✗ ", "": ""}
_NO_CONTENT = "a message"
_LIFELINES = " │┃┊╎"


def message_label(trace: Trace, arrow: Arrow) -> str:
    content = format_content(trace.model, arrow.message)
    text = "" if arrow.message.content is None and content == _NO_CONTENT else content
    if arrow.end not in (arrow.sent, arrow.sent + 1):
        text = f"({arrow.sent}) {text}"
    if arrow.outcome is MessageOutcome.UNDERWAY:
        return f"({arrow.sent}) {content} is delayed"
    return f"{text.rstrip() or content} is lost" if arrow.outcome is MessageOutcome.LOST else text.rstrip()


class TextLanes:
    """The lanes of one diagram.

    gutter: the number of columns for the loop bracket, the time and the step number.
    max_width: the columns that text beside the lanes may reach.
    """

    def __init__(self, flow: MessageFlow, margin: Margin, gutter: int, lane_width: int, max_width: int) -> None:
        self.flow = flow
        self.margin = margin
        self.gutter = gutter
        self.lane_width = lane_width
        self.max_width = max_width
        self.model = flow.trace.model
        self.width = gutter + lane_width * len(flow.lanes)
        self.ending: dict[int | None, list[Arrow]] = {}
        for arrow in flow.arrows:
            self.ending.setdefault(arrow.end, []).append(arrow)

    def _x(self, lane: int) -> int:
        return self.gutter + lane * self.lane_width + self.lane_width // 2

    def blank_line(self, number: int) -> list[str]:
        """Return the lanes in the state after step ``number``."""
        line = [" "] * self.width
        for k in range(len(self.flow.lanes)):
            if self.flow.is_suspended(k, number) and not self.flow.is_down(k, number):
                line[self._x(k)] = "╎"
            elif self.flow.leadership(k, number):
                line[self._x(k)] = "┃"
            elif self.flow.is_down(k, number):
                line[self._x(k)] = "┊"
            else:
                line[self._x(k)] = "│"
        return line

    def put(self, line: list[str], column: int, text: str) -> None:
        """Write text into a line, allowing for double-width characters."""
        for char in text:
            char_width = cell_len(char)
            if column < 0 or column + char_width > len(line) or char_width == 0:
                continue

            # A wide character leaves empty strings behind it, so that an index stays a column.
            line[column : column + char_width] = [char, *[""] * (char_width - 1)]
            column += char_width

    def _put_across(self, line: list[str], text: str) -> None:
        """Draw a rule across all lanes. The text is between the first two lanes if it fits."""
        for x in range(self.gutter, self.width - 1):
            if line[x] == " ":
                line[x] = "┄"

        between = self._x(0) + self.lane_width // 2 if len(self.flow.lanes) > 1 else self._x(0)
        self.put(line, max(between - cell_len(text) // 2, self.gutter + 1), text)

    def put_centered(self, line: list[str], lane: int, text: str) -> tuple[int, int]:
        """Center text on a lane as far as possible, and return its range of columns.

        Surrounding spaces count toward the range but do not overwrite lanes.
        """
        text = _truncate(text, self.width - self.gutter)
        start = self._x(lane) - cell_len(text) // 2
        start = max(min(start, self.width - cell_len(text)), self.gutter - 1)
        self.put(line, start + len(text) - len(text.lstrip()), text.strip())
        return start, start + cell_len(text)

    def step_lines(self, step: TraceStep) -> Iterator[list[str]]:
        """Yield the line of a step, and then those for what has no room in it."""
        arrows = self.ending.get(step.number, [])
        number = min(step.number, len(self.flow.trace.states) - 1)
        ended = [arrow for arrow in arrows if arrow.outcome in (MessageOutcome.RECEIVED, MessageOutcome.LOST)]
        lost = self._broadcasts(arrow for arrow in arrows if arrow not in ended)

        line = self.blank_line(number)
        lane = self.flow.lane_of(step)
        stars = lane_stars(self.flow, step)
        box = None
        if lane is not None:
            box = self.put_centered(line, lane, self._step_label(step, ended))
        elif self.margin.is_wait(step) and self._put_leader_changes(line, step):
            stars = []
        elif self.flow.is_global(step):
            self._put_across(line, self._step_label(step, ended))
        elif not ended:
            self.put(line, self.gutter, _truncate(format_step(self.model, step), self.width - self.gutter))

        overflow = [(arrow, self._put_arrow(line, arrow, box)) for arrow in ended]
        if lost and box is not None and not ended and self._put_lost_from(line, lost[0], step, box):
            del lost[0]
        covered = self._put_stars(line, stars)
        overflow = [(arrow, text) for arrow, text in overflow if not self._put_beside(line, arrow, text)]
        instants = self._instants(step)
        if instants and box is not None and self._put_in_gap(line, instants, box[1]):
            instants = ""
        yield line

        if covered:
            line = self.blank_line(number)
            self._put_stars(line, covered)
            yield line
        for arrow, text in overflow:
            yield self._overflow_line(arrow, text, number)
        for broadcast in lost:
            yield from self._lost_lines(broadcast, number)
        if delayed := self.flow.delayed.get(step.number):
            yield from self._lost_lines([delayed], number)
        if instants:
            for part in _wrap_cells(instants, self.width - self.gutter):
                line = self.blank_line(number)
                self.put_centered(line, lane or 0, part)
                yield line
        if step.state is not None:
            yield from self.value_lines(number)

    def _put_leader_changes(self, line: list[str], wait: TraceStep) -> bool:
        """Mark the nodes that begin or cease to lead as time passes. Return whether there are any."""
        if wait.state is None:
            return False
        spans = (self.flow.leadership(lane, wait.number - 1) for lane in range(len(self.flow.lanes)))
        labels = {span.lane: "stops leading" for span in spans if span and span.last + 1 == wait.number}
        labels |= dict.fromkeys(lane_stars(self.flow, wait), "★ leads")
        if len(labels) > 1 and self.lane_width <= max(map(len, labels.values())):
            return False
        for lane, label in labels.items():
            self.put_centered(line, lane, label)
        return bool(labels)

    def value_lines(self, number: int) -> Iterator[list[str]]:
        """Yield a line for each chosen expression at the start, and for each that a step changes."""
        for expression, values in self.flow.values.items():
            if number and values[number] == values[number - 1]:
                continue
            text = f"{expression} {'→' if number else '='} {values[number]}"
            for part in _wrap_cells(text, self.width - self.gutter - 1):
                line = self.blank_line(number)
                self.put(line, self.gutter, f"{part} ")
                yield line

    def _instants(self, step: TraceStep) -> str:
        """Return the instants that a step stores."""
        if not has_instants(self.model):
            return ""
        from conclave.explaining.timing.clock_readings import written_instants

        instants = ", ".join(written_instants(self.model, step))
        return f"({instants})" if instants else ""

    def _put_in_gap(self, line: list[str], text: str, column: int) -> bool:
        """Write text from ``column`` on if only lanes are there, and return whether that is so."""
        end = column + cell_len(text) + 1
        if column <= self.gutter or end > self.max_width or any(char not in _LIFELINES for char in line[column:end]):
            return False
        line += [" "] * (end - len(line))
        self.put(line, column, f"{text} ")
        return True

    def _put_beside(self, line: list[str], arrow: Arrow, text: str) -> bool:
        """Write the label of an arrow next to one of its ends. Return whether nothing is left to write."""
        if not text:
            return True
        drawn = [x for x, char in enumerate(line) if char not in _LIFELINES]
        right = drawn[-1] + 2
        left = drawn[0] - cell_len(text) - 1
        is_rightward = self.flow.lane(arrow.message.target) >= self.flow.lane(arrow.message.source)
        return any(
            self._put_in_gap(line, text, column) for column in ((right, left) if is_rightward else (left, right))
        )

    def _put_stars(self, line: list[str], lanes: list[int]) -> list[int]:
        """Mark the lanes of new leaders. Return those that a label covers in this line."""
        covered = [lane for lane in lanes if line[self._x(lane)] not in ("┃", "┼", "├", "┤")]
        for lane in lanes:
            if lane not in covered:
                line[self._x(lane)] = "★"
        return covered

    def _broadcasts(self, arrows: Iterable[Arrow]) -> list[list[Arrow]]:
        """Group the arrows that share their source and their label, and so can share a line."""
        groups: dict[tuple[int, int, str], list[Arrow]] = {}
        copies = Counter[tuple[int, int, str]]()
        for arrow in arrows:
            source = self.flow.lane(arrow.message.source)
            target = self.flow.lane(arrow.message.target)
            label = message_label(self.flow.trace, arrow)
            copies[source, target, label] += 1
            copy = copies[source, target, label]
            groups.setdefault((source, -copy if source == target else copy, label), []).append(arrow)
        return list(groups.values())

    def _put_lost(self, line: list[str], broadcast: Sequence[Arrow]) -> str:
        """Draw lost messages of one source, with a cross before each target. Return the label if it did not fit."""
        source = self.flow.lane(broadcast[0].message.source)
        by_distance = sorted(broadcast, key=lambda arrow: -abs(self.flow.lane(arrow.message.target) - source))
        for arrow in by_distance[:-1]:
            self._put_arrow(line, arrow, has_label=False)
        overflow = self._put_arrow(line, by_distance[-1])
        if len({self.flow.lane(arrow.message.target) > source for arrow in broadcast}) > 1:
            line[self._x(source)] = "┼"
        return overflow

    def _put_lost_from(
        self, line: list[str], broadcast: Sequence[Arrow], step: TraceStep, box: tuple[int, int]
    ) -> bool:
        """Draw lost messages in the line of the step that sends them. Return whether there is room for that."""
        source = self.flow.lane(broadcast[0].message.source)
        if broadcast[0].sent != step.number or source != self.flow.lane_of(step):
            return False
        drawn = list(line)
        for arrow in sorted(broadcast, key=lambda arrow: -abs(self.flow.lane(arrow.message.target) - source)):
            target = self._x(self.flow.lane(arrow.message.target))
            shaft = range(box[1], target - 2) if target > self._x(source) else range(target + 3, box[0])
            if len(shaft) < 2:
                return False
            self._put_shaft(drawn, shaft, is_lost=True)
            drawn[shaft[-1 if target > self._x(source) else 0]] = "✗"

        if label := message_label(self.flow.trace, arrow):
            if cell_len(label) + 4 > len(shaft):
                return False
            self.put(drawn, shaft.start + (len(shaft) - cell_len(label)) // 2 - 1, f" {label} ")
        line[:] = drawn
        return True

    def _lost_lines(self, broadcast: Sequence[Arrow], number: int) -> Iterator[list[str]]:
        line = self.blank_line(number)
        text = self._put_lost(line, broadcast)
        is_complete = self._put_beside(line, broadcast[0], text)
        yield line
        if not is_complete:
            yield self._overflow_line(broadcast[0], text, number)

    def _overflow_line(self, arrow: Arrow, text: str, number: int) -> list[str]:
        """Return a line for a label that has no room in the line of its arrow."""
        line = self.blank_line(number)
        text = _truncate(text, self.width - self.gutter - 2)
        left = min(self._x(self.flow.lane(arrow.message.source)), self._x(self.flow.lane(arrow.message.target)))
        self.put(line, min(left + 1, self.width - cell_len(text) - 2), f" {text} ")
        return line

    def _step_label(self, step: TraceStep, ended: list[Arrow]) -> str:
        """Return the step's label, or just an icon if the message label needs the space."""
        icon = "! " if step.fault is not None else _ICONS[step_icon(self.flow, step)]
        words = "time passes" if self.margin.is_wait(step) else plain_words(self.model, step)
        if self.flow.is_global(step):
            return f" {icon}{words or global_text(self.flow, step, self.width - self.gutter - 3)} "

        text = f" {icon}{words or box_text(self.model, step, self.width)} "
        is_crowded = any(
            self._label_space(arrow, text) < cell_len(message_label(self.flow.trace, arrow)) for arrow in ended
        )
        return f" {icon or '● '}" if is_crowded else text

    def _label_space(self, arrow: Arrow, box: str) -> int:
        """Return the number of columns available for the label of an arrow that ends at ``box``."""
        distance = abs(self.flow.lane(arrow.message.target) - self.flow.lane(arrow.message.source)) * self.lane_width
        return distance - cell_len(box) // 2 - 7

    def _put_arrow(
        self, line: list[str], arrow: Arrow, box: tuple[int, int] | None = None, has_label: bool = True
    ) -> str:
        """Draw a message to its lane or box, stopping short if it is lost. Return the label if it did not fit."""
        source = self.flow.lane(arrow.message.source)
        target = self.flow.lane(arrow.message.target)
        text = message_label(self.flow.trace, arrow)
        is_lost = arrow.outcome is not MessageOutcome.RECEIVED

        if source == target:
            end = box[1] if box else self._x(target) + 2
            icon = "✗" if is_lost and arrow.end is not None else "↺"
            fits = cell_len(text) + 3 < self.lane_width // 2
            self.put(line, end, f"{icon} {text}" if fits else icon)
            return "" if fits else text

        rightward = target > source
        start = self._x(source) + (1 if rightward else -1)
        if box is None:
            edge = self._x(target)
        elif rightward:
            edge = box[0]
        else:
            edge = box[1] - 1
        gap = 3 if is_lost else 1
        tip = edge - gap if rightward else edge + gap
        low = min(start, tip)
        high = max(start, tip)

        self._put_shaft(line, range(low, high + 1), is_lost)
        line[self._x(source)] = "├" if rightward else "┤"
        if arrow.outcome is MessageOutcome.UNDERWAY:
            line[tip] = "▷" if rightward else "◁"
        elif is_lost:
            line[tip] = "✗"
        elif rightward:
            line[tip] = "▶"
        else:
            line[tip] = "◀"

        if not text or not has_label:
            return ""
        label = f" {text} "
        if cell_len(label) > high - low:
            return text
        dashes = min(high - low - cell_len(label), 2)
        self.put(line, low + dashes if rightward else high + 1 - dashes - cell_len(label), label)
        return ""

    def _put_shaft(self, line: list[str], columns: range, is_lost: bool) -> None:
        for x in columns:
            crosses_lane = any(self._x(k) == x for k in range(len(self.flow.lanes)))
            if crosses_lane:
                line[x] = "┼"
            elif is_lost:
                line[x] = "╌"
            else:
                line[x] = "─"


def _wrap_cells(text: str, max_columns: int) -> list[str]:
    widest_char = max(*map(cell_len, text), 1)
    return textwrap.wrap(text, max(max_columns // widest_char, 3), subsequent_indent="  ", break_on_hyphens=False)


def _truncate(text: str, max_columns: int) -> str:
    if cell_len(text) <= max_columns:
        return text
    while text and cell_len(text) > max_columns - 1:
        text = text[:-1]
    return f"{text}…"
