"""``setsockopt`` and ``getsockopt``, after socket(7), ip(7) and tcp(7). An option that is not listed is refused."""

import _socket
import errno
import operator
import struct
from _socket import IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET
from typing import Any, NoReturn

from conclave.systems.programs.machine.endpoints import Endpoint
from conclave.systems.programs.machine.scheduler import refuse
from conclave.systems.programs.machine.volume import os_error

SO_REUSEPORT = getattr(_socket, "SO_REUSEPORT", -1)
_INT = struct.Struct("i")
_LINGER = struct.Struct("ii")
_TIMEVAL = struct.Struct("ll")
BUFFER = 212_992


def _keys(level: int, **defaults: Any) -> dict[tuple[int, int], Any]:
    return {(level, getattr(_socket, name)): value for name, value in defaults.items() if hasattr(_socket, name)}


_FLAGS = {
    **_keys(SOL_SOCKET, SO_REUSEADDR=0, SO_REUSEPORT=0, SO_BROADCAST=0, SO_KEEPALIVE=0, SO_OOBINLINE=0),
    **_keys(IPPROTO_TCP, TCP_NODELAY=0, TCP_QUICKACK=1),
    **_keys(IPPROTO_IP, IP_MULTICAST_LOOP=1),
    **_keys(IPPROTO_IPV6, IPV6_V6ONLY=0),
}
_NUMBERS = {
    **_keys(SOL_SOCKET, SO_RCVBUF=BUFFER, SO_SNDBUF=BUFFER, SO_PRIORITY=0),
    **_keys(IPPROTO_TCP, TCP_KEEPIDLE=7200, TCP_KEEPALIVE=7200, TCP_KEEPINTVL=75, TCP_KEEPCNT=9, TCP_SYNCNT=6),
    **_keys(IPPROTO_TCP, TCP_USER_TIMEOUT=0, TCP_NOTSENT_LOWAT=0, TCP_MAXSEG=536, TCP_FASTOPEN=0),
    **_keys(IPPROTO_IP, IP_TTL=64, IP_TOS=0, IP_MULTICAST_TTL=1, IP_MULTICAST_IF=0),
}
"""These change nothing here: buffers are unlimited, and a connection that hangs may time out at any moment."""
_RANGES = {
    **_keys(IPPROTO_TCP, TCP_KEEPIDLE=range(1, 1 << 15), TCP_KEEPINTVL=range(1, 1 << 15), TCP_KEEPCNT=range(1, 128)),
    **_keys(IPPROTO_TCP, TCP_SYNCNT=range(1, 128), TCP_USER_TIMEOUT=range(1 << 31)),
}
_STRUCTS = _keys(SOL_SOCKET, SO_LINGER=_LINGER, SO_RCVTIMEO=_TIMEVAL, SO_SNDTIMEO=_TIMEVAL)
_DOUBLED = _keys(SOL_SOCKET, SO_RCVBUF=None, SO_SNDBUF=None)
_MEMBERSHIPS = _keys(IPPROTO_IP, IP_ADD_MEMBERSHIP=True, IP_DROP_MEMBERSHIP=False)


def set_option(endpoint: Endpoint, level: int, name: int, value: int | bytes) -> None:
    key = operator.index(level), operator.index(name)
    data = _INT.pack(value) if isinstance(value, int) else value
    _require_level(endpoint, level)
    if level == IPPROTO_TCP and endpoint.protocol != "tcp":
        raise os_error(errno.ENOPROTOOPT)
    if key in _MEMBERSHIPS:
        _set_membership(endpoint, data, joins=_MEMBERSHIPS[key])
        return
    if key not in _STRUCTS and key not in _FLAGS and key not in _NUMBERS:
        _refuse(key)

    if level == IPPROTO_IP and len(data) == 1:  # these options also take a byte
        data = _INT.pack(data[0])
    layout = _STRUCTS.get(key, _INT)
    if len(data) < layout.size:
        raise os_error(errno.EINVAL)

    stored: Any = layout.unpack_from(data)
    if key in _RANGES and stored[0] not in _RANGES[key]:
        raise os_error(errno.EINVAL)
    if key in _FLAGS:
        stored = int(stored[0] != 0)
    elif key in _NUMBERS:
        stored = stored[0] * (2 if key in _DOUBLED else 1)
    endpoint.options = tuple(sorted({**dict(endpoint.options), key: stored}.items()))


def _require_level(endpoint: Endpoint, level: int) -> None:
    if level != SOL_SOCKET and endpoint.twin is not None:
        raise os_error(errno.EOPNOTSUPP)


def _set_membership(endpoint: Endpoint, request: bytes, joins: bool) -> None:
    if len(request) < 8:
        raise os_error(errno.EINVAL)
    group = _socket.inet_ntoa(request[:4])
    groups = list(endpoint.groups)  # a socket may join a group on each interface
    if joins:
        groups.append(group)
    elif group in groups:
        groups.remove(group)
    else:
        raise os_error(errno.EADDRNOTAVAIL)
    endpoint.groups = tuple(sorted(groups))


def get_option(endpoint: Endpoint, level: int, name: int) -> bytes:
    key = operator.index(level), operator.index(name)
    _require_level(endpoint, level)
    is_tcp = endpoint.protocol == "tcp"
    protocol = IPPROTO_TCP if is_tcp else _socket.IPPROTO_UDP
    facts = _keys(
        SOL_SOCKET,
        SO_TYPE=_socket.SOCK_STREAM if is_tcp else _socket.SOCK_DGRAM,
        SO_PROTOCOL=0 if endpoint.twin else protocol,
        SO_DOMAIN=endpoint.family,
        SO_ACCEPTCONN=endpoint.is_listening,
    )

    if key == (SOL_SOCKET, _socket.SO_ERROR):
        return _INT.pack(endpoint.take_error())
    if key in facts:
        return _INT.pack(facts[key])
    if level == IPPROTO_TCP and not is_tcp:
        raise os_error(errno.EOPNOTSUPP)
    if key in _STRUCTS:
        return bytes(_STRUCTS[key].pack(*endpoint.option(name, level, (0, 0))))
    if key not in _FLAGS and key not in _NUMBERS:
        _refuse(key)
    return _INT.pack(endpoint.option(name, level, (_FLAGS | _NUMBERS)[key]))


def kernel_timeout(endpoint: Endpoint, name: int) -> float | None:
    """Return the seconds of ``SO_RCVTIMEO`` or ``SO_SNDTIMEO``."""
    seconds, microseconds = endpoint.option(name, default=(0, 0))
    return float(seconds + microseconds / 1e6) or None


def resets_on_close(endpoint: Endpoint) -> bool:
    is_on, seconds = endpoint.option(_socket.SO_LINGER, default=(0, 0))
    return bool(is_on and not seconds)


def _refuse(key: tuple[int, int]) -> NoReturn:
    prefix = {SOL_SOCKET: "SO_", IPPROTO_TCP: "TCP_", IPPROTO_IP: "IP_", IPPROTO_IPV6: "IPV6_"}.get(key[0], "?")
    names = (name for name, value in vars(_socket).items() if name.startswith(prefix) and value == key[1])
    option = next(names, f"{key[1]} of level {key[0]}")
    refuse(f"the program uses the socket option {option}, which is not virtual", "leave the call out")
