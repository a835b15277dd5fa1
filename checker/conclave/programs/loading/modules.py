"""Imports the code of programs, apart from the checker's own modules.

The user's modules are executed anew by each process. A library is imported once, outside of any process, and the
journal keeps the changes of processes apart; but one that uses the machine at import is treated like the user's.
"""

import ast
import builtins
import hashlib
import importlib
import io
import marshal
import os
import sys
from collections.abc import Sequence
from functools import cache
from importlib.machinery import BuiltinImporter, FrozenImporter, ModuleSpec, PathFinder
from importlib.util import resolve_name
from pathlib import Path
from types import CodeType, FunctionType, ModuleType
from typing import Any

from conclave.actors import rewriting
from conclave.actors.import_draws import is_stdlib
from conclave.actors.rewriting import HELD, HIDDEN
from conclave.actors.sandbox import restart_watchdog, without_collector
from conclave.base.cache import cache_directory, read_cached, write_cached
from conclave.programs.identity.journal import Change, Journal
from conclave.programs.loading import library
from conclave.programs.machine import gaps, observed
from conclave.programs.machine.scheduler import Impure, Machine, caught, fatal, is_alive, is_users, quiet, shown, using
from conclave.programs.world import World

_STREAMS = ("open", "FileIO", "IOBase", "RawIOBase", "BufferedIOBase", "TextIOBase", "TextIOWrapper")
_BUFFERS = ("BufferedReader", "BufferedWriter", "BufferedRWPair", "BufferedRandom")


class NotVirtual(ModuleNotFoundError):
    """A module in C is asked for. A library that has a fallback in Python takes that."""


