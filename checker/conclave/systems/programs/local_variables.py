"""``self.locals``: the variables of the program's functions that have not returned."""

from collections.abc import Callable, Iterator, Mapping
from types import CoroutineType, FrameType
from typing import Any

from conclave.systems.actors.checked_code import is_users
from conclave.systems.actors.frames import variables_of
from conclave.systems.programs.collector import known_tasks
from conclave.systems.programs.identity.fingerprint import EVERY_LOCAL, LOCAL, live_variables
from conclave.systems.programs.library_globals import is_installed
from conclave.systems.programs.machine.scheduler import frames_of


class Locals(Mapping[str, Any]):
    """The local variables of one process, by name.

    ``"leader"`` is the variable of the outermost function that has one, and ``"elect.leader"`` that of ``elect``.
    A variable of an installed library has only its full name, such as ``"locks.Retry.wait.attempts"``.

    A state leaves out the variables that the code never reads again. So the world learns each name that is asked for.
    """

    def __init__(self, process: Any) -> None:
        self._process = process

    def _frames(self, is_wanted: Callable[[str], bool] = is_users) -> Iterator[FrameType]:
        stacks = [frames_of(thread.greenlet.gr_frame)[::-1] for thread in self._process.machine.threads]
        known = known_tasks(self._process.modules)
        chains = filter(None, (list(awaited_frames(task.get_coro())) for task in known))
        stacks += sorted(chains, key=lambda chain: [(frame.f_code.co_filename, frame.f_lineno) for frame in chain])
        return (frame for stack in stacks for frame in stack if is_wanted(frame.f_code.co_filename))

    def in_use(self) -> dict[str, Any]:
        """Return the variables that are part of the state anyway."""
        scopes = reversed([live_variables(frame) for frame in self._frames()])
        variables = {name: value for scope in scopes for name, value in scope.items() if name.isidentifier()}
        for frame in self._frames(is_installed):
            for name, value in live_variables(frame).items():
                if name.isidentifier():
                    variables.setdefault(f"{_full_name(frame)}.{name}", value)
        return {name: value for name, value in variables.items() if value is not self._process.actor}

    def __getitem__(self, key: str) -> Any:
        function, _, name = str(key).rpartition(".")
        self._process.world.use(LOCAL + name)
        for frame in self._frames():
            if function in ("", frame.f_code.co_name, frame.f_code.co_qualname):
                variables = variables_of(frame)
                if name in variables:
                    return variables[name]
        if "." in function:
            for frame in self._frames(is_installed):
                if function == _full_name(frame) and name in variables_of(frame):
                    return variables_of(frame)[name]
        raise KeyError(key)

    def __iter__(self) -> Iterator[str]:
        self._process.world.use(EVERY_LOCAL)
        names = (name for frame in self._frames() for name in variables_of(frame))
        return iter(dict.fromkeys(filter(str.isidentifier, names)))

    def __len__(self) -> int:
        return sum(1 for _ in self)


def _full_name(frame: FrameType) -> str:
    return f"{frame.f_globals.get('__name__')}.{frame.f_code.co_qualname}"


def awaited_frames(coroutine: Any) -> Iterator[FrameType]:
    while type(coroutine) is CoroutineType and coroutine.cr_frame is not None:
        yield coroutine.cr_frame
        coroutine = coroutine.cr_await
