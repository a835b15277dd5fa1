"""The signals that a process sends to itself, as a leader does that has lost its lease. No others ever arrive."""

import signal
import sys
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.programs.machine.scheduler import MAIN_THREAD, caller, current, of_process

_FATAL = {signal.Signals[f"SIG{name}"] for name in ("ABRT", "ALRM", "HUP", "KILL", "QUIT", "TERM", "USR1", "USR2")}
"""Without a handler, these end a process of Python."""
_OF_EVENT_LOOP = "_sighandler_noop"


def get_handler(number: int, /) -> Any:
    return current().signal_handlers.get(number, int(signal.SIG_DFL))


def set_handler(number: int, handler: Any, /) -> Any:
    before = get_handler(number)
    current().signal_handlers[number] = handler
    if handler == signal.SIG_DFL:
        del current().signal_handlers[number]
    return before


def _position_of(handler: Any) -> Position | None:
    code = getattr(handler, "__code__", None)
    return None if code is None else Position(code.co_filename, code.co_firstlineno, 1)


def raise_signal(number: int, /) -> None:
    handler = get_handler(number)
    if number == signal.SIGKILL or (handler == signal.SIG_DFL and number in _FATAL):
        of_process().process.exit(128 + number)
    if handler == signal.SIG_IGN:
        return

    is_in_main = getattr(of_process().running, "ident", None) == MAIN_THREAD
    if not callable(handler) or not is_in_main or getattr(handler, "__name__", "") == _OF_EVENT_LOOP:
        problem = f"the program interrupts its main thread with signal {int(number)}, which is not virtual"
        remedy = "call the handler directly, set a threading.Event, or use os._exit"
        # A thread such as ``Timer(1, os.kill, ...)`` runs no line of the program.
        of_process().halt(ModelMistake(problem, remedy, caller() or _position_of(handler)))
    handler(int(number), sys._getframe(1))
