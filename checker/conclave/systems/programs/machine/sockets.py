"""The module ``_socket`` of a program, on which the real ``socket`` stands.

``Socket`` does what CPython's class in C does: it checks arguments, applies its timeout, and raises the errors that
Linux would. It holds only a descriptor and its own settings. The state of a connection is in an ``Endpoint``
(``endpoints.py``), and ``network.py`` moves the packets. A call that blocks waits in the scheduler until its endpoint
is ready. Writing never waits for room, since buffers are unlimited. ``SOCKET`` holds the members of the module.
"""

import _socket
import errno
import operator
import sys
from collections.abc import Iterable
from typing import Any

from conclave.systems.programs.machine.contested_port import require_not_held
from conclave.systems.programs.machine.descriptors import as_bytes
from conclave.systems.programs.machine.endpoints import ANY_HOST, LOOPBACK, Endpoint
from conclave.systems.programs.machine.finalizers import track
from conclave.systems.programs.machine.hosts import note_identity, own_host
from conclave.systems.programs.machine.network import Network, require_permission
from conclave.systems.programs.machine.ports import port_of
from conclave.systems.programs.machine.resolver import RESOLVER, address_of, shown_address
from conclave.systems.programs.machine.scheduler import (
    Machine,
    current,
    is_alive,
    is_own_code,
    is_suspendable,
    may_preempt,
    of_process,
    refuse,
)
from conclave.systems.programs.machine.socket_options import get_option, kernel_timeout, set_option
from conclave.systems.programs.machine.spinning import note_failure, note_polling
from conclave.systems.programs.machine.timeouts import require_seconds
from conclave.systems.programs.machine.volume import os_error

_PROTOCOLS = {_socket.SOCK_STREAM: "tcp", _socket.SOCK_DGRAM: "udp"}
_NONBLOCK = getattr(_socket, "SOCK_NONBLOCK", 0)
_TYPE_FLAGS = _NONBLOCK | getattr(_socket, "SOCK_CLOEXEC", 0)
_KNOWN_FLAGS = _socket.MSG_PEEK | _socket.MSG_DONTWAIT | _socket.MSG_WAITALL | getattr(_socket, "MSG_NOSIGNAL", 0)


def _network() -> Network:
    network: Network = of_process().process.network
    return network


def _endpoint_at(descriptor: int) -> Endpoint:
    endpoint = current().descriptors.get(descriptor)
    if not isinstance(endpoint, Endpoint):
        raise os_error(errno.EBADF if endpoint is None else errno.ENOTSOCK)
    return endpoint


def _close(descriptor: int) -> None:
    endpoint = _endpoint_at(_integer(descriptor))
    del current().descriptors[descriptor]
    _network().release(endpoint)


def _compete_with_woken_calls(descriptor: int) -> None:
    """A call that the kernel has woken may return before its socket is closed, or after."""
    machine = current()
    endpoint = machine.descriptors.get(descriptor)
    is_woken = isinstance(endpoint, Endpoint) and endpoint.calls and endpoint.is_readable()
    if is_woken and machine.running is not None and is_suspendable(sys._getframe()):
        machine.suspend(None)


def _checked_timeout(timeout: Any) -> float | None:
    if timeout is None:
        return None
    require_seconds(timeout)
    if timeout < -1e-5:
        raise ValueError("Timeout value out of range")
    return max(round(float(timeout), 4), 1e-6) if timeout > 0 else 0.0


def _integer(value: Any) -> int:
    if not hasattr(value, "__index__"):
        raise TypeError(f"'{type(value).__name__}' object cannot be interpreted as an integer")
    number = operator.index(value)
    if number.bit_length() > 31:
        raise OverflowError("Python int too large to convert to C int")
    return number


def _require_known(flags: int) -> None:
    if _integer(flags) & ~_KNOWN_FLAGS:
        refuse(f"the program passes the flags {flags!r} to a socket, which are not virtual", "leave them out")


