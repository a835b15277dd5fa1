"""Emits LLVM IR for operations on queues in the encoding of ``queues.py``.

Pushing to a full queue or reading an unused slot gives an arbitrary result but never traps.
"""

from collections.abc import Sequence

from conclave.semantics.native.assembly import const_i64
from conclave.semantics.native.queues import WORD, QueueShape
from conclave.semantics.native.value_numbering import ValueNumbering

Parts = tuple[str, ...]


class QueueEmitter:
    """Emits operations on queues of one shape. Arguments and results are LLVM values."""

    def __init__(self, code: ValueNumbering, shape: QueueShape) -> None:
        self._module = code.module
        self._emit = code.emit
        self._shape = shape
        self._bits = shape.bits
        self._mask = const_i64((1 << shape.bits) - 1)

    def empty(self) -> Parts:
        return tuple(const_i64(part) for part in self._shape.encode(()))

    def length(self, queue: Parts) -> str:
        if not self._shape.is_short:
            return queue[0]
        marker = self._marker(queue[0])
        return marker if self._bits == 1 else self._emit(f"udiv i64 {marker}, {self._bits}")

    def length_is(self, queue: Parts, count: int) -> str:
        if not 0 <= count <= self._shape.capacity:
            return "false"
        if not self._shape.is_short:
            return self._emit(f"icmp eq i64 {queue[0]}, {count}")
        # Shifting out ``count`` elements leaves exactly the marker.
        high = self._shifted("lshr", queue[0], self._bits * count)
        return self._emit(f"icmp eq i64 {high}, 1")

    def is_shorter(self, queue: Parts, count: int) -> str:
        return self._compare("ult", queue, count, if_nonpositive="false", if_over_capacity="true")

    def has_at_least(self, queue: Parts, count: int) -> str:
        return self._compare("uge", queue, count, if_nonpositive="true", if_over_capacity="false")

    def _compare(self, relation: str, queue: Parts, count: int, if_nonpositive: str, if_over_capacity: str) -> str:
        if count <= 0:
            return if_nonpositive
        if count > self._shape.capacity:
            return if_over_capacity
        # The marker is the highest bit, so a longer queue is a larger number.
        bound = 1 << self._bits * count if self._shape.is_short else count
        return self._emit(f"icmp {relation} i64 {queue[0]}, {const_i64(bound)}")

    def push(self, queue: Parts, element: str) -> Parts:
        if self._shape.is_short:
            # Replace the marker by the element and a new marker: add (element + 2^bits - 1) << marker.
            delta = self._emit(f"add i64 {element}, {self._mask}")
            delta = self._emit(f"shl i64 {delta}, {self._marker(queue[0])}")
            return (self._emit(f"add i64 {queue[0]}, {delta}"),)

        length = queue[0]
        if element == "0":  # Unused slots already hold 0.
            return (self._emit(f"add i64 {length}, 1"), *queue[1:])

        # The word is known only at run time, so each word gets either the element or 0.
        word_index, shift = self._locate(length)
        placed = self._emit(f"shl i64 {element}, {shift}")
        parts = [self._emit(f"add i64 {length}, 1")]
        for k, part in enumerate(queue[1:]):
            is_target = self._emit(f"icmp eq i64 {word_index}, {k}")
            added = self._emit(f"select i1 {is_target}, i64 {placed}, i64 0")
            parts.append(self._emit(f"or i64 {part}, {added}"))
        return tuple(parts)

    def prepend(self, queue: Parts, element: str) -> Parts:
        if self._shape.is_short:
            return (self._shift_in(queue[0], element),)

        parts = [self._emit(f"add i64 {queue[0]}, 1")]
        carry = element
        for part, width in zip(queue[1:], self._shape.widths[1:], strict=True):
            moved = self._shift_in(part, carry)
            if width < WORD:
                moved = self._emit(f"and i64 {moved}, {const_i64((1 << width) - 1)}")
            parts.append(moved)
            carry = self._emit(f"lshr i64 {part}, {width - self._bits}")
        return tuple(parts)

    def pop(self, queue: Parts, is_nonempty: bool) -> Parts:
        """Remove the head; an empty queue stays empty. ``is_nonempty`` skips the test for that case."""
        if self._shape.is_short:
            rest = self._shift_out(queue[0])
            if is_nonempty:
                return (rest,)
            # An empty queue has just lost its marker, and gets it back.
            is_empty = self._emit(f"icmp eq i64 {rest}, 0")
            return (self._emit(f"select i1 {is_empty}, i64 1, i64 {rest}"),)

        has_head = self._emit(f"icmp ne i64 {queue[0]}, 0")
        decrement = self._emit(f"zext i1 {has_head} to i64")
        parts = [self._emit(f"sub i64 {queue[0]}, {decrement}")]
        for k, part in enumerate(queue[1:], 1):
            moved = self._shift_out(part)
            if k + 1 < len(queue):
                head = self._emit(f"and i64 {queue[k + 1]}, {self._mask}")
                head = self._shifted("shl", head, self._shape.widths[k] - self._bits)
                moved = self._emit(f"or i64 {moved}, {head}")
            parts.append(moved)
        return tuple(parts)

    def item(self, queue: Parts, index: int | str) -> str:
        """Read the element at ``index``, which is a Python integer or an LLVM value."""
        if isinstance(index, int):
            if not 0 <= index < self._shape.capacity:
                return "0"
            if self._shape.is_short:
                part = queue[0]
                offset = index
            else:
                word, offset = divmod(index, self._shape.per_word)
                part = queue[1 + word]
            return self._masked(self._shifted("lshr", part, offset * self._bits))

        if self._shape.is_short:
            shift = self._emit(f"mul i64 {index}, {self._bits}")
            shift = self._emit(f"and i64 {shift}, {WORD - 1}")
            return self._masked(self._emit(f"lshr i64 {queue[0]}, {shift}"))

        word_index, shift = self._locate(index)
        selected = queue[1]
        for k, part in enumerate(queue[2:], 1):
            is_target = self._emit(f"icmp eq i64 {word_index}, {k}")
            selected = self._emit(f"select i1 {is_target}, i64 {part}, i64 {selected}")
        return self._masked(self._emit(f"lshr i64 {selected}, {shift}"))

    def any_element(self, queue: Parts, indices: Sequence[int], field: tuple[int, int], value: str, equal: bool) -> str:
        """Test whether an element at one of ``indices`` has a ``field`` (shift, width) equal to, or unequal to,
        ``value``.

        The value must fit in the field.
        """
        if self._shape.is_short:
            # The lowest hit counts if it is below the marker. Without hits, lowest - 1 wraps to the maximum.
            hits = self._hits(queue[0], indices, field, value, equal)
            negated = self._emit(f"sub i64 0, {hits}")
            lowest = self._emit(f"and i64 {hits}, {negated}")
            below = self._emit(f"sub i64 {lowest}, 1")
            half = self._emit(f"lshr i64 {queue[0]}, 1")
            return self._emit(f"icmp ult i64 {below}, {half}")

        per_word = self._shape.per_word
        # Unused slots hold 0, so they need no masking if 0 cannot match.
        skip_masking = value.isdigit() and (value != "0") == equal
        all_hits = "0"

        for k, part in enumerate(queue[1:]):
            slots = [index - k * per_word for index in indices if index // per_word == k]
            if slots:
                hits = self._hits(part, slots, field, value, equal)
                if not skip_masking:
                    hits = self._emit(f"and i64 {hits}, {self._occupied_mask(queue[0], k)}")
                all_hits = self._emit(f"or i64 {all_hits}, {hits}")
        return self._emit(f"icmp ne i64 {all_hits}, 0")

    def _hits(self, part: str, slots: Sequence[int], field: tuple[int, int], value: str, equal: bool) -> str:
        """Compare the given slots of a word in parallel (SWAR), setting the top bit of each slot that matches."""
        shift, width = field
        ones = sum(1 << self._bits * slot for slot in slots)
        tops = ones << self._bits - 1

        if value.isdigit():
            pattern = const_i64((int(value) << shift) * ones)
        else:
            pattern = self._emit(f"mul i64 {value}, {const_i64(ones << shift)}")

        diff = part if pattern == "0" else self._emit(f"xor i64 {part}, {pattern}")
        diff = self._emit(f"and i64 {diff}, {const_i64((((1 << width) - 1) << shift) * ones)}")

        # Adding all ones to the lower bits carries into the top bit if any of them is set.
        low = const_i64(tops - ones)
        carried = self._emit(f"and i64 {diff}, {low}")
        carried = self._emit(f"add i64 {carried}, {low}")
        carried = self._emit(f"or i64 {carried}, {diff}")
        hits = self._emit(f"and i64 {carried}, {const_i64(tops)}")
        return self._emit(f"xor i64 {hits}, {const_i64(tops)}") if equal else hits

    def _occupied_mask(self, length: str, number: int) -> str:
        """Return the mask of the occupied slots in word ``number`` of a long queue."""
        first_index = number * self._shape.per_word
        width = self._shape.widths[1 + number]

        count = self._emit(f"sub i64 {length}, {first_index}")
        bits = self._emit(f"mul i64 {count}, {self._bits}")
        bits = self._emit(f"and i64 {bits}, {WORD - 1}")
        ones = self._emit(f"shl i64 1, {bits}")
        ones = self._emit(f"sub i64 {ones}, 1")

        # The shift wraps for a word that is full or empty, so these two cases are selected separately.
        is_full = self._emit(f"icmp uge i64 {length}, {first_index + width // self._bits}")
        ones = self._emit(f"select i1 {is_full}, i64 {const_i64((1 << width) - 1)}, i64 {ones}")
        is_empty = self._emit(f"icmp ule i64 {length}, {first_index}")
        return self._emit(f"select i1 {is_empty}, i64 0, i64 {ones}")

    def _marker(self, queue: str) -> str:
        """Return the bit position of a short queue's marker, its highest set bit."""
        if queue.isdigit():
            return str(int(queue).bit_length() - 1)
        self._module.declare("i64 @llvm.ctlz.i64(i64, i1)")
        zeros = self._emit(f"call i64 @llvm.ctlz.i64(i64 {queue}, i1 false)")
        position = self._emit(f"xor i64 {zeros}, {WORD - 1}")
        return self._emit(f"and i64 {position}, {WORD - 1}")

    def _locate(self, index: str) -> tuple[str, str]:
        """Return the word index and shift of an element of a long queue."""
        word_index = self._emit(f"udiv i64 {index}, {self._shape.per_word}")
        offset = self._emit(f"urem i64 {index}, {self._shape.per_word}")
        return word_index, self._emit(f"mul i64 {offset}, {self._bits}")

    def _shift_in(self, part: str, element: str) -> str:
        moved = self._shifted("shl", part, self._bits)
        return self._emit(f"or i64 {moved}, {element}")

    def _shift_out(self, part: str) -> str:
        return self._shifted("lshr", part, self._bits)

    def _shifted(self, operation: str, value: str, amount: int) -> str:
        return self._emit(f"{operation} i64 {value}, {amount}") if amount else value

    def _masked(self, value: str) -> str:
        return self._emit(f"and i64 {value}, {self._mask}")