class Modules:
    """The modules of all processes of a check, in the state of ``owner``. ``trusted`` packages are the checker's."""

    def __init__(self, path: Sequence[str], trusted: Sequence[str]) -> None:
        self.journal = Journal()
        self._trusted = {*library.SHARED, *trusted}
        self.owner: Any = None
        self.has_run = self.was_observed = False
        """Whether the owner has run, and whether any code has only looked, since ``owner.changes`` was taken."""
        self._impure: set[str] = set()
        self._specs: dict[tuple[str, ...], ModuleSpec | None] = {}
        self._codes: dict[tuple[str, bool], CodeType] = {}
        self._is_sharing = False

        helpers = rewriting.HELPERS | {one.__name__: one for one in (caught, fatal, is_alive, quiet, shown)}
        helpers |= gaps.GUARDS
        self.builtins = vars(builtins) | _unbound(library.BUILTINS)
        self.builtins |= {HIDDEN + name: helper for name, helper in helpers.items()}
        self.builtins["__import__"] = self._import

        self.loaded: dict[str, Any] = {}
        self.journal.leave_alone([*vars(builtins).values(), library.CONSOLE])
        self.sys: Any = self._copy("sys")
        vars(self.sys).update(modules=self.loaded, argv=[""], path=[*path, *sys.path], meta_path=[], path_hooks=[])
        names = ModuleType("builtins")
        vars(names).update(self.builtins, __builtins__=vars(names))
        self.builtins = vars(names)
        self.loaded |= {"sys": self.sys, "builtins": names, "__main__": self.new_module("__main__")}

        self.journal.accept([self.loaded, self.builtins])
        self._import_shared("_pyio")
        self.import_module("collections.abc")
        self.threading = self.import_module("threading")

    # The state of one process

    def switch(self, process: Any, is_looking: bool = False) -> None:
        """Put the libraries into the state of a process, or into their first one."""
        if process is not self.owner or (self.was_observed and not is_looking):
            changes = self.changes()
            self.journal.undo(self.journal.changes() if self.was_observed and not is_looking else changes)
            self.journal.redo(process.changes if process else [])
            self.owner = process
            self.was_observed = self.was_observed and is_looking

    def resume(self) -> None:
        """Let the owner run. Its old changes must not keep objects alive, whose finalizers would run late."""
        self.has_run = True
        if self.owner is not None:
            self.owner.changes = []

    def changes(self) -> list[Change]:
        if self.has_run and self.owner is not None:
            self.owner.changes = self.journal.changes()
        self.has_run = False
        return self.owner.changes if self.owner else []

    # Imports

    def _import(
        self, name: str, namespace: Any = None, _: Any = None, fromlist: Any = (), level: int = 0, **keywords: Any
    ) -> Any:
        absolute = resolve_name("." * level + name, namespace["__package__"]) if level else name
        module = self.import_module(absolute)

        fromlist = keywords.get("fromlist", fromlist)
        if not fromlist:
            return self.loaded[absolute.partition(".")[0]]
        if not hasattr(module, "__path__"):
            return module

        # The names that are imported from a package may be modules that are not loaded yet.
        for member in fromlist:
            for child in getattr(module, "__all__", ()) if member == "*" else [member]:
                if not hasattr(module, child) and self._find(f"{absolute}.{child}", module.__path__):
                    self.import_module(f"{absolute}.{child}")
        return module

    def import_module(self, name: str, package: str | None = None) -> Any:
        name = resolve_name(name, package)
        if name in self.loaded:
            return self.loaded[name]

        parent = name.rpartition(".")[0]
        path = getattr(self.import_module(parent), "__path__", ()) if parent else self.sys.path
        # Importing the parent may have imported this module, too.
        if name not in self.loaded and not self._is_own(name, spec := self._find(name, path or ())):
            if self._is_sharing:
                self._load(name, spec)
            else:
                self._import_shared(name)
        # A library that imports a module of one process cannot be shared.
        if name not in self.loaded and self._is_sharing:
            raise Impure
        if name not in self.loaded:
            self._load(name, spec)
        return self.loaded[name]

    def _is_own(self, name: str, spec: ModuleSpec | None) -> bool:
        """Return whether each process executes a module for itself."""
        top = name.partition(".")[0]
        if spec is None and top not in self._trusted:
            raise ModuleNotFoundError(f"No module named {name!r}", name=name)
        if spec is None or (top in self._trusted and not is_stdlib(top)):
            return False
        if any(f"{name}.".startswith(f"{impure}.") for impure in self._impure):
            return True
        place = spec.origin if spec.has_location else next(iter(spec.submodule_search_locations or ()), None)
        return place is not None and is_users(place) and not _is_installed(place, top)

    def _find(self, name: str, path: Sequence[str]) -> ModuleSpec | None:
        if (name, *path) not in self._specs:
            others = [one for one in sys.meta_path if one is not FrozenImporter and "pytest" not in repr(one)]
            finders: list[Any] = [BuiltinImporter, PathFinder, *others]
            with using(None):
                specs = (one.find_spec(name, [*path] if "." in name or one is PathFinder else None) for one in finders)
                self._specs[name, *path] = next(filter(None, specs), None)
        return self._specs[name, *path]

    def _import_shared(self, name: str) -> None:
        """Import a library into the first state. If that is not possible, note that it is impure."""
        owner = self.owner
        self._is_sharing = True
        path = self.sys.path[:]
        self.has_run = True
        self.switch(None)
        first_path = self.sys.path[:]
        self.sys.path[:] = path

        try:
            with without_collector(), using(Machine(None, World({"last_tick": 0, "tick_ms": 0, "fresh_values": 1}))):
                try:
                    self.import_module(name)
                finally:
                    self.sys.path[:] = first_path
                if name == "_pyio":
                    self._connect_streams()
                if not self.journal.accept([], is_strict=not is_stdlib(name)):
                    raise Impure
        except BaseException as error:
            self.journal.undo(self.journal.changes())
            if not isinstance(error, Impure):
                raise
            self._impure.add(name)
        else:
            if owner is not None:
                owner.world.version += 1  # earlier states are differences from another first state
        finally:
            self._is_sharing = False
            self.switch(owner)
            self.resume()

    def _load(self, name: str, spec: ModuleSpec | None) -> None:
        parent, _, child = name.rpartition(".")
        origin = (spec and spec.origin) or ""
        if name in library.VIRTUAL or name in library.REFUSALS:
            self.loaded[name] = self._virtual(name)
        elif name.partition(".")[0] in self._trusted:
            self.loaded[name] = self._copy(name)
        elif spec is None or not (origin.endswith(".py") or (not origin and spec.submodule_search_locations)):
            raise NotVirtual(f"No module named {name!r}", name=name)
        else:
            module = self.loaded[name] = self.new_module(name, origin, parent)
            module.__spec__ = spec
            module.__loader__ = spec.loader
            if spec.submodule_search_locations is not None:
                module.__path__ = list(spec.submodule_search_locations)
                module.__package__ = name
            if parent:  # in a circular import, Python would look for it among the checker's modules
                vars(self.loaded[parent]).setdefault(child, module)
            try:
                if origin:  # a namespace package has no code
                    self.execute(module)
            except BaseException:
                if is_alive():
                    del self.loaded[name]
                    vars(self.loaded.get(parent, module)).pop(child, None)
                raise
            library.ADJUSTMENTS.get(name, id)(module)
        if parent:
            setattr(self.loaded[parent], child, self.loaded[name])

    def new_module(self, name: str, file: str = "", package: str | None = None) -> ModuleType:
        module = ModuleType(name)
        if file:
            module.__file__ = file
        vars(module).update(__builtins__=self.builtins, __package__=package)
        return module

    def execute(self, module: ModuleType) -> None:
        key = str(module.__file__), self._is_sharing
        if key not in self._codes:
            with using(None):
                self._codes[key] = _compile(*key)
            restart_watchdog()

        vars(module)[f"{HIDDEN}rewritten"] = True
        if not self._is_sharing:
            vars(module)[HELD] = []
        exec(self._codes[key], vars(module))

    def _copy(self, name: str) -> ModuleType:
        with using(None):
            members = dict(vars(importlib.import_module(name)))
        module = ModuleType(name)
        self.journal.leave_alone(members.values())

        inner = {key for key, value in members.items() if type(value) is ModuleType and f"{name}.{key}" in sys.modules}
        vars(module).update({k: v for k, v in members.items() if k not in inner or "__path__" not in members})
        vars(module).update(library.REPLACED.get(name, {}), __builtins__=self.builtins)
        if name == "importlib":
            vars(module).update(import_module=self.import_module, __import__=self._import)
        return module

    def _virtual(self, name: str) -> ModuleType:
        module = self.new_module(name)
        for key, value in vars(importlib.import_module(name)).items():
            is_exception = isinstance(value, type) and issubclass(value, BaseException)
            if is_exception or (isinstance(value, int | float | str) and not key.startswith("__")):
                setattr(module, key, value)
            elif name in library.REFUSALS and callable(value) and not key.startswith(library.ABSENT):
                shown_name = f"{'os' if name == 'posix' else name}.{key}"
                setattr(module, key, library.refusal(shown_name, *library.REFUSALS[name]))

        vars(module).update(_unbound(library.VIRTUAL.get(name, {})))
        if name == "posix":
            vars(module)["environ"] = dict(os.environb)
        return module

    def _connect_streams(self) -> None:
        """Let ``io`` be its twin in Python, whose buffers can be read and whose files are virtual."""
        twin = self.loaded["_pyio"]
        vars(self.loaded["io"]).update({name: getattr(twin, name) for name in (*_STREAMS, *_BUFFERS)})
        self.loaded["_io"] = self.loaded["io"]
        self.builtins["open"] = getattr(twin.open, "__func__", twin.open)
        self.loaded["io"].open_code = library.REPLACED["codecs"]["open"]
        twin.BufferedIOBase.register(io.BytesIO)
        twin.TextIOBase.register(io.StringIO)


