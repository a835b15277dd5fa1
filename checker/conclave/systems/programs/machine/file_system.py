"""The files of one process: its private volume, and the way to the shared directory.

On the private volume, a change of a directory is durable at once, and the content of a file once it is synced.
A call on the shared one is a message to a party, so that other processes may act before and after it.
"""

import inspect
import os
import posixpath
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from traceback import walk_stack
from typing import Any

from conclave.systems.programs import departures
from conclave.systems.programs.machine import pids, signals
from conclave.systems.programs.machine.clock import TIME
from conclave.systems.programs.machine.packets import FileCall, FileResult
from conclave.systems.programs.machine.real_files import INSTALLED, USUAL, RealFiles, is_below
from conclave.systems.programs.machine.scheduler import Machine, current, frames_of, of_process, refuse
from conclave.systems.programs.machine.volume import Caller, Content, Crossing, Unread, Unsupported, Volume, os_error
from conclave.systems.programs.program import SHARED_PARTY, shared_directory

TIMES = "times of files"
INODES = "numbers of files"
"""Features of the world. So is each ``Unread`` that a program turns out to read."""
_STAMPED = {"chmod", "link", "mkdir", "open", "rename", "rmdir", "symlink", "truncate", "unlink", "utime", "write"}
_WITHOUT_RESULT = {"close", "exit", "rename", "rmdir", "sync", "truncate", "unlink", "unlock", "utime", "write"}
_RECORDED = ("open", "read", "write")
"""The kernel of the process has yet to note the result of these calls, so no handler of a signal runs just after."""
INTERRUPT = "interrupt"
"""The call by which a thread ends its wait for a lock."""

Place = tuple[bool, Any]
"""Whether something is in the shared directory, and its path or its handle."""


class _PrivateVolume(Volume):
    def _before_change(self) -> None:
        current().process.may_crash_here()


class Contents(Mapping[str, Any]):
    """The files that programs have written, by path. A property that looks at a log makes it one that is read."""

    def __init__(self, volume: Volume, home: str) -> None:
        files = volume.written_files().items()
        self._contents = {path.removeprefix(f"{home}/"): node.content for path, node in files}

    def __getitem__(self, path: str) -> Any:
        content = self._contents[path]
        if isinstance(content, Unread) and Machine.current is not None and not Machine.current.is_quiet:
            Machine.current.world.use(content)
        return _as_shown(content)

    def __contains__(self, path: object) -> bool:
        return path in self._contents

    def __iter__(self) -> Iterator[str]:
        return iter(self._contents)

    def __len__(self) -> int:
        return len(self._contents)


def _as_shown(content: Content) -> bytes:
    return b"[a log that nobody reads]" if isinstance(content, Unread) else content


def home_of(cls: type) -> str:
    """Return the directory of the file of a program's class, in which its processes start."""
    return os.path.dirname(os.path.abspath(inspect.getfile(cls)))


def mount_of(cls: type) -> str | None:
    path = shared_directory(cls)
    return path and posixpath.normpath(posixpath.join(home_of(cls), path))


def own_directories(cls: Any) -> list[str]:
    """Return the directories of a class and of its script."""
    script = os.path.join(home_of(cls), cls.script if isinstance(cls.script, str | os.PathLike) else "node.py")
    return [home_of(cls), os.path.dirname(os.path.normpath(script))]


def shared_volume(cls: type) -> Volume:
    """Return the shared directory. It begins empty, whatever real runs have left there, unless the code is in it."""
    mount = mount_of(cls)
    assert mount is not None
    roots = [directory for directory in own_directories(cls) if is_below(directory, mount)]
    return Volume(RealFiles(roots, [mount]), mount, is_shared=True)


