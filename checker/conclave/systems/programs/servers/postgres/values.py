"""The types of SQL, their text forms, and the casts between them. Values are what SQLite holds: numbers and strings.

A value does not know its type, so each function takes that as a name from ``OIDS``, the *kind*. Booleans are 0 and 1,
timestamps and intervals are microseconds (``clock.py``), and the other types that are no numbers are their text.
``from_text`` and ``to_text`` read and write a value, and ``convert`` casts it. Input that PostgreSQL rejects raises
``SqlError``; a spelling that it may accept, but the model does not know, raises ``Unsupported``.
"""

import json
import math
import re
import struct
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from decimal import ROUND_HALF_UP, Decimal
from ipaddress import ip_address
from typing import Any
from uuid import UUID

from conclave.systems.programs.servers.postgres.clock import INFINITY, Clock
from conclave.systems.programs.servers.postgres.errors import SqlError, Unsupported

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
    "bytea": 17,
    "name": 19,
    "oid": 26,
    "json": 114,
    "float4": 700,
    "inet": 869,
    "text[]": 1009,
    "bpchar": 1042,
    "date": 1082,
    "bit": 1560,
    "regtype": 2206,
    "jsonb": 3802,
}
KINDS = {0: "unknown", 705: "unknown"} | {oid: kind for kind, oid in OIDS.items()}
INCOMPARABLE = ("json", "jsonb", "inet", "text[]", "regtype", "void")
"""The model only stores and returns values of these types."""
INTEGERS = {"int2": 16, "int4": 32, "int8": 64}
NUMBERS = (*INTEGERS, "numeric", "float4", "float8")
_EXPONENT_FROM = {"float4": 1e6, "float8": 1e15}
TIMESTAMPS = ("timestamp", "timestamptz")
TEXTS = ("bpchar", "varchar", "name", "text")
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
_TRUTHS = {
    **dict.fromkeys(("t", "tr", "tru", "true", "y", "ye", "yes", "on", "1"), 1),
    **dict.fromkeys(("f", "fa", "fal", "fals", "false", "n", "no", "of", "off", "0"), 0),
}


def group_of(kind: str) -> tuple[str, ...]:
    return next((group for group in (NUMBERS, TIMESTAMPS, TEXTS) if kind in group), (kind,))


def convert(clock: Clock, value: Any, source: str, target: str) -> Any:
    if value is None:
        return None
    if target == "regtype" or source == "inet":
        raise Unsupported(f"a cast from {source} to {target}")
    if source in (*TEXTS, "unknown", "json", "jsonb", "date"):
        value = from_text(value.rstrip(" ") if source == "bpchar" else value, target)
        if target in TIMESTAMPS:
            return clock.dated(value)
    elif target in TEXTS:
        return ("false", "true")[value] if source == "bool" else to_text(clock, value, source)
    elif target == "date":
        return to_text(clock, value, source).partition(" ")[0]
    elif target == "bool":
        return int(value != 0)
    elif source == "bit":
        if len(value) > INTEGERS[target]:
            raise SqlError("22003", "integer out of range")
        return signed(int(value, 2), INTEGERS[target])
    elif source == "oid":
        return signed(value, INTEGERS[target])

    if target == "oid":
        if not (0 if source == "int8" else -(2**31)) <= value < 2**32:
            raise SqlError("22003", "OID out of range")
        return value % 2**32
    if target == "float4":
        return _single(value)
    if target in INTEGERS:
        # The halves of a numeric round away from zero, and those of a float to the even number.
        if source == "numeric" and type(value) is float:
            value = math.copysign(math.floor(abs(value) + 0.5), value)
        value = round(value)
        if not -(2 ** (INTEGERS[target] - 1)) <= value < 2 ** (INTEGERS[target] - 1):
            raise SqlError("22003", "integer out of range")
    elif target == "numeric" and type(value) is int:
        return as_numeric(Decimal(value))
    elif target in NUMBERS:
        return float(value)
    return value


def as_numeric(number: Decimal) -> float:
    """Return the nearest double, or an integer if that has more of the digits and SQLite can hold it."""
    is_long = 2**53 < abs(number) < 2**63 and number == int(number)
    return int(number) if is_long else float(number)


def scaled(number: float, scale: int) -> str:
    return f"{Decimal(repr(number or 0)):.{scale}f}"  # a numeric has no negative zero


def signed(number: int, bits: int) -> int:
    half = 1 << bits - 1
    return (number + half) % (2 * half) - half


def _single(number: float) -> float:
    return float(struct.unpack("!f", struct.pack("!f", number))[0])


def fitted(value: Any, kind: str, modifiers: tuple[int, ...], is_cast: bool = False) -> Any:
    """Return a value with the length or precision of its type. Only a cast cuts off text."""
    if value is None or not modifiers or kind in TIMESTAMPS:
        return value
    size, scale, *_ = *modifiers, 0
    if kind == "numeric":
        whole = Decimal(repr(value)).scaleb(scale).to_integral_value(ROUND_HALF_UP)
        if abs(whole) >= 10**size:
            raise SqlError("22003", "numeric field overflow")
        return as_numeric(whole.scaleb(-scale))
    if value[size:].strip(" ") and not is_cast:
        raise SqlError("22001", f"value too long for type character{' varying' * (kind == 'varchar')}({size})")
    return value[:size] if kind == "varchar" else value[:size].ljust(size, "0" if kind == "bit" else " ")


