"""The modules ``_socket`` and ``select`` of a program, on which the real ``socket`` and ``selectors`` stand."""

from __future__ import annotations

import _socket
import errno
from collections.abc import Iterable
from typing import Any

from conclave.programs.machine.files import os_error
from conclave.programs.machine.network import ANY_HOST, LOOPBACK, Address, Endpoint, Network
from conclave.programs.machine.scheduler import Machine, current, is_alive, of_process, refuse

_PROTOCOLS = {_socket.SOCK_STREAM: "tcp", _socket.SOCK_DGRAM: "udp"}


def _network() -> Network:
    network: Network = of_process().process.network
    return network


def _host(name: Any) -> str:
    text = name.decode() if isinstance(name, bytes) else name or ""
    return {"": ANY_HOST, "::": ANY_HOST, "localhost": LOOPBACK, "::1": LOOPBACK}.get(text, text)


class Socket:
    """Writing never waits: buffers are unlimited."""

    __slots__ = ("_descriptor", "_family", "_machine", "_timeout", "_type")

    def __init__(self, family: int = -1, type: int = -1, proto: int = -1, fileno: int | None = None) -> None:
        # If the rest fails, ``__del__`` must find nothing to close.
        self._descriptor = -1
        self._machine = of_process()
        self._timeout = current().default_timeout
        self._family = _socket.AF_INET if family == -1 else int(family)
        self._type = _socket.SOCK_STREAM if type == -1 else int(type)
        if fileno is None and (self._family not in (_socket.AF_INET, _socket.AF_INET6) or self._type not in _PROTOCOLS):
            refuse("the program opens a socket that is neither TCP nor UDP", "use AF_INET with a port")
        if fileno is None:
            self._descriptor = self._machine.open(Endpoint(_PROTOCOLS[self._type]))
        else:
            self._descriptor = fileno

    family = property(lambda self: self._family)
    type = property(lambda self: self._type)
    timeout = property(lambda self: self._timeout)
    proto = 0

    @property
    def _endpoint(self) -> Endpoint:
        endpoint = current().descriptors.get(self._descriptor)
        if not isinstance(endpoint, Endpoint):
            raise os_error(errno.EBADF)
        return endpoint

    def fileno(self) -> int:
        return self._descriptor

    def __hash__(self) -> int:
        return 0  # the order of a set of sockets does not depend on addresses

    def detach(self) -> int:
        descriptor = self._descriptor
        self._descriptor = -1
        return descriptor

    def close(self) -> None:
        if self._descriptor != -1:
            _network().close(current().descriptors.pop(self.detach()))

    def __del__(self) -> None:
        # A collection may come while another process runs, whose descriptors have the same numbers.
        if is_alive() and getattr(self, "_machine", None) is Machine.current:
            Socket.close(self)

    def settimeout(self, timeout: Any) -> None:
        if timeout is not None and timeout < -1e-5:
            raise ValueError("Timeout value out of range")
        if timeout is None:
            self._timeout = None
        elif timeout > 0:
            self._timeout = max(round(float(timeout), 4), 1e-6)
        else:
            self._timeout = 0.0

    def gettimeout(self) -> Any:
        return self._timeout

    def setblocking(self, is_blocking: bool) -> None:
        self._timeout = None if is_blocking else 0.0

    def getblocking(self) -> bool:
        return bool(self._timeout != 0)

    def setsockopt(self, *option: Any) -> None:
        pass

    def getsockopt(self, *option: Any) -> int:
        return 0

    def getsockname(self) -> Address:
        return self._endpoint.address or (ANY_HOST, 0)

    def getpeername(self) -> Address:
        if self._endpoint.remote is None:
            raise os_error(errno.ENOTCONN)
        return self._endpoint.remote

    def bind(self, address: tuple[Any, ...]) -> None:
        _network().bind(self._endpoint, _host(address[0]), address[1])

    def listen(self, backlog: int = 0) -> None:
        self._endpoint.is_listening = True

    def connect(self, address: tuple[Any, ...]) -> None:
        if self._endpoint.protocol == "udp":
            self._endpoint.remote = _host(address[0]), address[1]
        elif self._endpoint.remote is not None:
            raise os_error(errno.EISCONN)
        else:
            _network().connect(self._endpoint, _host(address[0]), address[1])

    def connect_ex(self, address: tuple[Any, ...]) -> int:
        try:
            self.connect(address)
        except OSError as error:
            return error.errno or 0
        return 0

    def _await_input(self, flags: int = 0) -> Endpoint:
        endpoint = self._endpoint
        timeout = 0 if flags & _socket.MSG_DONTWAIT else self._timeout
        if endpoint.protocol == "tcp" and not (endpoint.is_listening or endpoint.remote or endpoint.twin):
            raise os_error(errno.ENOTCONN)

        if not current().wait(endpoint.is_readable, timeout):
            if timeout:
                raise TimeoutError("timed out")
            raise os_error(errno.EAGAIN)
        if endpoint.error and not endpoint.data:
            number = endpoint.error
            endpoint.error = 0
            raise os_error(number)
        return endpoint

    def _accept(self) -> tuple[int, Address]:
        if not self._endpoint.is_listening or not (queue := self._await_input().queue):
            raise os_error(errno.EINVAL)
        accepted = queue.pop(0)
        return current().open(accepted), accepted.remote

    def recvfrom(self, size: int, flags: int = 0) -> tuple[bytes, Address | None]:
        endpoint = self._await_input(flags)
        is_peek = flags & _socket.MSG_PEEK
        if endpoint.queue:
            data, origin = endpoint.queue[0] if is_peek else endpoint.queue.pop(0)
            return data[:size], origin

        if flags & _socket.MSG_WAITALL and self._timeout is None:
            current().wait(lambda: len(endpoint.data) >= size or endpoint.has_ended)

        data = endpoint.data[:size]
        if not is_peek:
            endpoint.data = endpoint.data[size:]
        return data, None

    def recv(self, size: int, flags: int = 0) -> bytes:
        return self.recvfrom(size, flags)[0]

    def recvfrom_into(self, buffer: Any, size: int = 0, flags: int = 0) -> tuple[int, Address | None]:
        data, origin = self.recvfrom(size or len(buffer), flags)
        buffer[: len(data)] = data
        return len(data), origin

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        return self.recvfrom_into(buffer, nbytes, flags)[0]

    def sendto(self, buffer: Any, *rest: Any) -> int:
        endpoint = self._endpoint
        data = bytes(memoryview(buffer))
        if endpoint.protocol == "udp":
            _network().send_datagram(endpoint, data, _host(rest[-1][0]), rest[-1][1])
        elif endpoint.is_shut or endpoint.error or not (endpoint.remote or endpoint.twin):
            number = endpoint.error or errno.EPIPE
            endpoint.error = 0
            endpoint.is_shut = endpoint.remote is not None
            raise os_error(number)
        elif data:
            _network().write(endpoint, data)
        return len(data)

    def send(self, buffer: Any, flags: int = 0) -> int:
        if self._endpoint.protocol == "udp" and self._endpoint.remote is None:
            raise os_error(errno.EDESTADDRREQ)
        return self.sendto(buffer, self._endpoint.remote)

    def sendall(self, buffer: Any, flags: int = 0) -> None:
        self.send(buffer)

    def shutdown(self, how: int) -> None:
        endpoint = self._endpoint
        if not (endpoint.is_listening or endpoint.remote or endpoint.twin):
            raise os_error(errno.ENOTCONN)
        endpoint.has_ended |= how != _socket.SHUT_WR
        if how != _socket.SHUT_RD and not endpoint.is_shut:
            _network().write(endpoint, b"", ends=True)
            endpoint.is_shut = True


