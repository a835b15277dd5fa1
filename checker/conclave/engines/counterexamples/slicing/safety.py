"""The slice of a run that ends in a bad state, a forbidden step or a model error. Start with ``slice_safety``.

A cell is *critical* if another value of it alone would satisfy the property. For each, the slice has its write with
the origins of that (``origins.py``), the premises of the write that have lapsed since, and what stops the steps that
would undo it (``obstacles.py``).
"""

import linecache
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cached_property, partial
from itertools import islice
from operator import ne
from typing import Any

from conclave.base.deadline import Deadline, OutOfTime, check_deadlines, deadline_scope
from conclave.base.errors import ModelFault, Position
from conclave.base.work import portion
from conclave.engines.counterexamples.confirm import Observer, atom_function
from conclave.engines.counterexamples.slicing.aims import Aim, change_of
from conclave.engines.counterexamples.slicing.cells import cell_type, cell_value, with_cell
from conclave.engines.counterexamples.slicing.entries import Entry, Kind, Role, depth_first, precedence
from conclave.engines.counterexamples.slicing.events import (
    Branch,
    BranchKind,
    Cell,
    Recording,
    Site,
    ValueKind,
    Write,
    inputs_of,
)
from conclave.engines.counterexamples.slicing.history import History, Writer
from conclave.engines.counterexamples.slicing.obstacles import Obstacles, describe_state
from conclave.engines.counterexamples.slicing.origins import Origins, cells_read, deciding_values
from conclave.engines.counterexamples.slicing.overrides import with_overrides
from conclave.engines.counterexamples.slicing.possible_effects import EffectKind
from conclave.engines.counterexamples.slicing.wording import Wording
from conclave.language.data.types import MapType, Plain
from conclave.language.formulas.formula import Always, Formula, atoms_of, is_ctl, is_propositional, steps_of
from conclave.language.model import State
from conclave.language.properties import Property
from conclave.semantics.results.deciding_lines import DecidingLine
from conclave.semantics.traces.step_properties import EveryStep
from conclave.semantics.traces.trace import Trace

_MAX_VALUES = 8
"""The number of values of its type that are tried for a cell, beside those that it has had."""
_MAX_CELLS = 8
_LINKS = 2
_SHARE = 0.5
"""After this share of the work, only the nearest origins are followed, so that the slice ends within its budget."""


def slice_safety(trace: Trace, prop: Property | Formula | None) -> list[Entry]:
    """Slice a run backwards from the model error that ends it, or else from a violated safety property."""
    observer = Observer(trace.model)
    if trace.fault is not None:
        return _Slice(trace).of_error(trace.fault)
    if prop is None:
        return []
    if isinstance(prop, Property):
        if isinstance(prop.function, EveryStep):
            return _Slice(trace).of_step(prop.function) if len(trace) else []
        return _Slice(trace).of_state([prop.function], partial(observer.interpreter.evaluate, prop.function))

    predicates = [atom_function(atom) for atom in atoms_of(prop).values()]
    if not (isinstance(prop, Always) and is_propositional(prop.operand)) or steps_of(prop):
        is_bad_prefix = trace.loop_start is None and not is_ctl(prop)
        return _Slice(trace).of_state(predicates, lambda _: False) if is_bad_prefix else []
    holds = partial(observer.holds, prop.operand)
    length = next(at for at, state in enumerate(trace.states) if not holds(state))
    return _Slice(replace(trace, steps=trace[:length], loop_start=None)).of_state(predicates, holds)


