"""A private instance of Python's own import machinery, which works on the ``sys.modules`` of programs.

It is executed from the sources of ``importlib``. What they get from C in Python, they get from the checker here.
"""

import _imp
import importlib
import os
import re
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from types import CodeType, ModuleType, SimpleNamespace
from typing import Any, Protocol

from conclave.base.lazy_imports import is_placeholder
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.systems.programs.identity.journal import Journal
from conclave.systems.programs.loading import kernel
from conclave.systems.programs.loading.compiled import CompiledPackages
from conclave.systems.programs.loading.stand_ins import members_of, unbound
from conclave.systems.programs.machine.scheduler import is_alive, using

_IMPORTS_C = re.compile(rb"^(from|import) cython\.cimports", re.MULTILINE)
"""An indented import is under a condition, and has a fallback."""


class _Modules(Protocol):
    """What the import machinery needs of ``Modules``."""

    sys: Any
    builtins: dict[str, Any]
    loaded: dict[str, Any]
    journal: Journal
    compiled: CompiledPackages

    def new_module(self, name: str, file: str = "", package: str | None = None) -> ModuleType: ...
    def create(self, spec: Any) -> ModuleType: ...
    def execute(self, module: ModuleType) -> None: ...
    def code_of(self, file: str) -> CodeType: ...
    def is_checkers(self, name: str) -> bool: ...
    def note_use(self, module: Any, member: str) -> None: ...


