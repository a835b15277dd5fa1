"""The backward slice of a run: the conditions under which values were written, through messages and timers.

Each link adds to the rank of an entry, and the lowest rank is followed first. Ranks only choose what is shown; every
entry is a fact of the run.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from conclave.base.deadline import check_deadlines
from conclave.engines.counterexamples.slicing.cells import cell_name, cell_value, show_cell
from conclave.engines.counterexamples.slicing.events import (
    Branch,
    BranchKind,
    Cell,
    Effect,
    Restart,
    Value,
    Write,
    inputs_of,
)
from conclave.engines.counterexamples.slicing.selection import Entry
from conclave.engines.counterexamples.slicing.wording import Wording, reads_state
from conclave.semantics.results.deciding_lines import DecidingLine

MAX_LINKS = 3

# What a link adds to the rank.
_MESSAGE = 0.7
_RESET = 0.5
"""A value that a cell has had before, so that something is forgotten."""
_FLAG_RESET = 1.1
_VALUE = 1.5
_TIMER = 1.5

# What a line adds to the rank of its entry.
_OUTER_CONDITION = 0.6
_HELPER = 0.7
_STATELESS = 0.8
_COMPUTED_EFFECT = 0.9
_EVIDENT = 3.0
"""A line that says little beyond its heading, such as the write of a constant."""


@dataclass
class _Link:
    """An effect of step ``number`` that is still to be explained in ``entry``."""

    entry: Entry
    number: int
    effect: Effect | None
    depth: int


class Origins:
    """Collects the entries of a backward slice. Each effect of the run is explained once."""

    def __init__(self, wording: Wording) -> None:
        self.wording = wording
        self.history = wording.history
        self.trace = wording.trace
        self.model = wording.model
        self.entries: list[Entry] = []
        self._pending: list[_Link] = []
        self._explained: set[Effect] = set()
        self._lines: set[DecidingLine] = set()

    def add(self, entry: Entry, number: int, effect: Effect | None, depth: int = 0) -> None:
        """Have ``complete`` fill an entry with the lines that decide an effect of step ``number``."""
        self._pending.append(_Link(entry, number, effect, depth))

    def complete(self) -> None:
        """Explain the added effects and their origins, up to ``MAX_LINKS`` away."""
        while self._pending:
            check_deadlines()
            link = min(self._pending, key=lambda link: link.entry.rank)
            self._pending.remove(link)
            if link.effect in self._explained and link.depth:
                continue
            self.entries.append(link.entry)
            if link.effect is not None:
                self._explain(link, link.effect)
            if link.number and link.depth < MAX_LINKS:
                self._follow_trigger(link)

    def describe_write(self, cell: Cell, number: int) -> str:
        """Return text such as "holder becomes none in step 5, when expire expires"."""
        name = cell_name(self.model, cell)
        value = show_cell(self.model, cell, self.trace.states[number])
        if number == 0:
            return f"{name} starts as {value}"
        is_same = value == show_cell(self.model, cell, self.trace.states[number - 1])
        change = f"is set to {value} again" if is_same else f"becomes {value}"
        return f"{name} {change} in step {number}, {self.wording.trigger(number)}"

    def add_conditions(
        self, entry: Entry, branches: Sequence[Branch], at: int, step: int | None, written: Cell | None = None
    ) -> None:
        """Add nested conditions to an entry, each with those of its helpers. The innermost ranks first."""
        for index, branch in enumerate(branches):
            penalty = _OUTER_CONDITION * min(sum(map(reads_state, branches[index + 1 :])), 2)
            line = self.wording.condition(branch, at, step)
            if not reads_state(branch):
                penalty += _STATELESS
            elif len(line.readings) == 1 and cells_read(branch.values) == [written] and branch.kind is BranchKind.GUARD:
                penalty += _EVIDENT
            self._add_line(entry, line, penalty)
            self._add_helpers(entry, branch.deciding_values, at, step, penalty)

    def follow_values(self, parent: Entry, values: Iterable[Value], at: int, depth: int = 0) -> None:
        """Add the last writers of what has been read in state ``at``."""
        for cell in cells_read(values):
            number, write = self.wording.writer(cell, at)
            if write is not None:
                self._follow_write(parent, write, number, self._distance(write, number), depth)
            number, renewal = self.history.last_assignment(cell, at)
            if renewal is not None and renewal is not write:
                self._follow_write(parent, renewal, number, _VALUE, depth)

    def _explain(self, link: _Link, effect: Effect) -> None:
        """Add the lines of an effect, after those of the writes in the same step that it has read."""
        at = link.number - 1
        entry = link.entry
        self._explained.add(effect)
        values = deciding_values(effect)
        for value in inputs_of(values):
            if value.write is not None and value.write not in self._explained:
                self._explain(link, value.write)

        written = effect.cell if isinstance(effect, Write) else None
        self.add_conditions(entry, effect.controls, at, link.number, written)
        line = self.wording.effect(effect, link.number)
        penalty = _EVIDENT
        if line.readings and written:
            penalty = 0 if link.depth and effect is link.effect else _COMPUTED_EFFECT
        elif line.readings:
            penalty = _VALUE
        if all(other.is_detail or entry.penalties[other] >= _EVIDENT for other in entry.lines):
            penalty = 0
        self._add_line(entry, line, penalty)
        self._add_helpers(entry, effect.sources, at, link.number, 0)
        if link.depth < MAX_LINKS:
            self.follow_values(entry, values, at, link.depth)

    def _add_helpers(self, entry: Entry, values: Iterable[Value], at: int, step: int | None, penalty: float) -> None:
        for depth, branch in _inner_branches(values):
            if any(branch.site.text in line.source for line in entry.lines):
                continue
            line = self.wording.condition(branch, at, step)
            is_accessor = len(line.readings) <= 1 and not branch.operands
            self._add_line(entry, line, penalty + (depth + is_accessor) * _HELPER)

    def _add_line(self, entry: Entry, line: DecidingLine, penalty: float) -> None:
        if line in entry.lines:
            return
        if line in self._lines:
            line = replace(line, is_detail=True)
        self._lines.add(line)
        entry.lines.append(line)
        entry.penalties[line] = penalty

    def _follow_trigger(self, link: _Link) -> None:
        """Add the send of the message that a step receives, or the start of the timer that expires in it."""
        sender = self.history.sender(link.number)
        if sender is not None and sender.send is not None:
            events = self.wording.events
            message = sender.send.message
            text = f"{events.name(message.source)} sends {events.describe_content(message)} in step {sender.number}"
            entry = self._child(link.entry, f"{text}, {self.wording.trigger(sender.number)}", sender.number, _MESSAGE)
            if not any(map(reads_state, sender.send.controls)) or link.depth:
                entry.rank += _MESSAGE
            self.add(entry, sender.number, sender.send, link.depth + 1)

        start = self.wording.timer_start(link.number)
        if start is not None and start.effect is not None:
            verb = "restarts" if isinstance(start.effect, Restart) else "starts"
            timeout = self.trace[link.number - 1].step
            text = f"the timer of {timeout} {verb} in step {start.number}, {self.wording.trigger(start.number)}"
            self.add(self._child(link.entry, text, start.number, _TIMER), start.number, start.effect, link.depth + 1)

    def _follow_write(self, parent: Entry, write: Write, number: int, distance: float, depth: int) -> None:
        entry = self._child(parent, self.describe_write(write.cell, number), number, distance)
        self.add(entry, number, write, depth + 1)

    def _child(self, parent: Entry, text: str, number: int, distance: float) -> Entry:
        return Entry(text, rank=parent.rank + distance, node=self.trace[number - 1].actor, parent=parent)

    def _distance(self, write: Write, number: int) -> float:
        if all(cell_value(self.model, write.cell, state) != write.after for state in self.trace.states[:number]):
            return _VALUE
        return _FLAG_RESET if isinstance(write.after, bool) else _RESET


def deciding_values(effect: Effect) -> list[Value]:
    """Return the values that decide whether an effect happens, and what it is."""
    return [*effect.sources, *(value for branch in effect.controls[::-1] for value in branch.deciding_values)]


def cells_read(values: Iterable[Value]) -> list[Cell]:
    """Return the cells of the state before a step from which the values come."""
    return list(dict.fromkeys(value.cell for value in inputs_of(values) if value.cell and value.write is None))


def _inner_branches(values: Iterable[Value]) -> Iterator[tuple[int, Branch]]:
    """Yield the conditions of the helpers and locals behind the values, each with its depth, outermost first."""
    depths = dict.fromkeys(values, 1)
    for value in inputs_of(list(depths)):
        for source in value.sources:
            depths.setdefault(source, depths[value])
        for branch in value.branches:
            yield depths[value], branch
            for read in branch.deciding_values:
                depths.setdefault(read, depths[value] + 1)
