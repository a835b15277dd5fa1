"""The results of an actor's predicates. Python takes a generator, or a list that holds False, for true."""

from __future__ import annotations

import dis
import inspect
import sys
from collections.abc import Awaitable, Callable, Iterator, ValuesView
from functools import lru_cache
from itertools import pairwise
from types import CodeType
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.language.source_places import position_of

_COLLECTIONS = (list, tuple, set, frozenset, ValuesView)


def truth_of(result: Any, predicate: Callable[..., Any]) -> bool:
    """Return the truth value of a result; raises ``ModelMistake`` if it ignores the conditions of the predicate."""
    if result is True or result is False:
        return result
    function = inspect.unwrap(getattr(predicate, "__func__", predicate))
    if not inspect.isfunction(function):
        return bool(result)
    code, remedy = function.__code__, "did you forget all(...) or any(...)?"
    if result is None and code.co_names and not _returning_lines(code):  # without names, it is a placeholder
        sys.setprofile(None)
        raise always_none(function)
    if isinstance(result, Awaitable):
        getattr(result, "close", bool)()  # or Python would warn that it is never awaited
        what, remedy = "a coroutine", "write def, not async def: a predicate cannot wait"
    elif isinstance(result, Iterator):
        what = "a generator" if inspect.isgenerator(result) else f"a {type(result).__name__} object"
    elif inspect.isroutine(result):
        what, remedy = f"the function {result.__name__}", "call it"
    elif isinstance(result, _COLLECTIONS) and _holds_false(result):
        what = f"a {type(result).__name__} of truth values"
    else:
        return bool(result)
    sys.setprofile(None)  # the sandbox would blame the actor for the files that the error message reads
    lines, is_plain = _returning_lines(code), not code.co_flags & (inspect.CO_GENERATOR | inspect.CO_COROUTINE)
    place = Position(code.co_filename, min(lines), 1) if len(lines) == 1 and is_plain else position_of(function)
    raise ModelMistake(f"{function.__name__} returns {what}, not a truth value", remedy, place)


def always_none(function: Callable[..., Any]) -> ModelMistake:
    """Return the error about a predicate that has no other result than None."""
    return ModelMistake(f"{function.__name__} always returns None", "did you forget return?", position_of(function))


def _holds_false(collection: Any, depth: int = 0) -> bool:
    """Tell whether False is in a collection. Records, such as the pair ``(node, False)``, do not count."""
    return any(
        item is False
        or (depth < 3 and type(item) in (list, tuple) and _is_all_truths(item) and _holds_false(item, depth + 1))
        for item in collection
    )


def _is_all_truths(collection: Any) -> bool:
    return all(isinstance(item, bool | list | tuple) for item in collection)


@lru_cache(maxsize=256)
def _returning_lines(code: CodeType) -> frozenset[int]:
    """Return the lines that may return something other than None."""
    return frozenset(
        instruction.positions.lineno or code.co_firstlineno
        for before, instruction in pairwise(dis.get_instructions(code))
        if instruction.positions is not None
        and (
            (instruction.opname == "RETURN_CONST" and instruction.argval is not None)
            or (
                instruction.opname == "RETURN_VALUE"
                and (instruction.is_jump_target or before.opname != "LOAD_CONST" or before.argval is not None)
            )
        )
    )
