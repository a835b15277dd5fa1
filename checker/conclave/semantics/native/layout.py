"""The bit-packed representation of states: the word and bits in which each cell is stored."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from conclave.language.data.types import FifoLeaf
from conclave.semantics.native.queues import WORD, QueueShape
from conclave.semantics.native.word_packing import CellPart, pack_into_words
from conclave.semantics.transitions.system import Cell, CellState, TransitionSystem

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray


@dataclass(frozen=True)
class BitField:
    """``width`` bits of a word, starting at bit ``shift``. ``is_top`` means that all higher bits are unused."""

    word: int
    shift: int
    width: int
    is_top: bool = False

    @property
    def mask(self) -> int:
        return (1 << self.width) - 1

    @property
    def shifted_mask(self) -> int:
        return self.mask << self.shift


@dataclass(frozen=True)
class CellPlace:
    """The location of a cell. A scalar is stored as ``value - low`` in one field, a queue in one field per part."""

    fields: tuple[BitField, ...]
    low: int = 0
    shape: QueueShape | None = None

    def encode(self, value: Any) -> tuple[int, ...]:
        if self.shape is not None:
            return self.shape.encode(value)
        return (int(value) - self.low,)

    def decode(self, parts: Sequence[int]) -> Any:
        if self.shape is not None:
            return self.shape.decode(parts)
        return parts[0] + self.low


class StateLayout:
    """The packing of a system's states. Constant cells take no space, and no field straddles a word boundary.

    places: the location of each non-constant cell, by cell number.
    words: the number of words per state, at least 1.
    used: the mask of the bits in use, for each word.
    """

    def __init__(self, system: TransitionSystem) -> None:
        self.system = system
        parts = [(cell, field_widths(cell)) for cell in (system.cells[number] for number in system.variable_cells)]
        items = [CellPart(cell.number, k, width) for cell, widths in parts for k, width in enumerate(widths) if width]
        words = pack_into_words(items, [list(instance.updates) for instance in system.instances])
        self.words = max(1, len(words))

        fields: dict[tuple[int, int], BitField] = {}
        for number, word in enumerate(words):
            shift = 0
            for item in word:
                fields[item.cell, item.part] = BitField(number, shift, item.width, is_top=item is word[-1])
                shift += item.width
        self.used = [(1 << sum(item.width for item in word)) - 1 for word in words] or [0]

        # A part without bits is in no word, but its cell still needs a place.
        empty_field = BitField(0, 0, 0)
        self.places: dict[int, CellPlace] = {}
        for cell, widths in parts:
            cell_fields = tuple(fields.get((cell.number, k), empty_field) for k in range(len(widths)))
            if isinstance(cell.leaf, FifoLeaf):
                self.places[cell.number] = CellPlace(cell_fields, shape=QueueShape.of_leaf(cell.leaf))
            else:
                self.places[cell.number] = CellPlace(cell_fields, cell.leaf.low)

    @property
    def bits(self) -> int:
        """The number of bits in use per state."""
        return sum(used.bit_length() for used in self.used)

    def masks(self, cells: Iterable[int]) -> list[int]:
        """Return, for each word, the mask of the bits that store the given cells."""
        masks = [0] * self.words
        for number in cells:
            for field in self.places[number].fields:
                masks[field.word] |= field.shifted_mask
        return masks

    def pack(self, cells: CellState) -> NDArray[np.uint64]:
        import numpy as np

        words = [0] * self.words
        for number, place in self.places.items():
            for field, part in zip(place.fields, place.encode(cells[number]), strict=True):
                words[field.word] |= part << field.shift
        return np.array(words, np.uint64)

    def unpack(self, words: NDArray[np.uint64]) -> CellState:
        """Return the values of all cells of a packed state, including constants."""
        values = [int(word) for word in words]

        cells: list[Any] = [None] * len(self.system.cells)
        for number, value in self.system.constants.items():
            cells[number] = value
        for number, place in self.places.items():
            cells[number] = place.decode([values[field.word] >> field.shift & field.mask for field in place.fields])
        return tuple(cells)


def field_widths(cell: Cell) -> tuple[int, ...]:
    """Return the width of each part of a cell, which is 0 for a scalar with a single value."""
    if isinstance(cell.leaf, FifoLeaf):
        return QueueShape.of_leaf(cell.leaf).widths
    assert cell.leaf.bits <= WORD
    return (cell.leaf.bits,)
