"""Records what each shared import has read, to tell whether it would have seen what a process has set.

Of the environment, ``sys.modules`` and loggers, the single entries count. Of the standard library, each global counts
that the import reads, or that a function which it calls names. Of an installed library that the import uses, the whole
state counts, since any of its functions may have read it. A context variable that the process has set counts as
changed. ``ambient.py`` has the state that is in no module.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from contextvars import copy_context
from dataclasses import dataclass, field
from functools import partial
from itertools import accumulate
from types import CodeType, FrameType, FunctionType, ModuleType
from typing import Any

from conclave.base.tracing import tracing
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.systems.actors.formatting import has_type
from conclave.systems.actors.frames import UnreadableState
from conclave.systems.programs.identity.fingerprint import reader_of
from conclave.systems.programs.identity.journal import Change, Journal
from conclave.systems.programs.identity.watch import Fields, dict_of
from conclave.systems.programs.loading import ambient
from conclave.systems.programs.machine.scheduler import Machine

_IMPORT_SYSTEM = ("modules", "path", "meta_path", "path_hooks", "path_importer_cache")
"""Members of ``sys`` that every import reads."""
_WITHOUT_SETTINGS = (
    "_frozen_importlib",
    "importlib._bootstrap",
    "logging",
    "os",
    "random",
    "threading",
    "weakref",
    "_weakrefset",
)
"""Modules whose instances change in any use of a library. The variables in ``os.environ`` count one by one.

