"""The process of the party that holds the shared directory. Each of its steps is one call of one program."""

import errno
import os
import posixpath
from collections.abc import Hashable, Iterable, Iterator
from dataclasses import replace
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import class_position
from conclave.systems.actors.process import MachineView, unwatched
from conclave.systems.actors.snapshot import Snapshot
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.machine import pids
from conclave.systems.programs.machine.file_system import INTERRUPT, Contents, home_of, mount_of, shared_volume
from conclave.systems.programs.machine.locks import OF_PROCESS
from conclave.systems.programs.machine.packets import FileCall, FileResult
from conclave.systems.programs.machine.volume import Caller, Unsupported
from conclave.systems.programs.runtime.virtual_process import VirtualProcess
from conclave.systems.programs.world import World

_MAX_PATHS = 3


class DirectoryProcess(VirtualProcess):
    def __init__(self, config: ProgramConfig, me: int) -> None:
        super().__init__(config, me)
        self._volume = shared_volume(config.classes[0])
        self._home = home_of(config.classes[0])
        self._waiting: list[tuple[int, int, tuple[Any, ...]]] = []
        """The process, the thread and the arguments of each call that waits for a lock."""
        self._pids = pids.ProcessTable(config.size)

    def deliver(self, sender: int, message: Any) -> None:
        unwatched(self._serve, sender, message)

    def _serve(self, sender: int, message: Any) -> None:
        # Anything but a call tells of a crash.
        call = message if isinstance(message, FileCall) else FileCall(None, (sender,), "exit", ())
        if call.name == "exit":
            self._waiting = [waiter for waiter in self._waiting if waiter[0] != sender]
            self._pids.end(sender)

        interrupted = (sender, *call.arguments) if call.name == INTERRUPT else None
        result = None if interrupted else self._execute(sender, call)
        if result is not None and call.thread is not None:
            self.post(sender, result)

        for waiter in list(self._waiting):
            process, thread, arguments = waiter
            if (process, thread) == interrupted or not self._blockers(process, arguments):
                self._waiting.remove(waiter)
                self.post(process, FileResult(thread, "wait_for_lock", False))
        self._show()

    def _execute(self, sender: int, call: FileCall) -> FileResult | None:
        """Return the result of a call; None if it waits."""
        result = FileResult(call.thread or 0, call.name)
        if call.name == pids.REGISTER:
            self._pids.begin(sender, int(call.arguments[0]))
            return result
        if call.name == pids.FIND:
            return replace(result, value=int(call.arguments[0]) in self._pids)

        name = call.name.removeprefix("wait_for_")
        try:
            value = self._volume.call(Caller(*call.caller), name, *call.arguments)
        except OSError as error:
            return replace(result, error=error.errno or errno.EIO)
        except Unsupported as unsupported:
            return replace(result, refusal=unsupported.args)

        if name == call.name or value or call.thread is None:
            return replace(result, value=value)
        if self._would_deadlock(sender, call.arguments):
            return replace(result, error=errno.EDEADLK)
        self._waiting = sorted([*self._waiting, (sender, call.thread, call.arguments)])
        return None

    def _blockers(self, process: int, arguments: tuple[Any, ...]) -> set[int]:
        return set(self._volume.call(Caller(process), "blockers", *arguments))

    def _would_deadlock(self, sender: int, arguments: tuple[Any, ...]) -> bool:
        """Linux looks for cycles among the locks of processes, and not among those of ``flock``."""
        waits = [(process, request) for process, _, request in self._waiting if request[1][0] == OF_PROCESS]
        reached = list(self._blockers(sender, arguments)) if arguments[1][0] == OF_PROCESS else []
        for holder in reached:  # the list grows during the loop
            for process, request in waits:
                if process == holder:
                    reached += self._blockers(process, request).difference(reached)
        return sender in reached

    def _show(self) -> None:
        """Give reports and invariants the files, and who holds which lock."""
        disk: Any = Contents(self._volume, self._home)
        self.disk = disk

        names = {node: posixpath.basename(path) for path, node in self._volume.entries.items()}
        locked: dict[str, list[int]] = {}
        for node in dict.fromkeys(node for _, node in sorted(self._volume.handles.items()) if node.locks):
            holders = locked.setdefault(names.get(node, "a deleted file"), [])
            holders += sorted({lock.process for lock in node.locks})
        vars(self.actor).update(locked_by=dict(sorted(locked.items())))

    def start(self, is_restart: bool) -> None:
        super().start(is_restart)
        self._show()

    def capture(self, snapshot: Snapshot, is_full: bool = False) -> Hashable:
        snapshot.size += len(self._volume.entries) + len(self._volume.handles)
        processes = tuple(self._pids.latest), self._pids.known
        return self.me, self.actor is not None, self._volume.frozen(), tuple(self._waiting), processes

    def machine_view(self) -> MachineView:
        clients = {process for process, _ in self._volume.handles} | self._pids.running()
        return MachineView(0, self.actor is not None, sum(1 << process for process in clients))


def sharing_mistakes(config: ProgramConfig) -> Iterator[ModelMistake]:
    for cls in dict.fromkeys(config.classes):
        mount = mount_of(cls)
        if mount not in (None, mount_of(config.classes[0])):
            problem = f"{cls.__name__} shares {mount}, but the nodes do not"
            yield ModelMistake(problem, "give both classes the same shared", class_position(cls))
        elif mount is not None and os.path.isfile(mount):
            remedy = f'name its directory: shared = "{posixpath.dirname(mount)}"'
            yield ModelMistake(f"shared names the file {mount}", remedy, class_position(cls))


def private_path_notes(worlds: Iterable[World]) -> list[str]:
    """Return a note if several processes create or lock one path, which is another file for each of them."""
    paths = sorted({path for world in worlds for path, users in world.private_paths.items() if len(users) > 1})
    if not paths:
        return []
    names = ", ".join(paths[:_MAX_PATHS]) + ", ..." * (len(paths) > _MAX_PATHS)
    directory = posixpath.dirname(paths[0]) or "."
    return [f'each process has its own {names}; if they are to see the same, write shared = "{directory}"']