def from_text(text: str, kind: str) -> Any:
    word = text.strip().lower()
    if kind in TEXTS:
        return text
    if kind == "interval":
        return _parse_interval(text[2:].lower() if re.fullmatch(r"PT(\d+[HMS])+", text) else word)
    if kind in TIMESTAMPS:
        return _parse_timestamp(word, kind)
    if kind not in (*NUMBERS, "oid", "bool", "uuid", "json", "jsonb"):
        return _canonical(text, kind)

    with suppress(ValueError, KeyError):
        if kind == "bool":
            return _TRUTHS[word]
        if kind in ("json", "jsonb"):
            document = json.loads(text, parse_float=Decimal, parse_constant=int)  # int rejects NaN and Infinity
            return text if kind == "json" else _jsonb(document)
        if kind == "uuid":
            if re.fullmatch(r"(\{)?([\da-f]{4}-?){7}[\da-f]{4}(?(1)\})", text.lower()):
                return str(UUID(word))
        elif word.isascii() and "_" not in word:
            return int(word) if kind in (*INTEGERS, "oid") else _fraction(word, kind)
    raise SqlError("22P02", f'invalid input syntax for type {kind}: "{text}"')


def _fraction(text: str, kind: str) -> float:
    number = float(text)
    if kind == "numeric" and math.isfinite(number):
        number = as_numeric(Decimal(text))
    if not math.isfinite(number) or (kind == "numeric" and Decimal(repr(number)) != Decimal(text)):
        raise Unsupported(f"the number {text}")
    return number


def _canonical(text: str, kind: str) -> str:
    """Return a value as PostgreSQL writes it. The model reads only the usual spellings of these types."""
    with suppress(ValueError):
        if kind == "bytea" and text.startswith(r"\x"):
            return rf"\x{bytes.fromhex(text[2:]).hex()}"
        if kind == "bytea" and "\\" not in text:
            return rf"\x{text.encode().hex()}"
        if kind == "date" and re.match(r"\d{4}-\d\d-\d\d", text):
            return str(datetime.fromisoformat(text).date())
        if kind == "inet":
            return str(ip_address(text))
        if kind == "bit" and text.startswith("x"):
            return "".join(f"{int(digit, 16):04b}" for digit in text[1:])
        if kind == "text[]" and re.fullmatch(r"\{([\w.:-]+(,[\w.:-]+)*)?\}", text):
            return text
    raise Unsupported(f"the {kind} '{text}'")


def _jsonb(value: Any) -> str:
    if isinstance(value, dict):
        keys = sorted(value, key=lambda key: (len(key.encode()), key))
        return "{" + ", ".join(f"{_jsonb(key)}: {_jsonb(value[key])}" for key in keys) + "}"
    if isinstance(value, list):
        return f"[{', '.join(map(_jsonb, value))}]"
    if isinstance(value, str) and "\0" in value:
        raise SqlError("22P05", "unsupported Unicode escape sequence")
    return f"{value:f}" if isinstance(value, Decimal) else json.dumps(value, ensure_ascii=False)


def _parse_interval(text: str) -> int:
    if time := re.fullmatch(r"(.* )?([+-]?)(\d+):([0-5]\d)(?::([0-5]\d(?:\.\d+)?))?", text):
        days, sign, hours, minutes, seconds = time.groups("")
        text = f"{days}{sign}{hours} h {sign}{minutes} min {sign}{seconds or 0} s"
    quantities = re.findall(_QUANTITY, text)
    parts = [float(n) * size for n, unit in quantities for names, size in _UNITS.items() if re.fullmatch(names, unit)]
    units = {names for _, unit in quantities for names in _UNITS if re.fullmatch(names, unit)}
    is_clear = len(units) == len(quantities) and all(unit for _, unit in quantities[:-1])
    if not parts or not is_clear or re.sub(_QUANTITY, "", text) or abs(sum(parts)) > 1e17:
        raise Unsupported(f"the interval '{text}'")
    return round(sum(parts))


def _parse_timestamp(text: str, kind: str) -> int:
    if text in _SPECIAL_DATES:
        return _SPECIAL_DATES[text]
    if re.search(r"w|,|^[\d-]+[t ]\d\d($|[z+-])", text):  # weeks, commas and lone hours, which only Python reads
        raise Unsupported(f"the timestamp '{text}'")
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
    if kind == "float4":
        value = next(short for digits in range(9) if _single(short := float(f"{value:.{digits}e}")) == value)
    if kind in _EXPONENT_FROM and _EXPONENT_FROM[kind] <= abs(value) < math.inf:
        mantissa, exponent = f"{Decimal(repr(float(value))).normalize():e}".split("e")
        return f"{mantissa}e{int(exponent):+03}"
    if kind in ("float4", "float8") or (kind == "numeric" and type(value) is float):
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