class Importer:
    """The import machinery of programs.

    ``bootstrap`` and ``external`` are ``importlib._bootstrap`` and ``importlib._bootstrap_external``.
    """

    def __init__(self, modules: _Modules, home: str) -> None:
        self._modules = modules
        self._finders: dict[str, Any] = {}
        self._installed: dict[str, Any] = {}
        modules.builtins["__import__"] = self._import

        primitives = modules.loaded["_imp"] = modules.new_module("_imp")
        vars(primitives).update(self._primitives())
        self.bootstrap = self._execute("_frozen_importlib", "_bootstrap.py")
        self.bootstrap._setup(modules.sys, primitives)
        modules.sys.meta_path.append(self.bootstrap.BuiltinImporter)

        external = self.external = self._execute("_frozen_importlib_external", "_bootstrap_external.py")
        external._set_bootstrap_module(self.bootstrap)
        self.bootstrap._bootstrap_external = external
        modules.sys.meta_path += [self.bootstrap.FrozenImporter, external.PathFinder, self]
        modules.sys.path_hooks.append(self._finder_of)

        # Code is found on the real disk.
        looks = {name: _unguarded(getattr(os, name)) for name in ("stat", "listdir", "scandir")}
        external._os = SimpleNamespace(**looks, fspath=os.fspath, getcwd=lambda: home, environ={})
        external.SourceFileLoader.get_code = lambda loader, name: self._code_of(loader)
        external.SourceFileLoader.exec_module = lambda loader, module: self._exec_module(loader, module)
        get_spec = external.FileFinder._get_spec
        external.FileFinder._get_spec = lambda *arguments: self._spec_of(get_spec, *arguments)

    def forget_locks(self) -> None:
        """Garbage may hold the locks of finished imports. Its collection would then look like a change by a process."""
        self.bootstrap._module_locks.clear()

    def _primitives(self) -> dict[str, Any]:
        locks = ("acquire_lock", "release_lock", "lock_held")  # no thread waits while it holds the global lock
        frozen = ("find_frozen", "is_frozen", "is_frozen_package")
        others = ("exec_builtin", "exec_dynamic", "_set_lazy_attributes")
        members = {name: value for name, value in members_of(_imp, "_imp").items() if not name.startswith("__")}
        members |= dict.fromkeys((*locks, *frozen, *others), lambda *_, **__: None)
        members |= dict.fromkeys(("create_builtin", "create_dynamic"), lambda spec: self._modules.create(spec))
        return unbound(members)

    def _execute(self, name: str, file: str) -> Any:
        path = os.path.join(os.path.dirname(importlib.__file__), file)
        module = self._modules.loaded[name] = self._modules.new_module(name, path, "")
        self._modules.execute(module)
        return module

    def _finder_of(self, directory: str) -> Any:
        """The hook for ``sys.path``. What a finder remembers of a directory is no state of a process."""
        if directory not in self._finders:
            external = self.external
            # If a package has both, as after mypyc or Cython, the source is preferred to the compiled module.
            loaders = (external.SourceFileLoader, [".py"]), (external.ExtensionFileLoader, _imp.extension_suffixes())
            self._finders[directory] = external.FileFinder.path_hook(*loaders)(directory)
            self._modules.journal.leave_alone([self._finders[directory]])
        return self._finders[directory]

    def _spec_of(self, original: Any, finder: Any, loader: Any, name: str, file: str, *rest: Any) -> Any:
        """Take the compiled module after all if its source calls C, and so runs only after Cython has compiled it."""
        with kernel.guarded(None):
            twins = (file.removesuffix(".py") + suffix for suffix in _imp.extension_suffixes())
            twin = next(filter(os.path.isfile, twins), None)
            if twin is not None and _IMPORTS_C.search(Path(file).read_bytes()):
                loader = self.external.ExtensionFileLoader
                file = twin
        return original(finder, loader, name, file, *rest)

    def find_spec(self, name: str, path: Any = None, target: Any = None) -> Any:
        """The last finder, for what only the checker's Python finds, such as editable installations."""
        # A shared module may have no file, like collections.abc.
        if self._modules.is_checkers(name) and sys.modules.get(name) is not None:
            return self.bootstrap.ModuleSpec(name, self.bootstrap.BuiltinImporter)

        if name not in self._installed:
            finders = [finder for finder in sys.meta_path if "edit" in repr(finder).lower()]
            with using(None), kernel.guarded(None):
                is_editable = any(finder.find_spec(name, path) for finder in finders)
                # An earlier finder may lead to the same module in another revision.
                specs = (finder.find_spec(name, path) for finder in sys.meta_path if hasattr(finder, "find_spec"))
                self._installed[name] = next(filter(None, specs)) if is_editable else None

        real = self._installed[name]
        if real is None or not real.has_location:
            return None
        return self.external.spec_from_file_location(name, real.origin)

    def _code_of(self, loader: Any) -> CodeType:
        return self._modules.code_of(os.fspath(loader.path))

    def _exec_module(self, loader: Any, module: ModuleType) -> None:
        # In a circular import, Python looks for a module among the checker's, unless its package has it already.
        parent, _, child = module.__name__.rpartition(".")
        is_registered = self._modules.loaded.get(module.__name__) is module
        siblings = getattr(self._modules.loaded.get(parent), "__dict__", {}) if is_registered else {}
        if child not in siblings or is_placeholder(siblings[child]):
            siblings[child] = module

        vars(module).setdefault("__builtins__", self._modules.builtins)
        try:
            exec(self._code_of(loader), vars(module))
        except BaseException:
            if is_alive() and siblings.get(child) is module:
                del siblings[child]
            raise

    def _import(self, name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0) -> Any:
        # A function in C calls this with an empty list, and then takes the module from the checker's ``sys.modules``.
        if fromlist == [] and name not in sys.modules and (is_stdlib(name) or name in self._modules.compiled):
            with suppress(ImportError), using(None), kernel.guarded(None):
                importlib.import_module(name)
        if fromlist == [] and name in sys.modules and _is_called_from_c():
            return None

        module = self.bootstrap.__import__(name, globals, locals, fromlist, level)
        for member in fromlist or ():
            self._modules.note_use(module, member)
            self._attach(f"{getattr(module, '__name__', '')}.{member}")
        if not fromlist:
            self._attach(name)  # for ``import package.stub as name``
        return module

    def _attach(self, name: str) -> None:
        """Give a package a stub that is only in ``sys.modules``. Python would look among the checker's modules."""
        parent, _, child = name.rpartition(".")
        package = self._modules.loaded.get(parent)
        stub = self._modules.loaded.get(name)
        if stub is not None and isinstance(package, ModuleType):
            vars(package).setdefault(child, stub)


def _is_called_from_c() -> bool:
    """Return whether the function that seems to call ``__import__`` does not mention it."""
    return "__import__" not in sys._getframe(2).f_code.co_names


def _unguarded(function: Callable[..., Any]) -> Callable[..., Any]:
    def call(*arguments: Any) -> Any:
        with kernel.guarded(None):
            return function(*arguments)

    return call
