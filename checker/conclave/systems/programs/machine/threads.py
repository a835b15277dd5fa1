"""The module ``_thread`` of a program, on which the real ``threading`` stands.

A thread is a greenlet of ``scheduler.py``, and a lock is a flag on which it waits. Conditions, events and queues are
the standard library's own, built on these locks. Under the fault ``preemption``, a thread may lose the processor before
it takes a lock and after it releases one. Switches that show nothing new are left out: those inside ``threading``, and
those while a lock is held, unless the program tests locks. ``THREAD`` holds the members of the module.
"""

import _thread
import sys
import weakref
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from conclave.systems.programs.machine.scheduler import (
    MAIN_THREAD,
    NOISE,
    Machine,
    current,
    is_alive,
    of_process,
    refuse,
)
from conclave.systems.programs.machine.timeouts import require_seconds

_ADDRESS = "0x7f0000000000"
"""What the text of a lock shows. The real address would make equal states differ."""
_STARTING = {"Thread.start", "Thread._bootstrap_inner"}
"""These use an event of their own."""
_PROBES = "tests whether a lock is held"
"""A feature of the world."""


def _limit(blocking: bool, timeout: Any) -> Any:
    """Return the seconds for which ``acquire`` waits; None if forever."""
    require_seconds(timeout)
    if timeout == -1:
        return None if blocking else 0

    if not blocking:
        raise ValueError("can't specify a timeout for a non-blocking call")
    if timeout < -NOISE:
        raise ValueError("timeout value must be a non-negative number")
    if timeout > _thread.TIMEOUT_MAX:
        raise OverflowError("timeout value is too large")
    return timeout


def _may_switch() -> None:
    machine = Machine.current
    if machine is not None and machine.is_preemptible and len(machine.threads) > 1 and not _is_internal():
        machine.may_preempt()


def _note_probe() -> None:
    """Called when code can tell whether a lock is held. Without that, a switch while it is shows nothing new."""
    machine = Machine.current
    if machine and machine.process and machine.process.setting("preemptions") and not _is_internal():
        machine.world.use(_PROBES)


def _may_switch_while_held() -> None:
    if Machine.current is not None and _PROBES in Machine.current.world.features:
        _may_switch()


def _is_internal() -> bool:
    """Return whether a lock is used in the middle of an operation of ``threading``, where a switch shows nothing new.

    Events, semaphores and queues do all their work in the ``with`` of a condition, whose two ends are enough.
    """
    frame: Any = sys._getframe()
    while frame.f_back is not None and frame.f_globals is globals():
        frame = frame.f_back
    if frame.f_globals is globals():
        return True

    names = []
    while frame is not None and frame.f_globals.get("__name__") == "threading":
        names.append(frame.f_code.co_qualname)
        frame = frame.f_back
    is_end = not names or names[0] in ("Condition.__enter__", "Condition.__exit__")
    return not is_end or not _STARTING.isdisjoint(names[:3])


class Lock:
    def __init__(self) -> None:
        self._is_locked = False

    def acquire(self, blocking: bool = True, timeout: Any = -1) -> bool:
        limit = _limit(blocking, timeout)
        if limit is not None:
            _note_probe()
        _may_switch()
        if self._is_locked and not current().wait(lambda: not self._is_locked, limit):
            return False
        self._is_locked = True
        _may_switch_while_held()
        return True

    def release(self) -> None:
        _may_switch_while_held()
        if not self._is_locked:
            raise RuntimeError("release unlocked lock")
        self._is_locked = False
        _may_switch()

    def locked(self) -> bool:
        _note_probe()
        _may_switch_while_held()
        return self._is_locked

    def __repr__(self) -> str:
        return f"<{'locked' if self._is_locked else 'unlocked'} _thread.lock object at {_ADDRESS}>"

    def __exit__(self, *details: object) -> None:
        # A thread that is thrown away unwinds through its ``with`` blocks, which must change nothing.
        if is_alive():
            self.release()

    __enter__ = acquire_lock = acquire
    release_lock = release
    locked_lock = locked
    _at_fork_reinit = __init__


class RLock:
    def __init__(self) -> None:
        self._owner = 0
        self._count = 0

    def acquire(self, blocking: bool = True, timeout: Any = -1) -> bool:
        limit = _limit(blocking, timeout)
        if limit is not None:
            _note_probe()
        _may_switch()
        if self._count and not self._is_owned() and not current().wait(lambda: not self._count, limit):
            return False
        self._owner = get_ident()
        self._count += 1
        _may_switch_while_held()
        return True

    def release(self) -> None:
        _may_switch_while_held()
        if not self._is_owned():
            raise RuntimeError("cannot release un-acquired lock")
        self._count -= 1
        if not self._count:
            self._owner = 0
            _may_switch()

    def locked(self) -> bool:
        _note_probe()
        _may_switch_while_held()
        return bool(self._count)

    def _is_owned(self) -> bool:
        return self._owner == get_ident()

    def _recursion_count(self) -> int:
        return self._count if self._is_owned() else 0

    def __repr__(self) -> str:
        state = "locked" if self._count else "unlocked"
        return f"<{state} _thread.RLock object owner={self._owner} count={self._count} at {_ADDRESS}>"

    def _release_save(self) -> int:
        if not self._count:
            raise RuntimeError("cannot release un-acquired lock")
        count = self._count
        self._owner = 0
        self._count = 0
        return count

    def _acquire_restore(self, count: int) -> None:
        self.acquire()
        self._count = count

    __enter__ = acquire
    __exit__ = Lock.__exit__
    _at_fork_reinit = __init__


