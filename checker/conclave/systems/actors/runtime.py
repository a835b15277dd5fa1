"""Calls an actor's handlers and drives its ``run``. The checker and the network host share this code."""

import threading
from abc import ABC, abstractmethod
from collections.abc import Coroutine, Generator, Hashable, Sequence
from dataclasses import dataclass
from enum import Enum
from typing import Any, cast

from conclave.systems.actors.actor import Actor, overrides
from conclave.systems.actors.config import ActorConfig


@dataclass(frozen=True)
class Request:
    """A message for ``on_request``."""

    number: int
    body: Any


@dataclass(frozen=True)
class Reply:
    number: int
    body: Any


MAX_TICKS = (1 << 30) - 1


class WaitKind(Enum):
    """The operations that ``run`` can await. Each also names the timer that ends the wait."""

    sleep = 0
    receive = 1
    request = 2


@dataclass(frozen=True)
class Wait:
    """The object that ``run`` yields to its runtime."""

    kind: WaitKind
    source: int | None = None

    def __await__(self) -> Generator[Wait, Any, Any]:
        return (yield self)


_current = threading.local()


def running() -> Any:
    """Return the actor whose step is executing, for fake clocks, files and transports that a library calls."""
    return _current.runtime.actor


class Runtime(ABC):
    """The process of one node or party. ``actor`` is None until it starts, and while it is down."""

    def __init__(self, config: ActorConfig, me: int, disk: dict[Any, Any]) -> None:
        self.config = config
        self.me = me
        self.disk = disk
        self.actor: Actor | None = None
        self.task: Coroutine[Any, Any, None] | None = None
        self.waiting: Wait | None = None
        self.mailbox: list[tuple[int, Any]] = []
        """Messages that arrived while ``run`` was not receiving, if there is no ``on_message``."""
        self.request_number = 0

    # Provided by subclasses

    @abstractmethod
    def send(self, target: int, message: Any) -> None:
        """Send a copy of a message."""

    @abstractmethod
    def start_timer(self, name: Hashable, ticks: int | None) -> None:
        """Start a timer, replacing one with the same name."""

    @abstractmethod
    def cancel_timer(self, name: Hashable) -> None:
        """Cancel a timer if it is running."""

    @abstractmethod
    def choose(self, options: Sequence[Any], at_random: bool) -> int:
        """Return the index of an option."""

    @abstractmethod
    def suspects(self, j: int) -> bool:
        """Return whether the failure detector suspects ``j``."""

    @abstractmethod
    def now(self) -> int:
        """Return the ticks since the first call."""

    @abstractmethod
    def end_request(self, is_answered: bool) -> None:
        """Give the next request a number that no reply in transit has."""

    # Steps

    def start(self, is_restart: bool) -> None:
        cls = self.config.classes[self.me]
        _current.runtime = self
        actor = self.actor = cls.__new__(cls)
        object.__setattr__(actor, "_runtime", self)
        cls.__init__(actor)

        if is_restart:
            actor.on_restart()
        else:
            actor.on_start()
        if overrides(cls, "run"):
            self.task = actor.run()
            self._resume(None)

    def deliver(self, sender: int, message: Any) -> None:
        actor = self.actor
        _current.runtime = self
        assert actor is not None
        if isinstance(message, Request):
            self.send(sender, Reply(message.number, actor.on_request(sender, message.body)))
        elif isinstance(message, Reply):
            # A reply that does not match belongs to a request that has timed out or is answered already.
            if self.waiting == Wait(WaitKind.request, sender) and message.number == self.request_number:
                self.end_request(is_answered=True)
                self._resume(message.body)
        elif self.waiting == Wait(WaitKind.receive):
            self._resume((sender, message))
        elif self.task is None or overrides(type(actor), "on_message"):
            actor.on_message(sender, message)
        else:
            self.mailbox.append((sender, message))

    def expire(self, timer: Hashable) -> None:
        actor = self.actor
        _current.runtime = self
        assert actor is not None
        self.cancel_timer(timer)
        if not isinstance(timer, WaitKind):
            actor.on_timeout(timer)
            return
        if timer is WaitKind.request:
            self.end_request(is_answered=False)
        if timer is WaitKind.sleep:
            self._resume(None)
        else:
            self._resume(None, TimeoutError(f"{timer.name} has timed out"))

    def _resume(self, value: Any, error: Exception | None = None) -> None:
        assert self.task is not None
        if self.waiting is not None:
            self.cancel_timer(self.waiting.kind)
        self.waiting = None

        try:
            waiting = self.task.send(value) if error is None else self.task.throw(error)
        except StopIteration:
            self.task = None
            self.mailbox = []
            return

        if not isinstance(waiting, Wait):
            problem = TypeError("run can only await self.sleep, self.receive and self.request")
            # Thrown into ``run``, the error shows the user's line. If ``run`` catches it, it is raised all the same.
            self.task.throw(problem)
            raise problem
        self.waiting = waiting

    # Called by the methods of the same names in ``Actor``

    def set_timer(self, name: Hashable, ticks: int | None) -> None:
        if ticks is not None and not (isinstance(ticks, int) and 0 <= ticks <= MAX_TICKS):
            raise ValueError(
                f"a timer takes a whole number of ticks, at least 0 and at most {MAX_TICKS}, not {ticks!r}"
            )
        self.start_timer(name, ticks)

    async def sleep(self, ticks: int | None) -> None:
        self.set_timer(WaitKind.sleep, ticks)
        await Wait(WaitKind.sleep)

    async def receive(self, timeout: int | None) -> tuple[int, Any]:
        if self.mailbox:
            return self.mailbox.pop(0)
        if timeout is not None:
            self.set_timer(WaitKind.receive, timeout)
        return cast(tuple[int, Any], await Wait(WaitKind.receive))

    async def request(self, target: int, request: Any, timeout: int | None) -> Any:
        if timeout is not None:
            self.set_timer(WaitKind.request, timeout)
        self.send(target, Request(self.request_number, request))
        return await Wait(WaitKind.request, target)