A draw at import is never shared.
"""
_REGISTRIES = ("_handlerList", "_handlers")
"""Globals of ``logging`` that each new handler adds itself to."""
_READERS_OF_CONTEXTS = (("contextvars", "copy_context"), ("_contextvars", "copy_context"))
_members = vars(ModuleType)["__dict__"].__get__


@dataclass
class Footprint:
    """The modules that an import has used, and its reads: the ``id`` of a collection with a key, or None for all."""

    modules: set[str] = field(default_factory=set)
    reads: set[tuple[int, object]] = field(default_factory=set)
    globals: set[tuple[str, str]] = field(default_factory=set)
    """The module and the name of each global of the standard library whose whole value counts."""
    settings: ambient.Readings = field(default_factory=dict)


class Footprints:
    """The footprint of each shared module. ``loaded`` is the ``sys.modules`` of the programs."""

    def __init__(self, loaded: dict[str, Any], journal: Journal) -> None:
        self._loaded = loaded
        self._journal = journal
        self._direct = defaultdict[str, Footprint](Footprint)
        self._importing: list[str] = []
        self._watched: type[ModuleType] = ModuleType
        """The class that modules have during an import."""
        self._totals: dict[str, Footprint] = {}
        self._states: dict[tuple[str, frozenset[str]], set[int]] = {}
        self._watches = ExitStack()

    def __contains__(self, name: str) -> bool:
        return name in self._direct

    @contextmanager
    def importing(self, name: str) -> Iterator[None]:
        self._direct[name].modules.update(filter(None, [name, name.rpartition(".")[0]]))
        self._importing.append(name)
        try:
            with ambient.empty_context(self._direct[name].settings):
                yield
        finally:
            self._importing.pop()

    def note_setting(self, name: str, value: object) -> None:
        if self._importing:
            self._direct[self._importing[-1]].settings[name] = value

    def note_import(self, name: str) -> None:
        if self._importing:
            _convert([self._loaded.get(name)], ModuleType, self._watched)
            self._watch_loggers()
            importer = self._importing[-1]
            self._direct[importer].modules.add(name)
            if not is_stdlib(importer):
                self._direct[importer].reads.add((id(self._loaded), name))

    def note_code(self, code: CodeType) -> None:
        """Count the names in a module's code as reads of built-ins, which no attribute reveals."""
        if self._importing and not is_stdlib(self._importing[-1]):
            builtins = id(_members(self._loaded["builtins"]))
            self._direct[self._importing[-1]].reads.update((builtins, name) for name in code.co_names)

    def _note_attribute(self, members: dict[str, Any], name: str) -> None:
        module = str(members.get("__name__"))
        if not self._importing or is_stdlib(self._importing[-1]) or (module == "sys" and name in _IMPORT_SYSTEM):
            return
        footprint = self._direct[self._importing[-1]]
        if module in self._direct and not is_stdlib(module):
            footprint.modules.add(module)
        else:
            footprint.reads.add((id(members), name))
            footprint.globals.add((module, name))

    def _note_call(self, builtins: dict[str, Any], frame: FrameType, *_: object) -> None:
        """Count the globals that a function of the standard library names, unless it belongs to the import system."""
        ambient.note_call(self._direct[self._importing[-1]].settings, frame)
        members = frame.f_globals
        if members.get("__builtins__") is not builtins:
            return
        module = str(members.get("__name__"))
        if "importlib" in module or not is_stdlib(module) or is_stdlib(self._importing[-1]):
            return
        footprint = self._direct[self._importing[-1]]
        for name in frame.f_code.co_names:
            if name in members and name not in _REGISTRIES:
                footprint.reads.add((id(members), name))
                footprint.globals.add((module, name))
        if frame.f_code.co_qualname == "Manager.getLogger":
            loggers = id(frame.f_locals["self"].loggerDict)
            names = accumulate(str(frame.f_locals["name"]).split("."), "{}.{}".format)
            footprint.reads.update((loggers, name) for name in names)

    def _watch_loggers(self) -> None:
        """Most libraries get a logger, but few read what a program has set in one."""

        def get_attribute(owner: object, name: str) -> Any:
            value = object.__getattribute__(owner, name)
            reads = self._direct[self._importing[-1]].reads
            reads.add((id(object.__getattribute__(owner, "__dict__")), name))
            if type(value) is list:
                reads.add((id(value), None))
            return value

        logging = _members(self._loaded["logging"]) if has_type(self._loaded.get("logging"), ModuleType) else {}
        for cls in filter(None, map(logging.get, ("Filterer", "Manager"))):
            if "__getattribute__" not in vars(cls):
                cls.__getattribute__ = get_attribute
                self._watches.callback(delattr, cls, "__getattribute__")

    @contextmanager
    def recording(self, library: str) -> Iterator[None]:
        """Record the imports in the block."""
        self._totals.clear()
        self._states.clear()
        with self.importing(library), self._watching_variables(), self._watching_attributes(library), self._watches:
            self._watch_loggers()
            note_call = partial(self._note_call, _members(self._loaded["builtins"]))
            with tracing(None if is_stdlib(library) else note_call):
                yield

    @contextmanager
    def _watching_attributes(self, library: str) -> Iterator[None]:
        def get_attribute(module: ModuleType, name: str) -> Any:
            self._note_attribute(_members(module), name)
            return ModuleType.__getattribute__(module, name)

        watched = type("module", (ModuleType,), {"__getattribute__": get_attribute, "__slots__": ()})
        self._watched = ModuleType if is_stdlib(library) else watched
        _convert(self._loaded.values(), ModuleType, self._watched)
        try:
            yield
        finally:
            _convert(self._loaded.values(), watched, ModuleType)
            del watched.__getattribute__

    @contextmanager
    def _watching_variables(self) -> Iterator[None]:
        cls = self._loaded["os"]._Environ
        originals = {name: vars(cls)[name] for name in ("__getitem__", "__setitem__", "__delitem__", "__iter__")}

        def watched(original: Any) -> Any:
            def method(environ: Any, *arguments: Any) -> Any:
                key = environ.encodekey(arguments[0]) if arguments else None
                self._direct[self._importing[-1]].reads.add((id(environ._data), key))
                return original(environ, *arguments)

            return method

        for name, original in originals.items():
            setattr(cls, name, watched(original))
        try:
            yield
        finally:
            for name, original in originals.items():
                setattr(cls, name, original)

    def total(self, name: str) -> Footprint:
        """Return the footprint of a module together with those of all that it uses."""
        if name not in self._totals:
            total = self._totals[name] = Footprint({name})
            queue = [name]
            for module in queue:  # the list grows during the loop
                direct = self._direct.get(module, Footprint())
                queue += direct.modules - total.modules
                total.modules |= direct.modules
                total.reads |= direct.reads
                total.globals |= direct.globals
                total.settings |= direct.settings
        return self._totals[name]

    def sees(self, name: str, changes: list[Change], imported: Collection[str], machine: Machine | None) -> bool:
        """Return whether the import of a module may read the changes of a process that has ``imported`` others."""
        footprint = self.total(name)
        changed = {id(variable) for variable in copy_context()}
        if machine is not None and ambient.differs(footprint.settings, machine):
            return True
        if changed and not footprint.globals.isdisjoint(_READERS_OF_CONTEXTS):
            return True

        for change in changes:
            collection = change.collection
            identity = id(collection.owner if type(collection) is Fields else collection)
            entries = self._journal.differing(change).items()
            keys = [key for key, value in entries if not _is_bookkeeping(collection, key, value)]
            if keys:
                changed.add(identity)
                names = [None, *(key for key in keys if type(key) in (str, bytes))]
                if any((identity, key) in footprint.reads for key in names):
                    return True

        libraries = frozenset(one for one in footprint.modules if one in imported and not is_stdlib(one))
        state = self._states.get((name, libraries)) or self._state_of(libraries, footprint.globals)
        if not state.isdisjoint(changed):
            return True
        self._states[name, libraries] = state  # unchanged, and so the same for all processes
        return False

    def _state_of(self, libraries: Collection[str], variables: Iterable[tuple[str, str]]) -> set[int]:
        """Return the ``id`` of each shared object that modules and globals reach without going through another one."""
        namespaces = {name: _members(one) for name, one in self._loaded.items() if has_type(one, ModuleType)}
        others = {id(self._loaded), *(id(members) for name, members in namespaces.items() if name not in libraries)}
        found = set()
        queue: list[Any] = [namespaces[name] for name in libraries if name in namespaces]
        queue += [namespaces.get(module, {}).get(name) for module, name in variables]
        for value in queue:  # the list grows during the loop
            key = id(value)
            if key in self._journal.shared and key not in found and key not in others and _may_hold_settings(value):
                found.add(key)
                with suppress(UnreadableState):
                    queue += reader_of(type(value))(value)[1]
        return found


def _convert(modules: Iterable[Any], old: type, new: type) -> None:
    for module in modules:
        if type(module) is old:
            module.__class__ = new


def _may_hold_settings(value: Any) -> bool:
    if type(value) is FunctionType:
        return not is_stdlib(str(value.__globals__.get("__name__")))
    if has_type(value, type):
        return not is_stdlib(str(dict_of(value).get("__module__", "builtins")))
    return dict_of(type(value)).get("__module__") not in _WITHOUT_SETTINGS


def _is_bookkeeping(collection: Any, key: Any, value: Any) -> bool:
    """Return whether an entry only notes what is there: a submodule, a lazy export, a cached class, or a warning."""
    if type(key) is tuple:
        return has_type(value, type)
    if type(collection) is not dict or "__spec__" not in collection:
        return False
    if type(value) is ModuleType:
        name = value.__name__
    elif type(value) is FunctionType or has_type(value, type):
        name = f"{value.__module__}.{value.__name__}"
    else:
        return bool(key == "__warningregistry__")
    parts = name.split(".")
    return [parts[0], parts[-1]] == [str(collection.get("__name__")).partition(".")[0], key]
