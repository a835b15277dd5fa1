"""Adjustments of kazoo, whose waits would make the tick a millisecond, and whose counters the states endless."""

import sys
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import Draw, current, of_process, refuse

_MIN_JITTER = 10
_MAX_JITTER = 400
"""Milliseconds by which kazoo may send a ping early."""
_GRIDS = (1000, 500, 250)
_JITTER = "end of the jitter of kazoo's retries"
"""A trait of a process."""


def _early(milliseconds: float) -> float:
    """Return the roundest duration that kazoo's jitter can make of another one."""
    rounded = (milliseconds // grid * grid for grid in _GRIDS)
    return next((one for one in rounded if one > 0 and milliseconds - one <= _MAX_JITTER), milliseconds)


def _ping_interval(milliseconds: int) -> float:
    """Return the longest interval in whole ticks: with it, a client is the latest to notice that it is cut off."""
    tick = current().world.tick
    return max((milliseconds - _MIN_JITTER) // tick * tick, _early(milliseconds))


def _adjust_connection(module: Any) -> None:
    def connect(self: Any, *address: Any) -> tuple[float, float]:
        current().world.assumptions.add(departures.KAZOO_PINGS)
        read_timeout, connect_timeout = exact_connect(self, *address)
        return 2 * _ping_interval(round(read_timeout / 2)), _early(connect_timeout)

    def invoke(self: Any, timeout: float, *request: Any, **options: Any) -> Any:
        # With three hosts, the handshake has a third of the session's timeout.
        return exact_invoke(self, _early(round(timeout * 1000)) / 1000, *request, **options)

    def shuffle(addresses: list[tuple[str, str, int]]) -> None:
        """Keep one address for each port: whatever the host is called, it is the one party."""
        addresses[:] = {port: (host, address, port) for host, address, port in addresses[::-1]}.values()
        exact_shuffle(addresses)

    exact_shuffle = module.random.shuffle
    handler = module.ConnectionHandler
    exact_connect = handler._connect
    exact_invoke = handler._invoke
    handler._connect = connect
    handler._invoke = invoke
    # Replies come in the order of the requests, so all of these can have one number.
    handler._xid = property(lambda self: 1, lambda self, number: None)
    module.random = SimpleNamespace(randint=lambda least, most: 0, shuffle=shuffle)


class _Sleeper:
    """Adds up short sleeps until they fill a tick."""

    def __init__(self, sleep: Callable[[float], object]) -> None:
        self.sleep = sleep
        self.owed = 0

    def __call__(self, seconds: float) -> None:
        world = current().world
        ticks, self.owed = divmod(self.owed + round(seconds * 1000), world.tick)
        if ticks:
            self.sleep(ticks * world.tick / 1000)


def _jitter(least: float, most: float) -> float:
    """One choice serves a whole life. Each delay follows from the last, so more choices would multiply the states."""
    machine = of_process()
    machine.world.assumptions.add(departures.KAZOO_BACKOFF)
    if least != most and _JITTER not in machine.traits:
        options = [Draw("the longest jitter for retries"), Draw("the shortest jitter for retries")]
        machine.traits[_JITTER] = machine.process.choose(options, False)
    return least if machine.traits.get(_JITTER) else most


def _adjust_retry(module: Any) -> None:
    def call(self: Any, *arguments: Any, **keywords: Any) -> Any:
        sleep = self.sleep_func
        if type(sleep) is _Sleeper:
            return exact(self, *arguments, **keywords)
        self.sleep_func = _Sleeper(sleep)
        try:
            return exact(self, *arguments, **keywords)
        finally:
            self.sleep_func = sleep

    exact = module.KazooRetry.__call__
    module.KazooRetry.__call__ = call
    module.random = SimpleNamespace(uniform=_jitter)


def _adjust_stat(module: Any) -> None:
    def time_of(stat: Any) -> Any:
        refuse("ZooKeeperServer has no times of nodes", "write the time into the node's data, or compare czxid")

    module.ZnodeStat.ctime = module.ZnodeStat.mtime = property(time_of)


def _adjust_client(module: Any) -> None:
    def last_zxid(client: Any) -> int:
        if not sys._getframe(1).f_globals["__name__"].startswith("kazoo."):
            refuse("ZooKeeperServer does not report last_zxid", "use czxid or mzxid of a node")
        return 0

    module.KazooClient.last_zxid = property(last_zxid, lambda client, zxid: None)


KAZOO: dict[str, Callable[[Any], None]] = {
    "kazoo.client": _adjust_client,
    "kazoo.protocol.connection": _adjust_connection,
    "kazoo.protocol.states": _adjust_stat,
    "kazoo.retry": _adjust_retry,
}
