"""The backward slice of a run: the conditions under which values were written, through messages and timers.

The nearest entry is followed first. Kinds and roles (``entries.py``) only choose what is shown; every entry is a fact
of the run.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from conclave.base.deadline import check_deadlines
from conclave.engines.counterexamples.slicing.cells import cell_name, cell_value, show_cell
from conclave.engines.counterexamples.slicing.entries import Entry, Kind, Role, precedence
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
from conclave.engines.counterexamples.slicing.selection import TARGET_ROWS
from conclave.engines.counterexamples.slicing.wording import Wording, reads_only_arguments, reads_state
from conclave.language.data.types import Plain
from conclave.semantics.results.deciding_lines import DecidingLine

MAX_LINKS = 3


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
            link = min(self._pending, key=lambda link: precedence(link.entry))
            self._pending.remove(link)
            is_late = len(self.entries) >= TARGET_ROWS and self._is_spent()
            if link.depth and (is_late or link.effect in self._explained):
                continue
            if link.entry not in self.entries:
                self.entries.append(link.entry)
            if link.effect is not None:
                self._explain(link, link.effect)
                self._follow_lapses(link, link.effect)
                is_routine = all(role is Role.ROUTINE for role in link.entry.roles.values())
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
        self, entry: Entry, branches: Sequence[Branch], at: int, step: int | None, best: Role = Role.MAIN
    ) -> None:
        """Add nested conditions to an entry, each with those of its helpers. None gets a better role than ``best``."""
        evaluations = Counter(branch.site for branch in branches)
        innermost = next(filter(reads_state, branches[::-1]), None)
        for branch in branches:
            line = self.wording.condition(branch, at, step)
            if evaluations[branch.site] > 1 or (step and self.wording.only_arms(branch, step)):
                role = Role.ROUTINE
            elif not reads_state(branch) or all(reading.is_detail for reading in line.readings):
                role = Role.SUPPORT
            elif branch is innermost or any(
                self.wording.is_reset(one, at) for one in cells_read(branch.deciding_values)
            ):
                role = Role.MAIN
            else:
                role = Role.CONDITION
            entry.add_line(line, max(role, best))
            self._add_helpers(entry, branch.deciding_values, at, step, max(role, best))

    def follow_values(self, parent: Entry, values: Iterable[Value], at: int, depth: int = 0) -> None:
        """Add the last writers of what has been read in state ``at``."""
        for cell in cells_read(values):
            number, write = self.wording.writer(cell, at)
            if write is not None:
                kind = Kind.SETBACK if self._is_setback(write, number, at) else Kind.WRITE
                entry = self._child(parent, self.describe_write(write.cell, number), number, kind)
                self.add(entry, number, write, depth + 1, at)
            number, renewal = self.history.last_assignment(cell, at)
            if renewal is not None and renewal is not write:
                entry = self._child(parent, self.describe_write(renewal.cell, number), number, Kind.WRITE)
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

        best = Role.MAIN if effect is link.effect else Role.SUPPORT
        evident = [branch for branch in effect.controls if link.depth and self._is_evident(branch, effect, entry)]
        for branch in effect.controls:
            self._owners.setdefault(branch, entry)
        for branch in evident:
            entry.add_line(replace(self.wording.condition(branch, at, link.number), is_detail=True), Role.ROUTINE)
        self.add_conditions(entry, [one for one in effect.controls if one not in evident], at, link.number, best)
        line = self.wording.effect(effect, link.number)
        role = self._role_of_effect(link, effect, line)
        entry.add_line(replace(line, is_detail=role is None), max(role or best, best))
        if isinstance(effect, Send) and not any(map(reads_state, effect.controls)):
            self._show_dispatch(entry, effect)
        self._add_helpers(entry, effect.sources, at, link.number, best)
        if link.depth < MAX_LINKS:
            self.follow_values(entry, values, at, link.depth)

    def _role_of_effect(self, link: _Link, effect: Effect, line: DecidingLine) -> Role | None:
        """Return None for a line that says little beyond its heading, such as the write of a constant."""
        if link.depth > 0 and effect is link.effect and isinstance(effect, Write):
            is_plain = not line.readings and effect.before != effect.after
            return None if is_plain and not self.wording.is_reset(effect.cell, link.number) else Role.MAIN
        if all(other.is_detail for other in link.entry.lines if other.step):
            return Role.MAIN
        return Role.SUPPORT if line.readings else None

    def _show_dispatch(self, entry: Entry, send: Send) -> None:
        """Show the test of the message for an answer that nothing else controls, since a condition may be missing."""
        tests = [branch.site.position for branch in send.controls if _reads_message(branch)]
        for place, line in enumerate(entry.lines):
            if line.position in tests[-1:]:
                entry.lines[place] = replace(line, is_detail=False)
                entry.add_line(entry.lines[place], Role.CONDITION)

    def _is_evident(self, branch: Branch, effect: Effect, entry: Entry) -> bool:
        return self._owners.get(branch, entry) is not entry or _guards_only_itself(branch, effect)

    def _add_helpers(self, entry: Entry, values: Sequence[Value], at: int, step: int | None, best: Role) -> None:
        inner = list(dict.fromkeys(_inner_branches(values)))
        evaluations = Counter(branch.site for branch in {branch for _, branch in inner})
        flags = {value.site.line for value in values if value.kind is ValueKind.LOCAL and value.site}
        for depth, branch in inner:
            if branch.kind is BranchKind.OPERAND or any(branch.site.text in line.source for line in entry.lines):
                continue
            line = self.wording.condition(branch, at, step)
            is_flag = branch.kind is BranchKind.RESULT and branch.site.line in flags
            is_threshold = branch.result and any(value.kind is ValueKind.PARAMETER for value in branch.deciding_values)
            is_new = len(line.readings) > 1 or bool(branch.operands)  # Otherwise the caller's line has its value.
            if evaluations[branch.site] > 1 or reads_only_arguments(branch):
                role = Role.ROUTINE
            elif is_flag or is_threshold or (depth == 1 and is_new and reads_state(branch)):
                role = Role.CONDITION
            else:
                role = Role.SUPPORT
            entry.add_line(line, max(role, best))

    def _follow_trigger(self, link: _Link) -> None:
        """Add the send of the message that a step receives, or the start of the timer that expires in it."""
        sender = self.history.sender(link.number)
        if sender is not None and sender.send is not None:
            events = self.wording.events
            message = sender.send.message
            text = f"{events.name(message.source)} sends {events.describe_content(message)} in step {sender.number}"
            text += f", {self.wording.trigger(sender.number)}"
            entry = self._child(link.entry, text, sender.number, Kind.MESSAGE)
            self.add(entry, sender.number, sender.send, link.depth + 1, link.number - 1)

        start = self.wording.timer_start(link.number)
        if start is not None and start.effect is not None:
            verb = "restarts" if isinstance(start.effect, Restart) else "starts"
            timeout = self.trace[link.number - 1].step
            text = f"the timer of {timeout} {verb} in step {start.number}, {self.wording.trigger(start.number)}"
            self.add(
                self._child(link.entry, text, start.number, Kind.WRITE), start.number, start.effect, link.depth + 1
            )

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
                entry = self._child(link.entry, text, number, Kind.WRITE if is_built_in_fault else Kind.SETBACK)
                if lapse is not None:
                    entry.add_line(self.wording.effect(lapse, number), Role.MAIN)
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

    def _child(self, parent: Entry, text: str, number: int, kind: Kind) -> Entry:
        return parent.child(text, kind, number, self.node_of(number))

    def _is_setback(self, write: Write, number: int, used: int) -> bool:
        """Return whether a write resets a value, sets a deadline, or is outdated when its value is used."""
        is_deadline = {ValueKind.CLOCK, ValueKind.PARAMETER} <= {value.kind for value in inputs_of(write.sources)}
        return is_deadline or self.wording.is_reset(write.cell, number) or any(self._lapses(write, number, used))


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
