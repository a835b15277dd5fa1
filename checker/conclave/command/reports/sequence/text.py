"""Renders a sequence diagram as text, with a column per node and a line per step.

``text_lanes.py`` draws each step. This module adds the header, the margin with the time, the bracket of a loop and the
partitions, and has ``folding.py`` fit a long run into a number of lines.
"""

import math
from collections.abc import Iterator, Sequence
from itertools import chain, groupby, zip_longest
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
from conclave.command.reports.sequence.text_lanes import TextLanes, message_label
from conclave.command.reports.short_list import ShortList
from conclave.command.reports.text import trace_text
from conclave.command.reports.timeline.diagram import timeline_diagram
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.trace import Trace, TraceStep

_MIN_LANE_WIDTH = 7
_USUAL_LANE_WIDTH = 30
_ARROW_COLUMNS = 6
"""What an arrow takes beside its label."""
_BRACKET_COLUMNS = 2
_PARTITION_HEADING = "cut off"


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
    lanes = TextLanes(flow, margin, gutter, lane_width, gutter + lane_width * len(names) if partitions else width)
    diagram = _TextDiagram(lanes, partitions)
    return "\n".join([*diagram.lines(None if max_lines is None else max_lines - len(remarks)), *remarks])


def _useful_lane_width(flow: MessageFlow) -> int:
    """Lanes are wider than usual if a message or the value of an expression would take a second line."""
    values = (f"{text} = {value} " for text, column in flow.values.items() for value in column)
    width = max(_USUAL_LANE_WIDTH, math.ceil(max(map(cell_len, values), default=0) / len(flow.lanes)))
    for arrow in flow.arrows:
        distance = abs(flow.lane(arrow.message.target) - flow.lane(arrow.message.source))
        if distance and arrow.end is not None:
            needed = cell_len(message_label(flow.trace, arrow)) + _ARROW_COLUMNS
            width = max(width, math.ceil(needed / distance))
    return width


class _Line(NamedTuple):
    """A line of text, and the states of the run from ``first`` to ``last`` that it stands for."""

    text: str
    first: int
    last: int


class _TextDiagram:
    """Produces the lines of one diagram. Partition labels appear to the right of the lanes."""

    def __init__(self, lanes: TextLanes, partitions: dict[PartitionSpan, list[str]]) -> None:
        self.lanes = lanes
        self.flow = lanes.flow
        self.margin = lanes.margin
        self.partitions = partitions

    def lines(self, max_lines: int | None) -> list[str]:
        header = ["".join(line).rstrip() for line in self._header()]
        start = [_Line("".join(line), 0, 0) for line in self._initial_lines()]
        footer = [*self._release_lines(len(self.flow.trace.states) - 1), *self._footer()]
        header += self._release_lines(0) if self.flow.trace.steps else []

        rows: Sequence[int | Fold] = self.margin.rows
        if max_lines is not None:
            room = max_lines - len(header) - len(start) - len(footer)
            rows = fold_to_fit(self.flow, self.margin, self._height, room)
        return [*header, *self._with_partitions([*start, *self._body(rows)]), *footer]

    def _height(self, number: int) -> int:
        return len(list(self.lanes.step_lines(self.flow.trace[number - 1])))

    def _initial_lines(self) -> Iterator[list[str]]:
        """The initial state has a line if somebody leads in it, or if no step follows."""
        leaders = [span.lane for span in self.flow.leading if span.first == 0]
        is_cut_off = any(span.last == 0 for span in self.partitions)
        if is_cut_off or (leaders and self.flow.trace.steps) or not self.flow.trace.steps:
            line = self.lanes.blank_line(0)
            if self.flow.trace.steps:
                for lane in leaders:
                    self.lanes.put_centered(line, lane, "leads")
            yield line
        yield from self.lanes.value_lines(0)

    def _release_lines(self, position: int) -> list[str]:
        """In a rolling upgrade, a line has the version of each node."""
        releases = self.flow.releases_at(position)
        has_room = all(len(f"{name} version") < self.lanes.lane_width for _, name in self.flow.releases)
        line = [" "] * self.lanes.width
        for lane, name in releases.items():
            self.lanes.put_centered(line, lane, f"{name} version" if has_room else name)
        return ["".join(line).rstrip()] if releases else []

    def _footer(self) -> list[str]:
        footer = [" "] * self.lanes.width
        for k, status in enumerate(final_statuses(self.flow)):
            is_shortened = status.short and cell_len(status.text) >= self.lanes.lane_width
            self.lanes.put_centered(footer, k, status.short if is_shortened else status.text)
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
                text = describe_fold(
                    trace, self.margin, row, self.lanes.max_width - self.lanes.gutter - 1, row is first_fold
                )
                lines.append((row[0], _Line("⋮  ".rjust(self.lanes.gutter) + text, row[0], row[-1])))
                previous = None

        in_loop = sum(trace.loop_start is not None and number > trace.loop_start for number, _ in lines)
        bracket = ("╭" + "│" * (in_loop - 2) + "╰" if in_loop > 1 else "╰" * in_loop).rjust(len(lines))
        return [line._replace(text=char + line.text[1:]) for char, (_, line) in zip(bracket, lines, strict=True)]

    def _numbered_lines(self, step: TraceStep, previous: int | None) -> list[list[str]]:
        lines = list(self.lanes.step_lines(step))
        number = f"({step.number})" if step.number in self.flow.trace.aside else f"{step.number} "
        self.lanes.put(lines[0], _BRACKET_COLUMNS, self.margin.time_text(step.number, previous))
        self.lanes.put(lines[0], self.lanes.gutter - 1 - len(number), number)
        return lines

    def _with_partitions(self, lines: Sequence[_Line]) -> Iterator[str]:
        """Mark the lines that a partition lasts through. Its label gets further lines if it needs them."""
        by_state = {state: span for span in self.partitions for state in range(span.first, span.last + 1)}

        def span_of(line: _Line) -> PartitionSpan | None:
            span = by_state.get(line.first)
            return span if span and line.last <= span.last else None

        for span, group in groupby(lines, span_of):
            texts = [line.text.rstrip() for line in group]
            if span is None:
                yield from texts
                continue
            for text, label in zip_longest(texts, self.partitions[span], fillvalue=""):
                yield f"{text}{' ' * (self.lanes.width - cell_len(text))}╎ {label}".rstrip()

    def _header(self) -> Iterator[list[str]]:
        headings = self.flow.lane_headings
        for parts in ([[one] for one in headings], [one.replace(" (", "\n(").split("\n") for one in headings]):
            if all(cell_len(part) < self.lanes.lane_width for part in chain(*parts)):
                break
        else:
            parts = [one.split() for one in headings]

        rows = list(zip_longest(*parts, fillvalue=""))
        for row in rows:
            line = [" "] * self.lanes.width
            for k, text in enumerate(row):
                self.lanes.put_centered(line, k, text)
            if self.margin.heading and row is rows[-1]:
                self.lanes.put(line, _BRACKET_COLUMNS, f"{self.margin.heading} ".rjust(self.margin.width))
                self.lanes.put(line, self.lanes.gutter - 2 - len("step"), "step")
            if self.partitions and row is rows[-1]:
                line.append(_PARTITION_HEADING)
            yield line
