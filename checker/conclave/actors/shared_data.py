"""Detects mutable data that all actors would share: globals, class attributes, closures and default arguments.

Everything that a function names is snapshotted before it first runs. If a snapshot changes, the code is refused.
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

from conclave.actors.actor import Actor, DeclaredAttribute
from conclave.actors.snapshot import Snapshot
from conclave.base.errors import ModelMistake, Position
from conclave.language.source_positions import is_checker_file

_MISSING = object()
_CHANGES = (
    r"\b{}\b[\w.\[\]'\"() ]*?(\s*([-+*/|&^]|//)?=[^=]|\.(add|append|clear|discard|extend|insert|pop|remove|set|update))"
)

_changed: dict[tuple[int, str], tuple[Any, ModelMistake]] = {}
"""Roots that have changed in this process, with their errors. A second check may not see the same change again."""


def is_stdlib(module: str | None) -> bool:
    return (module or "").partition(".")[0] in sys.stdlib_module_names


def _opaque(value: Any) -> Hashable:
    return id(value), repr(vars(value)) if isinstance(value, threading.local) else None


@dataclass
class _Root:
    owner: Any
    """A class, or the globals of a module."""
    name: str
    snapshot: Hashable = None

    @property
    def value(self) -> Any:
        value = (self.owner if isinstance(self.owner, dict) else vars(self.owner)).get(self.name, _MISSING)
        return _MISSING if isinstance(value, ModuleType) else value  # an import changes nothing

    @property
    def title(self) -> str:
        return f"the global {self.name}" if isinstance(self.owner, dict) else f"{self.owner.__name__}.{self.name}"


class SharedData:
    """The data outside of its instances that the code of some classes has been seen to reach."""

    def __init__(self, classes: Iterable[type[Actor]]) -> None:
        self.constants: dict[int, Hashable] = {}
        """The mutable shared objects, by ``id``. A reference to one is not part of an actor's state."""
        self.size = 0
        self._held: list[Any] = []
        self._roots: dict[tuple[int, str], _Root] = {}
        self._classes: dict[type, set[str]] = {}
        self._codes: list[CodeType] = []
        self._harmless = {name for cls in classes for name in cls.harmless}
        for cls in classes:
            self._add_class(cls)

    def add_function(self, frame: FrameType) -> None:
        """Snapshot everything that a function names, before its first execution."""
        code = frame.f_code
        self._codes.append(code)
        names = {*code.co_names, *(c for c in code.co_consts if isinstance(c, str) and c.isidentifier())}
        loaded = {op.argval for op in dis.get_instructions(code) if op.opname.endswith(("_GLOBAL", "_NAME"))}
        self._add_names(frame.f_globals, set(frame.f_globals) if "globals" in loaded else loaded, names, set())
        for name in code.co_names:  # a module may be imported inside of the function
            if name in sys.modules and not is_stdlib(name):
                self._add_names(vars(sys.modules[name]), names, names, set())
        for value in list(frame.f_locals.values()):
            self._add_class(value if isinstance(value, type) else type(value))

    def check(self) -> None:
        for key, root in self._roots.items():
            if Snapshot({}, _opaque).freeze(root.value) != root.snapshot:
                raise _changed.setdefault(key, (root.owner, self._error(root)))[1].with_traceback(None)
        for cls, names in self._classes.items():
            for name in vars(cls).keys() - names - self._harmless:
                if not name.startswith("__"):
                    raise _changed.setdefault((id(cls), name), (cls, self._error(_Root(cls, name))))[1]

    def position_of_name(self, name: str) -> Position | None:
        """Return an executed line that mentions ``name``, preferably one that modifies it."""
        lines = [
            (Position(code.co_filename, line, len(text) - len(text.lstrip()) + 1), text)
            for code in self._codes
            for line in sorted({line for _, _, line in code.co_lines() if line})
            if re.search(rf"\b{re.escape(name)}\b", text := linecache.getline(code.co_filename, line))
        ]
        changing = [position for position, text in lines if re.search(_CHANGES.format(re.escape(name)), text)]
        return changing[0] if changing else lines[0][0] if lines else None

    def _error(self, root: _Root) -> ModelMistake:
        is_code = callable(root.value) or isinstance(root.value, staticmethod | classmethod | property)
        subject = f"data inside of {root.title} (a default argument, a closure or a cache)" if is_code else root.title
        position = self.position_of_name(root.name)
        if is_code and (code := getattr(inspect.unwrap(root.value), "__code__", None)) is not None:
            position = Position(code.co_filename, code.co_firstlineno, 1)
        return ModelMistake(
            f"{subject} changes, and all actors would share it",
            f'keep it in an attribute that on_start sets; if it affects no actor, write harmless = ("{root.name}",)',
            position,
        )

    def _add_names(self, namespace: dict[str, Any], names: set[str], inner: set[str], visited: set[int]) -> None:
        """Snapshot the globals ``names`` of a module, and the ``inner`` names of the modules among them."""
        visited.add(id(namespace))
        in_stdlib = is_stdlib(namespace.get("__name__"))
        for name in sorted(names) if not is_checker_file(namespace.get("__file__") or "") else ():
            value = namespace.get(name, _MISSING)
            if isinstance(value, ModuleType):
                if id(vars(value)) not in visited:
                    self._add_names(vars(value), inner, inner, visited)
            elif isinstance(value, type):
                self._add_class(value)
            if not name.startswith("__") and not isinstance(value, ModuleType) and (value is _MISSING or not in_stdlib):
                self._add(_Root(namespace, name))

    def _add_class(self, cls: type) -> None:
        for base in cls.__mro__ if cls not in self._classes else ():
            file = getattr(sys.modules.get(base.__module__), "__file__", None) or ""
            if base in self._classes or is_stdlib(base.__module__) or is_checker_file(file):
                continue
            members: Mapping[str, Any] = vars(base)
            self._classes[base] = set(members)
            for name, value in list(members.items()):
                if isinstance(value, type):
                    self._add_class(value)
                is_special = name.startswith(("__", "_abc_")) or (name[0] == name[-1] == "_" and len(name) > 2)
                if not isinstance(value, DeclaredAttribute) and (not is_special or hasattr(value, "__code__")):
                    self._add(_Root(base, name))

    def _add(self, root: _Root) -> None:
        key = id(root.owner), root.name
        if key in self._roots or root.name in self._harmless:
            return
        snapshot = Snapshot({}, _opaque)
        root.snapshot = snapshot.freeze(root.value) if key not in _changed else _MISSING
        self._roots[key] = root
        self.size += snapshot.size
        self._held.append(snapshot.seen)
        self.constants |= {number: number for number in snapshot.seen}
