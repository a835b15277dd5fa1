"""Detects mutable data that all actors would share: globals, class attributes, closures and default arguments.

Everything that a function names is snapshotted before it first runs. If a snapshot changes, the code is refused.
"""

import dis
import gc
import inspect
import linecache
import re
import sys
import threading
from collections.abc import Hashable, Iterable
from dataclasses import dataclass, field
from types import CodeType, FrameType, ModuleType
from typing import Any

from conclave.base.annotations import own_members
from conclave.base.errors import ModelMistake, Position
from conclave.base.lazy_imports import LAZY_CHANGES, global_value
from conclave.language.diagnostics.import_draws import find_draw, is_stdlib
from conclave.language.diagnostics.mistakes import raise_all
from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.systems.actors.actor import Actor, DeclaredAttribute
from conclave.systems.actors.checked_code import CheckedCode
from conclave.systems.actors.held_values import held_values, is_mapped_file, note_secret
from conclave.systems.actors.snapshot import CACHE, Snapshot

_MISSING = object()
_HARMLESS = 'if it affects no actor, write harmless = ("{}",)'
_CHANGES = (
    r"\b{}\b[\w.\[\]'\"() ]*?(\s*([-+*/|&^]|//)?=[^=]|\.(add|append|clear|discard|extend|insert|pop|remove|set|update))"
)

_changed: dict[tuple[int, str], tuple[Any, ModelMistake]] = {}
"""Roots that have changed in this process, with their errors. A second check may not see the same change again."""


def _opaque(value: Any) -> Hashable:
    if type(value).__module__ == "itertools":
        return object()  # their position is hidden, so any use counts as a change
    if isinstance(value, threading.local):
        return id(value), repr(vars(value))
    return id(value), None


@dataclass
class _Root:
    owner: Any
    """A class, or the globals of a module."""
    name: str
    snapshot: Hashable = None
    results: list[tuple[Any, Hashable]] = field(default_factory=list)
    """The mutable objects that a cache inside of the value hands out, each with its first snapshot."""

    @property
    def member(self) -> Any:
        if isinstance(self.owner, dict):
            return global_value(self.owner, self.name, _MISSING)
        return vars(self.owner).get(self.name, _MISSING)

    @property
    def value(self) -> Any:
        return _MISSING if isinstance(self.member, ModuleType) else self.member  # an import changes nothing

    @property
    def has_changed(self) -> bool:
        return any(Snapshot({}, _opaque).freeze(x) != old for x, old in [(self.value, self.snapshot), *self.results])

    @property
    def title(self) -> str:
        if isinstance(self.owner, dict):
            return f"the global {self.name}"
        return f"{self.owner.__name__}.{self.name}"


