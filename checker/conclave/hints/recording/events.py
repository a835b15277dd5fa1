"""What a recording holds: the conditions that the author's code tests, the values that it reads, and its effects.

A ``Value`` knows the values that it is computed from, and a ``Branch`` or an ``Effect`` the branches that have led to
it. ``inputs_of`` follows these links back to the cells of the state.
"""

import ast
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from enum import Enum, auto
from typing import Any, NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.errors import Position
from conclave.base.work import FOLLOWED_VALUE, spend
from conclave.language.data.types import Plain
from conclave.language.model import State
from conclave.language.steps import Message
from conclave.language.timeouts.clock import RuleTimer
from conclave.semantics.frontend.source import node_position

type Access = Callable[[Any], Any]
"""Takes an element or a field from the view of a value."""


class Cell(NamedTuple):
    """A variable or a part of it. ``path`` has an index for each level of maps and records."""

    variable: str
    path: tuple[int, ...] = ()

    def overlaps(self, other: Cell) -> bool:
        """Return whether one cell is the other, or a part of it."""
        depth = min(len(self.path), len(other.path))
        return self.variable == other.variable and self.path[:depth] == other.path[:depth]


@dataclass(frozen=True)
class Site:
    """A piece of the author's code. ``text`` is one line, such as ``if a and b`` or ``self.x[i] = 0``."""

    file: str
    node: Any = field(repr=False)
    text: str = field(compare=False)

    @property
    def line(self) -> int:
        return int(self.node.lineno)

    @property
    def position(self) -> Position:
        return node_position(self.node, self.file)


class ValueKind(Enum):
    CELL = auto()
    MESSAGE = auto()
    """The message that the step receives, or a field of it."""
    ARGUMENT = auto()
    """Another argument of the step or property, or the variable of a comprehension."""
    PARAMETER = auto()
    LOCAL = auto()
    CALL = auto()
    CLOCK = auto()


@dataclass(frozen=True, eq=False)
class Value:
    """A value that the code has read. ``name`` is like ``state[0]``, ``message.term`` or ``is_leader(1)``.

    write: for a cell, the earlier write of the same step that it has read, if any.
    site: for a local variable, its assignment.
    sources: the values from which it was computed. For a cell, these are its keys.
    branches: the conditions that chose it, such as those within a helper.
    within: for a part of a cell that is no cell itself, as an element of a list, the accesses that lead to it.
    """

    kind: ValueKind
    name: str
    shown: str
    cell: Cell | None = None
    write: Write | None = field(default=None, repr=False)
    site: Site | None = None
    sources: tuple[Value, ...] = ()
    branches: tuple[Branch, ...] = ()
    within: tuple[Access, ...] = ()


class BranchKind(Enum):
    IF = auto()
    """Also a conditional expression, and the filter of a comprehension."""
    GUARD = auto()
    BOUND = auto()
    ASSERTION = auto()
    CASE = auto()
    LOOP = auto()
    RESULT = auto()
    """A truth value that is returned, assigned or passed on."""
    OPERAND = auto()


@dataclass(frozen=True, eq=False)
class Branch:
    """One evaluation of a condition.

    values: all that it has read.
    operands: of ``and`` and ``or``, the innermost operands that decide the result; otherwise empty.
    controls: the branches that have led here, outermost first.
    callers: the calls that have led here, outermost first.
    skipped: the code of its function that this result leaves out.
    locals: the contents of the local variables of its function, which tell the iterations of a loop apart.
    """

    kind: BranchKind
    site: Site
    result: bool
    values: tuple[Value, ...]
    operands: tuple[Branch, ...] = ()
    controls: tuple[Branch, ...] = field(default=(), repr=False)
    callers: tuple[Site, ...] = field(default=(), repr=False)
    skipped: tuple[ast.AST, ...] = field(default=(), repr=False)
    locals: Mapping[str, Any] = field(default_factory=dict, repr=False)

    @property
    def loops(self) -> list[Branch]:
        """The iterations that have led here, outermost first."""
        return [branch for branch in self.controls if branch.kind is BranchKind.LOOP]

    @property
    def deciding_values(self) -> tuple[Value, ...]:
        return tuple(value for operand in self.operands or [self] for value in operand.values)


@dataclass(eq=False)
class Effect:
    """``controls`` has the enclosing branches, the early returns not taken, and all guards of the step."""

    site: Site
    sources: tuple[Value, ...]
    controls: tuple[Branch, ...]
    callers: tuple[Site, ...]


@dataclass(eq=False)
class Write(Effect):
    cell: Cell
    before: Plain
    after: Plain


@dataclass(eq=False)
class Send(Effect):
    message: Message


@dataclass(eq=False)
class Restart(Effect):
    timer: RuleTimer


@dataclass(eq=False)
class Recording:
    """One execution of a step or a property. Its lists are in the order of execution.

    drops: the calls that have removed messages from a link.
    obstacle: what has stopped it: a false guard, a bound or a model error.
    state: the state after a step, before its timers are updated.
    result: what a property has returned.
    values: what the result, or the expression that has failed, was computed from.
    """

    branches: list[Branch] = field(default_factory=list)
    writes: list[Write] = field(default_factory=list)
    sends: list[Send] = field(default_factory=list)
    restarts: list[Restart] = field(default_factory=list)
    drops: list[Effect] = field(default_factory=list)
    obstacle: Exception | None = None
    state: State | None = None
    result: Any = None
    values: tuple[Value, ...] = ()

    @property
    def effects(self) -> list[Effect]:
        return [*self.writes, *self.sends, *self.restarts, *self.drops]

    @property
    def guards(self) -> list[Branch]:
        return [branch for branch in self.branches if branch.kind is BranchKind.GUARD]

    @property
    def false_guard(self) -> Branch | None:
        """The guard that disables the step. A step of a node that is down is disabled without one."""
        return next((guard for guard in self.guards if not guard.result), None)


def count_followed() -> None:
    """Charge for one value. A loop in a rule chains its values, and the walks along such chains add up."""
    spend(FOLLOWED_VALUE)
    check_deadlines()


def inputs_of(values: Iterable[Value]) -> Iterator[Value]:
    """Yield the values and all that they come from through locals and helpers, nearest first."""
    queue = list(dict.fromkeys(values))
    seen = set(queue)
    for value in queue:  # grows during the loop
        count_followed()
        yield value
        tested = (read for branch in value.branches for read in branch.deciding_values)
        for source in (*value.sources, *tested):
            if source not in seen:
                seen.add(source)
                queue.append(source)


def cells_read(values: Iterable[Value]) -> list[Cell]:
    """Return the cells of the state before a step from which the values come."""
    return list(dict.fromkeys(value.cell for value in inputs_of(values) if value.cell and value.write is None))
