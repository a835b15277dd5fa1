"""Captures the state of suspended code: its instruction, its local variables, and its value stack."""

from __future__ import annotations

import ast
import dis
import gc
import inspect
import linecache
import sys
from collections.abc import Iterable
from functools import cache
from types import CodeType, FrameType, FunctionType
from typing import Any

from conclave.actors.import_draws import is_stdlib
from conclave.actors.stacks import ENDS, JUMPS, place_of
from conclave.base.errors import Position
from conclave.language.source_positions import is_checker_file

_rewritten: dict[int, CodeType] = {}
"""By ``id``, the code that keeps its pending values in variables."""


class UnreadableState(Exception):
    """Some state cannot be inspected. ``position`` is the line that holds it, if known."""

    def __init__(self, description: str, position: Position | None = None) -> None:
        self.description, self.position = description, position


def expose_pending_values(classes: Iterable[type]) -> None:
    """Rewrite the functions in the modules of actors, if they block, or if this Python hides the position of a loop."""
    for name in {cls.__module__ for cls in classes if not is_stdlib(cls.__module__)}:
        namespace = getattr(sys.modules.get(name), "__dict__", {})
        file = namespace.get("__file__")
        if file and not is_checker_file(file) and ("call_blocking" in namespace or not _gc_reveals_stacks()):
            _rewrite_functions(namespace, file)


def _rewrite_functions(namespace: dict[str, Any], file: str) -> None:
    from conclave.actors.programs.rewriting import HELPERS, HIDDEN

    old, new = _versions(file, "".join(linecache.getlines(file, namespace)))
    for name, helper in (HELPERS | {"is_alive": lambda: True, "fatal": tuple}).items():
        namespace.setdefault(HIDDEN + name, helper)
    for function in (one for one in gc.get_referrers(namespace) if type(one) is FunctionType):
        key = function.__code__.co_qualname, function.__code__.co_firstlineno
        is_same = old.get(key) == [function.__code__] or "@pytest_ar" in function.__code__.co_names  # not edited since
        if is_same and [code.co_freevars for code in new.get(key, ())] == [function.__code__.co_freevars]:
            function.__code__ = new[key][0]


@cache
def _versions(file: str, source: str) -> list[dict[tuple[str, int], list[CodeType]]]:
    from conclave.actors.programs.rewriting import rewrite

    trees = ast.parse(source), rewrite(ast.parse(source), is_library=False)
    old, new = (_codes_in(compile(tree, file, "exec", dont_inherit=True)) for tree in trees)
    _rewritten.update({id(code): code for codes in new.values() for code in codes})
    return [old, new]


def _codes_in(module: CodeType) -> dict[tuple[str, int], list[CodeType]]:
    codes, by_place = [module], dict[tuple[str, int], list[CodeType]]()
    for code in codes:  # the list grows during the loop
        codes += filter(inspect.iscode, code.co_consts)
        by_place.setdefault((code.co_qualname, code.co_firstlineno), []).append(code)
    return by_place


def suspended_frame(coroutine: Any, frame: FrameType | None) -> tuple[Any, ...]:
    """Return the state of a generator or coroutine. ``gc`` reveals its value stack, such as loop iterators."""
    if frame is None:
        return ()
    code, variables = frame.f_code, frame.f_locals
    if not _gc_reveals_stacks() and id(code) not in _rewritten and frame.f_lasti in _offsets_in_loops(code):
        raise UnreadableState("a for loop of another module", Position(code.co_filename, frame.f_lineno, 1))
    held = [referent for referent in gc.get_referents(coroutine) if referent is not frame and referent is not variables]
    return code, frame.f_lasti, tuple(sorted(variables)), tuple(held)


@cache
def _offsets_in_loops(code: CodeType) -> set[int]:
    """Return the offsets from the first ``for`` on: the handlers of a loop stand at the end of the code."""
    loops = [op.offset for op in dis.get_instructions(code) if op.opname == "FOR_ITER"]
    return set(range(loops[0], len(code.co_code))) if loops else set()


@cache
def _gc_reveals_stacks() -> bool:
    def loop(items: Any) -> Any:
        for item in items:  # noqa: UP028
            yield item

    probe = loop([0])
    next(probe)
    return any(type(referent) is type(iter([0])) for referent in gc.get_referents(probe))


def blocked_frames(greenlet: Any) -> tuple[Any, ...]:
    """Return the state of a blocked greenlet. Python hides its value stacks: they must be empty or rewritten."""
    frames, frame = [], greenlet.gr_frame
    while frame is not None:
        code = frame.f_code
        place, is_generator = place_of(frame)[0], code.co_flags & inspect.CO_GENERATOR
        is_visible = id(code) in _rewritten or is_checker_file(code.co_filename)
        if not is_visible and (is_generator or _stack_heights(code)[place] != 1):
            description = "a call of another module that blocks inside of a block or of a larger expression"
            raise UnreadableState(description, Position(code.co_filename, frame.f_lineno, 1))
        frames.append((code, place, tuple(sorted(frame.f_locals.items()))))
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
        if op.opname not in (*ENDS, *JUMPS):
            worklist.append((k + 1, heights[op.offset]))
    return heights
