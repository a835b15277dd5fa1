"""The modules of programs, apart from the checker's own: which of them processes share, and which each one executes.

The user's modules are executed anew by each process. A library is imported once, outside of any process, and the
journal keeps the changes of processes apart; but one that uses the machine at import is treated like the user's.
So is one whose import may read what a process has set, in that process.
"""

import builtins
import importlib
import io
import os
import sys
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from functools import partial
from types import CodeType, ModuleType
from typing import Any

from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.systems.actors import rewriting
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.actors.sandbox import Retuned, restart_watchdog, without_collector
from conclave.systems.actors.set_reads import SET_HELPERS
from conclave.systems.programs import departures
from conclave.systems.programs.drivers import hooks as drivers
from conclave.systems.programs.identity.journal import Change, Journal
from conclave.systems.programs.loading import kernel, library, stand_ins, versions
from conclave.systems.programs.loading.ambient import DecimalDefaults, WatchedMachine
from conclave.systems.programs.loading.at_import import ImportMachine, answering
from conclave.systems.programs.loading.code import compile_file, is_installed
from conclave.systems.programs.loading.compiled import Admitted, CompiledPackages, NotVirtual, is_dispensable
from conclave.systems.programs.loading.footprints import Footprints
from conclave.systems.programs.loading.importer import Importer
from conclave.systems.programs.loading.lazy import LazyImports
from conclave.systems.programs.machine import gaps
from conclave.systems.programs.machine.console import CONSOLE
from conclave.systems.programs.machine.scheduler import (
    Impure,
    Machine,
    caught,
    current,
    fatal,
    is_alive,
    quiet,
    shown,
    using,
)
from conclave.systems.programs.servers.mentions import mentions_in

_STREAMS = ("open", "FileIO", "IOBase", "RawIOBase", "BufferedIOBase", "TextIOBase", "TextIOWrapper")
_BUFFERS = ("BufferedReader", "BufferedWriter", "BufferedRWPair", "BufferedRandom")


