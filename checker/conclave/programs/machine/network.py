"""The kernel's side of the sockets of one process: ports, connections, and the packets that arrive."""

from __future__ import annotations

import errno
from dataclasses import dataclass, field
from typing import Any

from conclave.programs.machine.files import os_error
from conclave.programs.machine.packets import Datagram, Segment
from conclave.programs.machine.scheduler import Machine, Phrase, lowest_free, refuse

Address = tuple[str, int]
LOOPBACK = "127.0.0.1"
ANY_HOST = "0.0.0.0"
_EPHEMERAL = 61_000
_PORTS_EACH = 200
"""Each process has its own range of the ports that the system assigns."""
_MULTICAST = range(224, 240)
"""The first bytes of multicast addresses."""


@dataclass(eq=False)
class Endpoint:
    """A socket. ``link`` is the key of its connection, and ``twin`` the other end of a pair within the process.

    queue: the datagrams that have arrived, or the connections to accept.
    has_ended: the peer writes no more.
    is_orphan: the peer reads no more. It answers the next write with a reset.
    error: the number of the error that the next call raises.
    """

    protocol: str
    address: Address | None = None
    remote: Address | None = None
    link: tuple[int, int, bool] | None = None
    twin: Endpoint | None = None
    queue: list[Any] = field(default_factory=list)
    data: bytes = b""
    is_listening: bool = False
    has_ended: bool = False
    is_orphan: bool = False
    is_shut: bool = False
    error: int = 0

    def is_readable(self) -> bool:
        return bool(self.queue or self.data or self.has_ended or self.error)


