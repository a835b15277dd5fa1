"""Keeps the command from losing a Ctrl-C or a SIGTERM whose handler has raised in the wrong place.

A handler runs between any two instructions. Python drops its exception in a finalizer or a callback, of which each
import has one, and foreign code may drop it with a bare ``except``. So the exception watches its own end: unless
Conclave has caught it, the signal is delivered again. A caller in Python may catch an interrupt for good, so this holds
only for the command; ``reraising_ctrl_c`` in ``deadline.py`` serves the others.
"""

import _thread
import os
import signal
import sys
from collections.abc import Callable
from functools import partial
from types import FrameType
from typing import NoReturn

_PACKAGE = os.path.dirname(os.path.dirname(__file__)) + os.sep
_are_repeated = False


class _Redelivery:
    """Delivers a signal when it is freed. Its finalizer has no frame, in which the handler would raise in vain."""

    __slots__ = ("__del__",)

    def __init__(self, signum: int) -> None:
        self.__del__: Callable[[], None] = partial(_thread.interrupt_main, signal.Signals(signum))


class WatchedKeyboardInterrupt(KeyboardInterrupt):
    """``is_dropped``: whether Python has reported that it cannot raise the exception."""

    def __init__(self, signum: int) -> None:
        super().__init__()
        self._signum = signum
        self.is_dropped = False

    def __del__(self) -> None:
        if self.is_dropped or not self._has_reached_conclave():
            self._redelivery = _Redelivery(self._signum)  # it is freed after this method has returned

    def _has_reached_conclave(self) -> bool:
        """A traceback begins with the last frame that the exception has reached."""
        if self.__traceback__ is None:
            return True
        file = self.__traceback__.tb_frame.f_code.co_filename
        return file.startswith(_PACKAGE) and file != __file__


def raise_interrupt(signum: int, frame: FrameType | None) -> NoReturn:
    """Use this in place of Python's handler of SIGINT. The alarm of a time limit repeats by itself."""
    raise WatchedKeyboardInterrupt(signum) if _are_repeated and signum != signal.SIGALRM else KeyboardInterrupt


def repeat_lost_interrupts() -> None:
    """Take over SIGINT for the rest of the process, unless the shell has set it to be ignored."""
    global _are_repeated
    _are_repeated = True
    if signal.getsignal(signal.SIGINT) is signal.default_int_handler:
        signal.signal(signal.SIGINT, raise_interrupt)

    outer_hook = sys.unraisablehook

    def hook(details: sys.UnraisableHookArgs) -> None:
        if isinstance(details.exc_value, WatchedKeyboardInterrupt):
            details.exc_value.is_dropped = True
        else:
            outer_hook(details)

    sys.unraisablehook = hook
