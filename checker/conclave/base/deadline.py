"""Deadlines and cooperative cancellation. Callers set deadlines, which nest, and long loops poll them.

Reading a deadline changes nothing. Polling it, with ``check_deadlines`` or ``check_time``, also runs its scheduler:
the engines of the portfolio have no thread to give them turns, so they get them whenever the work in this process
polls. A long loop that reads ``remaining`` instead, so as to end without an exception, must call ``attend`` itself.

The first Ctrl-C is only recorded and raised at the next poll, because an exception raised in a finalizer would be lost.
A second Ctrl-C raises at once, if that is safe. ``time_limit`` interrupts work that does not poll. Engines turn an
interrupt into a partial result, which a command prints. For a caller in Python, ``reraising_ctrl_c`` raises it again.
"""

import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from enum import Enum
from types import FrameType

from conclave.base.errors import UsageError
from conclave.base.interrupts import raise_interrupt


class Cause(Enum):
    """Why there is no result. The values are those of the key ``cause`` in ``--json``."""

    TIME = "time"
    MEMORY = "memory"
    DISK = "disk"
    INTERRUPT = "interrupt"
    HORIZON = "horizon"
    UNBOUNDED = "unbounded"
    UNSUPPORTED = "unsupported"
    MODEL_ERROR = "model error"
    NOT_NEEDED = "not needed"
    INCONCLUSIVE = "inconclusive"


class GaveUp(Exception):
    """The work ended without a result. The message gives the reason."""

    cause = Cause.INCONCLUSIVE


class OutOfTime(GaveUp):
    cause = Cause.TIME

    @classmethod
    def after(cls, deadline: Deadline) -> OutOfTime:
        return cls(f"out of time after {deadline.elapsed:.0f} s")


class OutOfMemory(GaveUp):
    cause = Cause.MEMORY


class Interrupted(GaveUp):
    cause = Cause.INTERRUPT


class NoProcessor(OutOfTime):
    """The deadline passed before a cluster had a free processor."""


ENDINGS = (GaveUp, KeyboardInterrupt, MemoryError)
"""What may end any work early. ``Deadline.cause_of`` tells why."""

POLL_SECONDS = 0.05
"""How often a loop that waits looks at the deadlines."""
REPORT_SECONDS = 0.2
"""How often progress is reported."""

_MAX_SECONDS = 1e9
"""Longer limits count as no limit, since timers cannot represent them."""


def _no_scheduler() -> None:
    """Work that has no other work beside it gives no turns."""


