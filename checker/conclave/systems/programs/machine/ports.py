"""The ports of one process: which sockets have them, who else binds them, and which are in TIME_WAIT.

A step sees no socket of another process. The world knows who ever binds each port, and at which address, and
``Ports.owners`` finds the receiver of a packet from that and from the machines of the nodes (``hosts.py``). When the
packet arrives, ``Ports.sockets_at`` finds its socket, if that is open by then.
"""

import errno
from _socket import SO_REUSEADDR

from conclave.systems.programs import departures
from conclave.systems.programs.machine.contested_port import is_contested, is_held_by, require_not_held
from conclave.systems.programs.machine.endpoints import (
    ANY_HOST,
    LOOPBACK,
    Address,
    Endpoint,
    is_broadcast,
    is_loopback,
    is_multicast,
    is_numeric,
)
from conclave.systems.programs.machine.hosts import can_meet_locally, node_named, own_host, shares_machine
from conclave.systems.programs.machine.scheduler import Machine, Phrase, lowest_free, refuse
from conclave.systems.programs.machine.socket_options import SO_REUSEPORT
from conclave.systems.programs.machine.spinning import note_polling
from conclave.systems.programs.machine.volume import os_error
from conclave.systems.programs.world import Machines

_EPHEMERAL = 61_000
_PORTS_EACH = 200
"""Each process has its own range of the ports that the system assigns."""
_PLAIN_BIND = "bind without SO_REUSEADDR"
"""The feature of programs to which TIME_WAIT matters."""


