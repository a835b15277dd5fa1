"""Work in a process of its own, for native code that only a kill can stop."""

from __future__ import annotations

import os
import pickle
import selectors
import subprocess
import sys
import weakref
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from conclave.base.deadline import GaveUp, keep_going
from conclave.base.parent import end_with_parent

_LOOK = 0.05
"""Seconds between two looks at the deadlines."""


def command_for(function: Callable[[], None], memory: int | None = None, may_outlive: bool = False) -> list[str]:
    """The command of a process that calls a function of Conclave, and ends with this one or beyond ``memory`` bytes.

    It imports nothing from the working directory, where a user's ``random.py`` may lie.
    """
    here = os.path.realpath(os.curdir) if os.path.exists(os.curdir) else ""
    path = [one for one in sys.path if one and os.path.realpath(one) != here]
    path.append(str(Path(__file__).parents[2]))
    watch = f"from {end_with_parent.__module__} import end_with_parent; end_with_parent({os.getpid()}, {memory})"
    lines = (
        f"import sys; sys.path[:] = {path!r}",
        "pass" if may_outlive else watch,
        f"from {function.__module__} import {function.__name__} as work; work()",
    )
    return [sys.executable, "-c", "; ".join(lines)]


class Apart:
    """An object that ``make`` makes in a new process, which may take so many bytes of ``memory``.

    shares_session: the process gets the terminal's signals, and the scheduler ranks its priority against ours.
    """

    def __init__(self, make: Callable[[], object], memory: int | None = None, shares_session: bool = False) -> None:
        self._process = subprocess.Popen(
            command_for(serve, memory),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            start_new_session=not shares_session,  # Ctrl-C is for this process
        )
        self._memory = memory
        self.close = weakref.finalize(self, _end, self._process, os.getpid())
        self._send(make)

    def call(self, method: str, *arguments: object) -> Any:
        """What a method of the object returns. Raises as ``keep_going`` does; the process is then closed."""
        assert self._process.stdout is not None
        try:
            self._send((method, arguments, False))
            with selectors.DefaultSelector() as selector:
                selector.register(self._process.stdout, selectors.EVENT_READ)
                while not selector.select(_LOOK):
                    keep_going()
            return pickle.load(self._process.stdout)
        except (EOFError, OSError, pickle.UnpicklingError):
            self.close()
            if self._memory is not None and self._process.returncode == 1:
                raise GaveUp(f"out of memory: the solver needs more than {self._memory >> 20} MB") from None
            raise GaveUp(f"the solver's process ended with status {self._process.returncode}") from None
        except BaseException:
            self.close()
            raise

    def stream(self, method: str, *arguments: object) -> Iterator[Any]:
        """The messages that a method sends until it returns None or the process ends, which is then closed.

        The method gets the function that sends a message as its first argument.
        """
        assert self._process.stdout is not None
        try:
            with suppress(EOFError, OSError, pickle.UnpicklingError):
                self._send((method, arguments, True))
                while (message := pickle.load(self._process.stdout)) is not None:
                    yield message
        finally:
            self.close()

    def kill(self) -> None:
        """End the process, and with it a stream that another thread reads."""
        self._process.kill()

    def _send(self, message: object) -> None:
        assert self._process.stdin is not None
        pickle.dump(message, self._process.stdin)
        self._process.stdin.flush()


def _end(process: subprocess.Popen[bytes], parent: int) -> None:
    if os.getpid() == parent:  # a forked copy does not own it
        with suppress(OSError), process:
            process.kill()
        process.wait()


def serve() -> None:
    """What the process of an ``Apart`` does."""
    answers = os.fdopen(os.dup(1), "wb")
    os.dup2(2, 1)  # where what a library prints goes

    def send(message: object) -> None:
        answers.write(pickle.dumps(message))
        answers.flush()

    try:
        served = pickle.load(sys.stdin.buffer)()
        while True:
            method, arguments, is_streamed = pickle.load(sys.stdin.buffer)
            send(getattr(served, method)(*((send, *arguments) if is_streamed else arguments)))
    finally:
        os._exit(2)  # status 1 says that memory ran out
