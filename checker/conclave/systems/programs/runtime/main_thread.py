"""The main thread of a program: it does what the Python interpreter does from its start to its exit."""

import inspect
import os
from collections.abc import Callable, Iterator
from traceback import walk_tb
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import class_position
from conclave.systems.actors.checked_code import is_users
from conclave.systems.programs.machine import pids, signals
from conclave.systems.programs.machine.file_system import home_of
from conclave.systems.programs.runtime import sigterm
from conclave.systems.programs.runtime.exits import Exit
from conclave.systems.programs.runtime.guest import GuestProcess
from conclave.systems.programs.servers.parties import environment_of


class MainThread:
    """Imports the program, runs its ``main`` or its script, and exits.

    It has no attribute that changes. Its progress is in the frames of ``run``, which the digest reads with their local
    variables, like those of the program.
    """

    def __init__(self, process: GuestProcess, process_exit: Exit) -> None:
        self._process = process
        self._exit = process_exit

    def run(self) -> None:
        pids.register()
        if variables := environment_of(self._process.config, self._process.me):
            self._process.modules.import_module("os").environ.update(variables)
        actor = self._instantiate()
        status = 0
        try:
            if type(actor).script is not None:
                self._run_script(actor.script, [*map(str, actor.arguments())])
            elif inspect.iscoroutinefunction(actor.main):
                asyncio = self._process.modules.import_module("asyncio")
                asyncio.run(self._and_go_on(actor.main, asyncio))
            else:
                actor.main()
                if not self._process.setting("sigterms"):
                    return
                sigterm.await_arrival(self._process.machine)
            signals.run_handlers()
        except SystemExit as leaving:
            status = self._status_of(leaving)
        except BaseException as error:
            if not sigterm.has_caused(self._process.machine, error):
                raise
            status = 1

        # As Python does at its exit: wait for the threads that are no daemons, then call the handlers of atexit.
        self._call_at_exit(self._process.modules.threading._shutdown, (), {})
        while self._process.machine.exit_handlers:
            self._call_at_exit(*self._process.machine.exit_handlers.pop())

        self._exit.finalize()
        self._exit.begin(status)

    async def _and_go_on(self, main: Callable[[], Any], asyncio: Any) -> None:
        await main()
        if not sigterm.is_stopping(self._process.machine):
            await asyncio.Event().wait()

    def _call_at_exit(self, function: Callable[..., object], arguments: Any, keywords: Any) -> None:
        try:
            function(*arguments, **keywords)
        except BaseException as error:
            if not isinstance(error, SystemExit) and not sigterm.has_caused(self._process.machine, error):
                raise

    def _status_of(self, leaving: SystemExit) -> int:
        """Tell the user of a failure: it may be the command line that the program has rejected."""
        is_number = isinstance(leaving.code, int | None)
        status = int(leaving.code or 0) % 256 if is_number else 1
        if not is_number:
            print(leaving.code)
        lines = [(frame.f_code.co_filename, line) for frame, line in walk_tb(leaving.__traceback__)]
        places = [f" at {os.path.basename(file)}:{line}" for file, line in lines if is_users(file)]
        if status and not sigterm.is_stopping(self._process.machine):
            self._process.world.notes.add(f"a process exits with status {status}{''.join(places[-1:])}")
        return status

    def _instantiate(self) -> Any:
        """Execute the file of the class in this process, so that its methods see this process's modules."""
        process = self._process
        declared = process.config.classes[process.me]
        self._become(declared)  # an import may wait, and a process without an actor counts as not started
        name = declared.__module__.replace("__main__", "__check__")
        module = process.modules.loaded[name] = process.modules.new_module(name, process.file, name.rpartition(".")[0])
        process.modules.execute(module)

        cls: Any = module
        for part in declared.__qualname__.split("."):
            cls = getattr(cls, part)
        process.globals = vars(module)

        self._become(cls)
        cls.__init__(process.actor)
        return process.actor

    def _become(self, cls: Any) -> None:
        process = self._process
        process.actor = object.__new__(cls) if cls is process.config.classes[process.me] else cls.__new__(cls)
        object.__setattr__(process.actor, "_runtime", process)

    def _run_script(self, script: Any, arguments: list[str]) -> None:
        process = self._process
        for mistake in script_mistakes(process.config.classes[process.me], script):
            process.machine.shut_down(mistake)

        file = os.path.join(process.files.home, script)
        module = process.modules.loaded["__main__"] = process.modules.new_module("__main__", file)
        process.modules.sys.argv = [file, *arguments]
        process.globals = vars(module)
        process.modules.sys.path.insert(0, os.path.dirname(file))
        process.modules.execute(module)


def script_mistakes(cls: type, script: Any) -> Iterator[ModelMistake]:
    if not isinstance(script, str | os.PathLike):
        remedy = 'write script = "node.py", or a @property that returns the path for self.me'
        yield ModelMistake(f"script is a {type(script).__name__}, not a path", remedy, class_position(cls))
    elif not os.path.isfile(file := os.path.join(home_of(cls), script)):
        yield ModelMistake(f"there is no script {file}", "give its path relative to this file", class_position(cls))
