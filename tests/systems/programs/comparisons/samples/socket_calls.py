"""The names that generated calls of sockets and selectors use."""

import errno
import select
import selectors  # noqa: F401
import socket
import struct  # noqa: F401

from stepping import PORTS

HOST = "127.77.0.1"
OTHER_HOST = "127.77.0.2"
BROADCAST = "127.255.255.255"
SHORT = 0.002
LONG = 1000
"""Timeouts in seconds. A short one expires before the next step, and a long one never."""


def at(port, host=HOST):
    return host, PORTS[port]


def shown(address):
    """The system assigns other ports each time."""
    if not address:
        return None
    return address[0], PORTS.index(address[1]) if address[1] in PORTS else bool(address[1])


def received(result):
    return result[0], shown(result[-1])


def tcp(timeout=0):
    stream = socket.socket()
    stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # or a write may wait for an acknowledgement
    stream.settimeout(timeout)
    return stream


def udp(timeout=0):
    one = socket.socket(type=socket.SOCK_DGRAM)
    one.settimeout(timeout)
    return one


def accepted(listener):
    stream = listener.accept()[0]
    stream.setblocking(False)
    return stream


def within(timeout, one, name, *arguments):
    """Make a call with another timeout, which the socket then keeps."""
    one.settimeout(timeout)
    return getattr(one, name)(*arguments)


def error_of(one):
    return errno.errorcode.get(one.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR))


def selected(one, timeout):
    return [bool(ready) for ready in select.select([one], [one], [one], timeout)]


def polled(one, poller):
    poller.register(one, select.POLLIN | select.POLLOUT | select.POLLRDHUP)
    return [events for _, events in poller.poll(0)]


def ready(selector, timeout):
    return [(key.data, events) for key, events in selector.select(timeout)]