@dataclass
class Deadline:
    """A time limit of ``seconds`` from its creation, or None for no limit. It can also be interrupted."""

    seconds: float | None = None
    started: float = field(default_factory=time.perf_counter)
    is_interrupted: bool = False
    is_reported: bool = False
    """Whether the interrupt has been raised."""
    is_needless: Callable[[], bool] = bool
    """While the result is true, the time is over. Each reading asks it, so it must have no side effects."""
    is_cancelled: bool = False
    """Set this, from any thread, if the result is not needed any more: it ends the time at once."""
    has_grace: bool = True
    """Whether a short test that a verdict needs may still begin when the time is up."""
    run_scheduler: Callable[[], None] = _no_scheduler
    """Attends to the workers beside this work: takes their answers, and resumes, pauses or stops them."""
    is_alarmed: bool = False
    """Whether the interrupt is only that of a ``time_limit``, which takes it back at its end."""

    def __post_init__(self) -> None:
        if self.seconds is None:
            return
        if not isinstance(self.seconds, int | float) or not self.seconds >= 0:
            raise UsageError(f"--seconds takes a number of at least 0, not {self.seconds!r}")
        if self.seconds > _MAX_SECONDS:
            self.seconds = None

    @property
    def elapsed(self) -> float:
        return time.perf_counter() - self.started

    @property
    def remaining(self) -> float | None:
        """Seconds until the deadline, at least 0; None without a limit."""
        if self.is_cancelled or self.is_needless():
            return 0.0
        return None if self.seconds is None else max(0.0, self.seconds - self.elapsed)

    @property
    def is_over(self) -> bool:
        return self.remaining == 0

    def cause_of(self, ending: BaseException | Cause) -> Cause:
        """Return why work under this deadline has ended, given what the work has caught or reported.

        A time limit interrupts the work in the same way as Ctrl-C, and only this method tells the two apart.
        """
        if isinstance(ending, MemoryError):
            return Cause.MEMORY
        if self.is_over:
            return Cause.TIME
        if isinstance(ending, GaveUp):
            return ending.cause
        return ending if isinstance(ending, Cause) else Cause.INTERRUPT

    def is_ctrl_c(self, ending: BaseException | Cause = Cause.INTERRUPT) -> bool:
        """Return whether the user has ended the work, which has met an interrupt or another ``ending``."""
        return self.cause_of(ending) is Cause.INTERRUPT

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Exclude the duration of the block from the elapsed time. No ``time_limit`` may be active."""
        paused_at = time.perf_counter()
        yield
        self.started += time.perf_counter() - paused_at

    def attend(self) -> None:
        """Attend to the work beside this: run the scheduler, and the callbacks of ``on_each_poll``."""
        self.run_scheduler()
        for caller, callback in _poll_callbacks.get():
            if caller == current_thread_id():
                callback()

    def check_time(self) -> None:
        """Call ``attend``. Raise ``Interrupted`` after an interrupt, or ``GaveUp`` if the time is up."""
        if self.is_interrupted or any(watch.is_pressed for watch in _watches):
            self.is_reported = True
            raise Interrupted(f"interrupted after {self.elapsed:.0f} s")
        self.attend()
        if self.is_cancelled or self.is_needless() or (self.seconds is not None and self.elapsed > self.seconds):
            raise OutOfTime.after(self)


_deadlines: ContextVar[tuple[Deadline, ...]] = ContextVar("deadlines", default=())
"""The active deadlines, outermost first."""


ThreadId = tuple[int, int]
_poll_callbacks: ContextVar[tuple[tuple[ThreadId, Callable[[], None]], ...]] = ContextVar("poll callbacks", default=())


def current_thread_id() -> ThreadId:
    """Identify this thread among those of all processes. Forks and other threads may inherit its context variables."""
    return os.getpid(), threading.get_ident()


@contextmanager
def on_each_poll(callback: Callable[[], None]) -> Iterator[None]:
    """During the block, call back whenever this thread polls any deadline."""
    token = _poll_callbacks.set((*_poll_callbacks.get(), (current_thread_id(), callback)))
    try:
        yield
    finally:
        _poll_callbacks.reset(token)


def check_deadlines() -> None:
    """Call ``check_time`` on every active deadline. Every loop that may take long must call this."""
    for deadline in _deadlines.get():
        deadline.check_time()


def check_interrupt() -> None:
    """Raise a recorded interrupt as ``KeyboardInterrupt``, where any ``Exception`` would pass for a model error."""
    if any(deadline.is_interrupted for deadline in _deadlines.get()):
        raise KeyboardInterrupt


@contextmanager
def under_deadline(deadline: Deadline) -> Iterator[None]:
    """Activate ``deadline`` for the block, without changing how Ctrl-C is handled."""
    outer = _deadlines.get()
    try:
        _deadlines.set((*outer, deadline))
        yield
    finally:
        # After an interrupt, the garbage collector may run this much later. It must not restore old deadlines.
        if any(active is deadline for active in _deadlines.get()[len(outer) :]):
            _deadlines.set(_deadlines.get()[: len(outer)])


@contextmanager
def without_deadlines() -> Iterator[None]:
    """Deactivate all deadlines for the block."""
    token = _deadlines.set(())
    try:
        yield
    finally:
        _deadlines.reset(token)


@contextmanager
def interruptible(deadline: Deadline) -> Iterator[None]:
    """Activate ``deadline`` for the block, and let Ctrl-C interrupt it.

    Raises ``Interrupted`` on exit if an interrupt was recorded but never polled.
    """
    deadline.is_interrupted |= any(active.is_interrupted for active in _deadlines.get())
    with under_deadline(deadline), _recording_interrupts():
        yield
    if deadline.is_interrupted and not deadline.is_reported:
        deadline.check_time()


_BINDINGS = ("z3.", "pysat.", "llvmlite.binding.", "numpy._core._internal")
_FRAGILE_IN_BINDINGS = (
    # A half-built term of Z3 frees native memory that is still in use.
    "__init__",
    "__del__",
    # A half-closed object frees its native memory again in its finalizer.
    "delete",
    "close",
    # ctypes turns an exception in these into an ``ArgumentError``.
    "from_param",
    "_as_parameter_",
)


def _is_fragile(frame: FrameType | None) -> bool:
    """Return whether the handler of a signal must not raise here. All these places are left quickly."""
    while frame is not None:
        function = frame.f_code.co_name
        if function in _FRAGILE_IN_BINDINGS and frame.f_globals.get("__name__", "").startswith(_BINDINGS):
            return True
        frame = frame.f_back
    return False


@dataclass
class _Watch:
    """Stands in for the caller's handler of SIGINT, and remembers whether Ctrl-C has interrupted the work."""

    handler: Callable[[int, FrameType | None], object]
    is_pressed: bool = False

    def __call__(self, signum: int, frame: FrameType | None) -> None:
        handler = self.handler if signum == signal.SIGINT else signal.default_int_handler
        try:
            handler(signum, frame)
        except KeyboardInterrupt:
            note_interrupt(signum)
            # Ctrl-C is noted, so the next poll raises it.
            if signum != signal.SIGINT or not _is_fragile(frame):
                raise


