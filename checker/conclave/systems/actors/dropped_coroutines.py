"""Notices the coroutines that a step creates and never awaits."""

from __future__ import annotations

import re
import warnings
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from conclave.base.errors import Position
from conclave.language.diagnostics.source_positions import is_checker_file

_NEVER_AWAITED = "coroutine '(.*)' was never awaited"


@contextmanager
def record_dropped_coroutines(dropped: dict[str, Position | None]) -> Iterator[None]:
    """Record the name of each coroutine that is never awaited, and the line that drops it."""
    with warnings.catch_warnings():
        show = warnings.showwarning

        def note(message: Any, category: Any, filename: str, lineno: int, *rest: Any) -> None:
            if match := re.match(_NEVER_AWAITED, str(message)):
                dropped.setdefault(match[1], None if is_checker_file(filename) else Position(filename, lineno, 1))
            else:
                show(message, category, filename, lineno, *rest)

        warnings.filterwarnings("always", _NEVER_AWAITED, RuntimeWarning)
        warnings.showwarning = note  # type: ignore[assignment]
        yield
