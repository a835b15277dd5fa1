"""Reads a waiting frame: where it stands, and which of its variables can still matter."""

import dis
import inspect
from functools import lru_cache
from itertools import pairwise
from types import CodeType, FrameType
from typing import Any

ENDS = ("RETURN_VALUE", "RETURN_CONST", "RAISE_VARARGS", "RERAISE")
JUMPS = ("JUMP_FORWARD", "JUMP_BACKWARD", "JUMP_BACKWARD_NO_INTERRUPT")
_REFLECTION = {"locals", "vars", "eval", "exec", "f_locals"}


def variables_of(frame: FrameType) -> dict[str, Any]:
    """Return the variables of a frame. Up to Python 3.12, it would keep the copy, and so close a socket too late."""
    live = frame.f_locals
    variables = dict(live) if live is not frame.f_globals else {}
    if type(live) is dict and frame.f_code.co_flags & inspect.CO_OPTIMIZED:
        live.clear()
    return variables


def place_of(frame: FrameType) -> tuple[int, frozenset[str]]:
    """Return the instruction at which a frame waits, and the variables that are written before they are read again."""
    return _places(frame.f_code)[max(frame.f_lasti, 0)]


@lru_cache(maxsize=2048)
def _places(code: CodeType) -> dict[int, tuple[int, frozenset[str]]]:
    """Map each offset to its instruction, which is the same however the interpreter has specialized a call."""
    bytecode: Any = dis.Bytecode(code)
    instructions = list(bytecode)
    live = _live_variables(instructions, bytecode.exception_entries)
    is_reflective = not _REFLECTION.isdisjoint(code.co_names)
    named = filter(str.isidentifier, () if is_reflective else code.co_varnames)  # the others mirror the value stack
    plain = frozenset(named).difference(code.co_cellvars)
    places, place = {}, (0, frozenset[str]())
    starts = {op.offset: op.offset for op in instructions}
    starts |= {op.offset: call.offset for op, call in pairwise(instructions) if op.opname == "PRECALL"}
    for offset in range(0, len(code.co_code), 2):
        place = places[offset] = (starts[offset], plain - live[offset]) if offset in starts else place
    return places


def _live_variables(instructions: list[Any], handlers: list[Any]) -> dict[int, set[str]]:
    """Return for each offset the variables that some path from there reads before it writes them."""
    live: dict[int, set[str]] = {op.offset: set() for op in instructions}
    steps = []
    for op, following in zip(instructions, [*instructions[1:], None], strict=True):
        names = list(op.argval if type(op.argval) is tuple else [op.argval]) if "FAST" in op.opname else []
        written = names[: op.opname.count("STORE")]
        onward = [following.offset] if following and op.opname not in (*ENDS, *JUMPS) else []
        onward += [op.argval] if op.opcode in dis.hasjrel else []
        raising = [entry.target for entry in handlers if entry.start <= op.offset < entry.end]
        steps.append((op.offset, written, names[len(written) :], onward, raising))
    size = -1
    while size != (size := sum(map(len, live.values()))):
        for offset, written, read, onward, raising in reversed(steps):
            later = set[str]().union(*(live[k] for k in onward)).difference(written)
            live[offset].update(later, read, *(live[k] for k in raising))
    return live
