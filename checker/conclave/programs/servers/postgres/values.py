"""The types of SQL, their text forms, and the casts between them. Values are what SQLite holds: numbers and strings."""

import math
import re
import struct
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from typing import Any
from uuid import UUID

from conclave.programs.servers.postgres.clock import INFINITY, Clock
from conclave.programs.servers.postgres.errors import SqlError, Unsupported

OIDS = {
    "bool": 16,
    "int8": 20,
    "int2": 21,
    "int4": 23,
    "text": 25,
    "float8": 701,
    "varchar": 1043,
    "timestamp": 1114,
    "timestamptz": 1184,
    "interval": 1186,
    "numeric": 1700,
    "void": 2278,
    "uuid": 2950,
}
INTEGERS = {"int2": 16, "int4": 32, "int8": 64}
NUMBERS = (*INTEGERS, "numeric", "float8")
TIMESTAMPS = ("timestamp", "timestamptz")
TEXTS = ("varchar", "text")
"""In each of these groups, a type is converted to the later ones implicitly."""

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MICROSECOND = timedelta(microseconds=1)
_SPECIAL_DATES = {"epoch": 0, "infinity": INFINITY, "-infinity": -INFINITY}
_UNITS = {
    "us|usecs?|microseconds?": 1,
    "ms|msecs?|milliseconds?": 1000,
    "|s|secs?|seconds?": 10**6,
    "m|mins?|minutes?": 60 * 10**6,
    "h|hrs?|hours?": 3600 * 10**6,
    "d|days?": 86_400 * 10**6,
    "w|weeks?": 7 * 86_400 * 10**6,
}
_QUANTITY = r"\s*([+-]?(?:\d+\.?\d*|\.\d+))\s*([a-z]*)\s*"
_TRUTHS = dict.fromkeys(("t", "true", "y", "yes", "on", "1"), 1) | dict.fromkeys(
    ("f", "false", "n", "no", "off", "0"), 0
)


def group_of(kind: str) -> tuple[str, ...]:
    return next((group for group in (NUMBERS, TIMESTAMPS, TEXTS) if kind in group), (kind,))


def convert(clock: Clock, value: Any, source: str, target: str) -> Any:
    if value is None:
        return None
    if source in (*TEXTS, "unknown"):
        value = _parse(clock, value, target)
    elif target in TEXTS:
        return ("false", "true")[value] if source == "bool" else to_text(clock, value, source)

    if target in INTEGERS:
        if source == "numeric":  # its halves round away from zero, and those of a float to the even number
            value = math.copysign(math.floor(abs(value) + 0.5), value)
        value = round(value)
        if not -(2 ** (INTEGERS[target] - 1)) <= value < 2 ** (INTEGERS[target] - 1):
            raise SqlError("22003", "integer out of range")
    elif target in NUMBERS:
        return float(value)
    return value


def _parse(clock: Clock, text: str, kind: str) -> Any:
    word = text.strip().lower()
    if kind in TEXTS:
        return text
    if kind == "interval":
        return parse_interval(word)
    if kind in TIMESTAMPS:
        return clock.dated(_parse_timestamp(word, kind))

    with suppress(ValueError, KeyError):
        if kind == "bool":
            return _TRUTHS[word]
        if kind == "uuid":
            return str(UUID(word))
        if kind in INTEGERS:
            return int(word)
        if not math.isfinite(float(word)):
            raise Unsupported(f"the number {text}")
        return float(word)
    raise SqlError("22P02", f'invalid input syntax for type {kind}: "{text}"')


def parse_interval(text: str) -> int:
    if time := re.fullmatch(r"(\d+):(\d\d)(?::(\d\d(?:\.\d+)?))?", text):
        text = f"{time[1]} h {time[2]} min {time[3] or 0} s"
    quantities = re.findall(_QUANTITY, text)
    parts = [float(n) * size for n, unit in quantities for names, size in _UNITS.items() if re.fullmatch(names, unit)]
    if not parts or len(parts) != len(quantities) or re.sub(_QUANTITY, "", text) or abs(sum(parts)) > 1e17:
        raise Unsupported(f"the interval '{text}'")
    return round(sum(parts))


def _parse_timestamp(text: str, kind: str) -> int:
    if text in _SPECIAL_DATES:
        return _SPECIAL_DATES[text]
    try:
        date = datetime.fromisoformat(text.upper().replace(" UTC", "Z"))
    except ValueError:
        raise Unsupported(f"the timestamp '{text}'") from None
    if kind == "timestamp" or date.tzinfo is None:
        date = date.replace(tzinfo=UTC)
    return (date - _EPOCH) // _MICROSECOND


def to_text(clock: Clock, value: Any, kind: str) -> str:
    if kind == "bool":
        return "ft"[value]
    if kind in ("float8", "numeric"):
        return repr(float(value)).removesuffix(".0")
    if kind == "interval":
        return _interval_text(clock.exact(value))
    if kind not in TIMESTAMPS:
        return str(value)

    if abs(value) == INFINITY:
        return "infinity" if value > 0 else "-infinity"
    date = _EPOCH + clock.dated(value) * _MICROSECOND
    text = date.replace(tzinfo=None).isoformat(" ", "microseconds").rstrip("0").rstrip(".")
    return f"{text}+00" if kind == "timestamptz" else text


def _interval_text(value: int) -> str:
    sign = "-" if value < 0 else ""
    span = abs(value) * _MICROSECOND
    minutes, seconds = divmod(span.seconds, 60)
    time = f"{sign}{minutes // 60:02}:{minutes % 60:02}:{seconds:02}.{span.microseconds:06}".rstrip("0").rstrip(".")
    return f"{sign}{span.days} days {time}" if span.days else time


def hash_text(text: str) -> int:
    """Return ``hashtext``, with which programs turn names into keys of locks: Bob Jenkins's lookup3, little-endian."""
    data = text.encode()
    state = [0x9E3779B9 + len(data) + 3923095] * 3

    def rotated(k: int, bits: int) -> int:
        word = state[k % 3] % 2**32
        return word << bits | word >> (32 - bits)

    def add(block: bytes) -> None:
        state[:] = map(sum, zip(state, struct.unpack("<3I", block), strict=True))

    while len(data) >= 12:
        add(data[:12])
        data = data[12:]
        for k, bits in enumerate((4, 6, 8, 16, 19, 4)):
            state[k % 3] = (state[k % 3] - state[(k + 2) % 3]) ^ rotated(k + 2, bits)
            state[(k + 2) % 3] += state[(k + 1) % 3]

    add(data[:8].ljust(9, b"\0") + data[8:].ljust(3, b"\0"))
    for k, bits in enumerate((14, 11, 25, 16, 4, 14, 24), 2):
        state[k % 3] = (state[k % 3] ^ state[(k + 2) % 3]) - rotated(k + 2, bits)
    return (state[2] + 2**31) % 2**32 - 2**31