class Modules:
    """The modules of all processes of a check, in the state of ``owner``. ``harmless`` packages are the checker's."""

    def __init__(self, path: Sequence[str], harmless: Sequence[str]) -> None:
        self.journal = Journal()
        self.compiled = CompiledPackages(harmless)
        self.decimal_defaults = DecimalDefaults()
        self.notes: set[str] = set()
        """What the user should know about the libraries."""
        self.owner: Any = None
        self.has_run = self.was_observed = False
        """Whether the owner has run, and whether any code has only looked, since ``owner.changes`` was taken."""
        self.impure: set[str] = set()
        """The libraries that each process executes for itself."""
        self.assumptions: set[departures.NamedDeparture] = set()
        """What the imports for all processes at once have assumed."""
        self._mentions: dict[str, list[str]] = {}
        self._codes: dict[tuple[str, bool], CodeType] = {}
        self._is_sharing = True
        self._replaced: set[tuple[int, str]] = set()
        """While a library is imported for all, the modules and members that the importing process has replaced."""

        names = ModuleType("builtins")
        self.builtins = vars(names)
        helpers = rewriting.HELPERS | {one.__name__: one for one in (caught, fatal, is_alive, quiet, shown)}
        helpers |= gaps.GUARDS
        self.builtins |= stand_ins.members_of(builtins, "builtins") | stand_ins.unbound(library.BUILTINS)
        self.builtins |= {HIDDEN + name: helper for name, helper in helpers.items()} | SET_HELPERS
        self.builtins["__builtins__"] = self.builtins
        self.journal.leave_alone([*vars(builtins).values(), CONSOLE])

        self.loaded: dict[str, Any] = {"builtins": names, "__main__": self.new_module("__main__")}
        self.sys: Any = self._copy(sys, "sys")
        vars(self.sys).update(modules=self.loaded, argv=[""], path=[*path, *sys.path])
        vars(self.sys).update(meta_path=[], path_hooks=[], path_importer_cache={})
        self.loaded["sys"] = self.sys
        self._footprints = Footprints(self.loaded, self.journal)

        with without_collector(), using(ImportMachine(self.sys.path)):
            self._importer = Importer(self, path[0] if path else os.getcwd())
            self._lazy = LazyImports(self.builtins, self._importer.bootstrap, self._has_imported)
            self._hook("_find_and_load", self._find_and_load)
            self._hook("_load_unlocked", self._load)
            self.import_module("_pyio")
            self._connect_streams()
            self.import_module("collections.abc")
            self.threading = self.import_module("threading")
            self.import_module("os")
        self._importer.forget_locks()
        self.journal.accept([self.loaded, self.builtins])
        self._is_sharing = False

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

    def import_module(self, name: str) -> Any:
        return self._importer.bootstrap._gcd_import(name)

    def _hook(self, name: str, hook: Callable[..., Any]) -> None:
        """Put a hook in the place of a function of the import machinery. It gets that function, too."""
        original = getattr(self._importer.bootstrap, name)
        setattr(self._importer.bootstrap, name, lambda *arguments, **keywords: hook(original, *arguments, **keywords))

    def _find_and_load(self, original: Any, name: str, *arguments: Any, **keywords: Any) -> Any:
        if (id(self.loaded), name) in self._replaced:
            raise Impure
        if not self._is_sharing and self.owner and name in self._footprints and name not in self.owner.imported:
            self._adopt(name)
        try:
            module = original(name, *arguments, **keywords)
        finally:
            self._footprints.note_import(name)
        self._lazy.offer_children(name)
        return module

    def _has_imported(self, name: str) -> bool:
        """Return whether a module is loaded, and not only because another process or library has imported it."""
        if name not in self._footprints or id(self.loaded.get(name)) not in self.journal.shared:
            return name in self.loaded
        return name in self.loaded and self.owner is not None and name in self.owner.imported

    def _adopt(self, name: str) -> None:
        """At the owner's first import of a shared module, take that from it if it has missed the owner's settings."""
        parent, _, child = name.rpartition(".")
        if parent in self._footprints and parent in self.loaded:
            self.import_module(parent)
        module = self.loaded.get(name)
        if name in self.owner.imported or id(module) not in self.journal.shared or self.is_checkers(name):
            return

        footprint = self._footprints.total(name)
        owner = self.owner
        is_stale = partial(self._footprints.sees, name, imported=owner.imported, machine=owner.machine)
        if not footprint.reads or not is_stale(self.journal.changes()):
            owner.imported |= footprint.modules
            return

        for part in [other for other in self.loaded if f"{other}.".startswith(f"{name}.")]:
            if id(self.loaded[part]) in self.journal.shared:
                self.impure.add(part)
                del self.loaded[part]
        if getattr(self.loaded.get(parent), "__dict__", {}).get(child) is module:
            del vars(self.loaded[parent])[child]

    def note_use(self, module: Any, member: str) -> None:
        """Called for each name in ``from module import ...``."""
        members = getattr(module, "__dict__", {})
        if (id(members), member) in self._replaced:
            raise Impure
        name = f"{members.get('__name__')}.{member}"
        if name in self._footprints and name in self.loaded and members.get(member) is self.loaded[name]:
            self.import_module(name)  # Python skips the import of a submodule that its package has already

    def _load(self, original: Any, spec: Any) -> Any:
        """Load a module that the machinery has found: for all processes if possible."""
        name = spec.name
        if name in drivers.COMPILED_LAYERS:
            raise NotVirtual(f"No module named {name!r}", name=name)
        drivers.redirect(spec)
        is_own = self._is_own(spec)
        if is_own and self._is_sharing:
            raise Impure  # a library that imports a module of one process cannot be shared
        if not is_own and not self._is_sharing and self._share(name, partial(self.import_module, name)):
            if self.owner is not None:
                self.owner.imported |= self._footprints.total(name).modules
            return self.loaded[name]

        if not is_own and self.is_checkers(name):
            module = self.loaded[name] = self.create(spec)
            return module

        try:
            with ExitStack() as stack:
                if self._is_sharing:
                    stack.enter_context(answering(name, self.import_module))
                    stack.enter_context(self._footprints.importing(name))
                module = original(spec)
        except Impure:
            self.impure.add(name)
            raise
        except NotVirtual:
            # The package may be imported again, by code that cannot do without it.
            for part in [other for other in self.loaded if other.startswith(f"{name}.")]:
                del self.loaded[part]
            raise

        if name in library.ADJUSTMENTS and _has_file(spec):
            self.notes.update(versions.adjust(name, module, library.ADJUSTMENTS[name], self.sys.path))
        return module

    def is_checkers(self, name: str) -> bool:
        """Return whether the checker's own Python executes a module."""
        return name.partition(".")[0] in library.SHARED or name in self.compiled

    def _is_own(self, spec: Any) -> bool:
        """Return whether each process executes a module for itself."""
        name = spec.name
        parent = name.rpartition(".")[0]
        if self.is_checkers(name) and not is_stdlib(name) and name not in self.impure:
            return False
        if name in self.impure or (id(self.loaded), parent) in self._replaced:
            return True

        place = spec.origin if _has_file(spec) else next(iter(spec.submodule_search_locations or ()), None)
        with kernel.guarded(None):
            if place is not None and not is_installed(place):
                return True
        if self._is_sharing or (is_stdlib(name) and not parent):
            return False

        # A module of a package is no more shared than the package, and one from a finder no more than the finder.
        needed = [self.loaded.get(parent, self.sys), *self.sys.meta_path]
        return not all(id(value) in self.journal.shared for value in needed)

    def finish_import(self, name: str, subject: Any, build: Callable[[], object]) -> None:
        """Do what a library has put off at its import: for all processes, if they share its ``subject``."""
        is_shared = id(subject) in self.journal.shared and name not in self.impure
        if self._is_sharing or not is_shared or not self._share(name, build):
            build()

    def _share(self, name: str, load: Callable[[], object]) -> bool:
        """Load a part of a library into the first state, and return whether that was possible."""
        owner = self.owner
        path = self.sys.path[:]
        self.has_run = True
        changes = self.changes()
        # What a library has put off belongs to an import that the process has behind it.
        imported = () if owner is None or name in self.loaded else owner.imported
        is_stale = partial(self._footprints.sees, name, changes, imported, owner and owner.machine)
        dicts = [change for change in changes if type(change.collection) is dict]
        self._replaced = {
            (id(one.collection), key) for one in dicts for key in self.journal.differing(one) if type(key) is str
        }
        self._is_sharing = True
        self.switch(None)

        search = [*self.sys.path, *self.sys.meta_path]
        try:
            while not self._try_sharing(name, load, path, is_stale):
                pass
            has_other_search = search != [*self.sys.path, *self.sys.meta_path]
        except Impure:
            self.impure.add(name)
            return False
        finally:
            self._is_sharing = False
            self._replaced = set()
            self.switch(owner)
            self.resume()

        if not is_stdlib(name) and not self.is_checkers(name):
            self.assumptions.add(departures.SHARED_IMPORTS)
        if owner is not None and has_other_search:
            owner.world.version += 1  # the owner's own lists would hide what the library has added to them
        elif owner is not None:
            owner.world.note_import()
        return True

    def _try_sharing(
        self, name: str, load: Callable[[], object], path: list[str], is_stale: Callable[[], bool]
    ) -> bool:
        """Return False if the import has to begin again."""
        first_path = self.sys.path[:]
        self.sys.path[:] = path
        machine = WatchedMachine(path, self._footprints.note_setting)
        try:
            with without_collector(), using(machine):
                with self._footprints.recording(name):
                    load()
                current()  # raises if the kernel has refused a call, which the library may not have noticed
                self.sys.path[:] = [*first_path, *(entry for entry in self.sys.path if entry not in path)]
                self._importer.forget_locks()
                if machine.descriptors or machine.has_changed() or is_stale():
                    raise Impure
                if not self.journal.accept([], is_strict=not is_stdlib(name)):
                    raise Impure
                self.assumptions |= {departure for departure in machine.world.assumptions if departure.limit}
        except BaseException as error:
            self.journal.undo(self.journal.changes())
            if machine.error is not None:
                current().shut_down(machine.error)
            if isinstance(error, Retuned):  # it needs something of the world, such as the times of files
                raise Impure from None
            if isinstance(error, Exception | SystemExit) and not isinstance(error, ImportError):
                raise Impure from None  # it may need what its process has prepared, such as Django's settings
            if isinstance(error, ImportError) and is_stale():
                raise Impure from None
            if not isinstance(error, Admitted):
                raise
            return False
        finally:
            restart_watchdog()
        return True

    def create(self, spec: Any) -> ModuleType:
        """Return a module that is compiled, or the checker's."""
        name = spec.name
        is_virtual = name in library.VIRTUAL or name in library.REFUSALS
        if name in library.ACCELERATORS:
            return self._accelerator(name)

        if not (is_stdlib(name) or name in sys.builtin_module_names or self.is_checkers(name)):
            self.compiled.admit(name, spec.origin)
            if self._is_sharing:
                raise Admitted
        if name in self.compiled and not is_virtual:
            return self._copy(self.compiled.load(name, self.sys.path), name)

        with using(None), kernel.guarded(None):
            if self.is_checkers(name) and not is_virtual:
                return self._copy(importlib.import_module(name), name)
            module = stand_ins.virtual(name)

        vars(module)["__builtins__"] = self.builtins
        if name == "posix":
            vars(module)["environ"] = dict(os.environb)
        return module

    def _accelerator(self, name: str) -> ModuleType:
        """For code that cannot do without one, it has the members of its twin."""
        if is_dispensable():
            raise NotVirtual(f"No module named {name!r}", name=name)

        twin = vars(self.import_module(library.ACCELERATORS[name]))
        with using(None), kernel.guarded(None):
            module = stand_ins.virtual(name)
        vars(module).update({key: twin[key] for key in vars(module) if key in twin and not key.startswith("__")})
        return module

    def _copy(self, real: ModuleType, name: str) -> ModuleType:
        module = stand_ins.copy_of(real, name, self.import_module)
        drivers.forbid_connecting(name, module)
        if name in library.REBOUND:
            stand_ins.rebind(module, self._global_names())
        self.journal.leave_alone(value for value in vars(module).values() if value is not self.builtins)
        vars(module)["__builtins__"] = self.builtins
        return module

    def _global_names(self) -> dict[str, Any]:
        """Return what the functions of shared modules call the modules and files of a program."""
        return {
            "sys": self.sys,
            "builtins": self.loaded["builtins"],
            "_builtin_open": lambda *arguments: self.builtins["open"](*arguments),
            "TextIOWrapper": lambda *arguments, **keywords: self.loaded["io"].TextIOWrapper(*arguments, **keywords),
        }

    def new_module(self, name: str, file: str = "", package: str | None = None) -> ModuleType:
        module = ModuleType(name)
        if file:
            module.__file__ = file
        vars(module).update(__builtins__=self.builtins, __package__=package)
        return module

    def execute(self, module: ModuleType) -> None:
        exec(self.code_of(str(module.__file__)), vars(module))

    def code_of(self, file: str) -> CodeType:
        key = file, self._is_sharing
        if key not in self._codes:
            with using(None), kernel.guarded(None):
                self._codes[key] = compile_file(*key)
                self._mentions[file] = [] if is_installed(file) else mentions_in(file)
            restart_watchdog()
        self._footprints.note_code(self._codes[key])
        if Machine.current is not None and Machine.current.process is not None:
            for feature in self._mentions[file]:
                Machine.current.world.use(feature)
        return self._codes[key]

    def _connect_streams(self) -> None:
        """Let ``io`` be its twin in Python, whose buffers can be read and whose files are virtual."""
        twin = self.loaded["_pyio"]
        vars(self.loaded["io"]).update({name: getattr(twin, name) for name in (*_STREAMS, *_BUFFERS)})
        self.loaded["_io"] = self.loaded["io"]
        self.builtins["open"] = getattr(twin.open, "__func__", twin.open)
        self.loaded["io"].open_code = lambda path: self.builtins["open"](path, "rb")
        self._importer.external._io = self.loaded["io"]
        twin.BufferedIOBase.register(io.BytesIO)
        twin.TextIOBase.register(io.StringIO)


def _has_file(spec: Any) -> bool:
    return bool(spec.has_location and spec.origin)