class SharedData:
    """The data outside of its instances that the code of some classes has been seen to reach."""

    def __init__(self, classes: Iterable[type[Actor]]) -> None:
        self.constants: dict[int, Hashable] = {}
        """The mutable shared objects, by ``id``. A reference to one is not part of an actor's state."""
        self.size = 0
        self.objects: list[Any] = []
        self._roots: dict[tuple[int, str], _Root] = {}
        self._classes: dict[type, set[str]] = {}
        self._modules: dict[ModuleType, set[str]] = {}
        """The modules that actors can reach, each with the names that it had then."""
        self._names: set[str] = set()
        self.codes: list[CodeType] = []
        """The user's code that steps have run."""
        self.namespaces: dict[int, dict[str, Any]] = {}
        """The globals of that code, by ``id``."""
        self._drawn: list[ModelMistake] = []
        self.mapped_file = ""
        """The name of a variable through which a step could assign to a real file."""
        self._lazy_changes: set[tuple[str, str]] = set()

        self.caches: dict[int, _Root] = {}
        """For each function behind a ``functools.cache``, by the ``id`` of its code, the root that holds the cache."""
        self._harmless = {name for cls in classes for name in cls.harmless}
        self._checked = CheckedCode()
        for cls in classes:
            self._checked.add(cls)
            self._add_class(cls)

    def add_function(self, frame: FrameType) -> None:
        """Snapshot everything that a function names, before its first execution."""
        code = frame.f_code
        self.codes.append(code)
        self._checked.add_function(frame)
        self.namespaces[id(frame.f_globals)] = frame.f_globals
        names = {*code.co_names, *(c for c in code.co_consts if isinstance(c, str) and c.isidentifier())}
        loaded = {op.argval for op in dis.get_instructions(code) if op.opname.endswith(("_GLOBAL", "_NAME"))}
        self._names |= names
        self._check_lazy_imports(frame.f_globals.get("__name__", ""))

        # Code that calls ``globals()`` can reach any of them.
        self._add_names(frame.f_globals, set(frame.f_globals) if "globals" in loaded else loaded)
        imported = set(names)
        if "modules" in names:  # as in ``sys.modules[__name__]``
            imported.add(frame.f_globals.get("__name__", ""))
        for value in [*(sys.modules[name] for name in imported & sys.modules.keys()), *frame.f_locals.values()]:
            self._add_namespace(value if isinstance(value, type | ModuleType) else type(value))
        for module in list(self._modules):  # another function may have put the module into an attribute
            self._add_names(vars(module), names & vars(module).keys())

    def add_result(self, root: _Root, result: Any) -> None:
        """Snapshot an object that a cache is about to store."""
        snapshot = Snapshot({}, _opaque)
        frozen = snapshot.freeze(result)
        if snapshot.seen:
            root.results.append((result, frozen))
            self.size += snapshot.size

    def obstacles(self) -> list[ModelMistake]:
        """Return an error for each shared value that has changed or was drawn at import."""
        changed = [root for root in self._roots.values() if root.has_changed]
        new = [_Root(cls, name) for cls, names in self._classes.items() for name in vars(cls).keys() - names]
        for module, names in self._modules.items():
            new += [_Root(vars(module), name) for name in vars(module).keys() - names if name in self._names]
        new = [root for root in new if root.value is not _MISSING and not root.name.startswith("__")]
        changed += [root for root in new if root.name not in self._harmless]

        for root in changed:
            _changed.setdefault((id(root.owner), root.name), (root.owner, self._error(root)))
        return [_changed[id(root.owner), root.name][1] for root in changed] + self._drawn

    def values(self) -> list[Any]:
        return [root.value for root in self._roots.values()]

    def check(self) -> None:
        raise_all(self.obstacles())

    def position_of_name(self, name: str) -> Position | None:
        """Return an executed line that mentions ``name``, preferably one that modifies it."""
        lines = [
            (Position(code.co_filename, line, len(text) - len(text.lstrip()) + 1), text)
            for code in self.codes
            for line in sorted({line for _, _, line in code.co_lines() if line})
            if re.search(rf"\b{re.escape(name)}\b", text := linecache.getline(code.co_filename, line))
        ]

        changing = [position for position, text in lines if re.search(_CHANGES.format(re.escape(name)), text)]
        if changing:
            return changing[0]
        if lines:
            return lines[0][0]
        return None

    def _error(self, root: _Root) -> ModelMistake:
        is_code = callable(root.value) or isinstance(root.value, staticmethod | classmethod | property)
        subject = root.title
        if is_code:
            subject = f"data inside of {root.title} (a default argument, a closure or a cache)"

        position = self.position_of_name(root.name)
        if is_code and (code := getattr(inspect.unwrap(root.value), "__code__", None)) is not None:
            position = Position(code.co_filename, code.co_firstlineno, 1)
        remedy = f"keep it in an attribute that on_start sets; {_HARMLESS.format(root.name)}"
        return ModelMistake(f"{subject} changes, and all actors would share it", remedy, position)

    def _add_names(self, namespace: dict[str, Any], names: Iterable[str]) -> None:
        if is_stdlib(namespace.get("__name__")):
            return
        for name in sorted(names):
            if not name.startswith("__"):
                self._add(_Root(namespace, name))

    def _add_namespace(self, value: type | ModuleType) -> None:
        if isinstance(value, type):
            self._add_class(value)
        elif value not in self._modules and not is_checker_file(vars(value).get("__file__") or ""):
            self._modules[value] = set(vars(value))
            self._add_names(vars(value), self._names & vars(value).keys())

    def _add_class(self, cls: type) -> None:
        if cls in self._classes:
            return
        for base in cls.__mro__:
            file = getattr(sys.modules.get(base.__module__), "__file__", None) or ""
            if base in self._classes or is_stdlib(base.__module__) or is_checker_file(file):
                continue
            self._classes[base] = set(vars(base))
            for name, value in own_members(base).items():
                is_special = name.startswith(("__", "_abc_")) or (name[0] == name[-1] == "_" and len(name) > 2)
                if not isinstance(value, DeclaredAttribute) and (not is_special or hasattr(value, "__code__")):
                    self._add(_Root(base, name))

    def _add(self, root: _Root) -> None:
        key = id(root.owner), root.name
        if key in self._roots:
            return
        for name, value in held_values(root.name, root.value):
            note_secret(name, value)
            if is_mapped_file(value):
                self.mapped_file = root.name
        if root.name in self._harmless:
            return

        snapshot = Snapshot({}, _opaque)
        root.snapshot = snapshot.freeze(root.value) if key not in _changed else _MISSING
        self._roots[key] = root
        self.size += snapshot.size
        self.objects += [obj for _, obj in snapshot.seen.values()]
        self.constants |= {number: number for number in snapshot.seen}

        for cache in (obj for _, obj in snapshot.seen.values() if type(obj) is CACHE):
            self._add_cache(root, cache)
        for namespace in snapshot.namespaces:
            self._add_namespace(namespace)
        if isinstance(root.member, ModuleType):
            self._add_namespace(root.member)
        self._check_draws(root)

    def _add_cache(self, root: _Root, cache: Any) -> None:
        function = cache.__wrapped__
        if isinstance(function, type):
            function = inspect.getattr_static(function, "__init__")
        self.caches[id(getattr(function, "__code__", None))] = root
        if not cache.cache_info().currsize:
            return

        # A cache does not show its results, but they are among the objects that it refers to.
        for entry in gc.get_referents(cache):
            has_links = type(entry) is dict and any(type(v).__name__ == "_lru_list_elem" for v in entry.values())
            is_table = has_links or (type(entry) is dict and cache.cache_info().maxsize is None)
            results = entry.values() if is_table else [entry]
            for result in results:
                self.add_result(root, result)

    def _check_lazy_imports(self, module: str) -> None:
        for name, variable, position in LAZY_CHANGES.get(module, ()):
            if variable not in self._harmless and (name, variable) not in self._lazy_changes:
                self._lazy_changes.add((name, variable))
                problem = f"the lazy import of {name} changes {variable}, which each actor would see at another time"
                remedy = f"import {name} without lazy; {_HARMLESS.format(variable)}"
                self._drawn.append(ModelMistake(problem, remedy, position))

    def _check_draws(self, root: _Root) -> None:
        module = root.owner
        name = root.name
        cls = root.owner
        if isinstance(cls, type):
            module = getattr(sys.modules.get(cls.__module__), "__dict__", {})
            name = f"{cls.__qualname__}.{name}"
        if root.value is not _MISSING and (draw := find_draw(module, name)):
            problem = f"{root.title} depends on {draw[0]} at import: all actors would share one value"
            remedy = "use self.me as an id, or self.choose(options) in on_start"
            self._drawn.append(ModelMistake(problem, f"{remedy}; {_HARMLESS.format(root.name)}", draw[1]))
