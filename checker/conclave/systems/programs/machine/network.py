"""The kernel's side of the sockets of one process: datagrams, connections, and the packets that arrive.

``sockets.py`` calls ``Network`` to send, and the process calls ``receive`` for each packet that the model delivers. The
links are the model's (``programs/links.py``); here, packets find their ``Endpoint``. TCP has no handshake: a step knows
whether its peer listens (``peers.py``), so ``connect`` is decided at once, and the first segment opens the other end.
What Linux does in the background, repeating a request to connect or a lost segment, is done by threads of the kernel,
whose outcomes are choices.
"""

import _socket
import errno
import math
from collections.abc import Hashable
from functools import partial
from typing import Any

from conclave.systems.programs import departures
from conclave.systems.programs.machine.endpoints import (
    ANY_HOST,
    LOOPBACK,
    Endpoint,
    Link,
    is_broadcast,
    is_loopback,
    is_multicast,
)
from conclave.systems.programs.machine.hosts import own_host
from conclave.systems.programs.machine.packets import Datagram, Held, Segment
from conclave.systems.programs.machine.peers import (
    CONNECTED_UDP,
    CONNECTS,
    Status,
    has_link_faults,
    may_crash,
    may_lose_segment,
    status_of,
)
from conclave.systems.programs.machine.polling import Epoll
from conclave.systems.programs.machine.ports import Ports, port_of
from conclave.systems.programs.machine.scheduler import Machine, Mishap, Phrase, Unlisted, Unshown, lowest_free
from conclave.systems.programs.machine.socket_options import BUFFER, resets_on_close
from conclave.systems.programs.machine.spinning import note_polling
from conclave.systems.programs.machine.volume import os_error
from conclave.systems.programs.servers.server import Server

_MAX_DATAGRAM = 65_507
_DATAGRAM_OVERHEAD = 1536
"""More than the bytes that Linux counts for an empty datagram on loopback."""
_SYN_INTERVAL = 1000
RETRANSMISSION_INTERVAL = 200
"""In milliseconds, the least that Linux waits before it repeats a request to connect, or a segment."""


