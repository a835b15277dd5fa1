"""Renders a sequence diagram as text, with a column per node and a line per step.

Arrows cannot slant, so a message is drawn on the line where it arrives. It is prefixed with the number of the sending
step, unless that is the previous step.
"""

import math
import textwrap
from collections.abc import Iterator
from itertools import zip_longest

from rich.cells import cell_len

from conclave.command.reports.flow import (
    MessageFlow,
    PartitionSpan,
    final_statuses,
    message_flow,
    partition_spans,
    wrap_partition_labels,
)
from conclave.command.reports.folding import describe_fold
from conclave.command.reports.sequence.frame import box_text, global_text, lane_stars, step_icon
from conclave.command.reports.text import trace_text
from conclave.command.reports.timeline.diagram import timeline_diagram
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import has_instants
from conclave.semantics.traces.arrows import Arrow, MessageOutcome
from conclave.semantics.traces.clock_rates import footnote
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import (
    describe_loop,
    format_content,
    format_step,
    join_with_and,
    printable,
    short_node_name,
)

_MIN_LANE_WIDTH = 7
_USUAL_LANE_WIDTH = 30
_ARROW_COLUMNS = 6
"""What an arrow takes beside its label."""
_PARTITION_HEADING = "cut off"
_ICONS = {"star": "★ ", "down": "✗ ", "": ""}


def diagram_text(trace: Trace, width: int = 80, folded: frozenset[int] = frozenset()) -> str:
    """Draw the diagram in ``width`` columns, falling back to a list of steps if the lanes do not fit."""
    if timeline := Narrator.of(trace.model).timeline(trace):
        return timeline_diagram(timeline, width)
    return flow_text(message_flow(trace), width, folded)


