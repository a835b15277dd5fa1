"""Whether the nodes run on one machine or on several, and the names and addresses of these.

Unless ``machines=`` says which, each node has its own until one calls another on loopback, or asks for its pid. Only
one machine explains that, so the check begins again with one. A party is reached at any address that a program has
for it, since that is a matter of configuration.

Within the kernel, a name stands for its address. ``numeric`` and ``named`` translate where a program sees one.
"""

import re
import sys
from itertools import count
from typing import Any
from zlib import crc32

from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.systems.programs.machine.endpoints import is_numeric
from conclave.systems.programs.machine.scheduler import Machine, frames_of, of_process
from conclave.systems.programs.world import NEIGHBORS, Machines

PLACED = "depends on the machine of a node"
"""A feature of the world, with which a verdict names the machines. No rule reads it."""
_HOSTS = 254
"""The addresses of a network without that of its broadcast. All are in 198.18.0.0/15, which is reserved for tests."""
_WRAPPERS = ("getfqdn", "node", "uname")
_EXECUTOR = "concurrent.futures.thread"
_names = {f"198.18.0.{node + 1}": f"node{node}" for node in range(_HOSTS)}
_addresses = {name: address for address, name in _names.items()}


def numeric(host: str) -> str:
    """Return the address of a host. It is the same in all processes and runs."""
    if is_numeric(host) or ":" in host:
        return host
    if host not in _addresses:
        candidates = (f"198.19.{k // _HOSTS % 256}.{k % _HOSTS + 1}" for k in count(crc32(host.encode())))
        _addresses[host] = next(address for address in candidates if address not in _names)
        _names[_addresses[host]] = host
    return _addresses[host]


def named(address: str) -> str:
    return _names.get(address, address)


def node_named(machine: Machine, host: str) -> int | None:
    match = re.fullmatch(r"node(0|[1-9][0-9]*)", host)
    return int(match[1]) if match and int(match[1]) < machine.process.config.n else None


def shares_machine(machine: Machine) -> bool:
    return machine.world.has_one_machine and machine.process.me < machine.process.config.n


def own_host(machine: Machine) -> str:
    return "node0" if shares_machine(machine) else f"node{machine.process.me}"


def can_meet_locally(machine: Machine) -> bool:
    """Called when a node looks for another one on its own machine."""
    machine.world.features.add(PLACED)
    if machine.world.machines is Machines.AUTO:
        machine.world.use(NEIGHBORS)
    return machine.world.has_one_machine


def host_name() -> str:
    """``socket.gethostname``. The standard library asks for purposes of its own, such as a header of a server."""
    machine = of_process()
    for frame in frames_of(sys._getframe()):
        module = frame.f_globals.get("__name__", "")
        is_wrapper = is_stdlib(module) and frame.f_code.co_name in _WRAPPERS
        if not is_wrapper and not module.startswith("conclave.systems."):
            is_asked = not is_stdlib(module) or module == _EXECUTOR
            if is_asked and not machine.is_quiet:
                note_identity(machine)
            break
    return own_host(machine)


def adjust_platform(platform: Any) -> None:
    """Its cache may be filled by an import that all processes share."""

    def uname() -> Any:
        result = cached()
        platform._uname_cache = None
        return result

    cached = platform.uname
    platform.uname = uname


def hardware_address() -> int:
    machine = of_process()
    note_identity(machine)
    return 0 if shares_machine(machine) else int(machine.process.me)


def note_identity(machine: Machine) -> None:
    machine.world.features.add(PLACED)
    if NEIGHBORS in machine.world.features:
        machine.world.notes.add(
            "the nodes meet on loopback or by pid, so they share one machine, its name and its ports (see machines=)"
        )