class Socket:
    """``_socket.socket``, the base class of ``socket.socket``."""

    __slots__ = ("_descriptor", "_family", "_machine", "_proto", "_timeout", "_type")

    def __init__(self, family: int = -1, type: int = -1, proto: int = -1, fileno: int | None = None) -> None:
        # If the rest fails, ``__del__`` must find nothing to close.
        self._descriptor = -1
        self._machine = of_process()
        track(self)
        self._proto = max(_integer(proto), 0)
        self._timeout = 0.0 if type != -1 and type & _NONBLOCK else current().default_timeout
        if fileno is not None:
            self._adopt(_integer(fileno))
            return

        self._family = _socket.AF_INET if family == -1 else int(family)
        self._type = _socket.SOCK_STREAM if type == -1 else int(type) & ~_TYPE_FLAGS
        is_plain = self._proto in (0, _socket.IPPROTO_TCP, _socket.IPPROTO_UDP) and self._type in _PROTOCOLS
        if self._family not in (_socket.AF_INET, _socket.AF_INET6) or not is_plain:
            refuse("the program opens a socket that is neither TCP nor UDP", "use AF_INET with a port")
        self._descriptor = self._machine.open(Endpoint(_PROTOCOLS[self._type], self._family))

    def _adopt(self, descriptor: int) -> None:
        if descriptor < 0:
            raise ValueError("negative file descriptor")
        endpoint = _endpoint_at(descriptor)
        self._family = endpoint.family
        self._type = _socket.SOCK_STREAM if endpoint.protocol == "tcp" else _socket.SOCK_DGRAM
        self._descriptor = descriptor

    family = property(lambda self: self._family)
    type = property(lambda self: self._type)
    proto = property(lambda self: self._proto)
    timeout = property(lambda self: self._timeout)

    @property
    def _endpoint(self) -> Endpoint:
        return _endpoint_at(self._descriptor)

    def fileno(self) -> int:
        return self._descriptor

    def __hash__(self) -> int:
        return 0  # the order of a set of sockets does not depend on addresses

    def detach(self) -> int:
        descriptor = self._descriptor
        self._descriptor = -1
        return descriptor

    def close(self) -> None:
        if is_alive():
            _compete_with_woken_calls(self._descriptor)
        if self._descriptor != -1:
            _close(Socket.detach(self))

    def __del__(self) -> None:
        # A collection may come while another process runs, whose descriptors have the same numbers.
        is_own = is_alive() and getattr(self, "_machine", None) is Machine.current
        if is_own and isinstance(current().descriptors.get(self._descriptor), Endpoint):
            Socket.close(self)

    # Settings

    def settimeout(self, timeout: Any) -> None:
        self._timeout = _checked_timeout(timeout)
        _endpoint_at(self._descriptor)

    def gettimeout(self) -> Any:
        return self._timeout

    def setblocking(self, is_blocking: bool) -> None:
        Socket.settimeout(self, None if is_blocking else 0.0)

    def getblocking(self) -> bool:
        return bool(self._timeout != 0)

    def setsockopt(self, level: int, name: int, value: Any, length: int = 0, /) -> None:
        if not isinstance(value, int):
            value = as_bytes(b"" if value is None else value)
        set_option(self._endpoint, level, name, value)

    def getsockopt(self, level: int, name: int, length: int = 0, /) -> int | bytes:
        data = get_option(self._endpoint, level, name)
        return data[:length] if length else int.from_bytes(data[:4], sys.byteorder, signed=True)

    def getsockname(self) -> Any:
        endpoint = self._endpoint
        if endpoint.twin is not None:
            return ""
        host, port = endpoint.address or endpoint.tried_from or (ANY_HOST, 0)
        if endpoint.address is None and not (endpoint.is_connecting or endpoint.is_unconfirmed):
            host = ANY_HOST  # a connect that reports its failure forgets the host
        if endpoint.remote is not None:
            host = _network().ports.source_host(endpoint, endpoint.remote[0])
            if host == own_host(current()) and is_own_code(sys._getframe()):
                note_identity(current())
        return shown_address((host, port), self._family)

    def getpeername(self) -> Any:
        endpoint = self._endpoint
        if endpoint.twin is not None:
            return ""
        if endpoint.remote is None or endpoint.is_dead:
            raise os_error(errno.ENOTCONN)
        return shown_address(endpoint.remote, self._family)

    # Connections

    def bind(self, address: Any, /) -> None:
        _network().ports.bind(self._endpoint, *address_of(address, self._family, "bind"))

    def listen(self, backlog: int = 0, /) -> None:
        _integer(backlog)
        endpoint = self._endpoint
        if endpoint.protocol == "udp":
            raise os_error(errno.EOPNOTSUPP)
        if endpoint.has_failed() or not (endpoint.is_unconnected() or endpoint.is_listening):
            raise os_error(errno.EINVAL)
        if endpoint.address is None:
            _network().ports.bind(endpoint, ANY_HOST, 0)
        elif not endpoint.is_listening:
            _network().ports.require_free(endpoint, *endpoint.address)
            require_not_held(current(), endpoint, *endpoint.address)
        _network().ports.listen(endpoint)

    def _accept(self) -> tuple[int, Any]:
        endpoint = self._endpoint
        if endpoint.protocol == "udp":
            raise os_error(errno.EOPNOTSUPP)

        endpoint.calls += 1
        try:
            if endpoint.is_listening:
                self._wait(endpoint)
            if not endpoint.queue:
                raise os_error(errno.EINVAL)
            accepted = endpoint.queue.pop(0)
        finally:
            if is_alive():
                _network().end_call(endpoint)
        return current().open(accepted), shown_address(accepted.remote, self._family)

    def connect(self, address: Any, /) -> None:
        host, port = address_of(address, self._family, "connect")
        may_preempt()
        endpoint = self._endpoint
        if endpoint.protocol == "udp":
            if not port_of(endpoint):
                _network().ports.bind(endpoint, ANY_HOST, 0)
            require_permission(endpoint, host)
            endpoint.remote = LOOPBACK if host == ANY_HOST else host, port
        elif endpoint.is_connecting:
            raise os_error(errno.EALREADY)
        elif endpoint.is_spoiled:
            raise os_error(errno.EINVAL)
        elif endpoint.has_failed() or (endpoint.is_unconfirmed and endpoint.is_dead):
            _network().disconnect(endpoint)
            raise os_error(endpoint.take_error() or errno.ECONNABORTED)
        elif endpoint.is_unconnected():
            note_polling()
            _network().connect(endpoint, host, port)
            self._finish_connecting(endpoint)
        elif endpoint.is_unconfirmed:
            endpoint.is_unconfirmed = False
        else:
            raise os_error(errno.EISCONN)

    def _finish_connecting(self, endpoint: Endpoint) -> None:
        endpoint.is_unconfirmed = self._timeout is not None  # with a timeout, Python waits in poll, not in connect
        if self._timeout == 0:  # even on loopback, the result comes with the next call
            raise os_error(errno.EINPROGRESS)

        timeout = self._timeout or kernel_timeout(endpoint, _socket.SO_SNDTIMEO)
        if not current().wait(endpoint.is_writable, timeout):
            raise TimeoutError("timed out") if self._timeout else os_error(errno.EINPROGRESS)
        if endpoint.remote is None:
            note_failure()
            raise os_error(endpoint.take_error() or errno.EBADF)

    def connect_ex(self, address: Any, /) -> int:
        try:
            Socket.connect(self, address)
        except OSError as error:
            return error.errno or errno.EAGAIN  # only a timeout of Python has no number
        return 0

    def shutdown(self, how: int, /) -> None:
        endpoint = self._endpoint
        network = _network()
        if _integer(how) not in (_socket.SHUT_RD, _socket.SHUT_WR, _socket.SHUT_RDWR):
            raise os_error(errno.EINVAL)
        if endpoint.is_listening:
            if how != _socket.SHUT_WR:
                network.stop_listening(endpoint)
                network.notify(endpoint)
            return
        if endpoint.is_unconnected() or endpoint.is_connecting or (endpoint.is_dead and endpoint.twin is None):
            endpoint.is_spoiled |= endpoint.is_unconfirmed and not endpoint.is_connecting
            raise os_error(errno.ENOTCONN)

        endpoint.is_unconfirmed = False
        ends = how != _socket.SHUT_RD and not endpoint.is_shut
        if ends and endpoint.link is not None and not endpoint.link[2] and not endpoint.has_peer_ended:
            network.linger(endpoint)
        endpoint.is_dead |= ends and endpoint.has_peer_ended and endpoint.link is not None
        endpoint.has_ended |= how != _socket.SHUT_WR
        endpoint.is_shut |= ends
        if ends and endpoint.protocol == "tcp":
            network.write(endpoint, b"", ends=True)
        if how != _socket.SHUT_WR and endpoint.twin is not None:
            endpoint.twin.is_shut = True
        network.notify(endpoint)

        # Linux wakes the readers of a datagram socket even though it reports an error.
        if endpoint.remote is None and endpoint.twin is None:
            raise os_error(errno.ENOTCONN)

    # Reading

    def _wait(self, endpoint: Endpoint, flags: int = 0) -> None:
        timeout = self._timeout
        if timeout is None:
            timeout = 0 if flags & _socket.MSG_DONTWAIT else kernel_timeout(endpoint, _socket.SO_RCVTIMEO)
        polled = self._descriptor if self._timeout else None
        is_readable = current().wait(endpoint.is_readable, timeout)

        # With a timeout, Python waits in poll, which also reports a closed descriptor, and only then makes the call.
        if polled is not None and (is_readable or polled not in current().descriptors):
            _endpoint_at(self._descriptor)
        if not is_readable:
            note_failure()
            raise os_error(errno.EAGAIN) if polled is None else TimeoutError("timed out")

    def _receive(self, size: int, flags: int) -> tuple[bytes, Any, bool]:
        """Return the data, its origin, and whether a datagram has been truncated."""
        may_preempt()
        endpoint = self._endpoint
        _require_known(flags)
        if operator.index(size) < 0:
            raise ValueError("negative buffersize in recv")
        if size == 0:
            return b"", None, False
        if endpoint.is_listening:
            raise os_error(errno.ENOTCONN)

        timeout = self._timeout  # another thread may change it during the wait
        endpoint.calls += 1
        try:
            self._wait(endpoint, flags)
            if endpoint.protocol == "udp":
                return self._read_datagram(endpoint, size, flags, timeout)
            if flags & _socket.MSG_WAITALL and timeout is None and not flags & _socket.MSG_DONTWAIT:
                return self._read_all(endpoint, size, flags), None, False
            return self._read_stream(endpoint, size, flags), None, False
        finally:
            if is_alive():
                _network().end_call(endpoint)

    def _read_datagram(self, endpoint: Endpoint, size: int, flags: int, timeout: Any) -> tuple[bytes, Any, bool]:
        # After a shutdown, only a call that may wait in the kernel returns at once. Python keeps trying the others.
        if timeout and not current().wait(lambda: endpoint.queue or endpoint.error, timeout):
            raise TimeoutError("timed out")
        if endpoint.error:
            raise os_error(endpoint.take_error())
        if not endpoint.queue:
            if timeout == 0 or flags & _socket.MSG_DONTWAIT:
                raise os_error(errno.EAGAIN)
            return b"", None, False
        data, origin = endpoint.queue[0] if flags & _socket.MSG_PEEK else endpoint.queue.pop(0)
        return data[:size], shown_address(origin, self._family), len(data) > size

    def _read_all(self, endpoint: Endpoint, size: int, flags: int) -> bytes:
        """Unless it peeks, the call takes each part as that arrives, so another thread does not get it."""
        timeout = kernel_timeout(endpoint, _socket.SO_RCVTIMEO)
        if flags & _socket.MSG_PEEK:
            current().wait(lambda: len(endpoint.data) >= size or endpoint.has_ended or not endpoint.data, timeout)
            return self._read_stream(endpoint, size, flags)

        data = self._read_stream(endpoint, size, flags)
        while 0 < len(data) < size and current().wait(endpoint.is_readable, timeout) and endpoint.data:
            data += self._read_stream(endpoint, size - len(data), flags)
        return data

    def _read_stream(self, endpoint: Endpoint, size: int, flags: int) -> bytes:
        # EPIPE follows the end of the data, which a reader goes on seeing.
        if not endpoint.data and endpoint.error not in (0, errno.EPIPE):
            raise os_error(endpoint.take_error())
        if endpoint.is_unconnected() and not endpoint.has_failed():
            raise os_error(errno.ENOTCONN)
        data = endpoint.data[:size]
        if not flags & _socket.MSG_PEEK:
            endpoint.data = endpoint.data[size:]
        return data

    def recvfrom(self, size: int, flags: int = 0, /) -> tuple[bytes, Any]:
        return self._receive(size, flags)[:2]

    def recv(self, size: int, flags: int = 0, /) -> bytes:
        return self._receive(size, flags)[0]

    def recvfrom_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> tuple[int, Any]:
        with memoryview(buffer) as view:
            if view.readonly:
                raise TypeError("the buffer must be a read-write bytes-like object")
            room = view.nbytes
        if nbytes > room:
            raise ValueError("buffer too small for requested bytes")

        # No view is held during the wait: it would be part of the state.
        data, origin, _ = self._receive(nbytes or room, flags)
        if data:
            memoryview(buffer).cast("B")[: len(data)] = data
        return len(data), origin

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        return Socket.recvfrom_into(self, buffer, nbytes, flags)[0]

    def recvmsg(self, size: int, ancillary_size: int = 0, flags: int = 0, /) -> tuple[bytes, list[Any], int, Any]:
        if ancillary_size < 0:
            raise ValueError("invalid ancillary data buffer length")
        data, origin, is_truncated = self._receive(size, flags)
        return data, [], _socket.MSG_TRUNC if is_truncated else 0, origin

    def recvmsg_into(self, buffers: Iterable[Any], ancillary_size: int = 0, flags: int = 0, /) -> tuple[Any, ...]:
        views = [memoryview(buffer).cast("B") for buffer in buffers]
        data, *rest = Socket.recvmsg(self, sum(map(len, views)), ancillary_size, flags)
        start = 0
        for view in views:
            part = data[start : start + len(view)]
            view[: len(part)] = part
            start += len(view)
        return len(data), *rest

    # Writing

    def _send(self, data: bytes, flags: int, address: Any = None) -> int:
        may_preempt()
        endpoint = self._endpoint
        _require_known(flags)
        if endpoint.protocol == "udp":
            self._send_datagram(endpoint, data, address or endpoint.remote)
            return len(data)

        if not current().wait(lambda: not endpoint.is_connecting, self._timeout):
            raise TimeoutError("timed out") if self._timeout else os_error(errno.EAGAIN)
        if endpoint.twin is not None and endpoint.is_shut:
            raise os_error(errno.EPIPE)
        if endpoint.error or endpoint.is_shut or endpoint.is_listening or endpoint.is_unconnected():
            raise os_error(endpoint.take_error() or errno.EPIPE)
        if data:
            _network().write(endpoint, data)
        return len(data)

    def _send_datagram(self, endpoint: Endpoint, data: bytes, address: Any) -> None:
        if address is None and endpoint.twin is None:
            if endpoint.address is None:
                _network().ports.bind(endpoint, ANY_HOST, 0)
            raise os_error(errno.EDESTADDRREQ)
        if endpoint.twin is None:
            _network().send_datagram(endpoint, data, LOOPBACK if address[0] == ANY_HOST else address[0], address[1])
        elif endpoint.is_shut or endpoint.is_orphan:
            raise os_error(endpoint.take_error() or (errno.EPIPE if endpoint.is_shut else errno.ECONNREFUSED))
        else:
            _network().write(endpoint, data)

    def sendto(self, *arguments: Any) -> int:
        if len(arguments) not in (2, 3):
            raise TypeError(f"sendto() takes 2 or 3 arguments ({len(arguments)} given)")
        data = as_bytes(arguments[0])
        flags = _integer(arguments[1]) if len(arguments) == 3 else 0
        return self._send(data, flags, address_of(arguments[-1], self._family, "sendto"))

    def send(self, buffer: Any, flags: int = 0, /) -> int:
        return self._send(as_bytes(buffer), flags)

    def sendall(self, buffer: Any, flags: int = 0, /) -> None:
        self._send(as_bytes(buffer), flags)

    def sendmsg(self, buffers: Iterable[Any], ancillary: Any = (), flags: int = 0, address: Any = None, /) -> int:
        data = b"".join(map(as_bytes, buffers))
        if list(ancillary):
            refuse("the program sends ancillary data, which is not virtual", "send it among the bytes")
        return self._send(data, flags, None if address is None else address_of(address, self._family, "sendmsg"))


def _pair(family: int = _socket.AF_UNIX, kind: int = _socket.SOCK_STREAM, proto: int = 0, /) -> tuple[Socket, Socket]:
    if family != _socket.AF_UNIX:
        raise os_error(errno.EOPNOTSUPP)
    one = Socket(type=kind)
    other = Socket(type=kind)
    for end, twin in ((one, other), (other, one)):
        end._family = end._endpoint.family = int(family)
        end._endpoint.twin = twin._endpoint
    return one, other


_PURE = ("htonl", "htons", "inet_aton", "inet_ntoa", "inet_ntop", "inet_pton", "ntohl", "ntohs")

SOCKET: dict[str, Any] = {
    **RESOLVER,
    **{name: getattr(_socket, name) for name in _PURE},
    **dict.fromkeys(("socket", "SocketType"), Socket),
    "close": _close,
    "dup": lambda descriptor: current().open(_endpoint_at(descriptor)),
    "getdefaulttimeout": lambda: of_process().default_timeout,
    "has_ipv6": False,
    "setdefaulttimeout": lambda timeout: setattr(of_process(), "default_timeout", _checked_timeout(timeout)),
    "socketpair": _pair,
}
