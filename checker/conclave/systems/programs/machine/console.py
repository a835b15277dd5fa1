"""The standard streams of a program. Output goes where the checker's does at that moment; nobody types."""

import sys
from collections.abc import Iterable
from typing import Any, NoReturn

from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import current, of_process, refuse


def read_terminal(*arguments: Any) -> NoReturn:
    """Nobody types. A menu beside the threads that do the work waits forever, but a question would stop everything."""
    machine = of_process()
    if len(machine.threads) < 2 or machine.running is None:
        problem = "the program reads from the terminal with input, which is not virtual"
        refuse(problem, 'give the answers in main or arguments: sys.stdin = io.StringIO(f"{self.me}\\n")')

    machine.world.assumptions.add(departures.NO_TYPING)
    del machine  # this frame is part of the state
    while True:
        current().suspend(bool)


def read_line(prompt: object = "", /) -> str:
    """``input``. When the lines that ``main`` has put in ``sys.stdin`` are used up, it goes on to the terminal."""
    line: str = of_process().process.modules.sys.stdin.readline()
    if not line:
        read_terminal()
    return line.removesuffix("\n")


class _Stream:
    closed = False

    def flush(self) -> None:
        pass

    def isatty(self) -> bool:
        return False

    def seekable(self) -> bool:
        return False


class _ByteConsole(_Stream):
    def write(self, data: Any) -> int:
        sys.stdout.write(bytes(data).decode(errors="replace"))
        return len(data)


class Console(_Stream):
    """Standard output and error."""

    buffer = _ByteConsole()
    encoding = "utf-8"
    errors = "strict"
    mode = "w"
    name = "<stdout>"

    def write(self, text: str) -> int:
        if not isinstance(text, str):
            raise TypeError(f"write() argument must be str, not {type(text).__name__}")
        return sys.stdout.write(text)

    def writelines(self, lines: Iterable[str]) -> None:
        for line in lines:
            self.write(line)

    def fileno(self) -> int:
        return 1

    def reconfigure(self, **options: Any) -> None:
        pass


class Terminal(_Stream):
    """Standard input."""

    encoding = "utf-8"
    read = readline = readlines = __iter__ = read_terminal

    def fileno(self) -> int:
        return 0


CONSOLE = Console()
TERMINAL = Terminal()
