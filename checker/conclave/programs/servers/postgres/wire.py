"""The framing of PostgreSQL's protocol, version 3, and its messages as a trace shows them."""

import struct
from contextlib import suppress

STARTUP = b""
"""The code of a client's first message, which has none."""
VERSION_3 = struct.pack("!i", 3 << 16)
ASKS_FOR_ENCRYPTION = (struct.pack("!i", 80877103), struct.pack("!i", 80877104))


def message(code: bytes, body: bytes = b"") -> bytes:
    return code + struct.pack("!i", len(body) + 4) + body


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


def describe(data: bytes) -> str | None:
    """Return the statements, arguments, rows and errors in some bytes; None if they are not of this protocol."""
    messages, rest = split_messages(data)
    if rest or not messages or any(code not in b"QPBDECHSXRKZTtnsIN123" for code, _ in messages):
        return None
    with suppress(ValueError):
        parts = [_describe(code, body) for code, body in messages]
        return "; ".join(filter(None, parts)) or ("ready" if messages[-1][0] == b"Z" else "describe")
    return None


def _describe(code: bytes, body: bytes) -> str:
    reader = Reader(body)
    if code == STARTUP and body not in ASKS_FOR_ENCRYPTION and not body.startswith(VERSION_3):
        raise ValueError("another protocol")
    if code == STARTUP:
        return "SSL?" if body in ASKS_FOR_ENCRYPTION else "log in"
    if code == b"X":
        return "log out"
    if code == b"P":
        reader.string()
        return "prepare " + " ".join(reader.string().decode().split())
    if code == b"Q" or (code == b"C" and body[1:2].isupper()):
        return " ".join(reader.string().decode().split())
    if code == b"E" and body.startswith(b"SERROR"):
        return "ERROR: " + body.partition(b"\0M")[2].strip(b"\0").decode()

    if code == b"B":
        reader.string()
        reader.string()
        reader.numbers(2)
    elif code != b"D" or not body.startswith(b"\0"):
        return ""
    values = ", ".join("NULL" if value is None else value.decode() for value in reader.values())
    return f"execute ({values})" if code == b"B" else f"({values})"
