"""The module ``select`` of a program: ``select``, ``poll`` and ``epoll``, on which the real ``selectors`` stands.

All three ask ``events_of`` what a descriptor is ready for, and let the thread wait in the scheduler until something is.
They report in the order that Linux has, since that decides which callback of an event loop runs first. For that,
``network.py`` notifies each ``Epoll`` when something happens to a socket. ``SELECT`` holds the members of the module.
"""

import errno
import operator
from collections.abc import Iterable
from typing import Any

from conclave.systems.programs.machine.endpoints import Endpoint
from conclave.systems.programs.machine.scheduler import current, is_alive, of_process
from conclave.systems.programs.machine.timeouts import require_seconds
from conclave.systems.programs.machine.volume import os_error

IN, PRI, OUT, ERR, HUP, NVAL = (1 << bit for bit in range(6))
RDNORM = 0x40
WRNORM = 0x100
RDHUP = 0x2000
ONESHOT = 1 << 30
EDGE = 1 << 31
"""The bits of events on Linux, which poll(2) and epoll(7) share."""
_DEFAULT_MASK = IN | PRI | OUT


def events_of(resource: Any) -> int:
    """Return all that can be reported of what a descriptor stands for. A file is always ready."""
    if resource is None:
        return NVAL
    events = 0
    if not isinstance(resource, Endpoint | Epoll) or resource.is_readable():
        events |= IN | RDNORM
    if not isinstance(resource, Endpoint | Epoll) or resource.is_writable():
        events |= OUT | WRNORM
    if not isinstance(resource, Endpoint):
        return events

    has_ended = resource.has_ended or resource.has_failed()
    if not (resource.queue or resource.data or has_ended or (resource.error and resource.protocol == "tcp")):
        events &= ~(IN | RDNORM)  # a read would not wait, but only to raise an error
    events |= ERR if resource.error else 0
    events |= RDHUP if has_ended else 0
    return events | (HUP if resource.has_hung_up() else 0)


def _descriptor(source: Any) -> int:
    if not isinstance(source, int):
        if not hasattr(source, "fileno"):
            raise TypeError("argument must be an int, or have a fileno() method.")
        source = source.fileno()
    if not isinstance(source, int):
        raise TypeError("fileno() returned a non-integer")
    if source < 0:
        raise ValueError(f"file descriptor cannot be a negative integer ({source})")
    return int(source)


def _resource(source: Any) -> Any:
    descriptor = _descriptor(source)
    if descriptor not in current().descriptors:
        raise os_error(errno.EBADF)
    return current().descriptors[descriptor]


def _require_number(timeout: Any) -> None:
    if timeout is not None:
        require_seconds(timeout)


def _select(readers: Iterable[Any], writers: Iterable[Any], failed: Iterable[Any], timeout: Any = None, /) -> Any:
    def ready() -> list[list[Any]]:
        return [[source for source, resource in group if events_of(resource) & mask] for group, mask in watched]

    _require_number(timeout)
    if type(timeout) in (int, float) and timeout < 0:
        raise ValueError("timeout must be non-negative")
    masks = IN | HUP | ERR, OUT | ERR, PRI
    groups = ([(source, _resource(source)) for source in sources] for sources in (readers, writers, failed))
    watched = list(zip(groups, masks, strict=True))
    of_process().wait(lambda: any(ready()), timeout)
    return tuple(ready())


class Poll:
    """``select.poll``, which reports descriptors in the order of their registration."""

    def __init__(self) -> None:
        self._masks: dict[int, int] = {}

    def register(self, source: Any, mask: int = _DEFAULT_MASK, /) -> None:
        self._masks[_descriptor(source)] = operator.index(mask)

    def modify(self, source: Any, mask: int, /) -> None:
        if _descriptor(source) not in self._masks:
            raise os_error(errno.ENOENT)
        self.register(source, mask)

    def unregister(self, source: Any, /) -> None:
        del self._masks[_descriptor(source)]

    def poll(self, timeout: Any = None, /) -> list[tuple[int, int]]:
        _require_number(timeout)
        return self.wait(None if timeout is None or timeout < 0 else timeout / 1000)

    def wait(self, seconds: Any) -> list[tuple[int, int]]:
        of_process().wait(self._events, seconds)
        return self._events()

    def _events(self) -> list[tuple[int, int]]:
        opened = current().descriptors
        found = ((k, events_of(opened.get(k)) & (mask | ERR | HUP | NVAL)) for k, mask in self._masks.items())
        return [(descriptor, events) for descriptor, events in found if events]


