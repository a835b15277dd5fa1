"""Renders a sequence diagram as text, with a column per node and a line per step.

Arrows cannot slant, so a message is drawn on the line where it arrives. It is prefixed with the number of the sending
step, unless that is the previous step. Time is a margin, and ``folding.py`` fits a long run into a number of lines.
"""

import math
import textwrap
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby, zip_longest
from typing import NamedTuple

from rich.cells import cell_len

from conclave.command.reports.flow import (
    MessageFlow,
    PartitionSpan,
    final_statuses,
    message_flow,
    wrap_partition_labels,
)
from conclave.command.reports.folding import Fold, describe_fold, fold_to_fit
from conclave.command.reports.margin import Margin
from conclave.command.reports.run_remarks import remark_lines
from conclave.command.reports.sequence.frame import box_text, global_text, lane_stars, step_icon
from conclave.command.reports.short_list import ShortList
from conclave.command.reports.step_words import plain_words
from conclave.command.reports.text import trace_text
from conclave.command.reports.timeline.diagram import timeline_diagram
from conclave.language.timers import has_instants
from conclave.semantics.traces.arrows import Arrow, MessageOutcome
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import (
    format_content,
    format_step,
)

_MIN_LANE_WIDTH = 7
_USUAL_LANE_WIDTH = 30
_ARROW_COLUMNS = 6
"""What an arrow takes beside its label."""
_BRACKET_COLUMNS = 2
_PARTITION_HEADING = "cut off"
_ICONS = {"star": "★ ", "down": "✗ ", "": ""}
_NO_CONTENT = "a message"
_LIFELINES = " │┃┊╎"


def diagram_text(trace: Trace, width: int = 80) -> str:
    """Draw the diagram in ``width`` columns, falling back to a list of steps if the lanes do not fit."""
    if timeline := Narrator.of(trace.model).timeline(trace):
        return timeline_diagram(timeline, width)
    return flow_text(message_flow(trace), width)


