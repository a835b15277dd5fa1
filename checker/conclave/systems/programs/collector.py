"""The garbage collector of a program: after each step, what only cycles keep alive is finalized, or not yet.

Python's own collector cannot serve, since it would finalize the garbage of all processes and of all their copies.
"""

import ctypes
import gc
import sys
import weakref
from collections.abc import Container, Iterator
from contextlib import suppress
from types import AsyncGeneratorType, CoroutineType, FrameType, GeneratorType
from typing import Any

from conclave.systems.actors.frames import variables_of
from conclave.systems.actors.process import CheckedProcess
from conclave.systems.programs import departures
from conclave.systems.programs.identity.fingerprint import is_guest, is_host_class
from conclave.systems.programs.loading.modules import Modules
from conclave.systems.programs.machine.finalizers import DISABLED
from conclave.systems.programs.machine.scheduler import Machine, Phrase, Thread, Unshown, current, frames_of
from conclave.systems.programs.machine.sockets import Socket
from conclave.systems.programs.world import World

_OF_CHECKER = (CheckedProcess, FrameType, Machine, Modules, Thread, World)
_FRAMES = {GeneratorType: "gi_frame", CoroutineType: "cr_frame", AsyncGeneratorType: "ag_frame"}
_call_finalizer = ctypes.PYFUNCTYPE(None, ctypes.py_object)(("PyObject_CallFinalizer", ctypes.pythonapi))
"""Unlike a call of ``__del__``, this marks the object, so that it is finalized only once."""


def may_collect(machine: Machine) -> None:
    """Let a process whose threads all wait choose whether to finalize its garbage."""
    if machine.is_shut_down or DISABLED in machine.traits or any(thread.is_preempted for thread in machine.threads):
        return
    garbage = _garbage(machine)
    if not garbage:
        return

    machine.world.assumptions.add(departures.GARBAGE)
    names = ", ".join(dict.fromkeys(map(_name_of, garbage)))
    is_collected = machine.process.choose([Unshown, Phrase(f"to finalize garbage that nothing keeps ({names})")], False)

    # Only the latest garbage stays a part of the state. A loop that makes some would have no end of states otherwise.
    earlier = set(map(id, machine.garbage))
    machine.garbage = [] if is_collected else [value for value in garbage if id(value) not in earlier] or garbage
    for key in set(map(id, garbage)).difference(map(id, machine.garbage)):
        del machine.finalizable[key]

    if is_collected:
        machine.spawn(lambda: finalize_garbage(garbage), is_of_program=False)
        machine.run()


def _name_of(value: Any) -> str:
    return f"{value.__name__}()" if type(value) in _FRAMES else type(value).__name__


def take_garbage(machine: Machine) -> list[Any]:
    """Return what ``gc.collect()`` finalizes."""
    garbage = _garbage(machine)
    machine.garbage = []
    return garbage


def left_at_exit(machine: Machine) -> list[Any]:
    """Return what Python finalizes at its exit, buffers last, and without what the kernel closes anyway."""
    if len(machine.threads) > 1:  # a daemon thread keeps its globals alive
        return []
    pending = _pending(machine).values()
    left = [value for value in pending if not issubclass(type(value), Socket) and type(value).__name__ != "FileIO"]
    return sorted(left, key=lambda value: type(value).__module__ == "_pyio")


def finalize_garbage(garbage: list[Any]) -> None:
    while garbage:
        for callback in _callbacks(garbage[0]):
            with suppress(Exception):  # as in any finalizer
                callback()
        if type(garbage[0]) is CoroutineType:
            _forget_task(garbage[0])
        _call_finalizer(garbage[0])
        if Machine.current is None or Machine.current.is_shut_down:
            return
        Machine.current.finalizable.pop(id(garbage.pop(0)), None)


def _forget_task(coroutine: Any) -> None:
    """asyncio has a weak set of tasks, through which it would resume a coroutine that is closed."""
    tasks = known_tasks(current().process.modules)
    for task in list(tasks):
        link = task.get_coro()
        while link is not None and link is not coroutine:
            link = getattr(link, "cr_await", None)
        if link is coroutine:
            tasks.discard(task)


def known_tasks(modules: Modules) -> Any:
    names = getattr(modules.loaded.get("asyncio.tasks"), "__dict__", {})
    return names.get("_scheduled_tasks", names.get("_all_tasks", ()))  # the name depends on the version of Python


def _garbage(machine: Machine) -> list[Any]:
    """Return the objects with a finalizer that the process cannot reach, the oldest first."""
    shared = machine.process.modules.journal.shared
    tracked = _pending(machine)
    missing = set(tracked)

    seen: dict[int, Any] = {}
    roots = _roots(machine)
    while missing and (level := next(roots, None)) is not None:
        while missing and level:
            fresh = {id(value): value for value in filter(gc.is_tracked, level) if id(value) not in seen}
            seen |= fresh
            missing.difference_update(fresh)
            level = gc.get_referents(*[value for value in fresh.values() if _is_of_process(value, shared)])
    return [value for key, value in tracked.items() if key in missing]


def _pending(machine: Machine) -> dict[int, Any]:
    """Return the objects whose finalizer has something left to do, by their ids."""
    shared = machine.process.modules.journal.shared
    alive = {key: value for key, reference in machine.finalizable.items() if (value := reference()) is not None}
    machine.finalizable = {key: machine.finalizable[key] for key in alive}
    return {key: value for key, value in alive.items() if key not in shared and (_is_open(value) or _callbacks(value))}


def _is_open(value: Any) -> bool:
    cls = type(value)
    if issubclass(cls, Socket):
        return Socket.fileno(value) != -1
    if cls in _FRAMES:  # a frame that has a caller is running
        frame = getattr(value, _FRAMES[cls])
        return frame is not None and frame.f_back is None
    if cls.__module__ == "_pyio":
        return bool(vars(value).get("_fd", -1) >= 0 or vars(value).get("_write_buf"))
    return hasattr(cls, "__del__") and not gc.is_finalized(value)


def _callbacks(value: Any) -> list[Any]:
    """Return the instances of ``weakref.finalize`` that wait for an object."""
    callbacks = (reference.__callback__ for reference in weakref.getweakrefs(value) if type(reference) is weakref.ref)
    return [callback for callback in callbacks if type(callback).__name__ == "finalize"]


def _roots(machine: Machine) -> Iterator[list[Any]]:
    """Yield groups of roots. The first reaches all objects in most steps, and the last is costly."""
    process = machine.process
    frames = [frame for thread in machine.threads for frame in frames_of(thread.greenlet.gr_frame)]
    if machine.running is not None:
        frames += [frame for frame in frames_of(sys._getframe()) if frame.f_globals is not globals()]
    yield [process.actor, process.globals, *(value for frame in frames for value in variables_of(frame).values())]

    waits = [(thread.is_ready, thread.greenlet.gr_context) for thread in machine.threads]
    namespaces = [frame.f_globals for frame in frames]
    handlers = machine.exit_handlers, machine.signal_handlers
    yield [waits, namespaces, *handlers, machine.descriptors, process.modules.journal.changes()]


def _is_of_process(value: Any, shared: Container[int]) -> bool:
    cls = type(value)
    if id(value) in shared:
        return False
    if cls is dict:
        return "__builtins__" not in value or is_guest(value)
    return not is_host_class(value) if issubclass(cls, type) else not issubclass(cls, _OF_CHECKER)
