"""Pickled messages between two processes."""

import pickle
import socket
import threading
from typing import Any

_HEADER_BYTES = 8
_CHUNK_BYTES = 1 << 18


class Channel:
    """One end of a connection.

    Unlike a connection of ``multiprocessing``, it can be read without waiting for the rest of a message. The sender
    may have been paused in the middle of one.
    """

    def __init__(self, end: socket.socket) -> None:
        self._end = end
        self._end.settimeout(None)  # a model may have set a default for all sockets
        self._buffer = bytearray()
        self._is_sending = threading.Lock()

    def fileno(self) -> int:
        return self._end.fileno()

    def close(self) -> None:
        self._end.close()

    def send(self, message: object) -> None:
        data = pickle.dumps(message)
        with self._is_sending:
            self._end.sendall(len(data).to_bytes(_HEADER_BYTES) + data)

    def has_message(self) -> bool:
        """Return whether ``receive`` would not wait. Raise ``EOFError`` if no message will come."""
        try:
            self._read_message(socket.MSG_DONTWAIT)
        except BlockingIOError:
            return False
        return True

    def receive(self) -> Any:
        """Wait for the next message. Raise ``EOFError`` if none will come."""
        end = self._read_message(0)
        data = self._buffer[_HEADER_BYTES:end]
        del self._buffer[:end]
        return pickle.loads(data)

    def _read_message(self, flags: int) -> int:
        """Read until the buffer holds a whole message, and return where that ends."""
        self._fill(_HEADER_BYTES, flags)
        end = _HEADER_BYTES + int.from_bytes(self._buffer[:_HEADER_BYTES])
        self._fill(end, flags)
        return end

    def _fill(self, size: int, flags: int) -> None:
        # Later messages stay in the socket, where a selector sees them.
        while len(self._buffer) < size:
            try:
                chunk = self._end.recv(min(size - len(self._buffer), _CHUNK_BYTES), flags)
            except ConnectionResetError:
                chunk = b""
            if not chunk:
                raise EOFError
            self._buffer += chunk
