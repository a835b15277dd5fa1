"""The state of code that waits: where it stands, its local variables, and what an unfinished statement holds."""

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


class Unseen(Exception):
    """Some state cannot be read. what: the object, in words. position: the line that holds it, if that is known."""

    def __init__(self, what: str, position: Position | None = None) -> None:
        self.what, self.position = what, position


def suspended_frame(coroutine: Any, frame: FrameType | None) -> tuple[Any, ...]:
    """The state of a generator or a coroutine. The garbage collector shows its stack, such as a loop's iterator."""
    if frame is None:
        return ()
    if not _shows_stacks():
        raise Unseen("a generator or a coroutine, whose stack this Python does not show")
    variables = frame.f_locals
    held = [one for one in gc.get_referents(coroutine) if one is not frame and one is not variables]
    return frame.f_code, frame.f_lasti, tuple(sorted(variables)), tuple(held)


@cache
def _shows_stacks() -> bool:
    def loop(items: Any) -> Any:
        for item in items:  # noqa: UP028
            yield item

    probe = loop([0])
    next(probe)
    return any(type(one) is type(iter([0])) for one in gc.get_referents(probe))


def blocked_frames(greenlet: Any) -> tuple[Any, ...]:
    """The state of a blocked call. Python does not show the stacks of its frames, so they have to be empty."""
    found, frame = [], greenlet.gr_frame
    while frame is not None:
        code = frame.f_code
        heights = _heights(code)
        if code.co_flags & inspect.CO_GENERATOR or heights[max(at for at in heights if at <= frame.f_lasti)] != 1:
            what = "a call that blocks inside of a for, with or except block, or of a larger expression"
            raise Unseen(what, Position(code.co_filename, frame.f_lineno, 1))
        found.append((code, frame.f_lasti, tuple(sorted(frame.f_locals.items()))))
        frame = frame.f_back
    return tuple(found)


@cache
def _heights(code: CodeType) -> dict[int, int]:
    """By the offset of an instruction, how many values are on the stack after it."""
    bytecode: Any = dis.Bytecode(code)
    instructions = list(bytecode)
    places = {one.offset: k for k, one in enumerate(instructions)}
    waiting = [(0, 0), *((places[one.target], one.depth + one.lasti + 1) for one in bytecode.exception_entries)]
    heights: dict[int, int] = {}
    while waiting:
        k, before = waiting.pop()
        one = instructions[k]
        if one.offset in heights:
            continue
        heights[one.offset] = before + dis.stack_effect(one.opcode, one.arg, jump=False)
        if one.opcode in dis.hasjrel:
            waiting.append((places[one.argval], before + dis.stack_effect(one.opcode, one.arg, jump=True)))
        if one.opname not in (*_ENDS, *_JUMPS):
            waiting.append((k + 1, heights[one.offset]))
    return heights