class _Slice:
    """Builds the slice of one run from its last state."""

    def __init__(self, trace: Trace) -> None:
        self.is_spent = portion(_SHARE)
        self.trace = trace
        self.model = trace.model
        self.end = len(trace.states) - 1
        self.last = trace.states[-1]
        self.history = History(trace)
        self.wording = Wording(self.history, omits_settings=True)
        self.origins = Origins(self.wording, self.is_spent)
        self.entries: list[Entry] = []

    @cached_property
    def obstacles(self) -> Obstacles:
        return Obstacles(self.wording, self.end)

    def of_state(self, predicates: Sequence[Callable[..., object]], holds: Callable[[State], bool]) -> list[Entry]:
        recordings = [self.history.recorder.call(predicate, self.last) for predicate in predicates]
        cells = cells_read(value for recording in recordings for value in recording.values)
        for predicate, recording in zip(predicates, recordings, strict=True):
            if self.history.recorder.records(predicate):
                self._add_property(recording)
        self._add_cells(cells, holds)
        return self._all_entries()

    def of_step(self, prop: EveryStep) -> list[Entry]:
        written = list(dict.fromkeys(write.cell for write in self.history.recording(self.end).writes))
        allows = partial(prop.allows, self.model, self.trace[-1].before)
        for cell in [cell for cell in written if self._is_critical(cell, allows)] or written:
            entry = Entry(self.origins.describe_write(cell, self.end), step=self.end)
            self.origins.add(entry, *self.history.last_write(cell, self.end))
            number, write = self.wording.writer(cell, self.end - 1)
            earlier = entry.child(self.origins.describe_write(cell, number), Kind.SETBACK, number)
            self.origins.add(earlier, number, write, depth=1)
        return self._all_entries()

    def of_error(self, fault: ModelFault) -> list[Entry]:
        number = len(self.trace)
        recording = self.history.recording(number)
        entry = Entry(f"step {number} fails, {self.wording.trigger(number)}", step=number)
        effects = [effect for effect in recording.effects if _contains(effect.site, fault.position)]
        tests = [branch for branch in recording.branches if branch.kind is not BranchKind.RESULT]
        failed = [test for test in tests if test.kind is BranchKind.ASSERTION and not test.result]
        branches = list(recording.guards)
        values = list(recording.values)
        lines: list[DecidingLine] = []

        if failed and _contains(failed[0].site, fault.position):
            branches += [*failed[0].controls, failed[0]]
        elif effects:  # A step goes on after a value that is out of range.
            branches += effects[0].controls
            values = [value for effect in effects for value in effect.sources]
            lines = [self.wording.effect(effect, number) for effect in effects]
        elif fault.position is not None:
            branches += (branch for test in tests[-1:] for branch in (*test.controls, test))
            source = linecache.getline(fault.position.file, fault.position.line).strip()
            lines = [DecidingLine(fault.position, source, None, self.wording.readings(values, self.end), number)]

        self.origins.add_conditions(entry, list(dict.fromkeys(branches)), self.end, number)
        for line in lines:
            entry.add_line(line, Role.MAIN)
        values += (value for branch in branches[::-1] for value in branch.deciding_values)
        self.origins.add(entry, number, None)
        self.origins.follow_values(entry, values, self.end)
        return self._all_entries()

    def _all_entries(self) -> list[Entry]:
        self.origins.complete()
        nearest: dict[str, Entry] = {}  # Several aims may meet the same obstacle.
        for entry in sorted(self.entries, key=precedence):
            nearest.setdefault(entry.text, entry)
        entries = list(depth_first([*self.origins.entries, *nearest.values()]))
        return with_overrides(entries, self.wording)

    def _add_property(self, recording: Recording) -> None:
        """Add the lines of a predicate that the author has written, unless it only reads one value."""
        if len(self.wording.readings(recording.values, self.end)) > 1 and recording.branches:
            entry = Entry(f"the property fails {describe_state(self.end)}", distance=1, step=self.end)
            last = recording.branches[-1]
            self.origins.add_conditions(entry, [*last.controls, last], self.end, None)
            self.origins.entries.append(entry)

    # Critical cells

    def _add_cells(self, cells: list[Cell], holds: Callable[[State], bool]) -> None:
        """Explain the critical cells, latest first; if there are none, explain all."""
        cells = list(dict.fromkeys(part for cell in cells for part in self._entries_of(cell)))
        critical = [cell for cell in cells if self._is_critical(cell, holds)]
        own = sorted(critical or cells, key=lambda cell: -self.history.last_change(cell, self.end).number)
        roots = list(self._add_roots(own))
        self.origins.complete()

        for entry, cell, (number, _) in roots:
            if cell in critical and self.history.last_change(cell, self.end).number < self.end:
                undoing = change_of(self.model, cell, partial(self._holds_with, holds, cell))
                self._add_obstacles(entry, undoing, range(number + 1, self.end + 1))
        for entry, _, (number, write) in roots:
            if write is not None:
                self._add_missing_restarts(entry, number)
                self._add_missing_changes(entry, write, number)

    def _add_roots(self, cells: list[Cell]) -> Iterator[tuple[Entry, Cell, Writer]]:
        """Add and yield the write of each cell. The cells by which a node leads come first, oldest leader first."""
        leaders = self._leaders_by_cell(cells)
        others = [cell for cell in cells if cell not in leaders]
        headings: dict[Plain, Entry] = {}
        steps: dict[Plain, int] = {}
        for cell in [*sorted(leaders, key=lambda cell: self._leads_since(leaders[cell])), *others][:_MAX_CELLS]:
            number, write = writer = self.wording.writer(cell, self.end)
            text = self.origins.describe_write(cell, number)
            if cell in others:
                is_aside = len(headings) > 1 or others.index(cell) > 1
                entry = Entry(text, Kind.WRITE, int(is_aside), number, self.origins.node_of(number))
            elif (node := leaders[cell]) not in headings:
                entry = headings[node] = self._leader_entry(node, cell, number)
                steps[node] = number
            elif number and number == steps[node]:
                entry = headings[node]
            elif number:
                entry = headings[node].child(text, Kind.SETBACK, number, node)
            else:
                yield headings[node], cell, writer
                continue
            self.origins.add(entry, number, write, depth=int(entry.parent is not None), used=self.end)
            self._add_renewal(entry, cell, number)
            yield entry.parent or entry, cell, writer

    def _entries_of(self, cell: Cell) -> list[Cell]:
        """Split a map that is read as a whole."""
        typ = cell_type(self.model, cell)
        if not isinstance(typ, MapType):
            return [cell]
        return [Cell(cell.variable, (*cell.path, index)) for index in range(len(typ.keys))]

    def _is_critical(self, cell: Cell, holds: Callable[[State], bool]) -> bool:
        check_deadlines()
        earlier = [cell_value(self.model, cell, state) for state in self.trace.states]
        typ = cell_type(self.model, cell)
        possible = typ.values() if typ.size <= _MAX_VALUES else ()
        values = dict.fromkeys([*possible, earlier[0], *earlier[::-1]])
        return any(self._holds_with(holds, cell, value) for value in islice(values, 2 * _MAX_VALUES))

    def _holds_with(self, holds: Callable[[State], bool], cell: Cell, value: Plain) -> bool:
        try:
            return holds(with_cell(self.model, cell, self.last, value))
        except ModelFault:  # No run need reach the changed state.
            return False

    # Leaders

    def _leaders_by_cell(self, cells: list[Cell]) -> dict[Cell, Plain]:
        """Map each of the cells that ``is_leader`` reads to a leader, preferably to one that has none yet."""
        nodes = [node for node in self.trace.nodes if self.wording.events.leads(self.last, node)]
        read = {node: cells_read(self._leadership(node).values) for node in nodes}
        leaders: dict[Cell, Plain] = {}
        for cell in cells:
            if readers := [node for node in nodes if any(map(cell.overlaps, read[node]))]:
                leaders[cell] = min(readers, key=lambda node: node in leaders.values())
        return leaders

    def _leadership(self, node: Plain) -> Recording:
        model: Any = self.model
        return self.history.recorder.call(type(model).is_leader, self.last, node)

    def _leads_since(self, node: Plain) -> int:
        since = self.end
        while since and self.wording.events.leads(self.trace.states[since - 1], node):
            since -= 1
        return since

    def _leader_entry(self, node: Plain, cell: Cell, number: int) -> Entry:
        since = self._leads_since(node)
        name = self.wording.events.name(node)
        text = f"{name} leads " + (f"since step {since}" if since else "from the start")
        if number != since:
            text += f"; {self.origins.describe_write(cell, number)}"
        elif number:
            text += ", " + self.wording.trigger(number).replace(f"when {name} ", "when it ")

        entry = Entry(text, Kind.LEADER, step=since or number, node=node)
        recording = self._leadership(node)
        timed = (one for one in recording.branches if one.kind is not BranchKind.OPERAND and self._reads_time(one))
        if (expiry := next(timed, None)) is not None:
            entry.add_line(self.wording.condition(expiry, self.end), Role.REQUIRED)
        if len(self.wording.readings(recording.values, self.end)) > 1:
            self.origins.add_conditions(
                entry, recording.branches[-1:], self.end, None, Role.ROUTINE if expiry else Role.SUPPORT
            )
        return entry

    def _reads_time(self, branch: Branch) -> bool:
        reads_clock = any(value.kind is ValueKind.CLOCK for value in inputs_of(branch.deciding_values))
        return reads_clock or any(
            self.wording.counts_down(cell, self.end) for cell in cells_read(branch.deciding_values)
        )

    # What happens after a write, and what does not

    def _add_renewal(self, parent: Entry, cell: Cell, written: int) -> None:
        number, write = self.history.last_assignment(cell, self.end)
        if number > written and write is not None:
            text = self.origins.describe_write(cell, number)
            entry = parent.child(text, Kind.WRITE, number, parent.node)
            self.origins.add(entry, number, write, depth=1)

    def _add_missing_changes(self, parent: Entry, write: Write, written: int) -> None:
        """Add what stops the changes to the cells on which a write has relied.

        Of a cell that has changed by the end, only the steps that have skipped an earlier change count.
        """
        state = self.trace.states[written - 1]
        for cell in cells_read(deciding_values(write))[:_MAX_CELLS]:
            steps = range(self.history.last_change(cell, written - 1).number + 1, written)
            change = change_of(self.model, cell, partial(ne, cell_value(self.model, cell, state)))
            if self.history.last_change(cell, self.end).number < written:
                self._add_obstacles(parent, change, steps, before=written)
            elif any(self.trace[number - 1].received for number in steps):
                self._add_obstacles(parent, change, steps, before=written, only_skips=True)

    def _add_missing_restarts(self, parent: Entry, number: int) -> None:
        """If a timer expires in a step, add what stops the lines that restart it."""
        step = self.trace[number - 1]
        timer = self.history.timer_of(step.step)
        start = self.wording.timer_start(number)
        if timer is not None and start is not None:
            keys = tuple(argument.value for argument in timer.arguments)
            aim = Aim(EffectKind.RESTART, step.rule.method, keys, f"restart {step.step}")
            self._add_obstacles(parent, aim, range(start.number + 1, number), before=number)

    def _add_obstacles(self, parent: Entry, aim: Aim, steps: range, before: int = 0, only_skips: bool = False) -> None:
        """Add what stops the steps that serve an aim. Of those that the run has taken, only ``steps`` count.

        before: the step that the aim would have prevented, if any.
        only_skips: whether only the steps count that have run and skipped a line.
        """
        known = {entry.text for entry in self.origins.entries}
        entries: list[Entry] = []
        for entry in self._follow_within_share(aim, parent, before, 1 if only_skips else _LINKS):
            is_timely = entry.parent is parent and all(line.step in steps for line in entry.lines[:1] if line.step)
            if entry.text in known or not (is_timely or entry.parent in entries) or (only_skips and not _skips(entry)):
                continue
            assert entry.parent is not None
            # The way to a step that could have changed a condition leads over the value that the condition reads.
            is_indirect = is_timely and before > 0 and aim.cell is not None and not _skips(entry)
            entry.distance = entry.parent.distance + 1 + is_indirect
            entry.is_link |= _is_disabled_by(entry, steps.start - 1)
            entries.append(entry)
        self.entries += entries

    def _follow_within_share(self, aim: Aim, parent: Entry, before: int, links: int) -> list[Entry]:
        """Return the obstacles to an aim; none if the share is spent, which must not cost the rest of the slice."""
        with suppress(OutOfTime), deadline_scope(Deadline(is_needless=self.is_spent)):
            check_deadlines()
            obstacles = self.obstacles.before(before) if before else self.obstacles
            return obstacles.follow([aim], links, parent)
        check_deadlines()
        return []


def _contains(site: Site, position: Position | None) -> bool:
    return position is not None and position.file == site.file and site.line <= position.line <= site.node.end_lineno


def _skips(obstacle: Entry) -> bool:
    """Return whether an obstacle is a step that has run, and has skipped a line."""
    return obstacle.kind is Kind.SETBACK and any(line.step and line.result is not None for line in obstacle.lines[:1])


def _is_disabled_by(obstacle: Entry, number: int) -> bool:
    """Return whether a step is disabled only by the writes of step ``number``, as winning disables a campaign."""
    if any(line.step for line in obstacle.roles):
        return False
    readings = (reading for line in list(obstacle.roles)[:1] for reading in line.readings)
    return {reading.step for reading in readings if reading.origin and not reading.is_detail} == {number}
