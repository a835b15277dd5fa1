"""Finds the program's own line on whose behalf a library sends something."""

import gc
from collections.abc import Iterator, Sequence
from itertools import takewhile
from types import FrameType, FunctionType, MethodType
from typing import Any

from conclave.base.errors import Position
from conclave.systems.actors.checked_code import is_users
from conclave.systems.actors.formatting import has_type
from conclave.systems.actors.frames import variables_of
from conclave.systems.programs.collector import known_tasks
from conclave.systems.programs.local_variables import awaited_frames
from conclave.systems.programs.machine.scheduler import frames_of
from conclave.systems.programs.process import ProgramProcess

_EVENT_LOOP = "BaseEventLoop._run_once"
_JOB_OF_EXECUTOR = "_WorkItem.run"


def calling_line(process: ProgramProcess, innermost: FrameType) -> Position | None:
    """The line that runs an event loop calls nothing. A library's task or job works for the task that awaits it."""
    frames = list(takewhile(lambda frame: frame.f_code.co_qualname != _EVENT_LOOP, frames_of(innermost)))
    line = _first_own(frames)
    asyncio = process.modules.loaded.get("asyncio")
    if line is not None or asyncio is None:
        return line

    tasks = [task for task in known_tasks(process.modules) if getattr(task.get_coro(), "cr_frame", None) in frames]
    jobs = [variables_of(frame)["self"].future for frame in frames if frame.f_code.co_qualname == _JOB_OF_EXECUTOR]
    for task in _awaiting([*tasks, *jobs], asyncio):
        if line := _first_own([*awaited_frames(task.get_coro())][::-1]):
            return line
    return None


def _first_own(frames: Sequence[FrameType]) -> Position | None:
    own = (frame for frame in frames if is_users(frame.f_code.co_filename))
    return next((Position(frame.f_code.co_filename, frame.f_lineno, 1) for frame in own), None)


def _awaiting(futures: list[Any], asyncio: Any) -> Iterator[Any]:
    """Yield the tasks that the end of these would wake, the nearest first: by ``wait_for``, ``gather`` or the like."""
    for future in futures:  # the list grows during the loop
        if has_type(future, asyncio.Task):
            yield future
        is_job = not has_type(future, asyncio.Future)
        for callback in future._done_callbacks if is_job else [entry[0] for entry in future._callbacks]:
            for value in _held_by(callback):
                if has_type(value, asyncio.Future) and not any(value is known for known in futures):
                    futures.append(value)


def _held_by(callback: Any) -> list[Any]:
    if type(callback) is MethodType:
        return [callback.__self__, getattr(callback.__self__, "_parent_task", None)]  # the latter of a TaskGroup
    if type(callback) is FunctionType:
        return gc.get_referents(*callback.__closure__ or ())
    return [*getattr(callback, "args", ())]  # of a partial
