"""The canonical encoding of queues in machine words: equal queues have equal bits.

A *short* queue fits into one word: the elements from the head upward, then a marker bit. The word is never 0, its
highest set bit gives the length, and a pop is one shift. A *long* queue is a length plus words of whole elements, with
unused slots set to 0.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

from conclave.language.data.types import FifoLeaf

WORD = 64


@dataclass(frozen=True)
class QueueShape:
    """The encoding of a queue of at most ``capacity`` elements of ``bits`` >= 1 bits each."""

    bits: int
    capacity: int

    @classmethod
    def for_elements(cls, bits: int, capacity: int) -> QueueShape:
        """Return the shape, giving zero-width elements one bit."""
        return cls(max(bits, 1), capacity)

    @classmethod
    def of_leaf(cls, leaf: FifoLeaf) -> QueueShape:
        return cls.for_elements(leaf.bits, leaf.capacity)

    @property
    def is_short(self) -> bool:
        """Whether the elements and the marker fit into one word."""
        return self.bits * self.capacity < WORD

    @property
    def per_word(self) -> int:
        """The number of elements in a full word of a long queue."""
        return WORD // self.bits

    @cached_property
    def widths(self) -> tuple[int, ...]:
        """The bit width of each part: one word for a short queue; the length and the words for a long one."""
        if self.is_short:
            return (self.bits * self.capacity + 1,)
        full, rest = divmod(self.capacity, self.per_word)

        words = [self.per_word * self.bits] * full
        if rest:
            words.append(rest * self.bits)
        return (self.capacity.bit_length(), *words)

    def encode(self, elements: Sequence[int]) -> tuple[int, ...]:
        """Encode the elements, head first, as parts."""
        if self.is_short:
            return (self._pack(elements) | 1 << self.bits * len(elements),)
        step = self.per_word
        words = [self._pack(elements[start : start + step]) for start in range(0, self.capacity, step)]
        return (len(elements), *words)

    def decode(self, parts: Sequence[int]) -> tuple[int, ...]:
        mask = (1 << self.bits) - 1
        if self.is_short:
            length = (parts[0].bit_length() - 1) // self.bits
            return tuple(parts[0] >> self.bits * k & mask for k in range(length))
        step = self.per_word
        return tuple(parts[1 + k // step] >> k % step * self.bits & mask for k in range(parts[0]))

    def _pack(self, elements: Sequence[int]) -> int:
        return sum(element << self.bits * k for k, element in enumerate(elements))
