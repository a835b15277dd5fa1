"""Finds the accesses of a node's steps and observers to what is not the node's own.

The compiler's log has every access with its line, also those that decide nothing. A read therefore counts only if its
cell occurs in the expression of a guard, a message or a new value. That leaves out assertions, bounds, the unused
entries of a map, and what only a history variable gets to see.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from enum import Enum, auto
from functools import cached_property
from typing import NamedTuple

from conclave.base.errors import Position
from conclave.language.data.types import Plain
from conclave.language.diagnostics.source_positions import is_conclave_file
from conclave.language.faults.detector import FailureDetector
from conclave.language.partitions import Partitions
from conclave.semantics.compiler.access_log import Access, AccessLog, Call, CompiledSteps, Mention, StepLog
from conclave.semantics.compiler.context import Context
from conclave.semantics.frontend.core import Node
from conclave.semantics.transitions.expr import Expr, Op, cell_of, cells_in
from conclave.verdicts.knowledge.owners import is_of_environment, owners_of

_CALLBACKS = ("forget", "wake", "on_lost", "on_expired")
"""The code of a node that a fault calls."""
OBSERVERS = ("is_leader", "leader_of", "term_of")
"""What these read is the result of the algorithm, and no history variable."""
LINK_STATE = ("broken", "cut_for_good", "broken_for_good", "party_is_cut", "_link_heals")


class Use(Enum):
    READ = auto()
    READ_INITIAL = auto()
    """A read of faults that differ between runs, but that no step changes."""
    WRITE = auto()
    SEND = auto()
    SUSPECT = auto()


class ForeignAccess(NamedTuple):
    """``functions``: the step's method and the helpers on the way. ``positions``: the line within each of them."""

    step: str
    use: Use
    variable: str
    functions: tuple[object, ...]
    positions: tuple[Position | None, ...]

    @property
    def position(self) -> Position | None:
        """The innermost line of the model."""
        return next((at for at in reversed(self.positions) if at and not is_conclave_file(at.file)), None)


_Site = tuple[Use, str, Position | None, tuple[Call, ...]]
"""A use of a variable, with its line and the calls that lead there."""


def findings_in(compiled: CompiledSteps) -> list[ForeignAccess]:
    variables = _Variables(compiled)
    parties = compiled.model.party_type or ()
    by_node: defaultdict[tuple[str, Plain], list[StepLog]] = defaultdict(list)
    for step in variables.steps:
        if step.actor is not None and step.actor.value not in parties:
            by_node[step.rule.method, step.actor.value].append(step)

    found = (one for (_, node), steps in by_node.items() for one in _NodeSteps(variables, node, steps).findings())
    return [finding for finding in dict.fromkeys(found) if finding.position is not None]


def _changes(step: StepLog) -> Iterator[tuple[int, Expr]]:
    return ((cell, value) for cell, value in step.changes.items() if cell not in (Context.SENT, cell_of(value)))


class _Variables:
    """What all steps together do with the variables."""

    def __init__(self, compiled: CompiledSteps) -> None:
        from conclave.verdicts.knowledge.observers import observer_logs

        self._compiled = compiled
        self.names = [cell.variable for cell in compiled.cells]
        self.networks = compiled.model.networks.keys()
        self.of_links = {*self.networks, *(LINK_STATE if isinstance(compiled.model, Partitions) else ())}

        self.new_values: dict[str, list[Expr]] = {}
        writers: defaultdict[int, set[Plain]] = defaultdict(set)
        parties = compiled.model.party_type or ()
        for step in compiled.steps:
            for cell, value in _changes(step):
                self.new_values.setdefault(self.names[cell], []).append(value)
                if step.actor is not None and step.rule.is_node_step and step.actor.value not in parties:
                    writers[cell].add(step.actor.value)
        self.owners = owners_of(compiled.model, compiled.cells, writers)
        initial = compiled.model.initial_values
        faults = (name for name in ("alive", *self.of_links) if name in initial and initial[name].count > 1)
        self.unknown = {*self.new_values, *faults}
        """What a step changes, and the faults with which a run may begin. Nodes may know any other initial value."""
        self.steps = [*compiled.steps, *observer_logs(compiled.model, OBSERVERS, self.unknown)]

    @cached_property
    def influential(self) -> set[str]:
        """All but the history variables. The environment reads its own, and those of the clock."""
        model = self._compiled.model
        found = {name for name in model.variables if is_of_environment(model, name)}
        added = self._read_by([part for step in self.steps for part in step.decisive])
        while added := added - found:
            found |= added
            added = self._read_by([value for name in added - self.networks for value in self.new_values.get(name, ())])
        return found | self.networks

    def _read_by(self, expressions: Sequence[Expr]) -> set[str]:
        return {self.names[cell] for cell in cells_in(expressions) if cell >= 0}