class Network:
    """``connections`` is keyed by peer, number and whether this is the client. None waits for the server to close."""

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.bound: dict[tuple[str, int], Endpoint] = {}
        self.connections: dict[tuple[int, int, bool], Endpoint | None] = {}

    def bind(self, endpoint: Endpoint, host: str, port: int) -> None:
        me = self.machine.process.me
        protocol = endpoint.protocol
        if (protocol, port) in self.bound:
            raise os_error(errno.EADDRINUSE)
        if port:
            self.machine.world.bind(protocol, port, me, host)

        port = port or lowest_free((taken for _, taken in self.bound), _EPHEMERAL + _PORTS_EACH * me)
        endpoint.address = (host, port)
        self.bound[protocol, port] = endpoint

    def _owners(self, protocol: str, host: str, port: int) -> list[int]:
        """Return the process at an address; for a broadcast, all that bind the port."""
        binders = self.machine.world.binders(protocol, port)
        if not binders:
            # A port that the system has assigned tells its process.
            member = (port - _EPHEMERAL) // _PORTS_EACH
            return [member] if 0 <= member < self.machine.process.config.size else []

        members = list(dict.fromkeys(member for member, _ in binders))
        first = host.partition(".")[0]
        is_multicast = first.isdigit() and int(first) in _MULTICAST
        if host == "<broadcast>" or host.endswith(".255") or is_multicast:
            return members

        named = [member for member, bound in binders if host in (bound, f"node{member}")]
        anywhere = [member for member, bound in binders if bound == ANY_HOST or not first.isdigit()]
        owners = list(dict.fromkeys(named or anywhere))
        if len(owners) > 1:
            remedy = "give each process its own port or address, or call the hosts node0, node1, ..."
            refuse(f"several processes bind port {port}, and {host} does not say which is meant", remedy)
        return owners

    def send_datagram(self, endpoint: Endpoint, data: bytes, host: str, port: int) -> None:
        self.machine.world.use("udp")
        if endpoint.address is None:
            self.bind(endpoint, ANY_HOST, 0)
        assert endpoint.address is not None

        source = endpoint.address[0]
        me = self.machine.process.me
        if source == ANY_HOST:
            # If several processes bind the port, an answer finds this one only by its name.
            is_port_shared = len(self.machine.world.binders("udp", endpoint.address[1])) > 1
            source = f"node{me}" if is_port_shared else LOOPBACK

        for member in self._owners("udp", host, port):
            self.machine.process.post(member, Datagram(data, port, (source, endpoint.address[1])))

    def connect(self, endpoint: Endpoint, host: str, port: int) -> None:
        """Connect at once if the peer listens: its kernel would answer without a step of the program."""
        self.machine.world.use("tcp")
        process = self.machine.process
        peers = self._owners("tcp", host, port)
        if not peers or self._refuses(peers[0], port):
            raise os_error(errno.ECONNREFUSED)

        number = lowest_free((k for peer, k, is_client in self.connections if is_client and peer == peers[0]), 0)
        endpoint.link = (peers[0], number, True)
        endpoint.remote = (host, port)
        endpoint.address = endpoint.address or _client_address(process.me, number)
        self.connections[endpoint.link] = endpoint
        process.post(peers[0], Segment(number, True, opens=port))

    def _refuses(self, peer: int, port: int) -> bool:
        process = self.machine.process
        if peer == process.me:
            return self._listener(port) is None
        return bool(process.suspects(peer))  # of another process, only the model knows

    def _listener(self, port: int) -> Endpoint | None:
        endpoint = self.bound.get(("tcp", port))
        return endpoint if endpoint and endpoint.is_listening else None

    def write(self, endpoint: Endpoint, data: bytes, ends: bool = False) -> None:
        if endpoint.is_orphan:
            endpoint.is_shut = True
        elif endpoint.twin is not None:
            endpoint.twin.data += data
            endpoint.twin.has_ended |= ends
        elif endpoint.link is not None:
            self.machine.process.post(endpoint.link[0], Segment(*endpoint.link[1:], data, ends=ends))

    def close(self, endpoint: Endpoint) -> None:
        self.bound = {key: other for key, other in self.bound.items() if other is not endpoint}
        if endpoint.is_listening:
            for pending in endpoint.queue:
                self.close(pending)
        if endpoint.twin is not None:
            endpoint.twin.has_ended = endpoint.twin.is_orphan = True

        link = endpoint.link
        if link is not None:
            segment = self.machine.process.post(link[0], Segment(*link[1:], closes=True))
            if link[2] and segment.opens is None:
                # The number stays taken until the server has closed its end, too.
                self.connections[link] = None
            else:
                del self.connections[link]

    def receive_datagram(self, datagram: Datagram) -> None:
        endpoint = self.bound.get(("udp", datagram.port))
        if endpoint is not None and (endpoint.remote is None or endpoint.remote[1] == datagram.origin[1]):
            endpoint.queue.append((datagram.data, datagram.origin))

    def receive_segment(self, sender: int, segment: Segment) -> None:
        link = sender, segment.number, not segment.from_client
        farewell = Segment(*link[1:], closes=True)
        if segment.opens is not None and (listener := self._listener(segment.opens)):
            accepted = Endpoint("tcp", listener.address, _client_address(sender, segment.number), link)
            self.connections[link] = accepted
            listener.queue.append(accepted)
        elif segment.opens is not None and not segment.closes:
            self.machine.process.post(sender, farewell)

        endpoint = self.connections.get(link)
        if endpoint is not None:
            endpoint.data += segment.data
            endpoint.has_ended |= segment.ends
        if segment.closes and link in self.connections:
            self._detach(link)
            if segment.from_client and segment.opens is None:
                self.machine.process.post(sender, farewell)

    def reset(self, peer: int) -> None:
        """Break the connections with a peer. A reader sees the end of the data or an error, as systems differ."""
        links = [link for link in self.connections if link[0] == peer]
        is_open = any(self.connections[link] for link in links)
        is_error = is_open and self.machine.process.choose([Phrase("an end of file"), Phrase("a reset")], False)
        for link in links:
            self._detach(link, errno.ECONNRESET if is_error else 0)

    def _detach(self, link: tuple[int, int, bool], error: int = 0) -> None:
        endpoint = self.connections.pop(link)
        if endpoint is not None:
            endpoint.link = None
            endpoint.has_ended = True
            endpoint.is_orphan = True
            endpoint.error = error


def _client_address(member: int, number: int) -> Address:
    return LOOPBACK, _EPHEMERAL + _PORTS_EACH * member + _PORTS_EACH // 2 + number