class FileSystem:
    def __init__(self, cls: type, values: Mapping[str, Any], given: Mapping[str, bytes] | None = None) -> None:
        self.given = given or {}
        """Files that the servers of the configuration provide."""
        self.home = home_of(cls)
        self.mount = mount_of(cls)
        self._party: int | None = values.get(SHARED_PARTY)
        real = RealFiles([*own_directories(cls), *INSTALLED], [*USUAL, self.mount or "/"], given)
        self.volume: Volume = _PrivateVolume(real, self.mount)
        self._power_on()

    def _power_on(self) -> None:
        self.volume.handles = {}
        self.directory = self.home
        """The working directory."""
        self.umask = 0o022
        self.inheritable: dict[int, Any] = {}
        """What each descriptor without ``FD_CLOEXEC`` stood for when it lost that."""
        self.is_client = False
        """Whether the process has called the shared directory, which then has to learn of its end."""
        self._results: dict[int, FileResult | str] = {}
        """For each thread in a call on the shared directory, the name of the call, and then its result."""

    # The state

    def state(self) -> tuple[Any, ...]:
        results = [(thread, repr(result)) for thread, result in sorted(self._results.items())]
        return self.volume.frozen(), self.directory, self.umask, self.inheritable, self.is_client, results

    def contents(self) -> Contents:
        return Contents(self.volume, self.home)

    def frozen(self) -> tuple[Any, ...]:
        """Return what survives a crash."""
        return self.volume.frozen(is_running=False)

    def thaw(self, frozen: tuple[Any, ...]) -> None:
        self._power_on()
        self.volume.thaw(frozen)

    def recover(self, choose: Callable[[list[str]], int]) -> None:
        """Choose what a crash has left of each file that was not synced."""
        for path, node in self.volume.written_files().items():
            if node.older:
                versions = list(dict.fromkeys((node.content, *node.older)))
                name = posixpath.basename(path)
                options = [f"that the crash has left {_as_shown(data)!r} in {name}" for data in versions]
                node.content = versions[choose(options)]
                node.older = ()

    def write_back(self) -> None:
        """A machine that outlives its process loses nothing that was written."""
        for node in self.volume.written_files().values():
            node.older = ()

    def exit(self, process: Any) -> None:
        """Close all files, as the kernel does when a process ends."""
        self.volume.call(Caller(process.me), "exit")
        if self.is_client:
            process.post(self._party, FileCall(None, (process.me,), "exit", ()))
            self.is_client = False

    # Calls

    def locate(self, path: str, follows: bool = True) -> Place:
        """Return on which volume an absolute path lies."""
        if self.mount is not None:
            try:
                with suppress(OSError):  # the call itself raises it
                    self.volume.resolve(path, follows)
            except Crossing as crossing:
                return True, crossing.args[0]
        return False, path

    def call(self, place: Place, name: str, *arguments: Any, waits: bool = True) -> Any:
        """Call a method of the volume of a place. Unless it ``waits``, the shared one gives no result."""
        is_shared, target = place
        if is_shared:
            return self._call_shared(name, (target, *arguments), waits)
        if isinstance(target, str) and target.startswith("/proc"):
            target = pids.outside_of_proc(target, name)
        try:
            return self.volume.call(_caller(name), name, target, *arguments)
        except Unsupported as unsupported:
            _refuse(*unsupported.args)
        except Crossing:  # a slash at the end has followed a link that the call itself would not
            _refuse("names the shared directory by a link", "use its own path")

    def _call_shared(self, name: str, arguments: tuple[Any, ...], waits: bool) -> Any:
        machine = of_process()
        machine.world.use("tcp")  # its links are reliable, and tell of a crash
        machine.world.assumptions.add(departures.SHARED_DISK)

        # The frame that a finalizer interrupts may have pending values, which no state would show.
        if not waits or machine.running is None or (_is_finalizing() and not _may_finalizer_wait(name)):
            if name not in _WITHOUT_RESULT and name != pids.REGISTER:
                where = "a finalizer" if _is_finalizing() else "a property"
                _refuse(f"reads the shared directory in {where}", "close files explicitly, and keep what is read")
            self.is_client = True
            machine.process.post(self._party, FileCall(None, tuple(_caller(name)), name, arguments))
            return None

        self.is_client = True
        thread = machine.running.ident
        machine.process.post(self._party, FileCall(thread, tuple(_caller(name)), name, arguments))
        del machine  # this frame is part of the state
        self._results[thread] = name
        self._await_result(thread, name)

        result = self._results.pop(thread)
        assert isinstance(result, FileResult)
        if result.refusal:
            _refuse(*result.refusal)
        if result.error or name not in _RECORDED:
            signals.run_handlers()
        if result.error:
            raise os_error(result.error)
        return result.value

    def _await_result(self, thread: int, name: str) -> None:
        """A signal interrupts only the wait for a lock, which may be granted before the directory learns of that."""
        arrived = signals.pending() if name == "wait_for_lock" else None
        current().suspend(lambda: self._results[thread] != name or arrived, is_interruptible=False)
        if self._results[thread] == name:
            current().process.post(self._party, FileCall(None, tuple(_caller(name)), INTERRUPT, (thread,)))
            current().suspend(lambda: self._results[thread] != name, is_interruptible=False)

    def receive(self, result: FileResult) -> None:
        # To explain a counterexample, messages are also tried in states that do not wait for them.
        if self._results.get(result.thread) == result.name:
            self._results[result.thread] = result

    def lock(self, place: Place, request: tuple[Any, ...], blocks: bool) -> bool:
        """Take a lock, and return whether that worked. As in Linux, those who wait try again, in any order."""
        while not self.call(place, "wait_for_lock" if blocks and place[0] else "lock", request):
            if not blocks:
                return False
            if not place[0]:
                current().wait(lambda: not self.call(place, "blockers", request))
        return True


def _caller(name: str) -> Caller:
    machine = of_process()
    now = None
    if name in _STAMPED and TIMES in machine.world.features and machine.world.is_absolute:
        now = int(TIME["time"]() * 1e6) * 1000
    return Caller(machine.process.me, now, INODES in machine.world.features)


def _is_finalizing() -> bool:
    if isinstance(sys.exception(), GeneratorExit):
        return True
    names = (frame.f_code.co_qualname for frame, _ in walk_stack(sys._getframe()))
    return any(name.endswith(".__del__") or name == "finalize.__call__" for name in names)


def _may_finalizer_wait(call: str) -> bool:
    """One that the collector calls interrupts no frame. It waits only if it needs the result."""
    names = [frame.f_code.co_name for frame in frames_of(sys._getframe())]
    return call not in _WITHOUT_RESULT and "finalize_garbage" in names and names.count("__del__") < 2


def _refuse(*words: str) -> None:
    problem, remedy = words
    refuse(f"the program {problem}", remedy)