_watches: list[_Watch] = []


def note_interrupt(signum: int) -> None:
    """Every handler that interrupts the work calls this. A time limit uses the same handlers, with SIGALRM."""
    for watch in _watches:
        watch.is_pressed |= signum == signal.SIGINT
    for active in _deadlines.get():
        active.is_alarmed &= signum == signal.SIGALRM


@contextmanager
def reraising_ctrl_c() -> Iterator[None]:
    """End the block with ``KeyboardInterrupt`` after Ctrl-C, whatever the block has made of it."""
    handler = signal.getsignal(signal.SIGINT)
    if threading.current_thread() is not threading.main_thread() or not callable(handler):
        yield
        return
    watch = _Watch(handler)
    try:
        _watches.append(watch)
        signal.signal(signal.SIGINT, watch)
        yield
    finally:
        _watches.pop()
        signal.signal(signal.SIGINT, handler)
        if watch.is_pressed:
            raise KeyboardInterrupt from None


_RAISING_HANDLERS = (signal.default_int_handler, raise_interrupt)


@contextmanager
def _recording_interrupts() -> Iterator[None]:
    outer = signal.getsignal(signal.SIGINT)
    handler = outer.handler if isinstance(outer, _Watch) else outer
    can_install = threading.current_thread() is threading.main_thread() and handler in _RAISING_HANDLERS
    if not can_install:  # respect a custom handler, or the one of an outer deadline
        yield
        return
    signal.signal(signal.SIGINT, _on_interrupt)
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, outer)


def _on_interrupt(signum: int, frame: FrameType | None) -> None:
    note_interrupt(signum)
    deadlines = _deadlines.get()
    if all(active.is_interrupted for active in deadlines) and not _is_fragile(frame):
        raise_interrupt(signum, frame)
    for active in deadlines:
        active.is_alarmed |= signum == signal.SIGALRM and not active.is_interrupted
        active.is_interrupted = True


_uninterrupted_process: int | None = None
"""This is no flag, since a process that is forked in such a block never leaves it, but needs its own alarms."""


@contextmanager
def uninterrupted() -> Iterator[None]:
    """Defer Ctrl-C and time limits during a short block. Processes started in it keep SIGINT blocked forever."""
    global _uninterrupted_process
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    with _deferring_handler():
        old_mask = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT})
        outer = _uninterrupted_process
        try:
            _uninterrupted_process = os.getpid()
            yield
        finally:
            _uninterrupted_process = outer
            signal.pthread_sigmask(signal.SIG_SETMASK, old_mask)


@contextmanager
def deferring_first_ctrl_c() -> Iterator[None]:
    """Let a block that saves a result finish, unless the user presses Ctrl-C twice."""
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    with _deferring_handler(only_first=True):
        yield


@contextmanager
def _deferring_handler(only_first: bool = False) -> Iterator[None]:
    """A mask covers one thread. If another receives the signal, Python still runs the handler in the main thread."""
    handler = signal.getsignal(signal.SIGINT)
    if not callable(handler):
        yield
        return
    received: list[int] = []

    def defer(signum: int, frame: FrameType | None) -> None:
        if only_first and received:
            handler(signum, frame)
        received.append(signum)

    signal.signal(signal.SIGINT, defer)
    try:
        yield
    finally:
        signal.signal(signal.SIGINT, handler)
        if received:
            handler(received[0], None)


