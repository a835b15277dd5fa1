"""The scalar variables of an encoding, and their meaning in a state of the model."""

from dataclasses import dataclass
from enum import Enum

from conclave.language.data.types import FifoLeaf
from conclave.semantics.transitions.expr import Expr, Sort, Terms, cells_in
from conclave.semantics.transitions.system import TransitionSystem


class Unsupported(Exception):
    """The encoding cannot express the model or a property. The message names the construct."""


class Role(Enum):
    """What a variable says about its cell."""

    SCALAR = "scalar"
    USED = "used"  # whether a slot of a queue holds an element
    ITEM = "item"  # the element in a slot, or 0
    HAS = "has"  # whether a message is on a link
    # Inputs resolve what the set abstraction leaves unknown about a link. They are not part of the state.
    STAYS = "stays"  # whether the link holds another copy of its head
    AT_LEAST = "at least"  # whether the link holds at least ``index`` messages
    LENGTH = "length"
    PEEK = "peek"  # the message at some position


@dataclass(frozen=True, eq=False)
class EncodedVariable:
    """A scalar variable that belongs to a cell of the model.

    ``index``: the slot, the packed message, or the number of messages.
    ``source``: for an input, the expression of the model that it describes.
    """

    name: str
    expr: Expr
    role: Role
    cell: int
    index: int = 0
    source: Expr | None = None

    @property
    def width(self) -> int:
        """The number of bits of its offset from its lowest value."""
        return (self.expr.high - self.expr.low).bit_length()

    @property
    def is_input(self) -> bool:
        return self.source is not None


class VariableTable:
    """Interns variables. Their expressions are cells, numbered in order of creation."""

    def __init__(self, system: TransitionSystem, terms: Terms) -> None:
        self._system = system
        self._terms = terms
        self._numbered: list[EncodedVariable] = []
        self._interned: dict[tuple[Role, int, int, Expr | None], EncodedVariable] = {}

    def __getitem__(self, number: int) -> EncodedVariable:
        return self._numbered[number]

    def intern(self, role: Role, cell: int, index: int = 0, source: Expr | None = None) -> EncodedVariable:
        """Return the variable with this meaning, creating it on first use."""
        key = (role, cell, index, source)
        if key not in self._interned:
            number = len(self._numbered)
            name = self._system.cells[cell].name
            if role is not Role.SCALAR:
                # Several inputs of one link may have the same index, so their numbers tell them apart.
                label = index if source is None else number
                name += f".{role.value}[{label}]"

            expr = self._terms.cell(number, *self._bounds(role, cell))
            self._interned[key] = EncodedVariable(name, expr, role, cell, index=index, source=source)
            self._numbered.append(self._interned[key])
        return self._interned[key]

    def _bounds(self, role: Role, number: int) -> tuple[int, int, Sort]:
        cell = self._system.cells[number]
        if not isinstance(cell.leaf, FifoLeaf):
            return cell.leaf.low, cell.leaf.high, cell.kind
        if role is Role.LENGTH:
            return 0, cell.leaf.capacity, Sort.INT
        if role in (Role.ITEM, Role.PEEK):
            return 0, (1 << cell.leaf.bits) - 1, Sort.INT
        return 0, 1, Sort.BOOL

    def read_by(self, roots: list[Expr]) -> list[EncodedVariable]:
        """Return the variables in ``roots``, ordered by number."""
        return [self._numbered[number] for number in sorted(cells_in(roots))]