def flow_text(flow: MessageFlow, width: int, folded: frozenset[int]) -> str:
    trace = flow.trace
    gutter = len(str(len(trace))) + 4
    partitions = wrap_partition_labels(partition_spans(trace), _USUAL_LANE_WIDTH)
    side_width = max((cell_len(line) + 3 for lines in partitions.values() for line in lines), default=0)
    if partitions:
        side_width = max(side_width, len(_PARTITION_HEADING))
    lane_width = min((width - gutter - side_width) // len(flow.lanes), _useful_lane_width(flow))

    # The header can break a name between its words, but not within one.
    names = flow.lane_names
    if lane_width < max(_MIN_LANE_WIDTH, *(cell_len(word) for name in names for word in name.split())):
        return trace_text(trace, width, folded)

    diagram = _TextDiagram(flow, gutter, lane_width, partitions)
    epilogue = (line for text in diagram.epilogue() for line in textwrap.wrap(text, width, subsequent_indent="    "))
    return "\n".join([*("".join(line).rstrip() for line in diagram.lines(folded)), *epilogue])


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
    text = format_content(trace.model, arrow.message)
    return text if arrow.end in (arrow.sent, arrow.sent + 1) else f"({arrow.sent}) {text}"


class _TextDiagram:
    """Produces the lines of one diagram. Partition labels appear to the right of the lanes.

    gutter: the number of columns for step numbers and the loop bracket.
    """

    def __init__(
        self, flow: MessageFlow, gutter: int, lane_width: int, partitions: dict[PartitionSpan, list[str]]
    ) -> None:
        self.flow = flow
        self.gutter = gutter
        self.lane_width = lane_width
        self.pending_labels = {span: iter(lines) for span, lines in partitions.items()}
        self.ending: dict[int | None, list[Arrow]] = {}
        for arrow in flow.arrows:
            self.ending.setdefault(arrow.end, []).append(arrow)
        self.model = flow.trace.model
        self.width = gutter + lane_width * len(flow.lanes)

    def lines(self, folded: frozenset[int]) -> Iterator[list[str]]:
        """Yield each line as a list with one string per column."""
        trace = self.flow.trace
        yield from self._header()
        yield self._blank_line(0)
        yield from self._value_lines(0)

        for step in trace:
            if step.number in self.flow.axis.merged:
                continue
            if step.number not in folded:
                yield from self._step_lines(step)
            elif stretch := describe_fold(trace, step.number, folded, self.flow.axis):
                line = self._with_gutter(self._blank_line(step.number), step)
                self._put(line, self.gutter - 3, _truncate(f"⋮ {stretch} ", self.width - self.gutter + 3))
                yield line

        yield self._blank_line(len(trace.states) - 1)
        footer = [" "] * self.width
        for k, status in enumerate(final_statuses(self.flow)):
            is_shortened = status.short and cell_len(status.text) >= self.lane_width
            self._put_centered(footer, k, status.short if is_shortened else status.text)
        yield footer

    def epilogue(self) -> Iterator[str]:
        trace = self.flow.trace
        if trace.loop_start is not None:
            yield describe_loop(trace)
        if trace.fault is not None:
            yield printable(f"model error: {trace.fault}")

        if in_transit := list(self._in_transit()):
            yield "still in transit:"
            yield from in_transit

        yield from textwrap.wrap(footnote(trace), self.width)

    def _in_transit(self) -> Iterator[str]:
        """Yield one line for a broadcast, and one for a message that was sent again and again."""
        steps_of: dict[tuple[str, str, str], list[int]] = {}
        for arrow in self.flow.arrows:
            if arrow.outcome is MessageOutcome.UNDERWAY:
                message = arrow.message
                source, target = (short_node_name(self.model, end) for end in (message.source, message.target))
                steps_of.setdefault((source, target, format_content(self.model, message)), []).append(arrow.sent)

        targets_of: dict[tuple[str, str], list[str]] = {}
        for (source, target, content), steps in steps_of.items():
            text = f"{content} (sent in {'steps' if steps[1:] else 'step'} {join_with_and(steps)})"
            targets_of.setdefault((source, text), []).append(target)
        for (source, text), targets in targets_of.items():
            yield f"  {source} → {', '.join(targets)}: {text}"

    def _x(self, lane: int) -> int:
        return self.gutter + lane * self.lane_width + self.lane_width // 2

    def _blank_line(self, number: int) -> list[str]:
        """Return the lanes in the state after step ``number``, and the next line of its partition's label."""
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

        for span, labels in self.pending_labels.items():
            if span.first <= number <= span.last:
                line += f"╎ {next(labels, '')}"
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

    def _put_across(self, line: list[str], text: str, is_time: bool) -> None:
        """Draw a rule across all lanes. A time begins it; other text is between the first two lanes if it fits."""
        for x in range(self.gutter, self.width - 1):
            if line[x] == " ":
                line[x] = "┄"

        between = self._x(0) + self.lane_width // 2 if len(self.flow.lanes) > 1 else self._x(0)
        self._put(line, self.gutter - 1 if is_time else max(between - cell_len(text) // 2, self.gutter + 1), text)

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
            if self.pending_labels and row is rows[-1]:
                line.append(_PARTITION_HEADING)
            yield line

    def _step_lines(self, step: TraceStep) -> Iterator[list[str]]:
        arrows = self.ending.get(step.number, [])
        last = len(self.flow.trace.states) - 1
        number = min(step.number, last)
        for arrow in arrows:
            if arrow.outcome is MessageOutcome.DROPPED:
                yield from self._lost_message(arrow, step, step.number - 1)
        line = self._blank_line(number)

        lane = self.flow.lane_of(step)
        ending_outcomes = (MessageOutcome.RECEIVED, MessageOutcome.LOST)
        ended = [arrow for arrow in arrows if arrow.outcome in ending_outcomes]
        box = None
        if lane is not None:
            box = self._put_centered(line, lane, self._step_label(step, ended))
        elif self.flow.is_global(step):
            self._put_across(line, self._step_label(step, ended), bool(timing_of(self.model).time_taken(step.rule)))
        elif not ended:
            self._put(line, self.gutter, _truncate(format_step(self.model, step), self.width - self.gutter))

        overflow = [(a, self._put_arrow(line, a, box)) for a in ended]
        covered = self._put_stars(line, lane_stars(self.flow, step))
        yield self._with_gutter(line, step, is_first=True)
        if covered:
            line = self._blank_line(number)
            self._put_stars(line, covered)
            yield self._with_gutter(line, step)

        for arrow, text in overflow:
            yield from self._overflow_line(arrow, text, step, number)
        for arrow in arrows:
            if arrow.outcome is MessageOutcome.VANISHED:
                yield from self._lost_message(arrow, step, number)
        if has_instants(self.model):
            yield from self._instant_lines(step, lane or 0, number)
        if step.state is not None:
            yield from (self._with_gutter(line, step) for line in self._value_lines(number))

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

    def _instant_lines(self, step: TraceStep, lane: int, number: int) -> Iterator[list[str]]:
        """Yield a line for each instant that a step stores."""
        from conclave.semantics.traces.clock_readings import written_instants

        for text in written_instants(self.model, step):
            line = self._blank_line(number)
            self._put_centered(line, lane, text)
            yield self._with_gutter(line, step)

    def _put_stars(self, line: list[str], lanes: list[int]) -> list[int]:
        """Mark the lanes of new leaders. Return those that a label covers in this line."""
        covered = [lane for lane in lanes if line[self._x(lane)] not in ("┃", "┼", "├", "┤")]
        for lane in lanes:
            if lane not in covered:
                line[self._x(lane)] = "★"
        return covered

    def _lost_message(self, arrow: Arrow, step: TraceStep, number: int) -> Iterator[list[str]]:
        line = self._blank_line(number)
        overflow = self._put_arrow(line, arrow)
        yield self._with_gutter(line, step)
        yield from self._overflow_line(arrow, overflow, step, number)

    def _overflow_line(self, arrow: Arrow, text: str, step: TraceStep, number: int) -> Iterator[list[str]]:
        """Yield a line for a label that did not fit on its arrow."""
        if text:
            line = self._blank_line(number)
            text = _truncate(text, self.width - self.gutter - 2)
            left = min(self._x(self.flow.lane(arrow.message.source)), self._x(self.flow.lane(arrow.message.target)))
            self._put(line, min(left + 1, self.width - cell_len(text) - 2), f" {text} ")
            yield self._with_gutter(line, step)

    def _step_label(self, step: TraceStep, ended: list[Arrow]) -> str:
        """Return the step's label, or just an icon if the message label needs the space."""
        icon = "! " if step.fault is not None else _ICONS[step_icon(self.flow, step)]
        if self.flow.is_global(step):
            return f" {icon}{global_text(self.flow, step, self.width - self.gutter - 3)} "

        text = f" {icon}{box_text(step, self.width)} "
        is_crowded = any(
            self._label_space(arrow, text) < cell_len(_message_label(self.flow.trace, arrow)) for arrow in ended
        )
        return f" {icon or '● '}" if is_crowded else text

    def _label_space(self, arrow: Arrow, box: str) -> int:
        """Return the number of columns available for the label of an arrow that ends at ``box``."""
        distance = abs(self.flow.lane(arrow.message.target) - self.flow.lane(arrow.message.source)) * self.lane_width
        return distance - cell_len(box) // 2 - 7

    def _put_arrow(self, line: list[str], arrow: Arrow, box: tuple[int, int] | None = None) -> str:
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

    def _with_gutter(self, line: list[str], step: TraceStep, is_first: bool = False) -> list[str]:
        if is_first:
            number = f"({step.number})" if step.number in self.flow.trace.aside else f"{step.number} "
            self._put(line, self.gutter - 1 - len(number), number)

        loop = self.flow.trace.loop_start
        if loop is not None and step.number > loop:
            if self.flow.axis.first_of(step.number) == loop + 1 and is_first:
                char = "╭"
            elif step.number == len(self.flow.trace):
                char = "╰"
            else:
                char = "│"
            line[0] = char
        return line


def _wrap_cells(text: str, max_columns: int) -> list[str]:
    widest_char = max(*map(cell_len, text), 1)
    return textwrap.wrap(text, max(max_columns // widest_char, 3), subsequent_indent="  ", break_on_hyphens=False)


def _truncate(text: str, max_columns: int) -> str:
    if cell_len(text) <= max_columns:
        return text
    while text and cell_len(text) > max_columns - 1:
        text = text[:-1]
    return f"{text}…"