def flow_text(flow: MessageFlow, width: int, max_lines: int | None = None) -> str:
    """Draw every step, or fold the run so that it takes ``max_lines`` lines with its remarks."""
    trace = flow.trace
    margin = Margin(flow)
    gutter = margin.width + max(len(str(len(trace))), len("step") if margin.heading else 0) + 4
    partitions = wrap_partition_labels(flow.partitions, _USUAL_LANE_WIDTH)
    side_width = max((cell_len(line) + 3 for lines in partitions.values() for line in lines), default=0)
    if partitions:
        side_width = max(side_width, len(_PARTITION_HEADING))
    lane_width = min((width - gutter - side_width) // len(flow.lanes), _useful_lane_width(flow))

    # The header can break a name between its words, but not within one.
    names = flow.lane_names
    if lane_width < max(_MIN_LANE_WIDTH, *(cell_len(word) for name in names for word in name.split())):
        return trace_text(trace, width) if max_lines is None else ShortList(flow, width, max_lines).text

    remarks = remark_lines(flow, width, is_brief=max_lines is not None)
    diagram = _TextDiagram(flow, margin, gutter, lane_width, partitions, width - side_width)
    return "\n".join([*diagram.lines(None if max_lines is None else max_lines - len(remarks)), *remarks])


def _useful_lane_width(flow: MessageFlow) -> int:
    """Lanes are wider than usual if a message or the value of an expression would take a second line."""
    values = (f"{text} = {value} " for text, column in flow.values.items() for value in column)
    width = max(_USUAL_LANE_WIDTH, math.ceil(max(map(cell_len, values), default=0) / len(flow.lanes)))
    for arrow in flow.arrows:
        distance = abs(flow.lane(arrow.message.target) - flow.lane(arrow.message.source))
        if distance and arrow.end is not None:
            needed = cell_len(_message_label(flow.trace, arrow)) + _ARROW_COLUMNS
            width = max(width, math.ceil(needed / distance))
    return width


def _message_label(trace: Trace, arrow: Arrow) -> str:
    content = format_content(trace.model, arrow.message)
    text = "" if arrow.message.content is None and content == _NO_CONTENT else content
    if arrow.end not in (arrow.sent, arrow.sent + 1):
        text = f"({arrow.sent}) {text}"
    return f"{text.rstrip() or content} is lost" if arrow.outcome is MessageOutcome.LOST else text.rstrip()


class _Line(NamedTuple):
    """A line of text, and the states of the run from ``first`` to ``last`` that it stands for."""

    text: str
    first: int
    last: int


class _TextDiagram:
    """Produces the lines of one diagram. Partition labels appear to the right of the lanes.

    While a line is drawn, it is a list with one string per column.

    gutter: the number of columns for the loop bracket, the time and the step number.
    max_width: the columns that text beside the lanes may reach.
    """

    def __init__(
        self,
        flow: MessageFlow,
        margin: Margin,
        gutter: int,
        lane_width: int,
        partitions: dict[PartitionSpan, list[str]],
        max_width: int,
    ) -> None:
        self.flow = flow
        self.margin = margin
        self.gutter = gutter
        self.lane_width = lane_width
        self.partitions = partitions
        self.ending: dict[int | None, list[Arrow]] = {}
        for arrow in flow.arrows:
            self.ending.setdefault(arrow.end, []).append(arrow)
        self.model = flow.trace.model
        self.width = gutter + lane_width * len(flow.lanes)
        self.max_width = self.width if partitions else max_width

    def lines(self, max_lines: int | None) -> list[str]:
        header = ["".join(line).rstrip() for line in self._header()]
        start = [_Line("".join(line), 0, 0) for line in self._initial_lines()]
        footer = self._footer()

        rows: Sequence[int | Fold] = self.margin.rows
        if max_lines is not None:
            room = max_lines - len(header) - len(start) - len(footer)
            rows = fold_to_fit(self.flow, self.margin, self._height, room)
        return [*header, *self._with_partitions([*start, *self._body(rows)]), *footer]

    def _height(self, number: int) -> int:
        return len(list(self._step_lines(self.flow.trace[number - 1])))

    def _initial_lines(self) -> Iterator[list[str]]:
        """The initial state has a line if somebody leads in it, or if no step follows."""
        leaders = [span.lane for span in self.flow.leading if span.first == 0]
        is_cut_off = any(span.last == 0 for span in self.partitions)
        if is_cut_off or (leaders and self.flow.trace.steps) or not self.flow.trace.steps:
            line = self._blank_line(0)
            for lane in leaders if self.flow.trace.steps else ():
                self._put_centered(line, lane, "leads")
            yield line
        yield from self._value_lines(0)

    def _footer(self) -> list[str]:
        footer = [" "] * self.width
        for k, status in enumerate(final_statuses(self.flow)):
            is_shortened = status.short and cell_len(status.text) >= self.lane_width
            self._put_centered(footer, k, status.short if is_shortened else status.text)
        text = "".join(footer).rstrip()
        return [text] if text else []

    def _body(self, rows: Sequence[int | Fold]) -> list[_Line]:
        """Return the lines of the steps and folds, with their margin and the bracket of the loop."""
        trace = self.flow.trace
        lines = []
        previous = None
        first_fold = next((row for row in rows if not isinstance(row, int)), None)
        for row in rows:
            if isinstance(row, int):
                drawn = ["".join(line) for line in self._numbered_lines(trace[row - 1], previous)]
                state = min(row, len(trace.states) - 1)
                lines += [(row, _Line(text, state, state)) for text in drawn]
                previous = row
            else:
                text = describe_fold(trace, self.margin, row, self.max_width - self.gutter - 1, row is first_fold)
                lines.append((row[0], _Line("⋮  ".rjust(self.gutter) + text, row[0], row[-1])))
                previous = None

        in_loop = sum(trace.loop_start is not None and number > trace.loop_start for number, _ in lines)
        bracket = ("╭" + "│" * (in_loop - 2) + "╰" if in_loop > 1 else "╰" * in_loop).rjust(len(lines))
        return [line._replace(text=char + line.text[1:]) for char, (_, line) in zip(bracket, lines, strict=True)]

    def _numbered_lines(self, step: TraceStep, previous: int | None) -> list[list[str]]:
        lines = list(self._step_lines(step))
        number = f"({step.number})" if step.number in self.flow.trace.aside else f"{step.number} "
        self._put(lines[0], _BRACKET_COLUMNS, self.margin.time_text(step.number, previous))
        self._put(lines[0], self.gutter - 1 - len(number), number)
        return lines

    def _with_partitions(self, lines: Sequence[_Line]) -> Iterator[str]:
        """Mark the lines that a partition lasts through. Its label gets further lines if it needs them."""

        def span_of(line: _Line) -> PartitionSpan | None:
            return next((span for span in self.partitions if span.first <= line.first <= line.last <= span.last), None)

        for span, group in groupby(lines, span_of):
            texts = [line.text.rstrip() for line in group]
            if span is None:
                yield from texts
                continue
            for text, label in zip_longest(texts, self.partitions[span], fillvalue=""):
                yield f"{text}{' ' * (self.width - cell_len(text))}╎ {label}".rstrip()

    def _x(self, lane: int) -> int:
        return self.gutter + lane * self.lane_width + self.lane_width // 2

    def _blank_line(self, number: int) -> list[str]:
        """Return the lanes in the state after step ``number``."""
        line = [" "] * self.width
        leaders = {span.lane for span in self.flow.leading if span.first <= number <= span.last}
        for k in range(len(self.flow.lanes)):
            if self.flow.is_suspended(k, number) and not self.flow.is_down(k, number):
                line[self._x(k)] = "╎"
            elif k in leaders:
                line[self._x(k)] = "┃"
            elif self.flow.is_down(k, number):
                line[self._x(k)] = "┊"
            else:
                line[self._x(k)] = "│"
        return line

    def _put(self, line: list[str], column: int, text: str) -> None:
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
        self._put(line, max(between - cell_len(text) // 2, self.gutter + 1), text)

    def _put_centered(self, line: list[str], lane: int, text: str) -> tuple[int, int]:
        """Center text on a lane as far as possible, and return its range of columns.

        Surrounding spaces count toward the range but do not overwrite lanes.
        """
        text = _truncate(text, self.width - self.gutter)
        start = self._x(lane) - cell_len(text) // 2
        start = max(min(start, self.width - cell_len(text)), self.gutter - 1)
        self._put(line, start + len(text) - len(text.lstrip()), text.strip())
        return start, start + cell_len(text)

    def _header(self) -> Iterator[list[str]]:
        names = self.flow.lane_names
        is_narrow = any(cell_len(name) >= self.lane_width for name in names)
        rows = list(zip_longest(*(name.split() if is_narrow else [name] for name in names), fillvalue=""))
        for row in rows:
            line = [" "] * self.width
            for k, text in enumerate(row):
                self._put_centered(line, k, text)
            if self.margin.heading and row is rows[-1]:
                self._put(line, _BRACKET_COLUMNS, f"{self.margin.heading} ".rjust(self.margin.width))
                self._put(line, self.gutter - 2 - len("step"), "step")
            if self.partitions and row is rows[-1]:
                line.append(_PARTITION_HEADING)
            yield line

    def _step_lines(self, step: TraceStep) -> Iterator[list[str]]:
        """Yield the line of a step, and then those for what has no room in it."""
        arrows = self.ending.get(step.number, [])
        number = min(step.number, len(self.flow.trace.states) - 1)
        ended = [arrow for arrow in arrows if arrow.outcome in (MessageOutcome.RECEIVED, MessageOutcome.LOST)]
        lost = self._broadcasts(arrow for arrow in arrows if arrow not in ended)

        line = self._blank_line(number)
        lane = self.flow.lane_of(step)
        stars = lane_stars(self.flow, step)
        box = None
        if lane is not None:
            box = self._put_centered(line, lane, self._step_label(step, ended))
        elif self.margin.is_wait(step) and self._put_leader_changes(line, step):
            stars = []
        elif self.flow.is_global(step):
            self._put_across(line, self._step_label(step, ended))
        elif not ended:
            self._put(line, self.gutter, _truncate(format_step(self.model, step), self.width - self.gutter))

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
            line = self._blank_line(number)
            self._put_stars(line, covered)
            yield line
        for arrow, text in overflow:
            yield self._overflow_line(arrow, text, number)
        for broadcast in lost:
            yield from self._lost_lines(broadcast, number)
        for part in _wrap_cells(instants, self.width - self.gutter) if instants else ():
            line = self._blank_line(number)
            self._put_centered(line, lane or 0, part)
            yield line
        if step.state is not None:
            yield from self._value_lines(number)

    def _put_leader_changes(self, line: list[str], wait: TraceStep) -> bool:
        """Mark the nodes that begin or cease to lead as time passes. Return whether there are any."""
        if wait.state is None:
            return False
        labels = {span.lane: "stops leading" for span in self.flow.leading if span.last + 1 == wait.number}
        labels |= dict.fromkeys(lane_stars(self.flow, wait), "★ leads")
        if len(labels) > 1 and self.lane_width <= max(map(len, labels.values())):
            return False
        for lane, label in labels.items():
            self._put_centered(line, lane, label)
        return bool(labels)

    def _value_lines(self, number: int) -> Iterator[list[str]]:
        """Yield a line for each chosen expression at the start, and for each that a step changes."""
        for expression, values in self.flow.values.items():
            if number and values[number] == values[number - 1]:
                continue
            text = f"{expression} {'→' if number else '='} {values[number]}"
            for part in _wrap_cells(text, self.width - self.gutter - 1):
                line = self._blank_line(number)
                self._put(line, self.gutter, f"{part} ")
                yield line

    def _instants(self, step: TraceStep) -> str:
        """Return the instants that a step stores."""
        if not has_instants(self.model):
            return ""
        from conclave.semantics.traces.clock_readings import written_instants

        instants = ", ".join(written_instants(self.model, step))
        return f"({instants})" if instants else ""

    def _put_in_gap(self, line: list[str], text: str, column: int) -> bool:
        """Write text from ``column`` on if only lanes are there, and return whether that is so."""
        end = column + cell_len(text) + 1
        if column <= self.gutter or end > self.max_width or any(char not in _LIFELINES for char in line[column:end]):
            return False
        line += [" "] * (end - len(line))
        self._put(line, column, f"{text} ")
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
            source, target = self.flow.lane(arrow.message.source), self.flow.lane(arrow.message.target)
            label = _message_label(self.flow.trace, arrow)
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

        if label := _message_label(self.flow.trace, arrow):
            if cell_len(label) + 4 > len(shaft):
                return False
            self._put(drawn, shaft.start + (len(shaft) - cell_len(label)) // 2 - 1, f" {label} ")
        line[:] = drawn
        return True

    def _lost_lines(self, broadcast: Sequence[Arrow], number: int) -> Iterator[list[str]]:
        line = self._blank_line(number)
        text = self._put_lost(line, broadcast)
        is_complete = self._put_beside(line, broadcast[0], text)
        yield line
        if not is_complete:
            yield self._overflow_line(broadcast[0], text, number)

    def _overflow_line(self, arrow: Arrow, text: str, number: int) -> list[str]:
        """Return a line for a label that has no room in the line of its arrow."""
        line = self._blank_line(number)
        text = _truncate(text, self.width - self.gutter - 2)
        left = min(self._x(self.flow.lane(arrow.message.source)), self._x(self.flow.lane(arrow.message.target)))
        self._put(line, min(left + 1, self.width - cell_len(text) - 2), f" {text} ")
        return line

    def _step_label(self, step: TraceStep, ended: list[Arrow]) -> str:
        """Return the step's label, or just an icon if the message label needs the space."""
        icon = "! " if step.fault is not None else _ICONS[step_icon(self.flow, step)]
        words = "time passes" if self.margin.is_wait(step) else plain_words(self.model, step)
        if self.flow.is_global(step):
            return f" {icon}{words or global_text(self.flow, step, self.width - self.gutter - 3)} "

        text = f" {icon}{words or box_text(step, self.width)} "
        is_crowded = any(
            self._label_space(arrow, text) < cell_len(_message_label(self.flow.trace, arrow)) for arrow in ended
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
        text = _message_label(self.flow.trace, arrow)
        is_lost = arrow.outcome is not MessageOutcome.RECEIVED

        if source == target:
            end = box[1] if box else self._x(target) + 2
            icon = "✗" if is_lost else "↺"
            fits = cell_len(text) + 3 < self.lane_width // 2
            self._put(line, end, f"{icon} {text}" if fits else icon)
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
        if is_lost:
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
        self._put(line, low + dashes if rightward else high + 1 - dashes - cell_len(label), label)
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