GRACE_SECONDS = 0.3
"""Time after a deadline in which work may still stop by itself."""


@dataclass
class _Alarm(Deadline):
    """Emulates SIGALRM outside the main thread, where it can only fire in ``check_deadlines``."""

    def check_time(self) -> None:
        if self.is_over:
            self.seconds = self.elapsed + GRACE_SECONDS
            raise KeyboardInterrupt


@contextmanager
def time_limit(deadline: Deadline) -> Iterator[None]:
    """Interrupt the block like Ctrl-C when the time is up, and raise ``GaveUp`` unless it handles that. Limits nest."""
    outer = _deadlines.get()
    is_main = threading.current_thread() is threading.main_thread()
    try:
        if deadline.remaining is None:
            yield
            return

        seconds = deadline.remaining + GRACE_SECONDS
        # Only the main thread receives signals.
        alarm = _alarm_after(seconds) if is_main else under_deadline(_Alarm(seconds))
        with alarm:
            yield
    except KeyboardInterrupt:
        if deadline.is_ctrl_c():
            raise
        raise OutOfTime.after(deadline) from None
    finally:
        _deadlines.set(_deadlines.get()[: len(outer)])  # an interrupt may have skipped the block's own cleanup
        for alarmed in (one for one in (*outer, deadline) if one.is_alarmed and deadline.is_over):
            alarmed.is_interrupted = alarmed.is_reported = alarmed.is_alarmed = False


@contextmanager
def _alarm_after(seconds: float) -> Iterator[None]:
    started = time.perf_counter()
    old_handler = signal.signal(signal.SIGALRM, _on_alarm)
    outer_delay, outer_interval = signal.setitimer(signal.ITIMER_REAL, seconds, GRACE_SECONDS)
    try:
        with _hiding_lost_interrupts():
            yield
    finally:
        # A process has one such timer, so that of an outer limit is set again. A delay of 0 would switch it off.
        remaining = 0.0
        if outer_delay:
            remaining = max(outer_delay - (time.perf_counter() - started), 1e-3)
        signal.setitimer(signal.ITIMER_REAL, remaining, outer_interval)
        signal.signal(signal.SIGALRM, old_handler)


@contextmanager
def _hiding_lost_interrupts() -> Iterator[None]:
    """In a callback of the garbage collector, Python drops an interrupt and prints its traceback. The alarm repeats."""
    outer_hook = sys.unraisablehook

    def hook(details: sys.UnraisableHookArgs) -> None:
        if details.exc_type is not KeyboardInterrupt:
            outer_hook(details)

    sys.unraisablehook = hook
    try:
        yield
    finally:
        if sys.unraisablehook is hook:  # a module that was imported meanwhile may have set its own
            sys.unraisablehook = outer_hook


_CONTEXT_MANAGER_CODE = {
    type(under_deadline(Deadline())).__enter__.__code__,
    type(under_deadline(Deadline())).__exit__.__code__,
}


def _on_alarm(signum: int, frame: FrameType | None) -> None:
    """Interrupt the work, unless that is unsafe at this point. The alarm repeats.

    In a finalizer or a hook of a fork, Python would print and drop the exception. While a context manager is entered
    or exited, its resources would leak.
    """
    if _uninterrupted_process == os.getpid() or _is_fragile(frame):
        return
    caller = frame
    while caller is not None:
        code = caller.f_code
        if code.co_name in ("__del__", "_fork") or code in _CONTEXT_MANAGER_CODE:
            return
        caller = caller.f_back
    _simulate_interrupt(signum, frame)


def cancel_alarm() -> None:
    """Cancel the innermost time limit, so that a short remainder of the work can finish."""
    if threading.current_thread() is threading.main_thread():
        signal.setitimer(signal.ITIMER_REAL, 0)
    alarms = [active for active in _deadlines.get() if isinstance(active, _Alarm)]
    if alarms:
        alarms[-1].seconds = None


def _simulate_interrupt(signum: int, frame: FrameType | None) -> None:
    """Act like Ctrl-C, even if the shell has set SIGINT to be ignored."""
    handler = signal.getsignal(signal.SIGINT)
    if callable(handler):
        handler(signum, frame)
    else:
        raise_interrupt(signum, frame)


def handle_sigterm() -> None:
    """Treat SIGTERM like Ctrl-C, so that partial results are reported."""
    signal.signal(signal.SIGTERM, _simulate_interrupt)
