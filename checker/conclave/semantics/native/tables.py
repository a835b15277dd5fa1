"""Native access to live tables: an open-addressing hash table with lock-free reads, filled by Python on a miss.

Slots are written once. Python writes keys and the address of a resized array through ``publish``, a release store that
pairs with the readers' acquire loads, so the table is correct under weak memory models.
"""

import ctypes
from collections.abc import Callable

from conclave.language.tables import ROW_LOCK, Column
from conclave.semantics.native.assembly import FunctionBuilder

_MULTIPLIER = 0x1E3779B97F4A7C15
_SHIFT = 34
_OFFSET = 2
"""Added to keys, which start at -1, because 0 marks an empty slot."""

_Miss = ctypes.CFUNCTYPE(None, ctypes.c_int64, ctypes.c_void_p)
_Publish = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_int64)

_PROBE = f"""define internal void @publish(ptr %place, i64 %value) nounwind {{
  store atomic i64 %value, ptr %place release, align 8
  ret void
}}
define internal fastcc i64 @look_up(ptr %current, ptr %python, i64 %key) nounwind {{
  br label %begin
begin:
  %array = load atomic ptr, ptr %current acquire, align 8
  %mask = load i64, ptr %array, align 8
  %slots = getelementptr i64, ptr %array, i64 2
  %marked = add i64 %key, {_OFFSET}
  %spread = mul i64 %marked, {_MULTIPLIER}
  %hash = lshr i64 %spread, {_SHIFT}
  br label %probe
probe:
  %raw = phi i64 [ %hash, %begin ], [ %next, %other ]
  %at = and i64 %raw, %mask
  %slot = getelementptr i64, ptr %slots, i64 %at
  %found = load atomic i64, ptr %slot acquire, align 8
  %same = icmp eq i64 %found, %marked
  br i1 %same, label %hit, label %other
hit:
  %beside = getelementptr i64, ptr %slot, i64 1
  %word = load i64, ptr %beside, align 8
  ret i64 %word
other:
  %next = add i64 %at, 2
  %empty = icmp eq i64 %found, 0
  br i1 %empty, label %miss, label %probe
miss:
  call void %python(i64 %key, ptr @publish)
  br label %begin
}}
"""


class HashedColumn:
    """A cache of the column entries that native code has requested. Each array is a mask followed by (key, word)
    pairs.
    """

    def __init__(self, column: Column) -> None:
        self._column = column
        self._words: dict[int, int] = {}
        self._arrays = [_empty(1 << 12)]  # A thread may still be reading an old array.
        self.current = ctypes.c_int64(ctypes.addressof(self._arrays[0]))
        self.callback = _Miss(self.miss)

    def miss(self, key: int, address: int) -> None:
        """Insert a key's entry. ``address`` points to ``publish``. Native code retries afterward, even after Ctrl-C."""
        with ROW_LOCK:
            publish = _Publish(address)
            array = self._arrays[-1]
            self._words[key] = self._column.word(key)
            self._put(array, key, publish)

            if 16 * len(self._words) > len(array):
                array = _empty(4 * (len(array) - 2))
                for cached_key in self._words:
                    self._put(array, cached_key, publish)
                self._arrays.append(array)
            publish(ctypes.addressof(self.current), ctypes.addressof(array))

    def _put(self, array: ctypes.Array[ctypes.c_int64], key: int, publish: Callable[[int, int], None]) -> None:
        index = (key + _OFFSET) * _MULTIPLIER % 2**64 >> _SHIFT & array[0]
        while array[index + 2]:
            if array[index + 2] == key + _OFFSET:  # Another thread missed the same key.
                return
            index = index + 2 & array[0]

        # The word first: a reader that sees the key must find its word.
        array[index + 3] = self._words[key]
        publish(ctypes.addressof(array) + 8 * (index + 2), key + _OFFSET)


def _empty(size: int) -> ctypes.Array[ctypes.c_int64]:
    return (ctypes.c_int64 * (size + 2))(size - 2)


def emit_table_entry(function: FunctionBuilder, column: Column, key: str) -> str:
    """Emit a lookup in a column. The code embeds addresses that are valid in this process while the column lives."""
    with ROW_LOCK:
        hashed = column.native = column.native or HashedColumn(column)

    function.module.define(_PROBE)
    addresses = ctypes.addressof(hashed.current), ctypes.cast(hashed.callback, ctypes.c_void_p).value
    pointers = ", ".join(f"ptr inttoptr (i64 {address} to ptr)" for address in addresses)
    return function.emit(f"call fastcc i64 @look_up({pointers}, i64 {key})")