class Network:
    """The sockets of one life of a process.

    A connection of None is closed at this end, the client, and waits for the server to close.
    """

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self.ports = Ports(machine)
        self.connections: dict[Link, Endpoint | None] = {}
        self._held: dict[tuple[Link, bool], Held] = {}
        """What waits behind a lost segment, by connection and by whether it is outgoing."""
        self._looping = 0
        """The segments that this process has sent to itself, and not received yet."""
        self.begin_step()

    def begin_step(self) -> None:
        self._is_loopback_instant: bool | None = None
        self._spared: set[tuple[Link, bool]] = set()
        self._has_lost = False

    # For the process

    def state(self) -> tuple[Any, ...]:
        tables = sorted(self.connections.items()), sorted(self._held.items())
        return self.ports.bound, self.ports.lingering, *tables, self._looping

    def remains(self) -> Hashable:
        """Return what a crash leaves: the kernel closes the connections, whose ports linger."""
        return self.ports.with_lingering([one for link, one in self.connections.items() if one and not link[2]])

    def listens(self) -> bool:
        return any(endpoint.is_listening for endpoint in self.ports.bound) or self.ports.holds_contested()

    def peers(self) -> int:
        links = [*self.connections, *(link for link, _ in self._held)]
        return sum({1 << peer for peer, _, _ in links})

    def receive(self, sender: int, packet: object) -> None:
        if isinstance(packet, Datagram):
            self._receive_datagram(sender, packet)
        elif not isinstance(packet, Segment):
            self._reset(sender)
        elif sender == self.machine.process.me:
            self._looping -= 1
            self._receive_segment(sender, packet)
        elif not self._holds((sender, packet.number, not packet.from_client), packet, is_outgoing=False):
            self._receive_segment(sender, packet)

    def close_all(self) -> None:
        """The process has exited, and with it the threads that repeat segments."""
        self._has_lost = True
        for key in list(self._held):
            self._release(key)
        for resource in dict.fromkeys(self.machine.descriptors.values()):
            if isinstance(resource, Endpoint):
                self.close(resource)

    def notify(self, endpoint: Endpoint) -> None:
        for resource in self.machine.descriptors.values():
            if isinstance(resource, Epoll):
                resource.notify(endpoint)

    def _is_instant(self, peer: int) -> bool:
        """Return whether a packet arrives within the call that sends it, as it mostly does on loopback."""
        if peer != self.machine.process.me or self._looping or self.machine.running is None:
            return False
        if self._is_loopback_instant is None:
            self._is_loopback_instant = self.machine.process.choose([Unshown] * 2, False) == 0
        return self._is_loopback_instant

    def _pause(self, milliseconds: int) -> None:
        """Let a thread of the kernel wait. It waits for whole ticks, which would otherwise become finer."""
        tick = self.machine.world.tick
        self.machine.suspend(bool, math.ceil(milliseconds / tick) * tick / 1000)

    # UDP

    def send_datagram(self, endpoint: Endpoint, data: bytes, host: str, port: int) -> None:
        world = self.machine.world
        me = self.machine.process.me
        world.use("udp")
        if endpoint.address is None:
            self.ports.bind(endpoint, ANY_HOST, 0)
        if port == 0:
            raise os_error(errno.EINVAL)
        require_permission(endpoint, host)
        self.ports.require_route(endpoint, host, port)
        if len(data) > _MAX_DATAGRAM:
            raise os_error(errno.EMSGSIZE)
        if endpoint.error or endpoint.is_shut:
            raise os_error(endpoint.take_error() or errno.EPIPE)

        source = self.ports.source_host(endpoint, host)
        is_anonymous = endpoint.address == (ANY_HOST, port_of(endpoint)) and not is_loopback(host)
        if is_anonymous and len(world.binders("udp", port_of(endpoint))) > 1:
            source = own_host(self.machine)  # several processes bind the port, so an answer needs the name

        # The error for a closed port goes to any socket with this address that is connected to it.
        connected = [one for one in self.ports.bound if (one.address, one.remote) == (endpoint.address, (host, port))]
        is_connected = bool(connected) and not is_broadcast(host) and not is_multicast(host)
        members = [member for member in self.ports.owners("udp", host, port) if self.ports.can_reach(endpoint, member)]
        if is_multicast(host) and not endpoint.option(_socket.IP_MULTICAST_LOOP, _socket.IPPROTO_IP, 1):
            members = [member for member in members if member != me]
        if is_connected and self._is_nobody_there(members):
            self._fail(connected[-1], errno.ECONNREFUSED)
            return
        for member in members:
            self._post_datagram(member, Datagram(data, port, (source, port_of(endpoint)), host, is_connected))

    def _is_nobody_there(self, members: list[int]) -> bool:
        """A process that is up says for itself that a port is closed. For another, its kernel would."""
        process = self.machine.process
        self.machine.world.use(CONNECTED_UDP)
        note_polling()
        return all(member != process.me and status_of(process, member) is Status.DOWN for member in members)

    def _post_datagram(self, member: int, datagram: Datagram) -> None:
        if self._is_instant(member):
            self._receive_datagram(member, datagram)
        else:
            self.machine.process.post(member, datagram)

    def _receive_datagram(self, sender: int, datagram: Datagram) -> None:
        host = datagram.host
        candidates = [one for one in self.ports.sockets_at("udp", host, datagram.port) if _accepts(one, datagram)]
        if datagram.is_refusal:
            for endpoint in candidates:
                self._fail(endpoint, errno.ECONNREFUSED)
            return

        if is_multicast(host):  # a socket gets the datagrams of each group that any socket of its host has joined
            resources = self.machine.descriptors.values()
            is_member = any(isinstance(one, Endpoint) and host in one.groups for one in resources)
            receivers = candidates if is_member else []
        elif is_broadcast(host):
            receivers = candidates
        else:
            best = self.ports.one_of(sorted(candidates, key=lambda one: one.remote is None))
            receivers = [] if best is None else [best]

        for endpoint in receivers:
            if _is_buffer_full(endpoint):
                self.machine.world.assumptions.add(departures.UNLIMITED_DATAGRAMS)
            endpoint.queue.append((datagram.data, datagram.origin))
            self.notify(endpoint)
        if datagram.is_connected and not receivers:
            source, port = datagram.origin
            self._post_datagram(sender, Datagram(b"", port, (host, datagram.port), source, is_refusal=True))

    def _fail(self, endpoint: Endpoint, number: int) -> None:
        endpoint.error = number
        self.notify(endpoint)

    # Opening a connection

    def connect(self, endpoint: Endpoint, host: str, port: int) -> None:
        """Connect at once if the peer listens: its kernel would answer without a step of the program.

        Afterwards the endpoint is connected, has an error, or is still connecting.
        """
        self.machine.world.use("tcp")
        self.machine.world.features.add(CONNECTS)
        self.ports.require_route(endpoint, host, port)
        endpoint.is_connecting = True
        endpoint.is_dead = False
        host = LOOPBACK if host == ANY_HOST else host
        self._try_to_connect(endpoint, host, port)
        if endpoint.address is None:
            endpoint.tried_from = self.ports.client_address(endpoint, host, 0)
        if endpoint.is_connecting:
            self.machine.spawn(partial(self._keep_connecting, endpoint, host, port), is_of_program=False)

    def _keep_connecting(self, endpoint: Endpoint, host: str, port: int) -> None:
        """A thread of the kernel. It ends with its socket, so that attempts do not pile up."""
        tick = self.machine.world.tick
        seconds = math.ceil(_SYN_INTERVAL / tick) * tick / 1000
        while not self.machine.wait(endpoint.is_writable, seconds):
            self._try_to_connect(endpoint, host, port)
            options = [
                Unlisted("to go on connecting"),
                Mishap("that connecting times out", "an attempt to connect times out"),
            ]
            if endpoint.is_connecting and self.machine.process.choose(options, False):
                endpoint.is_connecting = False
                self._fail(endpoint, errno.ETIMEDOUT)

    def _try_to_connect(self, endpoint: Endpoint, host: str, port: int) -> None:
        peers = self.ports.owners("tcp", host, port)
        status = self._status(peers[0], host, port) if peers else Status.DOWN
        if status is Status.SILENT:
            return
        endpoint.is_connecting = False
        if status is not Status.LISTENING:
            self._fail(endpoint, errno.ECONNREFUSED)
            return

        number = lowest_free((k for peer, k, is_client in self.connections if is_client and peer == peers[0]), 0)
        endpoint.link = (peers[0], number, True)
        endpoint.remote = (host, port)
        endpoint.tried_from = None
        endpoint.address = self.ports.client_address(endpoint, host, number)
        self.connections[endpoint.link] = endpoint
        self.notify(endpoint)
        self._send(endpoint.link, Segment(number, True, opens=port, hosts=(endpoint.address, host)))

    def disconnect(self, endpoint: Endpoint) -> None:
        """``connect`` reports that an earlier attempt has failed, or that its connection is over. It may try again."""
        if endpoint.link is not None:
            self._hang_up(endpoint.link, resets=False)
        address = endpoint.address if endpoint in self.ports.bound else None
        kept = {"address": address, "options": endpoint.options, "error": endpoint.error, "calls": endpoint.calls}
        kept["tried_from"] = endpoint.tried_from or endpoint.address
        vars(endpoint).update(vars(Endpoint("tcp", endpoint.family)) | kept)

    def _status(self, peer: int, host: str, port: int) -> Status:
        if peer != self.machine.process.me:
            return status_of(self.machine.process, peer)  # of another process, only the model knows
        return Status.LISTENING if self._listeners(host, port) else Status.CLOSED

    def _listeners(self, host: str, port: int) -> list[Endpoint]:
        return [endpoint for endpoint in self.ports.sockets_at("tcp", host, port) if endpoint.is_listening]

    def _accept(self, link: Link, segment: Segment) -> None:
        assert segment.opens is not None and segment.hosts is not None
        client, host = segment.hosts
        listener = self.ports.one_of(self._listeners(host, segment.opens))
        if listener is None:
            if not segment.closes:
                self._transmit(link, Segment(*link[1:], closes=True, resets=True))
            return

        address = (host, segment.opens)
        accepted = Endpoint("tcp", listener.family, address, client, link, options=listener.options)
        self.connections[link] = accepted
        listener.queue.append(accepted)
        self.notify(listener)

    # Data, and the end of a connection

    def write(self, endpoint: Endpoint, data: bytes, ends: bool = False) -> None:
        if endpoint.twin is not None:
            self._write_to_twin(endpoint, data, ends)
        elif endpoint.is_orphan:
            self._kill(endpoint, 0 if ends else errno.EPIPE)
        elif endpoint.link is not None:
            self._send(endpoint.link, Segment(*endpoint.link[1:], data, ends=ends))

    def _write_to_twin(self, endpoint: Endpoint, data: bytes, ends: bool) -> None:
        twin = endpoint.twin
        assert twin is not None
        if endpoint.protocol == "udp":
            twin.queue.append((data, None))
        else:
            twin.data += data
            twin.has_ended |= ends
        self.notify(twin)

    def release(self, resource: object) -> None:
        """A descriptor has been closed. Its socket stays open while it has another, or while a call waits for it."""
        descriptors = self.machine.descriptors
        if not isinstance(resource, Endpoint) or resource in descriptors.values():
            return

        if resource.calls:
            hidden = min([-1, *descriptors]) - 1  # no program has such a descriptor
            self.machine.descriptors = {hidden: resource, **descriptors}
        else:
            self.close(resource)

    def end_call(self, endpoint: Endpoint) -> None:
        """The last call releases a socket that was closed meanwhile."""
        endpoint.calls -= 1
        descriptors = self.machine.descriptors
        hidden = next((number for number in descriptors if number < 0 and descriptors[number] is endpoint), None)
        if hidden is not None and not endpoint.calls:
            self.release(descriptors.pop(hidden))

    def close(self, endpoint: Endpoint, resets: bool = False) -> None:
        self.ports.release(endpoint)
        endpoint.is_connecting = False
        self.stop_listening(endpoint)
        resets = resets or bool(endpoint.data) or resets_on_close(endpoint)

        if endpoint.twin is not None:
            endpoint.twin.is_orphan = True
            if endpoint.protocol == "tcp":
                self._kill(endpoint.twin, errno.ECONNRESET if endpoint.data else 0)
        if endpoint.link is not None:
            if not endpoint.link[2] and not resets and not endpoint.has_peer_ended:
                self.linger(endpoint)
            self._hang_up(endpoint.link, resets)

    def linger(self, endpoint: Endpoint) -> None:
        """The end that closes first keeps its port for a while."""
        self.ports.lingering = self.ports.with_lingering([endpoint])

    def stop_listening(self, endpoint: Endpoint) -> None:
        if endpoint.is_listening:
            endpoint.is_listening = False
            while endpoint.queue:
                self.close(endpoint.queue.pop(0), resets=True)

    def _hang_up(self, link: Link, resets: bool) -> None:
        if link[2]:
            self.connections[link] = None  # the number stays taken until the server has closed its end, too
        else:
            self.connections.pop(link, None)
        self._send(link, Segment(*link[1:], closes=True, resets=resets))

    def _receive_segment(self, sender: int, segment: Segment) -> None:
        link = sender, segment.number, not segment.from_client
        if segment.opens is not None:
            self._accept(link, segment)

        endpoint = self.connections.get(link)
        if endpoint is not None and segment.data and endpoint.is_shut and endpoint.has_ended:
            # It is shut down in both directions, so Linux answers data with a reset.
            self._kill(endpoint, errno.ECONNRESET)
            if not segment.closes:
                self._hang_up(link, resets=True)
            endpoint = None
        if endpoint is not None:
            endpoint.data += segment.data
            is_half_closed = segment.ends or (endpoint.has_peer_ended and not endpoint.is_shut)
            error = errno.EPIPE if is_half_closed and not endpoint.is_shut else errno.ECONNRESET
            endpoint.has_ended |= segment.ends
            endpoint.has_peer_ended |= segment.ends
            endpoint.is_dead |= segment.ends and endpoint.is_shut
            self.notify(endpoint)
        if segment.closes and link in self.connections:
            self._detach(link, error if endpoint and segment.resets else 0)
            if segment.from_client and segment.opens is None:
                self._transmit(link, Segment(*link[1:], closes=True))

    def _reset(self, peer: int) -> None:
        """Break the connections with a peer. After its crash, a reader sees the end of the data or an error."""
        process = self.machine.process
        links = [link for link in self.connections if link[0] == peer]
        self._held = {key: held for key, held in self._held.items() if key[0][0] != peer}

        errors = {"an end of file": 0} if may_crash(process.config, peer) else {}
        errors["a reset"] = errno.ECONNRESET
        if has_link_faults(process.config.values):
            errors["a timeout"] = errno.ETIMEDOUT

        error = 0
        count = sum(self.connections[link] is not None for link in links)
        if count > 1 and len(errors) > 1:
            self.machine.world.assumptions.add(departures.ONE_ENDING)
        if count:
            error = list(errors.values())[process.choose([*map(Phrase, errors)], False)]
        for link in links:
            self._detach(link, error)

    def _detach(self, link: Link, error: int = 0) -> None:
        """The peer has closed its end."""
        self._held.pop((link, True), None)
        endpoint = self.connections.pop(link, None)
        if endpoint is not None:
            endpoint.link = None
            endpoint.has_ended = True
            endpoint.has_peer_ended = True
            endpoint.is_orphan = True
            self.notify(endpoint)
            if error or endpoint.is_shut:
                self._kill(endpoint, error)

    def _kill(self, endpoint: Endpoint, error: int) -> None:
        endpoint.link = None
        endpoint.has_ended = True
        endpoint.has_peer_ended = True
        endpoint.is_shut = True
        endpoint.is_dead = True
        self._fail(endpoint, error or endpoint.error)

    # Sending, and lost segments

    def _send(self, link: Link, segment: Segment) -> None:
        if link[0] == self.machine.process.me or not self._holds(link, segment, is_outgoing=True):
            self._transmit(link, segment)

    def _transmit(self, link: Link, segment: Segment) -> None:
        process = self.machine.process
        if self._is_instant(link[0]):
            self._receive_segment(link[0], segment)
            return

        count = len(process.sent)
        whole = process.post(link[0], segment)
        if link[0] == process.me:
            self._looping += len(process.sent) - count
        if whole.opens is not None and whole.closes:  # the server does not answer this
            del self.connections[link]

    def _holds(self, link: Link, segment: Segment, is_outgoing: bool) -> bool:
        """Return whether a segment is lost, or has to wait behind a lost one."""
        process = self.machine.process
        key = link, is_outgoing
        if key in self._held:
            self._held[key] = self._held[key].followed_by(segment, process.config.values["held_writes"])
            return True

        # A program's segments are lost where they leave. Only a server has no such kernel.
        is_server = issubclass(process.config.classes[link[0]], Server)
        can_be_lost = is_outgoing or (is_server and link in self.connections)
        if not can_be_lost or self._has_lost or key in self._spared or not may_lose_segment(process):
            return False

        what = f"the segment {'to' if is_outgoing else 'from'} {process.config.names[link[0]]}"
        loss = Mishap(f"that {what} is lost", f"{what} is lost", is_last=True, is_outgoing=is_outgoing)
        if process.choose([loss, Unshown], False):
            self._spared.add(key)
            return False
        self._has_lost = True
        self._held[key] = Held(segment)
        self.machine.spawn(partial(self._retransmit, key), is_of_program=False)
        return True

    def _retransmit(self, key: tuple[Link, bool]) -> None:
        """A thread of the kernel. A lost segment arrives at any later time, or its connection is reset."""
        while True:
            self._pause(RETRANSMISSION_INTERVAL)
            if key not in self._held:
                return
            options = [
                Unlisted("that the connection hangs"),
                Phrase("a reset"),
                Mishap("a retransmission", "TCP repeats the lost segment"),
            ]
            choice = self.machine.process.choose(options[:2] if self._held[key].is_doomed else options, False)
            if choice == 1:
                self._abort(key[0])
                return
            if choice == 2:
                self._release(key)
                return

    def _release(self, key: tuple[Link, bool]) -> None:
        link, is_outgoing = key
        if key not in self._held:
            return
        if self._held[key].is_doomed:
            self._abort(link)
        elif is_outgoing:
            self._transmit(link, self._held.pop(key).segment)
        else:
            self._receive_segment(link[0], self._held.pop(key).segment)

    def _abort(self, link: Link) -> None:
        outgoing = self._held.pop((link, True), None)
        incoming = self._held.pop((link, False), None)
        endpoint = self.connections.get(link)
        if endpoint is not None:
            self._kill(endpoint, errno.ECONNRESET)

        is_unknown_to_peer = outgoing is not None and outgoing.segment.opens is not None
        if is_unknown_to_peer or (incoming is not None and incoming.segment.closes):
            self.connections.pop(link, None)
        elif endpoint is not None or outgoing is not None:
            self._spared.add((link, True))
            self._hang_up(link, resets=True)


def require_permission(endpoint: Endpoint, host: str) -> None:
    if is_broadcast(host) and not endpoint.option(_socket.SO_BROADCAST):
        raise os_error(errno.EACCES)


def _is_buffer_full(endpoint: Endpoint) -> bool:
    """Return whether Linux may drop the next datagram. It rounds the memory of each up to a power of two."""
    used = sum(2 * len(data) + _DATAGRAM_OVERHEAD for data, _ in endpoint.queue)
    return bool(used >= endpoint.option(_socket.SO_RCVBUF, default=BUFFER))


def _accepts(endpoint: Endpoint, datagram: Datagram) -> bool:
    """A connected socket takes only what its peer sends. A name may stand for any address."""
    if endpoint.remote is None:
        return not datagram.is_refusal
    hosts = {endpoint.remote[0], datagram.origin[0]}
    is_other_host = len(hosts) > 1 and all(is_loopback(host) for host in hosts)
    return endpoint.remote[1] == datagram.origin[1] and not is_other_host
