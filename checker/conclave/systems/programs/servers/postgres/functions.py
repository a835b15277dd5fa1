"""The functions of SQL that only compute, and that SQLite lacks or defines otherwise. No argument is NULL."""

import hashlib
import math
import re
import struct
from collections.abc import Callable
from decimal import Decimal
from operator import add, mul, sub, truediv
from typing import Any

from conclave.systems.programs.servers.postgres.errors import SqlError, Unsupported
from conclave.systems.programs.servers.postgres.values import as_numeric, fitted, scaled, signed


def _hash(text: str, seed: int) -> int:
    """Return ``hashtextextended``, which turns names into keys of locks: Bob Jenkins's lookup3, little-endian."""
    data = text.encode()
    state = [0x9E3779B9 + len(data) + 3923095] * 3

    def rotated(k: int, bits: int) -> int:
        word = state[k % 3] % 2**32
        return word << bits | word >> (32 - bits)

    def absorb(block: bytes) -> None:
        state[:] = map(sum, zip(state, struct.unpack("<3I", block), strict=True))

    if seed:
        data = struct.pack("<3I", (seed >> 32) % 2**32, seed % 2**32, 0) + data
    while len(data) >= 12:
        absorb(data[:12])
        data = data[12:]
        for k, bits in enumerate((4, 6, 8, 16, 19, 4)):
            state[k % 3] = (state[k % 3] - state[(k + 2) % 3]) ^ rotated(k + 2, bits)
            state[(k + 2) % 3] += state[(k + 1) % 3]

    absorb(data[:8].ljust(9, b"\0") + data[8:].ljust(3, b"\0"))
    for k, bits in enumerate((14, 11, 25, 16, 4, 14, 24), 2):
        state[k % 3] = (state[k % 3] ^ state[(k + 2) % 3]) - rotated(k + 2, bits)
    return signed(state[1] << 32 | state[2] % 2**32, 64)


def _divisor(dividend: float, number: float) -> float:
    """The dividend is an argument because NULL may be divided by zero."""
    if number == 0:
        raise SqlError("22012", "division by zero")
    return number


def _decimal(operator: str, a: float, b: float) -> float:
    """Compute with the decimal digits of two numerics, so that 0.1 + 0.2 is 0.3."""
    operation = {"+": add, "-": sub, "*": mul, "/": truediv}[operator]
    return as_numeric(operation(Decimal(repr(a)), Decimal(repr(b))))


def _bitwise(operator: str, a: int, b: int, bits: int) -> int:
    places = b % max(bits, 32)
    return signed({"&": a & b, "|": a | b, "#": a ^ b, "<<": a << places, ">>": a >> places}[operator], bits)


def _substring(text: str, start: int, count: int) -> str:
    if count < 0:
        raise SqlError("22011", "negative substring length not allowed")
    return text[max(start - 1, 0) : max(start - 1 + count, 0)]


def _is_like(text: str, pattern: str) -> bool:
    parts = re.findall(r"\\?.", pattern, re.DOTALL)
    if "\\" in parts:
        raise Unsupported("a pattern of LIKE that ends with a backslash")
    expression = "".join({"%": ".*", "_": "."}.get(part, re.escape(part[-1])) for part in parts)
    return bool(re.fullmatch(expression, text, re.DOTALL))


def _to_regtype(name: str) -> None:
    """Drivers ask for the types of extensions as they connect. No extension is installed."""
    if name.strip('"') not in ("hstore", "citext"):
        raise Unsupported(f"to_regtype('{name}')")


FUNCTIONS: dict[str, Callable[..., Any]] = {
    "bitwise": _bitwise,
    "ceil": math.ceil,
    "decimal": _decimal,
    "divisor": _divisor,
    "fitted": lambda value, kind, *modifiers: fitted(value, kind, modifiers, is_cast=True),
    "floor": math.floor,
    "hashtext": lambda text: signed(_hash(text, 0), 32),
    "hashtextextended": _hash,
    "is_like": _is_like,
    "md5": lambda text: hashlib.md5(text.encode(), usedforsecurity=False).hexdigest(),
    "prefix": lambda text, count: text[:count],
    "scaled": scaled,
    "substring": _substring,
    "to_regtype": _to_regtype,
}