class Ports:
    """The sockets that have a port. ``bound`` is sorted by protocol and port, and then by age."""

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self.bound: list[Endpoint] = []
        self.lingering: tuple[tuple[int, bool], ...] = ()
        """The TCP ports in TIME_WAIT, each with whether its socket allowed reuse."""

    def bind(self, endpoint: Endpoint, host: str, port: int) -> None:
        me = self._machine.process.me
        if endpoint.address is not None:
            raise os_error(errno.EINVAL)
        if self._machine.world.machines is Machines.SEVERAL and node_named(self._machine, host) not in (None, me):
            raise os_error(errno.EADDRNOTAVAIL)
        self.require_free(endpoint, host, port)
        if port and endpoint.protocol == "tcp":
            self._require_not_lingering(endpoint, port)
        if port and self.member_with(port) != me:
            self._machine.world.bind(endpoint.protocol, port, me, host)
        require_not_held(self._machine, endpoint, host, port)

        port = port or lowest_free(map(port_of, self.bound), _EPHEMERAL + _PORTS_EACH * me)
        endpoint.address = (host, port)
        self.bound = sorted([*self.bound, endpoint], key=lambda one: (one.protocol, port_of(one)))

    def listen(self, endpoint: Endpoint) -> None:
        """The world learns of an assigned port only here, since most belong to clients."""
        endpoint.is_listening = True
        me = self._machine.process.me
        if self.member_with(port_of(endpoint)) == me:
            self._machine.world.bind("tcp", port_of(endpoint), me, ANY_HOST)

    def require_free(self, endpoint: Endpoint, host: str, port: int) -> None:
        # An accepted connection keeps the port of its listener.
        opened = [one for one in self._machine.descriptors.values() if isinstance(one, Endpoint) and not one.is_dead]
        connected = [one for one in opened if one.remote and (one.protocol, port_of(one)) == (endpoint.protocol, port)]
        for other in (*self._on(endpoint.protocol, port), *connected):
            assert other.address is not None
            overlaps = ANY_HOST in (host, other.address[0]) or host == other.address[0]
            shares_address = _both(endpoint, other, SO_REUSEADDR) and not other.is_listening
            if other is not endpoint and overlaps and not shares_address and not _both(endpoint, other, SO_REUSEPORT):
                raise os_error(errno.EADDRINUSE)

    def holds_contested(self) -> bool:
        exclusive = (one for one in self.bound if is_contested(self._machine, one.protocol, port_of(one)))
        return not all(map(_allows_reuse, exclusive))

    def release(self, endpoint: Endpoint) -> None:
        self.bound = [other for other in self.bound if other is not endpoint]

    def _on(self, protocol: str, port: int) -> list[Endpoint]:
        return [one for one in self.bound if one.protocol == protocol and port_of(one) == port]

    # TIME_WAIT

    def with_lingering(self, endpoints: list[Endpoint]) -> tuple[tuple[int, bool], ...]:
        """Return ``lingering`` as it is once these accepted connections have been closed from this end."""
        if _PLAIN_BIND not in self._machine.world.features:
            return ()
        return tuple(sorted({*self.lingering, *((port_of(one), _allows_reuse(one)) for one in endpoints)}))

    def _require_not_lingering(self, endpoint: Endpoint, port: int) -> None:
        """TIME_WAIT lasts a minute. Counting that would multiply the states, so it may end at any moment."""
        if not _allows_reuse(endpoint):
            self._machine.world.use(_PLAIN_BIND)
        if any(taken == port and not (allows and _allows_reuse(endpoint)) for taken, allows in self.lingering):
            note_polling()
            options = [Phrase(f"that port {port} is in TIME_WAIT"), Phrase("that TIME_WAIT is over")]
            if self._machine.process.choose(options, False) == 0:
                raise os_error(errno.EADDRINUSE)
            self.lingering = tuple(entry for entry in self.lingering if entry[0] != port)

    # Addresses

    def sockets_at(self, protocol: str, host: str, port: int) -> list[Endpoint]:
        """Return the sockets that take what is sent to an address; those that name the host come first."""
        found = []
        for endpoint in self._on(protocol, port):
            assert endpoint.address is not None
            bound = endpoint.address[0]
            is_for_many = any(is_broadcast(one) or is_multicast(one) for one in (host, bound))
            # A name may stand for any address of this process, except for those of loopback.
            is_named = not is_for_many and not (is_numeric(host) and is_numeric(bound))
            if bound in (host, ANY_HOST) or (is_named and not _are_apart(host, bound)):
                found.append(endpoint)
        return sorted(found, key=lambda one: one.address != (host, port))

    def one_of(self, candidates: list[Endpoint]) -> Endpoint | None:
        """Return the socket that gets a packet: the newest of the best, or with ``SO_REUSEPORT`` any of them."""
        if not candidates:
            return None
        best = [one for one in candidates if (one.address, one.remote) == (candidates[0].address, candidates[0].remote)]
        if not best[-1].option(SO_REUSEPORT):
            return best[-1]
        index: int = self._machine.process.choose([Phrase(f"socket {k} of the port") for k in range(len(best))], False)
        return best[index]

    def member_with(self, port: int) -> int | None:
        """Return the process to which the system may have assigned a port."""
        member = (port - _EPHEMERAL) // _PORTS_EACH
        is_assigned = any(port_of(one) == port for one in self.bound) or member != self._machine.process.me
        return member if 0 <= member < self._machine.process.config.size and is_assigned else None

    def owners(self, protocol: str, host: str, port: int) -> list[int]:
        """Return the process at an address; for a broadcast, all that bind the port."""
        machine = self._machine
        binders = machine.world.binders(protocol, port)
        if not binders and (member := self.member_with(port)) is not None:
            binders = [(member, ANY_HOST)]
        if machine.world.machines is Machines.SEVERAL:
            binders = [(member, bound) for member, bound in binders if self._may_have(member, host)]

        if is_broadcast(host) or is_multicast(host):
            owners = list(dict.fromkeys(member for member, _ in binders))
        else:
            owners = self._addressed(binders, protocol, host, port)

        bound = [bound for member, bound in binders if member in owners]
        if bound and all(_are_apart(host, one) for one in bound):
            remedy = 'bind "" to take calls at all addresses'
            machine.world.notes.add(f"a socket that is bound to {bound[0]} gets nothing for {host}; {remedy}")
            return []
        return [member for member in owners if not is_loopback(host) or self._may_have(member, host)]

    def _may_have(self, member: int, host: str) -> bool:
        """Return whether an address can be on the machine of a process."""
        process = self._machine.process
        if member >= process.config.n:
            return True
        if is_loopback(host):
            return member == process.me or process.me >= process.config.n or can_meet_locally(self._machine)
        return node_named(self._machine, host) in (None, member) or self._machine.world.has_one_machine

    def _addressed(self, binders: list[tuple[int, str]], protocol: str, host: str, port: int) -> list[int]:
        machine = self._machine
        named = [member for member, bound in binders if host in (bound, f"node{member}")]
        anywhere = [member for member, bound in binders if bound == ANY_HOST or not is_numeric(host)]
        if is_contested(machine, protocol, port):
            if self.sockets_at(protocol, host, port):
                return [machine.process.me]
            peers = (peer for peer in (*named, *anywhere) if peer != machine.process.me)
            return [peer for peer in peers if is_held_by(machine, peer)][:1]

        owners = list(dict.fromkeys(named or anywhere))
        if len(owners) > 1 and not named and (node := node_named(machine, host)) is not None:
            return [node]  # it has not bound the port so far
        if len(owners) > 1:
            remedy = "give each process its own port or address, call the hosts node0, node1, ..., or see machines="
            refuse(f"several processes bind port {port}, and {host} does not say which is meant", remedy)
        if owners and not is_loopback(host) and not self._may_have(owners[0], host):
            machine.world.assumptions.add(departures.FOUND_BY_PORT)
        return owners

    def can_reach(self, endpoint: Endpoint, member: int) -> bool:
        """Nothing leaves a machine with an address of loopback as its source."""
        return not _is_local(endpoint) or self._may_have(member, LOOPBACK)

    def require_route(self, endpoint: Endpoint, target: str, port: int) -> None:
        if not _is_local(endpoint) or not _is_unicast(target) or is_loopback(target):
            return
        node = node_named(self._machine, target)
        members = self.owners(endpoint.protocol, target, port) if node is None else [node]
        if not all(self.can_reach(endpoint, member) for member in members):
            raise os_error(errno.EINVAL)

    def source_host(self, endpoint: Endpoint, target: str) -> str:
        """Return the address that the peer at ``target`` sees of a socket."""
        own = [one.address[0] for one in (endpoint, *self.bound) if one.address and _is_unicast(one.address[0])]
        if endpoint.address is not None and _is_unicast(endpoint.address[0]):
            return own[0]
        if is_loopback(target):
            return LOOPBACK
        if target.removeprefix("node").isdigit():
            return target if shares_machine(self._machine) else own_host(self._machine)
        return next((host for host in own if not is_loopback(host)), own_host(self._machine))

    def client_address(self, endpoint: Endpoint, target: str, number: int) -> Address:
        assigned = _EPHEMERAL + _PORTS_EACH * self._machine.process.me + _PORTS_EACH // 2 + number
        return self.source_host(endpoint, target), port_of(endpoint) or assigned


def port_of(endpoint: Endpoint) -> int:
    return 0 if endpoint.address is None else endpoint.address[1]


def _is_local(endpoint: Endpoint) -> bool:
    return endpoint.address is not None and is_loopback(endpoint.address[0])


def _is_unicast(host: str) -> bool:
    return host != ANY_HOST and not is_broadcast(host) and not is_multicast(host)


def _are_apart(host: str, bound: str) -> bool:
    return bound != ANY_HOST and is_loopback(host) != is_loopback(bound)


def _both(one: Endpoint, other: Endpoint, option: int) -> bool:
    return bool(one.option(option) and other.option(option))


def _allows_reuse(endpoint: Endpoint) -> bool:
    return bool(endpoint.option(SO_REUSEADDR) or endpoint.option(SO_REUSEPORT))