class Handle:
    """Says whether a thread has ended."""

    def __init__(self, ident: int = 0) -> None:
        self.ident = ident
        self._is_done = False

    def is_done(self) -> bool:
        return self._is_done

    def _set_done(self) -> None:
        self._is_done = True

    def join(self, timeout: Any = None) -> None:
        current().wait(self.is_done, None if timeout is None or timeout < 0 else timeout)


class Local:
    """``threading.local``. It refers weakly to threads, so that the data of one that has ended is no state."""

    __slots__ = ("_Local__arguments", "_Local__by_thread", "__dict__", "__weakref__")

    def __new__(cls, *arguments: Any, **keywords: Any) -> Any:
        if (arguments or keywords) and cls.__init__ is object.__init__:
            raise TypeError("Initialization arguments are not supported")
        self = object.__new__(cls)
        object.__setattr__(self, "_Local__arguments", (arguments, keywords))
        object.__setattr__(self, "_Local__by_thread", {_thread_key(): {}})
        return self

    def __getattribute__(self, name: str) -> Any:
        values = _values_of(self)
        if name == "__dict__":
            return values
        if name in values:
            return values[name]
        return object.__getattribute__(self, name)

    def __setattr__(self, name: str, value: Any) -> None:
        if name == "__dict__":
            raise AttributeError(f"'{type(self).__name__}' object attribute '__dict__' is read-only")
        if hasattr(getattr(type(self), name, None), "__set__"):
            object.__setattr__(self, name, value)
        else:
            _values_of(self)[name] = value

    def __delattr__(self, name: str) -> None:
        if name not in _values_of(self):
            raise AttributeError(name)
        del _values_of(self)[name]


def _thread_key() -> Any:
    return None if get_ident() == MAIN_THREAD else weakref.ref(current().running)


def _values_of(local: Local) -> dict[str, Any]:
    by_thread: dict[Any, dict[str, Any]] = object.__getattribute__(local, "_Local__by_thread")
    if (key := _thread_key()) not in by_thread:
        by_thread[key] = {}
        arguments, keywords = object.__getattribute__(local, "_Local__arguments")
        if type(local).__init__ is not object.__init__:
            type(local).__init__(local, *arguments, **keywords)
    return by_thread[key]


def get_ident() -> int:
    thread = Machine.current and Machine.current.running
    return thread.ident if thread else MAIN_THREAD


def _start(function: Callable[[], object], handle: Handle | None = None, daemon: bool = True) -> Handle:
    started = handle or Handle()

    def run() -> None:
        with suppress(SystemExit):  # it ends only this thread
            function()
        started._set_done()

    started.ident = of_process().spawn(run, daemon).ident
    return started


def _start_new(function: Any, arguments: tuple[Any, ...], keywords: dict[str, Any] | None = None) -> int:
    if not arguments and not keywords:
        return _start(function).ident
    return _start(lambda: function(*arguments, **keywords or {})).ident


def _join_all() -> None:
    machine = current()
    machine.wait(lambda: all(thread.is_daemon or thread.ident == MAIN_THREAD for thread in machine.threads))


def set_generator_hooks(firstiter: Any = ..., finalizer: Any = ...) -> None:
    """``sys.set_asyncgen_hooks``, by which asyncio closes the generators that a program leaves unfinished."""
    machine = of_process()
    if machine.running is None:
        return

    old_firstiter, old_finalizer = machine.running.generator_hooks
    if finalizer is ...:
        finalizer = old_finalizer
    elif finalizer is not None and not isinstance(finalizer, _Finalizer):
        finalizer = _Finalizer(finalizer, machine)
    machine.running.generator_hooks = (old_firstiter if firstiter is ... else firstiter), finalizer
    sys.set_asyncgen_hooks(*machine.running.generator_hooks)


class _Finalizer:
    """Calls the finalizer of asynchronous generators only while its own process runs.

    A generator may be freed while another process runs, or when its own is thrown away.
    """

    def __init__(self, function: Callable[[Any], None], machine: Machine) -> None:
        self._function = function
        self._machine = machine

    def __call__(self, generator: Any) -> None:
        if is_alive() and Machine.current is self._machine:
            self._function(generator)


def _interrupt_main(number: int = 2) -> None:
    refuse("the program interrupts its main thread with a signal, which is not virtual", "set a threading.Event")


THREAD: dict[str, Any] = {
    **dict.fromkeys(("allocate", "allocate_lock", "LockType", "lock"), Lock),
    **dict.fromkeys(("get_ident", "get_native_id"), get_ident),
    **dict.fromkeys(("_ThreadHandle", "_make_thread_handle"), Handle),
    **dict.fromkeys(("daemon_threads_allowed", "_is_main_interpreter"), lambda: True),
    **dict.fromkeys(("stack_size", "set_name"), lambda *_: 0),
    "_get_main_thread_ident": lambda: MAIN_THREAD,
    "RLock": RLock,
    "_local": Local,
    "_shutdown": _join_all,
    "_count": lambda: sum(thread.ident != MAIN_THREAD for thread in current().threads),
    "exit": sys.exit,
    "interrupt_main": _interrupt_main,
    "start_joinable_thread": _start,
    **dict.fromkeys(("start_new", "start_new_thread"), _start_new),
}
