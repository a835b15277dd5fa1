"""Turns a lack of memory or of address space into ``MemoryError``, which ``main.py`` reports in one line.

A native library that is loaded into too little address space fails with a misleading error, or aborts the process.
"""

import errno
import sys
import threading
from collections.abc import Sequence
from typing import Any

from conclave.semantics.requests.memory_limit import free_address_space, require_address_space, share_one_arena

_LIBRARY_BYTES = {"llvmlite.binding": 170 << 20, "numpy": 80 << 20, "z3": 35 << 20}
"""The address space that importing each takes on Linux."""


class _LibraryGuard:
    """A finder of modules that finds none."""

    def find_spec(self, name: str, path: Sequence[str] | None, target: object = None) -> None:
        if name in _LIBRARY_BYTES:
            require_address_space(_LIBRARY_BYTES[name])


def guard_address_space() -> None:
    """Prepare the process of a command. Finalizers and threads that lack memory leave the message to the main one."""
    if free_address_space() is None:
        return
    share_one_arena()
    sys.meta_path.insert(0, _LibraryGuard())
    report_unraisable = sys.unraisablehook
    report_thread = threading.excepthook

    def on_unraisable(failure: Any) -> None:
        if not issubclass(failure.exc_type, MemoryError):
            report_unraisable(failure)

    def on_thread(failure: Any) -> None:
        if not issubclass(failure.exc_type, MemoryError):
            report_thread(failure)

    sys.unraisablehook = on_unraisable
    threading.excepthook = on_thread


def lacks_memory(problem: BaseException | None) -> bool:
    """Return whether an unexpected error follows from a lack of memory, as that of a thread which cannot start does."""
    while problem is not None:
        if isinstance(problem, MemoryError) or getattr(problem, "errno", None) == errno.ENOMEM:
            return True
        problem = problem.__context__
    try:
        require_address_space(0)
    except MemoryError:
        return True
    return False
