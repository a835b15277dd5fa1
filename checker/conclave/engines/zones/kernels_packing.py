"""Packed DBMs, in which the forward search stores its zones without any loss.

A DBM has few distinct entries: about 10 of 90 in a heartbeat protocol, and 3 of 300 in Raft with five nodes. So it is
stored as a *palette* of these, and each entry as a *code*: its place in the palette, in as few bits as possible.
Unlike minimal constraints, this form needs no shortest paths. Unlike shared matrices, it needs no common table.

A packed DBM is an array of 32-bit integers: a header, the palette, and the codes.
"""

from __future__ import annotations

from conclave.engines.zones.kernels_matrix import MAX_CLOCKS
from conclave.semantics.native.kernels.kernel_language import LANES, Ints, Word, export, inline, kernel
from conclave.semantics.native.kernels.kernel_machine import load_lanes, load_unaligned, look_up_eight

_WIDTH_BITS = 4
"""The lowest bits of the header are the width of a code, and the others the length of the palette."""
OVERRUN = 7
"""Entries are unpacked eight at a time."""
_HINT_BITS = 8
PALETTE_BYTES = 4 * ((1 << _HINT_BITS) + MAX_CLOCKS**2)
"""Of the scratch space for a palette. It begins with the *hints*: by the hash of an entry, its likely code."""


@inline
def code_width(values: int) -> int:
    """Return the bits of a code, for a palette of so many values."""
    width = 1
    while 1 << width < values:
        width += 1
    return width


@inline
def packed_bytes(size: int, values: int) -> int:
    """Return the bytes of a packed DBM with so many clocks and distinct entries."""
    return 4 * (1 + values + (size * size * code_width(values) + 31 >> 5))


@kernel
def encode_entries(dbm: Ints, size: int, scratch: Ints) -> int:
    """Replace each entry of a DBM by its code, write the palette to ``scratch``, and return its length."""
    palette = Ints(int(scratch) + (4 << _HINT_BITS))
    values = 0
    for k in range(size * size):
        entry = dbm[k]
        hint = int(Word(entry) * Word(0x9E3779B97F4A7C15) >> Word(64 - _HINT_BITS))
        code = scratch[hint]
        if code >= values or palette[code] != entry:
            palette[values] = entry
            code = 0
            while palette[code] != entry:
                code += 1
            values = max(values, code + 1)
            scratch[hint] = code
        dbm[k] = code
    return values


@kernel
def write_packed(codes: Ints, size: int, scratch: Ints, values: int, packed: Ints) -> None:
    """Write the results of ``encode_entries`` as a packed DBM."""
    width = code_width(values)
    packed[0] = values << _WIDTH_BITS | width
    for k in range(values):
        packed[1 + k] = scratch[(1 << _HINT_BITS) + k]

    end = 1 + values
    pending = 0
    bits = 0
    for k in range(size * size):
        pending |= codes[k] << bits
        bits += width
        if bits >= 32:
            packed[end] = pending
            end += 1
            pending >>= 32
            bits -= 32
    if bits > 0:
        packed[end] = pending


@export
def unpack_dbm(packed: Ints, size: int, dbm: Ints) -> int:
    """Write all entries of a packed DBM to ``dbm``, and return their number.

    Requires: ``dbm`` has room for ``OVERRUN`` more entries, and 64 bytes beyond the packed DBM are readable.
    """
    width = packed[0] & (1 << _WIDTH_BITS) - 1
    values = packed[0] >> _WIDTH_BITS
    codes = int(packed) + 4 * (1 + values)
    if values <= LANES:
        palette = load_lanes(int(packed) + 4, LANES)
        for first in range(0, size * size, 8):
            look_up_eight(int(dbm) + 4 * first, palette, int(load_unaligned(codes)), width)
            codes += width
    else:
        for k in range(size * size):
            bit = k * width
            code = int(load_unaligned(codes + (bit >> 3))) >> (bit & 7) & (1 << width) - 1
            dbm[k] = packed[1 + code]
    return size * size
