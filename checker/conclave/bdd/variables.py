"""The scalar variables of an encoding, and what each means in a state of the model."""

from __future__ import annotations

from dataclasses import dataclass
from enum import Enum

from conclave.compiler.expr import Expr, Kind, Terms, cells_in
from conclave.compiler.system import TransitionSystem
from conclave.language.types import FifoLeaf


class Unsupported(Exception):
    """An encoding cannot express the model, or a property; the message says what."""


class Role(Enum):
    """What a variable says."""

    SCALAR = "scalar"
    USED = "used"  # whether a slot of a queue holds an element
    ITEM = "item"  # the element in a slot, or 0
    HAS = "has"  # whether a message is on a link
    # Inputs stand for what a set does not tell of its link. They are no part of a state.
    STAYS = "stays"  # whether the head of a link is on it once more
    AT_LEAST = "at least"  # whether a link holds so many messages
    LENGTH = "length"
    PEEK = "peek"  # the message at some place


@dataclass(frozen=True, eq=False)
class Variable:
    """A scalar that belongs to a cell of the model.

    index: the slot, the packed message, or the number of messages. about: for an input, the expression of the model
    that it describes.
    """

    name: str
    expr: Expr
    role: Role
    cell: int
    index: int = 0
    about: Expr | None = None

    @property
    def width(self) -> int:
        """Bits of its distance from its lowest value."""
        return (self.expr.high - self.expr.low).bit_length()

    @property
    def is_input(self) -> bool:
        """Whether it is no part of a state."""
        return self.about is not None


class Variables:
    """Makes each variable once. Their expressions are cells, numbered in the order in which they were asked for."""

    def __init__(self, system: TransitionSystem, terms: Terms) -> None:
        self._system, self._terms = system, terms
        self._numbered: list[Variable] = []
        self._known: dict[tuple[Role, int, int, Expr | None], Variable] = {}

    def __getitem__(self, number: int) -> Variable:
        return self._numbered[number]

    def of(self, role: Role, cell: int, index: int = 0, about: Expr | None = None) -> Variable:
        """The variable with this meaning."""
        key = (role, cell, index, about)
        if key not in self._known:
            number, name = len(self._numbered), self._system.cells[cell].name
            if role is not Role.SCALAR:
                name += f".{role.value}[{index if about is None else number}]"
            expr = self._terms.cell(number, *self._bounds(role, cell))
            self._known[key] = Variable(name, expr, role, cell, index, about)
            self._numbered.append(self._known[key])
        return self._known[key]

    def _bounds(self, role: Role, number: int) -> tuple[int, int, Kind]:
        cell = self._system.cells[number]
        if not isinstance(cell.leaf, FifoLeaf):
            return cell.leaf.low, cell.leaf.high, cell.kind
        if role is Role.LENGTH:
            return 0, cell.leaf.capacity, Kind.INT
        return (0, (1 << cell.leaf.bits) - 1, Kind.INT) if role in (Role.ITEM, Role.PEEK) else (0, 1, Kind.BOOL)

    def read_by(self, roots: list[Expr]) -> list[Variable]:
        """The variables in expressions, in the order of their numbers."""
        return [self._numbered[number] for number in sorted(cells_in(roots))]
