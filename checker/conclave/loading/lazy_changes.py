"""Finds what a lazy import changes outside of its module. Real code would see that only after it uses the name."""

import gc
import os
import re
from collections.abc import Iterator, Sequence
from linecache import getlines
from operator import is_
from types import ModuleType
from typing import Any

from conclave.base.errors import Position
from conclave.base.lazy_imports import LazyChange, global_value, is_placeholder

_CONTAINERS = ("builtins", "collections")


def resolve(importer: ModuleType, name: str, modules: Sequence[ModuleType]) -> Iterator[LazyChange]:
    """Perform a lazy import, and yield what it has changed in the environment and in the globals of ``modules``."""
    environment = dict(os.environ)
    before = _variables(modules)
    global_value(vars(importer), name)
    after = _variables(modules)

    changed = [key[1] for key in before | after if not _is_same(before.get(key, []), after.get(key, []))]
    changed += sorted({variable for variable, _ in environment.items() ^ os.environ.items()})
    for variable in changed:
        yield LazyChange(name, variable, _position(importer, name))


def _is_same(old: list[Any], new: list[Any]) -> bool:
    is_import = (old and is_placeholder(old[0])) or (new and type(new[0]) is ModuleType)
    return bool(is_import) or (len(old) == len(new) and all(map(is_, old, new)))


def _variables(modules: Sequence[ModuleType]) -> dict[tuple[str, str], list[Any]]:
    homes = {module.__name__ for module in modules}
    return {
        (module.__name__, name): _parts(value, homes)
        for module in modules
        for name, value in list(vars(module).items())
        if not name.startswith("__")
    }


def _parts(value: Any, homes: set[str]) -> list[Any]:
    """Return a value, and all that it holds through containers and through the classes of the modules ``homes``."""
    parts = [value]
    seen = set()
    for part in parts:  # the list grows during the loop
        if id(part) in seen:
            continue
        seen.add(id(part))
        if isinstance(part, type):
            parts += [one for key, one in vars(part).items() if part.__module__ in homes and not key.startswith("__")]
        elif type(part).__module__ in homes:
            parts += getattr(part, "__dict__", {}).values() or gc.get_referents(part)
        elif type(part).__module__ in _CONTAINERS and hasattr(type(part), "__len__"):
            parts += gc.get_referents(part)
    return parts


def _position(module: ModuleType, name: str) -> Position | None:
    file = getattr(module, "__file__", None) or ""
    lines = (number for number, line in enumerate(getlines(file), 1) if re.search(rf"\bimport\b.*\b{name}\b", line))
    return next((Position(file, number, 1) for number in lines), None)
