"""Until when work may go on: whoever starts it says so, and long loops ask, wherever they are.

Ctrl-C is noted, and raised by the next who asks rather than where it happens to strike: raised while an object is being
freed, it would be lost. The second time it strikes at once. Work within other work has both deadlines.
"""

from __future__ import annotations

import signal
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from types import FrameType

from conclave.base.errors import UsageError


class GaveUp(Exception):
    """Work has ended without an answer; the message says why."""


class Interrupted(GaveUp):
    """Somebody has stopped it."""


class NoProcessor(GaveUp):
    """The time was up before a cluster had a processor free."""


_EVER = 1e9
"""Seconds that nobody waits."""


@dataclass
class Deadline:
    """``seconds`` from now on (None: any time), or until somebody interrupts it."""

    seconds: float | None = None
    started: float = field(default_factory=time.perf_counter)
    is_interrupted: bool = False
    is_told: bool = False
    """Whether somebody has heard of the interrupt."""

    def __post_init__(self) -> None:
        """Raises ``UsageError`` for what is no time; more than clocks can count is any time."""
        if self.seconds is None:
            return
        if not isinstance(self.seconds, int | float) or not self.seconds >= 0:
            raise UsageError(f"--seconds takes a number of at least 0, not {self.seconds!r}")
        if self.seconds > _EVER:
            self.seconds = None

    @property
    def elapsed(self) -> float:
        """Seconds since the work began."""
        return time.perf_counter() - self.started

    @property
    def left(self) -> float | None:
        """Seconds that are left, 0 at least; None for any time."""
        return None if self.seconds is None else max(0.0, self.seconds - self.elapsed)

    @contextmanager
    def paused(self) -> Iterator[None]:
        """The time that the block takes does not count; no ``time_limit`` may be in force."""
        begun = time.perf_counter()
        yield
        self.started += time.perf_counter() - begun

    def check_time(self) -> None:
        """Raises ``GaveUp`` when the time is up, ``Interrupted`` when somebody has interrupted the work."""
        if self.is_interrupted:
            self.is_told = True
            raise Interrupted(f"interrupted after {self.elapsed:.0f} s")
        if self.seconds is not None and self.elapsed > self.seconds:
            raise GaveUp(f"out of time after {self.elapsed:.0f} s")


_deadlines: ContextVar[tuple[Deadline, ...]] = ContextVar("deadlines", default=())
"""Those in force, the outermost first."""


def keep_going() -> None:
    """To be called in every loop that may take long; raises as ``Deadline.check_time`` for each deadline in force."""
    for deadline in _deadlines.get():
        deadline.check_time()


@contextmanager
def within(deadline: Deadline) -> Iterator[None]:
    """As long as this lasts, ``keep_going`` asks this deadline, too; Ctrl-C does what it did."""
    outer = _deadlines.get()
    try:
        _deadlines.set((*outer, deadline))
        yield
    finally:
        # After an interrupt, the garbage collector may come here much later: that must bring back no deadline.
        if any(one is deadline for one in _deadlines.get()[len(outer) :]):
            _deadlines.set(_deadlines.get()[: len(outer)])


@contextmanager
def until(deadline: Deadline) -> Iterator[None]:
    """As long as this lasts, ``keep_going`` asks this deadline, too, and Ctrl-C interrupts it.

    Raises ``Interrupted`` at the end if an interrupt was noted that nobody has asked about.
    """
    deadline.is_interrupted |= any(one.is_interrupted for one in _deadlines.get())
    with within(deadline), _noting_interrupts():
        yield
    if deadline.is_interrupted and not deadline.is_told:
        deadline.check_time()


@contextmanager
def _noting_interrupts() -> Iterator[None]:
    is_ours = (
        threading.current_thread() is threading.main_thread()
        and signal.getsignal(signal.SIGINT) is signal.default_int_handler
    )
    if not is_ours:  # who has a handler of their own means it, and an outer deadline has set this one
        yield
        return
    signal.signal(signal.SIGINT, _note)
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, signal.default_int_handler)


def _note(number: int, frame: FrameType | None) -> None:
    deadlines = _deadlines.get()
    if all(one.is_interrupted for one in deadlines):
        raise KeyboardInterrupt
    for one in deadlines:
        one.is_interrupted = True


@contextmanager
def uninterrupted() -> Iterator[None]:
    """While the block runs, which must be short, Ctrl-C waits; in processes that begin there, for ever."""
    if threading.current_thread() is not threading.main_thread() or not hasattr(signal, "pthread_sigmask"):
        yield
        return
    before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


GRACE = 0.3
"""Seconds after a deadline in which work may end by itself."""


@dataclass
class _Alarm(Deadline):
    """What SIGALRM is to the main thread, for the others: there it strikes only in ``keep_going``."""

    def check_time(self) -> None:
        if self.left == 0:
            self.seconds = self.elapsed + GRACE
            raise KeyboardInterrupt


@contextmanager
def time_limit(deadline: Deadline) -> Iterator[None]:
    """Work that goes on when the time is up is interrupted as by Ctrl-C; ``GaveUp`` if it does not answer that itself.

    Limits may be nested.
    """
    outer, is_main = _deadlines.get(), threading.current_thread() is threading.main_thread()
    try:
        if deadline.left is None:
            yield
            return
        with _signalled(deadline.left + GRACE) if is_main else within(_Alarm(deadline.left + GRACE)):
            yield
    except KeyboardInterrupt:
        if deadline.left != 0:
            raise
        raise GaveUp(f"out of time after {deadline.elapsed:.0f} s") from None
    finally:
        _deadlines.set(_deadlines.get()[: len(outer)])  # an interrupt may have kept the work from removing its own


@contextmanager
def _signalled(seconds: float) -> Iterator[None]:
    started = time.perf_counter()
    before = signal.signal(signal.SIGALRM, _time_is_up)
    outer, again = signal.setitimer(signal.ITIMER_REAL, seconds, GRACE)
    try:
        yield
    finally:
        left = max(outer - (time.perf_counter() - started), 1e-3) if outer else 0.0
        signal.setitimer(signal.ITIMER_REAL, left, again)
        signal.signal(signal.SIGALRM, before)


_BORDERS = {type(within(Deadline())).__enter__.__code__, type(within(Deadline())).__exit__.__code__}


def _time_is_up(number: int, frame: FrameType | None) -> None:
    """Interrupt the work, but not where that does harm.

    While an object is deleted, Python would drop the exception and print it. While a context is entered or left, what
    it holds would stay held.
    """
    inside = frame
    while inside is not None:
        code = inside.f_code
        if code.co_name == "__del__" or code in _BORDERS:
            return  # the alarm comes again
        inside = inside.f_back
    _as_interrupt(number, frame)


def end_alarm() -> None:
    """The time limit in force interrupts nothing more: what is left to be done is short."""
    if threading.current_thread() is threading.main_thread():
        signal.setitimer(signal.ITIMER_REAL, 0)
    for alarm in [one for one in _deadlines.get() if isinstance(one, _Alarm)][-1:]:
        alarm.seconds = None


def _as_interrupt(number: int, frame: FrameType | None) -> None:
    """What Ctrl-C does now, also where the shell has had it ignored."""
    handler = signal.getsignal(signal.SIGINT)
    if callable(handler):
        handler(signal.SIGINT, frame)
    else:
        raise KeyboardInterrupt


def heed_termination() -> None:
    """SIGTERM is answered as Ctrl-C is: what is known is told."""
    signal.signal(signal.SIGTERM, _as_interrupt)
