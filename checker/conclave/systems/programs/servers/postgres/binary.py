"""The binary forms of values in the protocol."""

import struct
from datetime import date, datetime, timedelta
from decimal import Decimal
from typing import Any
from uuid import UUID

from conclave.systems.programs.servers.postgres.clock import INFINITY, Clock
from conclave.systems.programs.servers.postgres.errors import Unsupported
from conclave.systems.programs.servers.postgres.values import TEXTS, TIMESTAMPS

_PACKED = {"bool": "!?", "int2": "!h", "int4": "!i", "int8": "!q", "oid": "!I", "float4": "!f", "float8": "!d"}
_PREFIXES = dict.fromkeys((*TEXTS, "json", "void"), b"") | {"jsonb": b"\1"}
_ORIGIN = datetime(2000, 1, 1)
_DAY = 86_400 * 10**6
_NEGATIVE = 0x4000


def as_text(data: bytes, kind: str) -> str:
    """Return the text that a client could have sent instead."""
    if kind in _PACKED:
        return str(struct.unpack(_PACKED[kind], data)[0]).lower()
    if kind in _PREFIXES and data.startswith(_PREFIXES[kind]):
        return data.removeprefix(_PREFIXES[kind]).decode()
    if kind in TIMESTAMPS:
        return str(_ORIGIN + timedelta(microseconds=struct.unpack("!q", data)[0]))
    if kind == "date":
        return str(_ORIGIN.date() + timedelta(*struct.unpack("!i", data)))
    if kind == "interval":
        microseconds, days, months = struct.unpack("!qii", data)
        seconds = f"{Decimal(days * _DAY + microseconds) / 10**6:f} seconds"
        return f"{months} months {seconds}" if months else seconds
    if kind == "uuid":
        return str(UUID(bytes=data))
    if kind == "bytea":
        return rf"\x{data.hex()}"
    if kind == "numeric":
        count, weight, sign, _ = struct.unpack("!hhHh", data[:8])
        digits = "".join(f"{group:04}" for group in struct.unpack(f"!{count}h", data[8:]))
        if sign in (0, _NEGATIVE):
            return f"{'-' if sign else ''}0.{digits}e{4 * (weight + 1)}"
    raise Unsupported(f"this parameter of type {kind} in binary form")


def encoded(clock: Clock, value: Any, kind: str) -> bytes:
    if kind in _PACKED:
        return struct.pack(_PACKED[kind], value)
    if kind in _PREFIXES:
        return _PREFIXES[kind] + str(value).encode()
    if kind in TIMESTAMPS and abs(value) != INFINITY:
        return struct.pack("!q", clock.dated(value) - (_ORIGIN - datetime(1970, 1, 1)).days * _DAY)
    if kind == "date":
        return struct.pack("!i", (date.fromisoformat(value) - _ORIGIN.date()).days)
    if kind == "interval":
        return struct.pack("!qii", clock.exact(value), 0, 0)
    if kind == "uuid":
        return UUID(value).bytes
    if kind == "bytea":
        return bytes.fromhex(value[2:])
    raise Unsupported(f"this result of type {kind} in binary form")
