"""Runs code under a trace function."""

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from types import CodeType, FrameType
from typing import Any


@contextmanager
def tracing(tracer: Callable[[FrameType, str, Any], Any] | None) -> Iterator[None]:
    """A debugger or a coverage tool may be tracing, too, and gets its function back."""
    previous = sys.gettrace()
    sys.settrace(tracer)
    try:
        yield
    finally:
        sys.settrace(previous)


@contextmanager
def traced_lines(is_traced: Callable[[FrameType], bool]) -> Iterator[list[tuple[CodeType, int]]]:
    """Yield a list that gets each line that the block's calls execute. ``is_traced`` selects the frames."""
    lines: list[tuple[CodeType, int]] = []

    def on_event(frame: FrameType, event: str, argument: Any) -> Any:
        if event == "call" and not is_traced(frame):
            return None
        if event == "line":
            lines.append((frame.f_code, frame.f_lineno))
        return on_event

    with tracing(on_event):
        yield lines
