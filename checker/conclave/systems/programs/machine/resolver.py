"""The resolver, and the forms in which a program gives and gets addresses. Every name has one: see ``hosts.py``."""

import _socket
import operator
import os
import re
import sys
from typing import Any

from conclave.systems.programs import departures
from conclave.systems.programs.machine.endpoints import ANY_HOST, LOOPBACK, Address, is_numeric
from conclave.systems.programs.machine.hosts import host_name, named, numeric
from conclave.systems.programs.machine.scheduler import assume, is_own_code, refuse

_ALIASES = {"": ANY_HOST, "::": ANY_HOST, "localhost": LOOPBACK, "::1": LOOPBACK, "<broadcast>": "255.255.255.255"}
_PROTOCOLS = {_socket.SOCK_STREAM: _socket.IPPROTO_TCP, _socket.SOCK_DGRAM: _socket.IPPROTO_UDP}
_NUMBERS = re.compile(r"[\d.]+|.*[^\w.<>-].*")
"""What cannot be the name of a host, and so has to be an address."""
_MAPPED = "::ffff:"
_PORTS = range(1 << 16)


def host_of(name: Any) -> str:
    if not isinstance(name, str | bytes | bytearray):
        raise TypeError(f"str, bytes or bytearray expected, not {type(name).__name__}")
    text = name if isinstance(name, str) else name.decode()
    if "\0" in text:
        raise TypeError("host name must not contain null character")
    if _NUMBERS.fullmatch(text) and not _is_address(text):
        raise _not_found()
    if ":" in text:
        assume(departures.ONE_FAMILY)
    elif text not in _ALIASES and not is_numeric(text):
        assume(departures.HOST_NAMES)
    return _ALIASES.get(text) or named(text.removeprefix(_MAPPED) if "." in text else text)


def _is_address(text: str) -> bool:
    try:
        if ":" in text:
            _socket.inet_pton(_socket.AF_INET6, text.partition("%")[0])
        else:
            _socket.inet_aton(text)
    except OSError:
        return False
    return True


def address_of(given: Any, family: int, call: str) -> Address:
    lengths = (2,) if family == _socket.AF_INET else (2, 3, 4)
    name = "AF_INET" if family == _socket.AF_INET else "AF_INET6"
    if not isinstance(given, tuple):
        raise TypeError(f"{call}(): {name} address must be tuple, not {type(given).__name__}")
    if len(given) not in lengths:
        raise TypeError(f"{name} address must be a pair (host, port)")
    if family == _socket.AF_INET6 and call != "getnameinfo":
        assume(departures.ONE_FAMILY)
    host = host_of(given[0])
    port = operator.index(given[1])
    if port not in _PORTS:
        raise OverflowError(f"{call}(): port must be 0-65535.")
    return host, port


def shown_address(address: Address | None, family: int) -> Any:
    """Return an address in the form of its family."""
    if address is None:
        return None
    host = numeric(address[0])
    if family != _socket.AF_INET6:
        return host, address[1]
    mapped = host if ":" in host else _MAPPED + host
    return {ANY_HOST: "::", LOOPBACK: "::1"}.get(host, mapped), address[1], 0, 0


def _not_found() -> OSError:
    return _socket.gaierror(_socket.EAI_NONAME, "Name or service not known")


def _getaddrinfo(host: Any, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0) -> list[Any]:
    if host is None and port is None:
        raise _not_found()
    # These may have ::1 first. For TCP, a library tries all addresses; the caller of ``socket.getaddrinfo`` may not.
    has_both_families = family == _socket.AF_UNSPEC and host in (None, "localhost", b"localhost")
    if has_both_families and (type == _socket.SOCK_DGRAM or is_own_code(sys._getframe(1).f_back)):
        assume(departures.ONE_FAMILY)
    if host is None:
        host = "" if flags & _socket.AI_PASSIVE else LOOPBACK
    found = host_of(host)
    if flags & _socket.AI_NUMERICHOST and host and not _is_address(os.fsdecode(host)):
        raise _not_found()
    if isinstance(port, str | bytes) and port and not port.isdigit():
        refuse(f"the program looks up the service {port!r}, which is not virtual", "give the number of the port")

    family = _socket.AF_INET6 if family == _socket.AF_INET6 else _socket.AF_INET
    address = shown_address((found, int(port or 0) % len(_PORTS)), family)
    name = host if flags & _socket.AI_CANONNAME else ""
    kinds = [(kind, number) for kind, number in _PROTOCOLS.items() if type in (0, kind) and proto in (0, number)]
    return [(family, kind, number, name, address) for kind, number in kinds]


def _name_of(host: str) -> str:
    return "localhost" if host == LOOPBACK else host


def _getnameinfo(address: Any, flags: int, /) -> tuple[str, str]:
    """No port has the name of a service."""
    if not isinstance(address, tuple):
        raise TypeError("getnameinfo() argument 1 must be a tuple")
    host, port = address_of(address, _socket.AF_INET6, "getnameinfo")
    if not _is_address(os.fsdecode(address[0])):
        raise _not_found()
    return address[0] if flags & _socket.NI_NUMERICHOST else _name_of(host), str(port)


def _host_entry(host: Any) -> tuple[str, list[str], list[str]]:
    return _name_of(host_of(host)), [], [numeric(host_of(host))]


RESOLVER: dict[str, Any] = {
    "getaddrinfo": _getaddrinfo,
    "gethostbyaddr": _host_entry,
    "gethostbyname": lambda name: numeric(host_of(name)),
    "gethostbyname_ex": _host_entry,
    "gethostname": host_name,
    "getnameinfo": _getnameinfo,
}