class _NodeSteps:
    """The instances of one rule that one node takes."""

    def __init__(self, variables: _Variables, node: Plain, steps: Sequence[StepLog]) -> None:
        self._variables = variables
        self._node = node
        self._steps = steps
        self._mentions: dict[str, tuple[Node, tuple[Call, ...]]] = {}
        self._visited: set[tuple[object, ...]] = set()

    def findings(self) -> Iterator[ForeignAccess]:
        for step in self._steps:
            parts = [(step.rule.method, step.rule.function, step.log)]
            if not step.rule.is_node_step:
                parts = [(call.function.__name__, call.function, call.log) for call in _callbacks(step.log)]

            for name, function, log in parts:
                for use, variable, position, calls in self._walk(log, ()):
                    functions = (function, *(call.function for call in calls))
                    yield ForeignAccess(name, use, variable, functions, (*(call.position for call in calls), position))

    def _walk(self, log: AccessLog, calls: tuple[Call, ...]) -> Iterator[_Site]:
        for entry in log:
            if isinstance(entry, Mention):
                self._mentions[entry.variable] = entry.node, calls
            elif isinstance(entry, Access):
                if site := self._judge(entry, calls):
                    yield site
            elif entry.function is FailureDetector.suspects:
                yield Use.SUSPECT, "", entry.position, calls
            elif entry.log and (key := (id(entry.log), entry.position)) not in self._visited:
                self._visited.add(key)  # memoized calls share their log
                yield from self._walk(entry.log, (*calls, entry))

    def _judge(self, access: Access, calls: tuple[Call, ...]) -> _Site | None:
        variables = self._variables
        name = variables.names[access.place.rows[0][0]]
        if name not in variables.unknown:
            return None
        rows = _possible_rows(access, calls)
        if len(rows) < len(access.place.rows):
            self._visited.clear()  # the next caller may not fix the index
        cells = [cell for row in rows for cell in row]
        if access.is_send or name not in variables.of_links:
            cells = [cell for cell in cells if variables.owners.get(cell, self._node) != self._node]
        if not cells:
            return None

        if access.written_at is not None:
            if self._written.isdisjoint(cells) or name not in variables.influential:
                return None
            return Use.SEND if access.is_send else Use.WRITE, name, access.written_at, calls
        if name not in self._mentions or self._read.isdisjoint(cells):
            return None
        node, calls = self._mentions[name]
        return Use.READ if name in variables.new_values else Use.READ_INITIAL, name, node.position, calls

    @cached_property
    def _written(self) -> set[int]:
        return {cell for step in self._steps for cell, _ in _changes(step)}

    @cached_property
    def _read(self) -> frozenset[int]:
        roots = [part for step in self._steps for part in step.decisive]
        roots += [value for step in self._steps for cell, value in _changes(step) if self._matters(cell)]
        return cells_in(roots)

    def _matters(self, cell: int) -> bool:
        variables = self._variables
        name = variables.names[cell]
        if name in variables.networks:  # a link's new value also depends on whether the message arrives
            return False
        return variables.owners.get(cell) == self._node or name in variables.influential


def _callbacks(log: AccessLog) -> Iterator[Call]:
    for entry in log:
        if isinstance(entry, Call):
            yield from [entry] if getattr(entry.function, "__name__", "") in _CALLBACKS else _callbacks(entry.log)


def _possible_rows(access: Access, calls: Sequence[Call]) -> Sequence[tuple[int, ...]]:
    """An index that depends on the state may mean any entry, unless a condition on the way fixes it."""
    selector = access.place.selector
    rows = access.place.rows
    if selector is None:
        return rows

    conditions = [access.path, access.enabled, *(part for call in calls for part in (call.path, call.enabled))]
    for condition in conditions:  # grows during the loop
        if condition.op is Op.AND:
            conditions += condition.args
        elif condition.op is Op.EQ and selector in condition.args:
            for number in (side.data for side in condition.args if side.is_const):
                return rows[number : number + 1]
    return rows[max(selector.low, 0) : selector.high + 1]