class Epoll:
    """Reports in the order in which descriptors have become ready.

    As in Linux, one that is reported goes to the end of ``_ready``, and leaves it only when a call finds it idle.
    """

    def __init__(self) -> None:
        self._watched: dict[int, tuple[Any, int]] = {}
        self._ready: list[int] = []
        # At its import, ``selectors`` tries this class outside of any process.
        self._descriptor = -1 if current().process is None else current().open(self)

    @property
    def closed(self) -> bool:
        return self._descriptor == -1

    def close(self) -> None:
        if not self.closed:
            current().descriptors.pop(self._descriptor, None)
        self._descriptor = -1
        self._watched = {}
        self._ready = []

    def fileno(self) -> int:
        if self.closed:
            raise ValueError("I/O operation on closed epoll object")
        return self._descriptor

    def register(self, fd: Any, eventmask: int) -> None:
        if self._is_watched(fd):
            raise os_error(errno.EEXIST)
        if not isinstance(_resource(fd), Endpoint | Epoll):
            raise os_error(errno.EPERM)
        self._watch(fd, eventmask)

    def modify(self, fd: Any, eventmask: int) -> None:
        if not self._is_watched(fd):
            raise os_error(errno.ENOENT)
        self._watch(fd, eventmask)

    def unregister(self, fd: Any) -> None:
        if not self._is_watched(fd):
            raise os_error(errno.ENOENT)
        self._forget(_descriptor(fd))

    def _is_watched(self, source: Any) -> bool:
        self.fileno()
        self._forget_closed()
        _resource(source)
        return _descriptor(source) in self._watched

    def _watch(self, source: Any, mask: int) -> None:
        resource = _resource(source)
        entries = self._watched | {_descriptor(source): (resource, operator.index(mask) | ERR | HUP)}
        self._watched = dict(sorted(entries.items()))
        self.notify(resource)

    def _forget(self, descriptor: int) -> None:
        del self._watched[descriptor]
        self._ready = [other for other in self._ready if other != descriptor]

    def _forget_closed(self) -> None:
        still_open = set(map(id, current().descriptors.values()))
        for descriptor, (resource, _) in list(self._watched.items()):
            if id(resource) not in still_open:
                self._forget(descriptor)

    def notify(self, resource: Any) -> None:
        """Called when something has happened to a socket."""
        for descriptor, (watched, mask) in self._watched.items():
            if watched is resource and events_of(resource) & mask and descriptor not in self._ready:
                self._ready.append(descriptor)

    def is_readable(self) -> bool:
        self._forget_closed()
        for resource, mask in self._watched.values():
            if not isinstance(resource, Endpoint) and not mask & EDGE:  # only sockets notify
                self.notify(resource)
        return any(map(self._events, self._ready))

    def is_writable(self) -> bool:
        return False

    def _events(self, descriptor: int) -> int:
        resource, mask = self._watched[descriptor]
        return events_of(resource) & mask

    def wait(self, seconds: Any, limit: int = -1) -> list[tuple[int, int]]:
        self.fileno()
        if not self.is_readable():
            self._ready = []
        of_process().wait(self.is_readable, seconds)

        found: list[tuple[int, int]] = []
        again = []
        while self._ready and len(found) != limit:
            descriptor = self._ready.pop(0)
            resource, mask = self._watched[descriptor]
            if events := self._events(descriptor):
                found.append((descriptor, events))
                if mask & ONESHOT:
                    self._watched[descriptor] = resource, 0
                elif not mask & EDGE:
                    again.append(descriptor)
        self._ready += again
        return found


class EpollHandle:
    """``select.epoll``. The table of descriptors keeps an ``Epoll`` alive, so this closes it when it is dropped."""

    def __init__(self, sizehint: int = -1, flags: int = 0) -> None:
        if operator.index(sizehint) <= 0 and sizehint != -1:
            raise ValueError("negative sizehint")
        self._epoll = Epoll()

    def __del__(self) -> None:
        # A collection may come while another process runs.
        epoll = vars(self).get("_epoll")
        if epoll is not None and is_alive() and epoll in current().descriptors.values():
            epoll.close()

    def __enter__(self) -> EpollHandle:
        self.fileno()
        return self

    def __exit__(self, *details: object) -> None:
        self.close()

    @property
    def closed(self) -> bool:
        return self._epoll.closed

    def close(self) -> None:
        self._epoll.close()

    def fileno(self) -> int:
        return self._epoll.fileno()

    def register(self, fd: Any, eventmask: int = _DEFAULT_MASK) -> None:
        self._epoll.register(fd, eventmask)

    def modify(self, fd: Any, eventmask: int) -> None:
        self._epoll.modify(fd, eventmask)

    def unregister(self, fd: Any) -> None:
        self._epoll.unregister(fd)

    def poll(self, timeout: Any = None, maxevents: int = -1) -> list[tuple[int, int]]:
        _require_number(timeout)
        if maxevents < 1 and maxevents != -1:
            raise ValueError(f"maxevents must be greater than 0, got {maxevents}")
        return self.wait(None if timeout is None or timeout < 0 else timeout, maxevents)

    def wait(self, seconds: Any, limit: int = -1) -> list[tuple[int, int]]:
        return self._epoll.wait(seconds, limit)


def _select_keys(selector: Any, timeout: Any = None) -> list[tuple[Any, int]]:
    """Stands for ``select`` of the selectors, whose rounding of the timeout would need the exact time."""
    _require_number(timeout)
    ready = []
    for descriptor, events in selector._selector.wait(timeout):
        # An error or a hang-up counts as both, as it does in ``selectors``.
        mask = (1 if events & ~OUT else 0) | (2 if events & ~IN else 0)
        if key := selector._fd_to_key.get(descriptor):
            ready.append((key, mask & key.events))
    return ready


def adjust_selectors(selectors: Any) -> None:
    selectors.PollSelector.select = _select_keys
    selectors.EpollSelector.select = _select_keys


_EVENTS = {"IN": IN, "PRI": PRI, "OUT": OUT, "ERR": ERR, "HUP": HUP, "RDNORM": RDNORM, "WRNORM": WRNORM, "RDHUP": RDHUP}
SELECT: dict[str, Any] = {
    **{f"{prefix}{name}": bit for name, bit in _EVENTS.items() for prefix in ("POLL", "EPOLL")},
    "POLLNVAL": NVAL,
    "EPOLLET": EDGE,
    "EPOLLONESHOT": ONESHOT,
    "epoll": EpollHandle,
    "error": OSError,
    "poll": Poll,
    "select": _select,
}
