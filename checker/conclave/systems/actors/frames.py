"""Captures the state of suspended code: its instruction, the variables that can still matter, and its value stack.

Two suspended calls are in the same state if they wait at the same instruction with the same values. A backward liveness
analysis of the bytecode finds the variables that are dead there (``place_of``). The value stack, which holds the
iterator of a loop, for example, is harder: ``gc`` reveals that of a coroutine in most Pythons, but never that of a
greenlet. Such code is rewritten to keep its pending values in variables (``rewriting.py``). If a frame may still hide a
value, ``UnreadableState`` is raised, since a search would take different states for equal.
"""

import ast
import dis
import gc
import inspect
import linecache
import sys
from collections.abc import Iterable, Iterator
from functools import cache, lru_cache
from types import CodeType, CoroutineType, FrameType, FunctionType, GeneratorType
from typing import Any

from conclave.base.errors import Position
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.language.diagnostics.source_positions import is_checker_file

_ENDS = ("RETURN_VALUE", "RAISE_VARARGS", "RERAISE")
_JUMPS = ("JUMP_FORWARD", "JUMP_BACKWARD", "JUMP_BACKWARD_NO_INTERRUPT")
_REFLECTION = {"locals", "vars", "eval", "exec", "f_locals"}
_rewritten: dict[int, CodeType] = {}
"""By ``id``, the code that keeps its pending values in variables."""


class UnreadableState(Exception):
    """Some state cannot be inspected. ``position`` is the line that holds it, if known."""

    def __init__(self, description: str, position: Position | None = None) -> None:
        self.description = description
        self.position = position


def expose_pending_values(classes: Iterable[type]) -> None:
    """Rewrite the functions in the modules of actors, if they block, or if this Python hides the position of a loop."""
    for name in {cls.__module__ for cls in classes if not is_stdlib(cls.__module__)}:
        namespace = getattr(sys.modules.get(name), "__dict__", {})
        file = namespace.get("__file__")
        if file and not is_checker_file(file) and ("call_blocking" in namespace or not _gc_reveals_stacks()):
            _rewrite_functions(namespace, file)
            namespace.setdefault("locals", _own_locals)


def _own_locals() -> dict[str, Any]:
    """Like ``locals``, without the variables that the rewriting adds."""
    return {name: value for name, value in sys._getframe(1).f_locals.items() if name.isidentifier()}


def _rewrite_functions(namespace: dict[str, Any], file: str) -> None:
    from conclave.systems.actors.rewriting import HELPERS, HIDDEN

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
    from conclave.systems.actors.rewriting import rewrite

    trees = ast.parse(source), rewrite(ast.parse(source), is_library=False)
    old, new = (codes_in(compile(tree, file, "exec", dont_inherit=True)) for tree in trees)
    _rewritten.update({id(code): code for codes in new.values() for code in codes})
    return [old, new]


def codes_in(module: CodeType) -> dict[tuple[str, int], list[CodeType]]:
    codes = [module]
    by_place = dict[tuple[str, int], list[CodeType]]()
    for code in codes:  # the list grows during the loop
        codes += filter(inspect.iscode, code.co_consts)
        by_place.setdefault((code.co_qualname, code.co_firstlineno), []).append(code)
    return by_place


def suspended_frame(coroutine: Any, frame: FrameType | None) -> tuple[Any, ...]:
    """Return the state of a generator or coroutine. ``gc`` reveals its value stack, such as loop iterators."""
    if frame is None:
        return ()
    code = frame.f_code
    variables = frame.f_locals
    if not _gc_reveals_stacks() and id(code) not in _rewritten and frame.f_lasti >= _first_loop(code):
        raise UnreadableState("a for loop of another module", Position(code.co_filename, frame.f_lineno, 1))

    held = [referent for referent in gc.get_referents(coroutine) if referent is not frame and referent is not variables]
    return code, frame.f_lasti, tuple(sorted(variables)), tuple(held), delegate_of(coroutine)


def delegate_of(generator: Any) -> Any:
    """Return the iterator of the ``yield from`` at which a generator waits, if any."""
    if type(generator) is not GeneratorType or generator.gi_running:
        return None
    delegate = generator.gi_yieldfrom
    if delegate is None or isinstance(delegate, Iterator | CoroutineType):
        return delegate
    position = Position(generator.gi_code.co_filename, generator.gi_frame.f_lineno, 1)
    raise UnreadableState(f"a yield from a {type(delegate).__name__} in another module", position)


@cache
def _first_loop(code: CodeType) -> int:
    """Return the offset of the first ``for``. All that follows counts: the handlers of a loop stand at the end."""
    return next((op.offset for op in dis.get_instructions(code) if op.opname == "FOR_ITER"), len(code.co_code))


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
    frames = []
    frame = greenlet.gr_frame
    while frame is not None:
        code = frame.f_code
        place = place_of(frame)[0]
        is_generator = code.co_flags & inspect.CO_GENERATOR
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
        if op.opname not in (*_ENDS, *_JUMPS):
            worklist.append((k + 1, heights[op.offset]))
    return heights


def variables_of(frame: FrameType) -> dict[str, Any]:
    """Return a copy of the local variables of a frame. That of a module has none."""
    live = frame.f_locals
    return dict(live) if live is not frame.f_globals else {}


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

    places = {}
    place = (0, frozenset[str]())
    for offset in range(0, len(code.co_code), 2):
        if offset in live:  # any other offset is in the inline cache of the last instruction
            place = offset, plain - live[offset]
        places[offset] = place
    return places


def _live_variables(instructions: list[Any], handlers: list[Any]) -> dict[int, set[str]]:
    """Return for each offset the variables that some path from there reads before it writes them."""
    live: dict[int, set[str]] = {op.offset: set() for op in instructions}
    handler_at = {offset: entry.target for entry in handlers for offset in range(entry.start, entry.end, 2)}
    steps = []
    for op, following in zip(instructions, [*instructions[1:], None], strict=True):
        names = []
        if "FAST" in op.opname:  # a fused instruction has two names, those that it stores first
            names = list(op.argval) if type(op.argval) is tuple else [op.argval]
        written = names[: op.opname.count("STORE")]

        onward = []
        if following and op.opname not in (*_ENDS, *_JUMPS):
            onward.append(following.offset)
        if op.opcode in dis.hasjrel:
            onward.append(op.argval)
        steps.append((op.offset, written, names[len(written) :], onward, handler_at.get(op.offset)))

    # The sets only grow, so the fixed point is reached when their total size stays.
    size = 0
    while True:
        for offset, written, read, onward, handler in reversed(steps):
            known = live[offset]
            known.update(read, () if handler is None else live[handler])
            for k in onward:
                known |= live[k].difference(written) if written else live[k]
        new_size = sum(map(len, live.values()))
        if new_size == size:
            return live
        size = new_size
