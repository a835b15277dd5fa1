"""Captures the state of suspended code: its instruction, its local variables, and its value stack."""

from __future__ import annotations

import dis
import gc
import inspect
from functools import cache
from types import CodeType, FrameType
from typing import Any

from conclave.base.errors import Position

_ENDS = ("RETURN_VALUE", "RETURN_CONST", "RAISE_VARARGS", "RERAISE")
_JUMPS = ("JUMP_FORWARD", "JUMP_BACKWARD", "JUMP_BACKWARD_NO_INTERRUPT")


class UnreadableState(Exception):
    """Some state cannot be inspected. ``position`` is the line that holds it, if known."""

    def __init__(self, description: str, position: Position | None = None) -> None:
        self.description, self.position = description, position


def suspended_frame(coroutine: Any, frame: FrameType | None) -> tuple[Any, ...]:
    """Return the state of a generator or coroutine. ``gc`` reveals its value stack, such as loop iterators."""
    if frame is None:
        return ()
    if not _gc_reveals_stacks():
        raise UnreadableState("a generator or a coroutine, whose stack this Python does not show")
    variables = frame.f_locals
    held = [referent for referent in gc.get_referents(coroutine) if referent is not frame and referent is not variables]
    return frame.f_code, frame.f_lasti, tuple(sorted(variables)), tuple(held)


@cache
def _gc_reveals_stacks() -> bool:
    def loop(items: Any) -> Any:
        for item in items:  # noqa: UP028
            yield item

    probe = loop([0])
    next(probe)
    return any(type(referent) is type(iter([0])) for referent in gc.get_referents(probe))


def blocked_frames(greenlet: Any) -> tuple[Any, ...]:
    """Return the state of a blocked greenlet. Python hides its value stacks, so they must be empty."""
    frames, frame = [], greenlet.gr_frame
    while frame is not None:
        code = frame.f_code
        heights = _stack_heights(code)
        if code.co_flags & inspect.CO_GENERATOR or heights[max(i for i in heights if i <= frame.f_lasti)] != 1:
            description = "a call that blocks inside of a for, with or except block, or of a larger expression"
            raise UnreadableState(description, Position(code.co_filename, frame.f_lineno, 1))
        frames.append((code, frame.f_lasti, tuple(sorted(frame.f_locals.items()))))
        frame = frame.f_back
    return tuple(frames)


@cache
def _stack_heights(code: CodeType) -> dict[int, int]:
    """Return the height of the value stack after each instruction, by offset."""
    bytecode: Any = dis.Bytecode(code)
    instructions = list(bytecode)
    indexes = {op.offset: k for k, op in enumerate(instructions)}
    worklist = [(0, 0), *((indexes[e.target], e.depth + e.lasti + 1) for e in bytecode.exception_entries)]
    heights: dict[int, int] = {}
    while worklist:
        k, before = worklist.pop()
        op = instructions[k]
        if op.offset in heights:
            continue
        heights[op.offset] = before + dis.stack_effect(op.opcode, op.arg, jump=False)
        if op.opcode in dis.hasjrel:
            worklist.append((indexes[op.argval], before + dis.stack_effect(op.opcode, op.arg, jump=True)))
        if op.opname not in (*_ENDS, *_JUMPS):
            worklist.append((k + 1, heights[op.offset]))
    return heights
