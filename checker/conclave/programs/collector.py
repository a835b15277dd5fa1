"""The garbage collector of a program: after each step, what only cycles keep alive is finalized, or not yet.

Python's own collector cannot serve, since it would finalize the garbage of all processes and of all their copies.
"""

import ctypes
import gc
from collections.abc import Container, Iterator
from types import FrameType
from typing import Any

from conclave.actors.frames import variables_of
from conclave.actors.process import CheckedProcess
from conclave.programs.identity.fingerprint import is_guest, is_host_class
from conclave.programs.loading.modules import Modules
from conclave.programs.machine.scheduler import Machine, Phrase, Thread, Unshown, frames_of
from conclave.programs.machine.sockets import Socket
from conclave.programs.world import World

_ASSUMPTION = "garbage in a cycle is finalized at the end of a step, at the latest when there is more of it, or never"
_OF_CHECKER = (CheckedProcess, FrameType, Machine, Modules, Thread, World)
_call_finalizer = ctypes.PYFUNCTYPE(None, ctypes.py_object)(("PyObject_CallFinalizer", ctypes.pythonapi))
"""Unlike a call of ``__del__``, this marks the object, so that it is finalized only once."""


def may_collect(machine: Machine) -> None:
    """Let a process whose threads all wait choose whether to finalize its garbage."""
    if machine.is_halted or any(thread.is_preempted for thread in machine.threads):
        return
    garbage = _garbage(machine)
    if not garbage:
        return

    machine.world.assumptions.add(_ASSUMPTION)
    names = ", ".join(dict.fromkeys(type(value).__name__ for value in garbage))
    is_collected = machine.process.choose([Unshown, Phrase(f"to finalize garbage that nothing keeps ({names})")], False)

    # Only the latest garbage stays a part of the state. A loop that makes some would have no end of states otherwise.
    earlier = set(map(id, machine.garbage))
    machine.garbage = [] if is_collected else [value for value in garbage if id(value) not in earlier] or garbage
    for key in set(map(id, garbage)).difference(map(id, machine.garbage)):
        del machine.finalizable[key]

    if is_collected:
        machine.spawn(lambda: finalize_garbage(garbage), is_of_program=False)
        machine.run()


def finalize_garbage(garbage: list[Any]) -> None:
    while garbage:
        _call_finalizer(garbage[0])
        if Machine.current is None or Machine.current.is_halted:
            return
        Machine.current.finalizable.pop(id(garbage.pop(0)), None)


def _garbage(machine: Machine) -> list[Any]:
    """Return the objects with a finalizer that the process cannot reach, the oldest first."""
    shared = machine.process.modules.journal.shared
    tracked = {key: reference() for key, reference in machine.finalizable.items()}
    machine.finalizable = {key: machine.finalizable[key] for key, value in tracked.items() if value is not None}
    missing = {key for key in machine.finalizable if key not in shared and not _is_closed(tracked[key])}

    seen: dict[int, Any] = {}
    roots = _roots(machine)
    while missing and (level := next(roots, None)) is not None:
        while missing and level:
            fresh = {id(value): value for value in filter(gc.is_tracked, level) if id(value) not in seen}
            seen |= fresh
            missing.difference_update(fresh)
            level = gc.get_referents(*[value for value in fresh.values() if _is_of_process(value, shared)])
    return [value for key, value in tracked.items() if key in missing]


def _is_closed(value: Any) -> bool:
    if issubclass(type(value), Socket):
        return Socket.fileno(value) == -1
    return type(value).__module__ == "_pyio" and value._fd < 0


def _roots(machine: Machine) -> Iterator[list[Any]]:
    """Yield groups of roots. The first reaches all objects in most steps, and the last is costly."""
    process = machine.process
    frames = [frame for thread in machine.threads for frame in frames_of(thread.greenlet.gr_frame)]
    yield [process.actor, process.globals, *(value for frame in frames for value in variables_of(frame).values())]

    waits = [(thread.is_ready, thread.greenlet.gr_context) for thread in machine.threads]
    namespaces = [frame.f_globals for frame in frames]
    yield [waits, namespaces, machine.exit_handlers, machine.descriptors, process.modules.journal.changes()]


def _is_of_process(value: Any, shared: Container[int]) -> bool:
    cls = type(value)
    if id(value) in shared:
        return False
    if cls is dict:
        return "__builtins__" not in value or is_guest(value)
    return not is_host_class(value) if issubclass(cls, type) else not issubclass(cls, _OF_CHECKER)
