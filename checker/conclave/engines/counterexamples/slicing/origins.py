"""The backward slice of a run: the conditions under which values were written, through messages and timers.

Each link adds to the rank of an entry, and the lowest rank is followed first. Ranks only choose what is shown; every
entry is a fact of the run.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from conclave.base.deadline import check_deadlines
from conclave.engines.counterexamples.slicing.cells import cell_name, cell_value, show_cell
from conclave.engines.counterexamples.slicing.events import (
    Branch,
    BranchKind,
    Cell,
    Effect,
    Restart,
    Send,
    Value,
    ValueKind,
    Write,
    inputs_of,
)
from conclave.engines.counterexamples.slicing.history import Writer
from conclave.engines.counterexamples.slicing.selection import LAST_RESORT, TARGET_ROWS, Entry
from conclave.engines.counterexamples.slicing.wording import Wording, reads_only_arguments, reads_state
from conclave.language.data.types import Plain
from conclave.semantics.results.deciding_lines import DecidingLine

MAX_LINKS = 3

# What a link adds to the rank.
_MESSAGE = 0.7
_RESET = 0.3
"""A value that a cell has had before, so that something is forgotten."""
_FLAG_RESET = 1.0
_LAPSE = 0.5
"""A change to a value on which an effect has relied."""
_DEADLINE = 0.6
"""An instant that is computed from the clock and a setting."""
_ACCUMULATION = 0.9
"""The previous addition to a set or a count."""
_STALE = 1.1
"""A value whose premise has lapsed before it is read."""
_OPERAND = 1.3
_VALUE = 1.5
_TIMER = 1.5

# What a line adds to the rank of its entry.
_READS_RESET = -0.4
_SOUGHT_WRITE = -0.1
_NAMED_CONDITION = -0.05
"""The line that computes a flag says more than ``if flag``."""
_THRESHOLD = 0.2
"""A comparison with a parameter that a helper passes, however deep."""
_OUTER_CONDITION = 0.25
_PLAIN_CONDITION = 0.3
"""It reads a single value, or only initial ones."""
_HELPER = 0.45
_EARLIER_WRITE = 0.8
_STATELESS = 0.8
_COMPUTED_WRITE = 0.9
_COMPUTED_SEND = 1.2
_ITERATION = 2.8
"""One of several evaluations, as in ``any`` or a loop."""
_ARMING = 2.8
"""Such a guard shows only for want of another line, since the repair may be a further condition."""
_EVIDENT = 3.5
"""A line that says little beyond its heading, such as the write of a constant."""


@dataclass
class _Link:
    """An effect of step ``number`` that is still to be explained in ``entry``. ``used`` is the state that needs it."""

    entry: Entry
    number: int
    effect: Effect | None
    depth: int
    used: int


class Origins:
    """Collects the entries of a backward slice. Each effect of the run is explained once."""

    def __init__(self, wording: Wording, is_spent: Callable[[], bool]) -> None:
        """Once ``is_spent`` is true, only as many entries are added as brief output can show."""
        self._is_spent = is_spent
        self.wording = wording
        self.history = wording.history
        self.trace = wording.trace
        self.model = wording.model
        self.entries: list[Entry] = []
        self._pending: list[_Link] = []
        self._owners: dict[Branch, Entry] = {}
        self._lapsed: set[tuple[Cell, int]] = set()
        self._explained: set[Effect] = set()

    def add(self, entry: Entry, number: int, effect: Effect | None, depth: int = 0, used: int = 0) -> None:
        """Have ``complete`` fill an entry with the lines that decide an effect of step ``number``."""
        self._pending.append(_Link(entry, number, effect, depth, used))

    def complete(self) -> None:
        """Explain the added effects and their origins, up to ``MAX_LINKS`` away."""
        while self._pending:
            check_deadlines()
            link = min(self._pending, key=lambda link: link.entry.rank)
            self._pending.remove(link)
            is_late = len(self.entries) >= TARGET_ROWS and self._is_spent()
            if link.depth and (is_late or link.effect in self._explained):
                continue
            if link.entry not in self.entries:
                self.entries.append(link.entry)
            if link.effect is not None:
                self._explain(link, link.effect)
                self._follow_lapses(link, link.effect)
                is_routine = all(
                    line.is_detail or link.entry.penalties.get(line, 0) >= LAST_RESORT for line in link.entry.lines
                )
                link.entry.is_link = link.depth > 0 and is_routine
            elif link.number:  # A method of Conclave has made the change.
                guards = self.history.recording(link.number).guards
                self.add_conditions(link.entry, guards, link.number - 1, link.number)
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
        self, entry: Entry, branches: Sequence[Branch], at: int, step: int | None, base: float = 0
    ) -> None:
        """Add nested conditions to an entry, each with those of its helpers. The innermost ranks first."""
        evaluations = Counter(branch.site for branch in branches)
        for index, branch in enumerate(branches):
            penalty = base + _OUTER_CONDITION * min(sum(map(reads_state, branches[index + 1 :])), 2)
            line = self.wording.condition(branch, at, step)
            if step and self.wording.only_arms(branch, step):
                penalty += _ARMING
            elif evaluations[branch.site] > 1:
                penalty += _ITERATION
            elif not reads_state(branch) or all(reading.is_detail for reading in line.readings):
                penalty += _STATELESS
            elif base < _EVIDENT and any(
                self.wording.is_reset(cell, at) for cell in cells_read(branch.deciding_values)
            ):
                penalty = base + _READS_RESET
            elif len(line.readings) == 1 or not any(reading.position for reading in line.readings):
                penalty += _PLAIN_CONDITION
            self._add_line(entry, line, penalty)
            self._add_helpers(entry, branch.deciding_values, at, step, penalty)

    def follow_values(
        self, parent: Entry, values: Iterable[Value], at: int, depth: int = 0, limit: float = _VALUE
    ) -> None:
        """Add the last writers of what has been read in state ``at``. A link adds at most ``limit`` to the rank."""
        for cell in cells_read(values):
            number, write = self.wording.writer(cell, at)
            if write is not None:
                distance = min(limit, self._distance(write, number, at))
                entry = self._child(parent, self.describe_write(write.cell, number), number, distance)
                self.add(entry, number, write, depth + 1, at)
            number, renewal = self.history.last_assignment(cell, at)
            if renewal is not None and renewal is not write:
                entry = self._child(parent, self.describe_write(renewal.cell, number), number, 2 * limit)
                self.add(entry, number, renewal, depth + 1)

    def _explain(self, link: _Link, effect: Effect) -> None:
        """Add the lines of an effect, after those of the writes in the same step that it has read."""
        at = link.number - 1
        entry = link.entry
        self._explained.add(effect)
        values = deciding_values(effect)
        for value in inputs_of(values):
            if value.write is not None and value.write not in self._explained:
                self._explain(link, value.write)

        base = 0 if effect is link.effect else _EARLIER_WRITE
        evident = [branch for branch in effect.controls if link.depth and self._is_evident(branch, effect, entry)]
        for branch in effect.controls:
            self._owners.setdefault(branch, entry)
        self.add_conditions(entry, evident, at, link.number, _EVIDENT)
        self.add_conditions(entry, [one for one in effect.controls if one not in evident], at, link.number, base)
        line = self.wording.effect(effect, link.number)
        self._add_line(entry, line, base + self._effect_penalty(link, effect, line))
        if isinstance(effect, Send) and not any(map(reads_state, effect.controls)):
            self._show_dispatch(entry, effect)
        self._add_helpers(entry, effect.sources, at, link.number, base)

        if link.depth < MAX_LINKS:
            former = [value for value in effect.sources if isinstance(effect, Write) and value.cell == effect.cell]
            self.follow_values(entry, former, at, link.depth, _ACCUMULATION)
            self.follow_values(entry, effect.sources, at, link.depth, _OPERAND)
            self.follow_values(entry, values, at, link.depth)

    def _effect_penalty(self, link: _Link, effect: Effect, line: DecidingLine) -> float:
        is_sought = link.depth > 0 and effect is link.effect
        if is_sought and isinstance(effect, Write):
            if line.readings or self.wording.is_reset(effect.cell, link.number):
                return _SOUGHT_WRITE
            return _EVIDENT
        if all(other.is_detail for other in link.entry.lines if other.step):
            return 0
        if not line.readings:
            return _EVIDENT
        return _COMPUTED_WRITE if isinstance(effect, Write) else _COMPUTED_SEND

    def _show_dispatch(self, entry: Entry, send: Send) -> None:
        """Show the test of the message for an answer that nothing else controls, since a condition may be missing."""
        tests = [branch.site.position for branch in send.controls if _reads_message(branch)]
        entry.lines = [replace(line, is_detail=False) if line.position in tests[-1:] else line for line in entry.lines]

    def _is_evident(self, branch: Branch, effect: Effect, entry: Entry) -> bool:
        return self._owners.get(branch, entry) is not entry or _guards_only_itself(branch, effect)

    def _add_helpers(self, entry: Entry, values: Sequence[Value], at: int, step: int | None, penalty: float) -> None:
        inner = list(dict.fromkeys(_inner_branches(values)))
        evaluations = Counter(branch.site for branch in {branch for _, branch in inner})
        flags = {value.site.line for value in values if value.kind is ValueKind.LOCAL and value.site}
        for depth, branch in inner:
            if branch.kind is BranchKind.OPERAND or any(branch.site.text in line.source for line in entry.lines):
                continue
            line = self.wording.condition(branch, at, step)
            distance = depth * _HELPER
            if evaluations[branch.site] > 1 or reads_only_arguments(branch):
                distance = _ITERATION
            elif branch.kind is BranchKind.RESULT and branch.site.line in flags:
                distance = _NAMED_CONDITION
            elif any(value.kind is ValueKind.PARAMETER for value in branch.deciding_values) and branch.result:
                distance = _THRESHOLD
            elif not reads_state(branch) or all(reading.is_detail for reading in line.readings):
                distance += _STATELESS
            elif len(line.readings) == 1 and not branch.operands:  # The caller's line has that value.
                distance += 3 * _HELPER
            self._add_line(entry, line, penalty + distance)

    def _add_line(self, entry: Entry, line: DecidingLine, penalty: float) -> None:
        if line in entry.lines:  # It controls an earlier write of the step, too.
            entry.penalties[line] = min(penalty, entry.penalties[line])
            return
        if penalty >= _EVIDENT:
            line = replace(line, is_detail=True)
        entry.lines.append(line)
        entry.penalties[line] = penalty

    def _follow_trigger(self, link: _Link) -> None:
        """Add the send of the message that a step receives, or the start of the timer that expires in it."""
        sender = self.history.sender(link.number)
        if sender is not None and sender.send is not None:
            events = self.wording.events
            message = sender.send.message
            text = f"{events.name(message.source)} sends {events.describe_content(message)} in step {sender.number}"
            text += f", {self.wording.trigger(sender.number)}"
            entry = self._child(link.entry, text, sender.number, self._distance_to_sender(link))
            self.add(entry, sender.number, sender.send, link.depth + 1, link.number - 1)

        start = self.wording.timer_start(link.number)
        if start is not None and start.effect is not None:
            verb = "restarts" if isinstance(start.effect, Restart) else "starts"
            timeout = self.trace[link.number - 1].step
            text = f"the timer of {timeout} {verb} in step {start.number}, {self.wording.trigger(start.number)}"
            self.add(self._child(link.entry, text, start.number, _TIMER), start.number, start.effect, link.depth + 1)

    def _follow_lapses(self, link: _Link, effect: Effect) -> None:
        """Add the steps that change a premise of an effect before the effect is used."""
        lapses = [*self._reversals(link), *self._lapses(effect, link.number, link.used)]
        for cell, (number, lapse) in lapses:
            sequel = f"after step {link.number} has read it"
            if isinstance(effect, Write) and not self.wording.counts_down(effect.cell, number):
                value = show_cell(self.model, effect.cell, self.trace.states[number])
                sequel = f"but {cell_name(self.model, effect.cell)} stays {value}"
            text = f"{self.describe_write(cell, number)}, {sequel}"
            if (cell, number) not in self._lapsed:
                self._lapsed.add((cell, number))
                is_built_in_fault = lapse is None and self.trace[number - 1].is_fault_of_environment
                entry = self._child(link.entry, text, number, _VALUE if is_built_in_fault else _LAPSE)
                entry.lines = [] if lapse is None else [self.wording.effect(lapse, number)]
                entry.subject = "lapse", number
                self.entries.append(entry)

    def _reversals(self, link: _Link) -> Iterator[tuple[Cell, Writer]]:
        """Yield the writes that take back a part of the step whose other write the property reads."""
        if link.depth or link.used <= link.number:
            return
        for write in self.history.recording(link.number).writes:
            writers = list(self.history.writers(write.cell, link.used))
            for writer in reversed(writers):
                value = cell_value(self.model, write.cell, self.trace.states[writer.number])
                is_undone = writer.write is not None and writer.write.after == value == write.before != write.after
                if writer.number > link.number and is_undone:
                    yield write.cell, writer
                    break

    def _lapses(self, effect: Effect, written: int, used: int) -> Iterator[tuple[Cell, Writer]]:
        """Yield the first later write to each cell that the conditions of an effect have read, and left as it was."""
        for cell in cells_read(value for branch in effect.controls for value in branch.deciding_values):
            read = cell_value(self.model, cell, self.trace.states[written - 1])
            later = range(written, used + 1)
            number = next((at for at in later if cell_value(self.model, cell, self.trace.states[at]) != read), written)
            if number > written and not self.wording.counts_down(cell, number):
                yield cell, self.history.last_change(cell, number)

    def node_of(self, number: int) -> Plain | None:
        """Return the node that takes a step; None for an external process, or the start."""
        actor = self.trace[number - 1].actor if number else None
        return actor if actor in self.trace.nodes else None

    def _child(self, parent: Entry, text: str, number: int, distance: float) -> Entry:
        return Entry(text, rank=parent.rank + distance, node=self.node_of(number), parent=parent, step=number)

    def _distance_to_sender(self, link: _Link) -> float:
        """The sender of a message that resets a value is near, since it has decided on that reset."""
        if not link.depth:
            return _MESSAGE
        is_reset = isinstance(link.effect, Write) and self.wording.is_reset(link.effect.cell, link.number)
        return _RESET if is_reset else 2 * _MESSAGE

    def _distance(self, write: Write, number: int, used: int) -> float:
        if self.wording.is_reset(write.cell, number):
            return _FLAG_RESET if isinstance(write.after, bool) else _RESET
        if {ValueKind.CLOCK, ValueKind.PARAMETER} <= {value.kind for value in inputs_of(write.sources)}:
            return _DEADLINE
        return _STALE if any(self._lapses(write, number, used)) else _VALUE


def deciding_values(effect: Effect) -> list[Value]:
    """Return the values that decide whether an effect happens, and what it is."""
    return [*effect.sources, *(value for branch in effect.controls[::-1] for value in branch.deciding_values)]


def cells_read(values: Iterable[Value]) -> list[Cell]:
    """Return the cells of the state before a step from which the values come."""
    return list(dict.fromkeys(value.cell for value in inputs_of(values) if value.cell and value.write is None))


def _reads_message(branch: Branch) -> bool:
    return any(value.kind is ValueKind.MESSAGE for value in inputs_of(branch.deciding_values))


def _guards_only_itself(branch: Branch, effect: Effect) -> bool:
    """Return whether a guard reads nothing but the cell that is written, as in ``when(not done)``."""
    read = {value.cell for value in inputs_of(branch.values) if value.kind is not ValueKind.ARGUMENT}
    return branch.kind is BranchKind.GUARD and isinstance(effect, Write) and read == {effect.cell}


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
