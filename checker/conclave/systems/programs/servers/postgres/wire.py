"""The framing of PostgreSQL's protocol, version 3, and its messages as a trace shows them."""

import re
import struct
from collections.abc import Sequence
from contextlib import suppress

from conclave.systems.programs.servers.postgres import binary
from conclave.systems.programs.servers.postgres.errors import Unsupported
from conclave.systems.programs.servers.postgres.values import KINDS

STARTUP = b""
"""The code of a client's first message, which has none."""
VERSION_3 = struct.pack("!i", 3 << 16)
CANCEL = struct.pack("!i", 80877102)
ASKS_FOR_ENCRYPTION = (struct.pack("!i", 80877103), struct.pack("!i", 80877104))


def message(code: bytes, body: bytes = b"") -> bytes:
    return code + struct.pack("!i", len(body) + 4) + body


def values(cells: Sequence[bytes | None]) -> bytes:
    fields = (struct.pack("!i", -1) if data is None else struct.pack("!i", len(data)) + data for data in cells)
    return struct.pack("!h", len(cells)) + b"".join(fields)


def formats(codes: tuple[int, ...], count: int) -> tuple[int, ...]:
    """Return 0 for each value that is text, and 1 for each that is binary."""
    if len(codes) not in (0, 1, count):
        raise ValueError("the number of formats is not that of the values")
    return codes if len(codes) == count else (codes or (0,)) * count


def split_messages(data: bytes) -> tuple[list[tuple[bytes, bytes]], bytes]:
    """Return the code and the body of each complete message, and the rest."""
    messages = []
    while len(data) >= 5:
        code = data[:1].strip(b"\0")  # a first message begins with its length
        end = len(code) + int.from_bytes(data[len(code) : len(code) + 4])
        if not len(code) + 4 <= end <= len(data):
            break
        messages.append((code, data[len(code) + 4 : end]))
        data = data[end:]
    return messages, data


class Reader:
    """Reads the fields of a message from left to right."""

    def __init__(self, body: bytes) -> None:
        self._rest = body

    def take(self, size: int) -> bytes:
        if size > len(self._rest):
            raise ValueError("the message is too short")
        head = self._rest[:size]
        self._rest = self._rest[size:]
        return head

    def string(self) -> bytes:
        return self.take(self._rest.index(b"\0") + 1)[:-1]

    def number(self, size: int) -> int:
        return int.from_bytes(self.take(size), signed=True)

    def numbers(self, size: int) -> tuple[int, ...]:
        return tuple(self.number(size) for _ in range(self.number(2)))

    def values(self) -> list[bytes | None]:
        sizes = (self.number(4) for _ in range(self.number(2)))
        return [None if size < 0 else self.take(size) for size in sizes]


def describe(data: bytes, is_request: bool) -> str | None:
    return Conversation().describe(data, is_request)


class Conversation:
    """Describes the messages of one connection. It remembers prepared statements, to show them with their arguments."""

    def __init__(self) -> None:
        self._statements: dict[bytes, str] = {}
        self._oids: dict[bytes, tuple[int, ...]] = {}
        self.only_prepares = False
        """Whether the last request runs no statement, but prepares, describes or closes one."""

    def describe(self, data: bytes, is_request: bool) -> str | None:
        """Return the statements, rows and errors in some bytes; None if they are not of this protocol."""
        messages, rest = split_messages(data)
        codes = [code for code, _ in messages]
        if rest or not messages or any(code not in b"QPBDECHSXRKZTtnsINA123" for code in codes):
            return None

        self.only_prepares = is_request and all(code in (b"P", b"D", b"C", b"H", b"S") for code in codes)
        describe_one = self._request if is_request else _reply
        with suppress(ValueError):
            parts = [describe_one(code, body) for code, body in messages]
            # An execution repeats the statement, and a row says more than the count of rows.
            redundant = None
            if b"B" in codes:
                redundant = b"P"
            elif b"D" in codes and not is_request:
                redundant = b"C"
            parts = [part for code, part in zip(codes, parts, strict=True) if code != redundant or not _is_plain(part)]
            return "; ".join(filter(None, parts)) or ("describe" if is_request else "ready")
        return None

    def _request(self, code: bytes, body: bytes) -> str:
        reader = Reader(body)
        if code == STARTUP and body.startswith(CANCEL):
            return "cancel"
        if code == STARTUP and body not in ASKS_FOR_ENCRYPTION and not body.startswith(VERSION_3):
            raise ValueError("another protocol")
        if code == STARTUP:
            return "SSL?" if body in ASKS_FOR_ENCRYPTION else "log in"
        if code == b"X":
            return "log out"
        if code == b"Q":
            return _text(reader.string())
        if code == b"P":
            name = reader.string()
            self._statements[name] = _text(reader.string())
            self._oids[name] = reader.numbers(4)
            return f"prepare {self._statements[name]}"
        if code != b"B":
            return ""

        reader.string()  # the portal
        name = reader.string()
        statement = self._statements.get(name)
        codes = reader.numbers(2)
        cells = reader.values()
        oids = self._oids.get(name, ()) + (0,) * len(cells)
        values = list(map(_literal, cells, formats(codes, len(cells)), oids))
        if statement is None:
            return f"execute ({', '.join(values)})"
        arguments = {f"${k}": value for k, value in enumerate(values, 1)}
        return re.sub(r"'[^']*'|\$\d+", lambda match: arguments.get(match[0], match[0]), statement)


def _reply(code: bytes, body: bytes) -> str:
    if code == b"C":
        tag = _text(Reader(body).string())
        return "no rows" if tag == "SELECT 0" else tag
    if code == b"E":
        return "ERROR: " + _text(body.partition(b"\0M")[2].partition(b"\0")[0])
    if code == b"D":
        return f"({', '.join('NULL' if value is None else _text(value) for value in Reader(body).values())})"
    return ""


def _is_plain(part: str) -> bool:
    return part.startswith(("prepare ", "SELECT "))


def _text(data: bytes) -> str:
    return " ".join(data.decode(errors="backslashreplace").split())


def _literal(value: bytes | None, is_binary: int, oid: int) -> str:
    if value is None:
        return "NULL"
    text = _text(value)
    if is_binary:
        text = rf"\x{value.hex()}"
        with suppress(Unsupported, struct.error, OverflowError):
            text = binary.as_text(value, KINDS.get(oid, "unknown"))
    return text if re.fullmatch(r"-?[\d.]+", text) else f"'{text}'"