def _unbound(members: dict[str, Any]) -> dict[str, Any]:
    """Like those in C, these functions must not become methods when a class holds them."""
    return {name: staticmethod(value) if type(value) is FunctionType else value for name, value in members.items()}


def _is_installed(file: str, package: str) -> bool:
    """Return whether a package stands among installed ones, as after ``pip install --target``."""
    home = next((path.parent for path in (Path(file), *Path(file).parents) if path.stem == package), None)
    return "-packages" in file or (home is not None and _has_record(home, package))


@cache
def _has_record(home: Path, package: str) -> bool:
    return any(home.glob(f"{package}*.dist-info"))


@cache
def _rewriter_version() -> bytes:
    return Path(rewriting.__file__).read_bytes() + Path(observed.__file__).read_bytes() + sys.version.encode()


def _compile(file: str, is_library: bool) -> CodeType:
    source = Path(file).read_bytes()
    digest = hashlib.blake2b(_rewriter_version() + os.fsencode(file) + source, digest_size=16).hexdigest()
    path = cache_directory() / "programs" / digest

    if is_library and (cached := read_cached(path)) is not None:
        code: CodeType = marshal.loads(cached)
        return code

    tree = observed.observe(ast.parse(source, file), is_own=not is_library and is_users(file))
    code = compile(rewriting.rewrite(tree, is_library), file, "exec", dont_inherit=True)
    if is_library:
        write_cached(path, marshal.dumps(code))
    return code
