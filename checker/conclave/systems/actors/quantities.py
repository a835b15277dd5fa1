"""Lists the numbers that a state holds, wherever they are: in attributes, local variables, iterators or libraries."""

import gc
import math
import re
import zlib
from collections import Counter, deque
from collections.abc import Callable, Iterable
from contextlib import suppress
from enum import Enum
from functools import lru_cache
from types import AsyncGeneratorType, CoroutineType, FrameType, FunctionType, GeneratorType, ModuleType
from typing import Any

from conclave.language.diagnostics.source_positions import LIBRARY_DIRS, is_checker_file
from conclave.systems.actors.comparisons import rounded
from conclave.systems.actors.formatting import has_type
from conclave.systems.actors.frames import UnreadableState, place_of, variables_of
from conclave.systems.actors.snapshot import CONTENTS, attributes_of, layout, pickled_state
from conclave.systems.actors.times import MarkedTime

Quantity = tuple[str, float]
"""A name such as ``self.misses[*]`` or ``len(self.log)``, and one of the values that it has."""

Named = Iterable[tuple[str, Any]]

IN_TEXT = "a number in "
WAITS = "the wait of "
ENTRIES = "the size of "
"""Of a collection whose keys may be terms. It grows on only if the keys take new values, but it may also shrink."""
_MAX_LABEL = 40
_MIN_WINDOW = 4
_FRAMES = {GeneratorType: "gi_frame", CoroutineType: "cr_frame", AsyncGeneratorType: "ag_frame"}
_NUMERAL = re.compile(r"(?<![\w.-])(?<!\d:)-?\d{1,18}(?:\.\d+)?(?!\w|[.:-]\w)")
"""A number that stands alone in a text, and so is no part of a date, an address or an identifier."""
_WORDS = re.compile(r"[A-Za-z_ -]+")
_SCALARS = (int, float, Enum)


class Stage(int):
    """Stands for a word, a flag, a member of an enum or a place in the code. A series of those counts, too."""


def _live_variables(frame: FrameType) -> dict[str, Any]:
    """A number that the code never reads again leads to nothing."""
    _, dead = place_of(frame)
    variables = variables_of(frame).items()
    return {name: value for name, value in variables if name not in dead or not has_type(value, _SCALARS)}


class Quantities:
    """Walks through the objects of one state. ``is_skipped`` gets the name and the value of each."""

    def __init__(
        self,
        is_skipped: Callable[[str, Any], bool] = lambda name, value: isinstance(value, type),
        variables: Callable[[FrameType], dict[str, Any]] = _live_variables,
    ) -> None:
        self._is_skipped = is_skipped
        self._variables = variables

    def of(self, roots: Named) -> frozenset[Quantity]:
        found = set[Quantity]()
        seen = set[int]()
        queue = [*roots]
        for name, value in queue:  # the list grows during the loop, and keeps each id in use
            if value is None or id(value) in seen or self._is_skipped(name, value):
                continue
            if has_type(value, _SCALARS):
                found.add((name, _as_number(value)))
            else:
                if type(value) not in (str, bytes, tuple):  # equal ones may or may not be the same object
                    seen.add(id(value))
                queue += self._members(name, value)
        return frozenset(found)

    def _members(self, name: str, value: Any) -> Named:
        cls = type(value)
        if cls in (str, bytes):
            return _of_text(name, value if cls is str else value.decode("latin-1"))
        if cls is FrameType:
            return self._of_frame(value)
        if cls in _FRAMES:
            return self._of_coroutine(value)
        if cls is FunctionType:
            cells = zip(value.__code__.co_freevars, value.__closure__ or (), strict=True)
            return [*cells, (name, value.__defaults__), (name, vars(value))]
        if issubclass(cls, type | ModuleType):
            return [(f"{name}.{key}", item) for key, item in vars(value).items() if not key.endswith("__")]
        attributes = [(f"{name}.{key}", item) for key, item in attributes_of(value).items()]
        return [*attributes, *_contents(name, value)]

    def _of_frame(self, frame: FrameType) -> Named:
        function = frame.f_code.co_name
        if not frame.f_code.co_filename.startswith(LIBRARY_DIRS) and not is_checker_file(frame.f_code.co_filename):
            yield WAITS + function, Stage(place_of(frame)[0])
        for name, value in self._variables(frame).items():
            yield f"{function}.{name if name.isidentifier() else '<loop>'}", value

    def _of_coroutine(self, coroutine: Any) -> Named:
        frame = getattr(coroutine, _FRAMES[type(coroutine)])
        if frame is None:
            return
        yield from self._of_frame(frame)
        named = {id(value) for value in variables_of(frame).values()}
        pending = (one for one in gc.get_referents(coroutine) if id(one) not in named and type(one) is not dict)
        yield from ((f"{frame.f_code.co_name}.<loop>", value) for value in pending)


def _as_number(value: Any) -> float:
    if type(value) in (Stage, bool):
        return Stage(value)
    if type(value) is MarkedTime:
        return math.inf
    if has_type(value, int):
        return int.__int__(value)
    if has_type(value, float):
        return rounded(float.__float__(value)) if math.isfinite(value) else 0
    return _as_stage(str(value._name_))


def _as_stage(word: str) -> Stage:
    return Stage(zlib.crc32(word.encode()))


@lru_cache(maxsize=4096)
def _of_text(name: str, text: str) -> Named:
    if _WORDS.fullmatch(text):
        return [(name, _as_stage(text))]

    found: list[Quantity] = [(f"len({name})", len(_NUMERAL.sub("0", text)))]
    for numeral in _NUMERAL.finditer(text):
        words = re.findall(r"[^\W\d]+", text[max(numeral.start() - _MAX_LABEL, 0) : numeral.start()])
        label = f" after {words[-1]!r}" if words else ""
        found.append((IN_TEXT + name + label, float(numeral[0])))
    return found


def _contents(name: str, value: Any) -> Named:
    """Yield what an object holds in its base class in C."""
    cls: Any = type(value)
    base: Any = layout(cls)[0]
    if issubclass(base, dict):
        yield from _of_keys(name, [*dict.keys(value)])
        yield from ((f"{name}[{repr(key) if type(key) is str else '*'}]", item) for key, item in dict.items(value))
    elif base in (set, frozenset):
        yield from _of_keys(name, [*base.__iter__(value)])
    elif base in (tuple, list, deque):
        yield from _of_sequence(name, [*base.__iter__(value)], is_record=base is tuple)
    else:
        with suppress(UnreadableState, TypeError):  # an endless iterator refuses to tell its length
            yield name, CONTENTS[base](value) if base in CONTENTS else pickled_state(base, value)
            if hasattr(base, "__length_hint__"):
                yield f"len({name})", base.__length_hint__(value)


def _of_keys(name: str, keys: list[Any]) -> Named:
    yield from ((f"{name}[key]", key) for key in keys if type(key) is not str)
    yield f"{ENTRIES}{name}" if {*map(type, keys)} <= {int, tuple} else f"len({name})", len(keys)


def _of_sequence(name: str, items: list[Any], is_record: bool) -> Named:
    yield from ((f"{name}[{index if is_record or len(items) == 2 else '*'}]", item) for index, item in enumerate(items))
    yield f"len({name})", len(items)
    is_mixed = is_record and len({*map(type, items)}) > 1
    if len(items) >= _MIN_WINDOW and not is_mixed:  # a window of recent results counts without changing its length
        results = Counter(item for item in items if item is None or has_type(item, int | str | Enum))
        yield from ((f"{name}.count({result!r})", count) for result, count in results.items() if count > 1)


def is_size(name: str) -> bool:
    return name.endswith(")")
