"""Notices the coroutines that a step creates and never awaits."""

import re
import sys
import warnings
from collections.abc import Iterator
from contextlib import contextmanager
from traceback import walk_stack
from typing import Any

from conclave.base.errors import Position
from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.systems.actors.process import CheckedProcess

_NEVER_AWAITED = "coroutine '(.*)' was never awaited"


@contextmanager
def record_dropped_coroutines(dropped: dict[str, Position | None]) -> Iterator[None]:
    """Record the name of each coroutine that is never awaited, and the line that drops it."""
    with warnings.catch_warnings():
        show = warnings.showwarning

        def note(message: Any, category: Any, filename: str, lineno: int, *rest: Any) -> None:
            if match := re.match(_NEVER_AWAITED, str(message)):
                if _is_dropped_by_actor():
                    dropped.setdefault(match[1], None if is_checker_file(filename) else Position(filename, lineno, 1))
            else:
                show(message, category, filename, lineno, *rest)

        warnings.filterwarnings("always", _NEVER_AWAITED, RuntimeWarning)
        warnings.showwarning = note  # type: ignore[assignment]
        yield


def _is_dropped_by_actor() -> bool:
    """A process that crashes or is discarded also drops the coroutines that a later step would have awaited."""
    codes = {frame.f_code for frame, _ in walk_stack(sys._getframe())}
    return CheckedProcess.take.__code__ in codes and CheckedProcess._crash.__code__ not in codes
