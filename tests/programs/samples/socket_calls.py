"""Executes generated calls of sockets and selectors, on the real machine and on the virtual one alike.

A call is a tuple: the process, the name of a method of ``Sockets``, the slot of a socket, and further arguments.
"""

import errno
import select
import selectors
import socket
import struct

HOSTS = ("127.77.0.1", "127.77.0.2")
BROADCAST = "127.255.255.255"
OPTIONS = {
    "reuse": (socket.SO_REUSEADDR, 1),
    "broadcast": (socket.SO_BROADCAST, 1),
    "linger": (socket.SO_LINGER, struct.pack("ii", 1, 0)),
}


class Sockets:
    """The sockets of one process. None of them ever waits, except to connect."""

    def __init__(self, ports):
        self.ports = ports
        self.slots = {}
        self.selector = selectors.DefaultSelector()

    def call(self, name, slot, *arguments):
        if slot not in self.slots and name not in ("open", "pair"):
            return "no socket"
        try:
            return repr(getattr(self, name)(slot, *arguments))
        except OSError as error:
            return errno.errorcode[error.errno]

    def close_all(self):
        for slot in sorted(self.slots):
            self.close(slot)
        self.selector.close()

    def shown(self, address):
        """The system assigns other ports each time."""
        if not address:
            return address
        return address[0], self.ports.index(address[1]) if address[1] in self.ports else bool(address[1])

    def keep(self, slot, new):
        if slot in self.slots:
            self.close(slot)
        new.setblocking(False)
        self.slots[slot] = new

    def open(self, slot, kind):
        self.keep(slot, socket.socket(type=socket.SOCK_STREAM if kind == "tcp" else socket.SOCK_DGRAM))
        if kind == "tcp":  # or a write may wait for the acknowledgement of the last one
            self.slots[slot].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def pair(self, slot, other):
        for place, end in zip((slot, other), socket.socketpair(), strict=True):
            self.keep(place, end)

    def close(self, slot):
        if self.slots[slot] in self.selector.get_map():
            self.selector.unregister(self.slots[slot])
        self.slots.pop(slot).close()

    def option(self, slot, name):
        self.slots[slot].setsockopt(socket.SOL_SOCKET, *OPTIONS[name])

    def bind(self, slot, host, port):
        self.slots[slot].bind((host, self.ports[port]))

    def listen(self, slot):
        self.slots[slot].listen()

    def connect(self, slot, host, port):
        self.slots[slot].setblocking(True)
        try:
            self.slots[slot].connect((host, self.ports[port]))
        finally:
            self.slots[slot].setblocking(False)

    def begin_connecting(self, slot, host, port):
        self.slots[slot].connect((host, self.ports[port]))

    def accept(self, slot, new_slot):
        connection, address = self.slots[slot].accept()
        self.keep(new_slot, connection)
        return self.shown(address), self.shown(connection.getsockname())

    def send(self, slot, data):
        return self.slots[slot].send(data)

    def sendto(self, slot, data, host, port):
        return self.slots[slot].sendto(data, (host, self.ports[port]))

    def recv(self, slot, size, peeks):
        data, origin = self.slots[slot].recvfrom(size, socket.MSG_PEEK if peeks else 0)
        return data, self.shown(origin) or None

    def shutdown(self, slot):
        self.slots[slot].shutdown(socket.SHUT_WR)

    def error(self, slot):
        return self.slots[slot].getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)

    def peer(self, slot):
        return self.shown(self.slots[slot].getpeername())

    def select(self, slot):
        return [bool(ready) for ready in select.select([self.slots[slot]], [self.slots[slot]], [], 0)]

    def poll(self, slot):
        poller = select.poll()
        poller.register(self.slots[slot], select.POLLIN | select.POLLOUT)
        return [events for _, events in poller.poll(0)]

    def register(self, slot):
        if self.slots[slot] not in self.selector.get_map():
            self.selector.register(self.slots[slot], selectors.EVENT_READ, slot)

    def ready(self, slot):
        return [key.data for key, _ in self.selector.select(0)]
