"""Data that all actors would share: globals, attributes of classes, closures and default arguments.

Whatever a function names is pictured before the function first runs. If it differs later, the code is refused.
"""

from __future__ import annotations

import dis
import inspect
import linecache
import re
import sys
import threading
from collections.abc import Hashable, Iterable, Mapping
from dataclasses import dataclass
from types import CodeType, FrameType, ModuleType
from typing import Any

from conclave.actors.actor import Actor, Declared
from conclave.actors.snapshot import Snapshot
from conclave.base.errors import ModelMistake, Position
from conclave.language.source_places import is_tool

_MISSING = object()
_CHANGES = (
    r"\b{}\b[\w.\[\]'\"() ]*?(\s*([-+*/|&^]|//)?=[^=]|\.(add|append|clear|discard|extend|insert|pop|remove|set|update))"
)

_changed: dict[tuple[int, str], tuple[Any, ModelMistake]] = {}
"""What has changed in this process, with its owner and its refusal. By a second check, a set may be full already."""


def is_python(module: str | None) -> bool:
    """Whether a module comes with Python."""
    return (module or "").partition(".")[0] in sys.stdlib_module_names


def _opaque(value: Any) -> Hashable:
    return id(value), repr(vars(value)) if isinstance(value, threading.local) else None


@dataclass
class _Root:
    owner: Any
    """A class, or the globals of a module."""
    name: str
    picture: Hashable = None

    @property
    def value(self) -> Any:
        value = (self.owner if isinstance(self.owner, dict) else vars(self.owner)).get(self.name, _MISSING)
        return _MISSING if isinstance(value, ModuleType) else value  # an import changes nothing

    @property
    def title(self) -> str:
        return f"the global {self.name}" if isinstance(self.owner, dict) else f"{self.owner.__name__}.{self.name}"


class SharedData:
    """What the code of some classes has been seen to reach outside of its objects."""

    def __init__(self, kinds: Iterable[type[Actor]]) -> None:
        self.constants: dict[int, Hashable] = {}
        """The mutable objects in it, by ``id``: an actor that refers to one holds no copy."""
        self.size = 0
        self._held: list[Any] = []
        self._roots: dict[tuple[int, str], _Root] = {}
        self._classes: dict[type, set[str]] = {}
        self._codes: list[CodeType] = []
        self._harmless = {name for kind in kinds for name in kind.harmless}
        for kind in kinds:
            self._add_class(kind)

    def meet(self, frame: FrameType) -> None:
        """Picture what a function names that is about to run for the first time."""
        code = frame.f_code
        self._codes.append(code)
        names = {*code.co_names, *(one for one in code.co_consts if isinstance(one, str) and one.isidentifier())}
        own = {one.argval for one in dis.get_instructions(code) if one.opname.endswith(("_GLOBAL", "_NAME"))}
        self._add_names(frame.f_globals, set(frame.f_globals) if "globals" in own else own, names, set())
        for name in code.co_names:  # a module may be imported inside of the function
            if name in sys.modules and not is_python(name):
                self._add_names(vars(sys.modules[name]), names, names, set())
        for value in list(frame.f_locals.values()):
            self._add_class(value if isinstance(value, type) else type(value))

    def check(self) -> None:
        """Raise ``ModelMistake`` if any of it has changed."""
        for key, root in self._roots.items():
            if Snapshot({}, _opaque).of(root.value) != root.picture:
                raise _changed.setdefault(key, (root.owner, self._refusal(root)))[1].with_traceback(None)
        for kind, names in self._classes.items():
            for name in vars(kind).keys() - names - self._harmless:
                if not name.startswith("__"):
                    raise _changed.setdefault((id(kind), name), (kind, self._refusal(_Root(kind, name))))[1]

    def place_of(self, name: str) -> Position | None:
        """A line that has run and names something; if possible, one that changes it."""
        lines = [
            (Position(code.co_filename, line, len(text) - len(text.lstrip()) + 1), text)
            for code in self._codes
            for line in sorted({line for _, _, line in code.co_lines() if line})
            if re.search(rf"\b{re.escape(name)}\b", text := linecache.getline(code.co_filename, line))
        ]
        changing = [place for place, text in lines if re.search(_CHANGES.format(re.escape(name)), text)]
        return changing[0] if changing else lines[0][0] if lines else None

    def _refusal(self, root: _Root) -> ModelMistake:
        is_code = callable(root.value) or isinstance(root.value, staticmethod | classmethod | property)
        what = f"data inside of {root.title} (a default argument, a closure or a cache)" if is_code else root.title
        place = self.place_of(root.name)
        if is_code and (code := getattr(inspect.unwrap(root.value), "__code__", None)) is not None:
            place = Position(code.co_filename, code.co_firstlineno, 1)
        return ModelMistake(
            f"{what} changes, and all actors would share it",
            f'keep it in an attribute that on_start sets; if it affects no actor, write harmless = ("{root.name}",)',
            place,
        )

    def _add_names(self, space: dict[str, Any], names: set[str], inner: set[str], visited: set[int]) -> None:
        """Picture some globals of a module, and the ``inner`` ones of the modules among them."""
        visited.add(id(space))
        is_pythons = is_python(space.get("__name__"))
        for name in sorted(names) if not is_tool(space.get("__file__") or "") else ():
            value = space.get(name, _MISSING)
            if isinstance(value, ModuleType):
                if id(vars(value)) not in visited:
                    self._add_names(vars(value), inner, inner, visited)
            elif isinstance(value, type):
                self._add_class(value)
            if (
                not name.startswith("__")
                and not isinstance(value, ModuleType)
                and (value is _MISSING or not is_pythons)
            ):
                self._add(_Root(space, name))

    def _add_class(self, kind: type) -> None:
        for base in kind.__mro__ if kind not in self._classes else ():
            file = getattr(sys.modules.get(base.__module__), "__file__", None) or ""
            if base in self._classes or is_python(base.__module__) or is_tool(file):
                continue
            members: Mapping[str, Any] = vars(base)
            self._classes[base] = set(members)
            for name, value in list(members.items()):
                if isinstance(value, type):
                    self._add_class(value)
                is_pythons = name.startswith(("__", "_abc_")) or (name[0] == name[-1] == "_" and len(name) > 2)
                if not isinstance(value, Declared) and (not is_pythons or hasattr(value, "__code__")):
                    self._add(_Root(base, name))

    def _add(self, root: _Root) -> None:
        key = id(root.owner), root.name
        if key in self._roots or root.name in self._harmless:
            return
        snapshot = Snapshot({}, _opaque)
        root.picture = snapshot.of(root.value) if key not in _changed else _MISSING
        self._roots[key] = root
        self.size += snapshot.size
        self._held.append(snapshot.seen)
        self.constants |= {number: number for number in snapshot.seen}
