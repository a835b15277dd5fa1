"""``serve``: runs one actor on a real network."""

from collections.abc import Sequence
from os import PathLike
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError
from conclave.base.numerals import agreeing
from conclave.language.model import did_you_mean
from conclave.language.params import Param, Parameter
from conclave.systems.actors.actor import Actor
from conclave.systems.actors.config import config_of, declarations
from conclave.systems.actors.disk_file import locked_disk
from conclave.systems.actors.host import Address, Host

LOOPBACK = "127.0.0.1"
FIRST_PORT = 7400
TICK = 0.1
PATIENCE = 10.0


async def serve(
    kind: type[Actor],
    me: int | str,
    *,
    disk: str | PathLike[str],
    addresses: Sequence[str] = (),
    port: int = FIRST_PORT,
    tick: float = TICK,
    patience: float = PATIENCE,
    **parameters: Any,
) -> None:
    """Run the node or party ``me`` until it is cancelled or a handler raises an exception.

    disk: the file for its stable storage, which no other node or cluster may use.
    addresses: ``host:port`` of each node and party; by default, consecutive loopback ports from ``port``.
    tick: the length of a tick in seconds.
    patience: the seconds that a first start waits for the other actors.
    parameters: the parameters of the class.
    """
    nodes: Any = Param(3, "nodes", least=1)
    nodes.name = "n"  # the other parameters of elections matter only to the checker
    known = {"n": nodes} | {name: item for name, item in declarations(kind).items() if isinstance(item, Parameter)}
    for name in parameters.keys() - known.keys():
        hint = f"{did_you_mean(name, known)} (it has {', '.join(known)})"
        raise UsageError(f"{kind.__name__} has no parameter {name}{hint}")

    values = {name: param.default for name, param in known.items()}
    for name, value in parameters.items():
        values[name] = known[name].parse(value) if isinstance(value, str) else known[name].accept(value)
    config = config_of(kind, values)
    for cls in config.classes:
        if cls.__is_virtual__:
            raise UsageError(
                f"{cls.__name__} exists only on the checker's virtual machine: start the real program instead"
            )

    numbers = {str(k): k for k in range(config.size)} | {name: k for k, name in enumerate(config.names)}
    if str(me) not in numbers:
        raise UsageError(f"there is no node or party {me}: there are {', '.join(config.names)}")
    if not 0 < tick < 1e6 or not patience >= 0:
        raise UsageError("a tick takes more than 0 seconds, and the patience at least 0")

    endpoints = [_address(text) for text in addresses or [f"{LOOPBACK}:{port + k}" for k in range(config.size)]]
    if len(set(endpoints)) != config.size or len(endpoints) != config.size:
        wanted = agreeing(config.size, "1 address, for", f"{config.size} different addresses, one for each of")
        raise UsageError(f"give {wanted} {', '.join(config.names)}")

    # Defaults are left out, so that a class can gain a parameter without losing its disks.
    settings = [f"{name}={values[name]}" for name in sorted(known) if values[name] != known[name].default]
    cluster = ",".join(f"{host}:{number}" for host, number in endpoints)
    owner = " ".join([config.names[numbers[str(me)]], "of", kind.__name__, *settings, "at", cluster])
    with locked_disk(Path(disk), owner) as file:
        await Host(config, numbers[str(me)], endpoints, file, tick, patience).run()


def _address(text: str) -> Address:
    host, _, port = text.rpartition(":")
    if not port.isdecimal() or not 0 < int(port) < 65536:
        raise UsageError(f"{text} is no address: write HOST:PORT, with a port from 1 to 65535")
    return host.strip("[]") or LOOPBACK, int(port)