def _pair(family: int = -1, kind: int = -1, proto: int = 0) -> tuple[Socket, Socket]:
    one = Socket()
    other = Socket()
    one._endpoint.twin = other._endpoint
    other._endpoint.twin = one._endpoint
    return one, other


def _resolve(host: Any, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0) -> list[Any]:
    has_host = host or flags & _socket.AI_PASSIVE
    address = (_host(host) if has_host else LOOPBACK), int(port or 0)
    protocols = {_socket.SOCK_STREAM: _socket.IPPROTO_TCP, _socket.SOCK_DGRAM: _socket.IPPROTO_UDP}
    return [(_socket.AF_INET, kind, number, "", address) for kind, number in protocols.items() if type in (0, kind)]


def _select(readers: Iterable[Any], writers: Iterable[Any], failed: Iterable[Any], timeout: Any = None) -> Any:
    def resource(source: Any) -> Any:
        descriptor = source if isinstance(source, int) else source.fileno()
        if descriptor not in current().descriptors:
            if descriptor < 0:
                raise ValueError("file descriptor cannot be negative")
            raise os_error(errno.EBADF)
        return current().descriptors[descriptor]

    def readable() -> list[Any]:
        return [source for source, opened in watched if not isinstance(opened, Endpoint) or opened.is_readable()]

    watched = [(source, resource(source)) for source in readers]
    # Buffers are unlimited, so whatever is open can be written.
    writable = list(filter(resource, writers))
    of_process().wait(readable, 0 if writable else timeout)
    return readable(), writable, []


_PURE = ("htonl", "htons", "inet_aton", "inet_ntoa", "inet_ntop", "inet_pton", "ntohl", "ntohs")

SOCKET: dict[str, Any] = {
    **{name: getattr(_socket, name) for name in _PURE},
    **dict.fromkeys(("socket", "SocketType"), Socket),
    "getaddrinfo": _resolve,
    "getdefaulttimeout": lambda: current().default_timeout,
    "gethostbyaddr": lambda host: (host, [], [_host(host)]),
    "gethostbyname": _host,
    "gethostname": lambda: f"node{of_process().process.me}",
    "has_ipv6": False,
    "setdefaulttimeout": lambda timeout: setattr(of_process(), "default_timeout", timeout),
    "socketpair": _pair,
}
SELECT: dict[str, Any] = {"select": _select, "error": OSError}
