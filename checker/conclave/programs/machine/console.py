"""The standard streams of a program. Output goes where the checker's does at that moment; there is no input."""

from __future__ import annotations

import sys
from collections.abc import Iterable
from typing import Any, NoReturn

from conclave.programs.machine.scheduler import refuse


def read_terminal(*arguments: Any) -> NoReturn:
    problem = "the program reads from the terminal with input, which is not virtual"
    refuse(problem, "give it arguments, or a thread that calls what the user would")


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
