"""Lets a model import its *siblings*, the modules in its own folder.

One process may load models from several folders, each with its own ``helpers.py``. ``sibling_imports`` therefore
keeps a set of modules for each folder. While a model loads, it puts the folder on ``sys.path``, removes other
folders' siblings from ``sys.modules``, and records what is imported.

Siblings are compiled from their source. Python's bytecode cache can miss a quick edit, and the interpreter would then
run other code than the compiler reads.
"""

import linecache
import os
import re
import sys
from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from functools import cache
from importlib.machinery import (
    BYTECODE_SUFFIXES,
    EXTENSION_SUFFIXES,
    SOURCE_SUFFIXES,
    ExtensionFileLoader,
    FileFinder,
    PathFinder,
    SourceFileLoader,
    SourcelessFileLoader,
)
from importlib.util import cache_from_source, decode_source
from pathlib import Path
from types import CodeType, ModuleType

from conclave.base.lazy_imports import LAZY_CHANGES, LazyChange, is_placeholder
from conclave.base.sent_files import PACKAGE
from conclave.language.diagnostics.source_positions import LIBRARY_DIRS
from conclave.loading import lazy_changes

_siblings: dict[Path, dict[str, ModuleType]] = {}
"""For each folder, the modules that models have imported from it."""


def package_of(file: Path) -> tuple[str, Path]:
    """Return the package of a file ("" if none) and the folder that contains the top-level package."""
    home = file.parent
    package = ""
    while (home / "__init__.py").is_file() and home.name.isidentifier():
        package = f"{home.name}.{package}".rstrip(".")
        home = home.parent
    return package, home


class NoBytecodeLoader(SourceFileLoader):
    """Always compiles the source, and writes no bytecode into the user's folder.

    Python's cache misses an edit that keeps the file's size and happens within the same second.
    """

    def exec_module(self, module: ModuleType) -> None:
        # The compiler and the lints must read the text that runs. ``checkcache`` trusts a file's size and time.
        linecache.cache.pop(self.path, None)
        super().exec_module(module)

    def get_code(self, fullname: str) -> CodeType:
        path = self.get_filename(fullname)
        data = self.get_data(path)
        code: CodeType = self.source_to_code(data, path)
        try:
            decode_source(data)  # Python skips a wrong byte in a comment, but the compiler has to read the text
        except UnicodeDecodeError as error:
            raise SyntaxError(str(error), (path, error.object.count(b"\n", 0, error.start) + 1, 1, "")) from None
        return code


class _FreshBytecodeLoader(NoBytecodeLoader):
    """Uses cached bytecode unless it is stale. This is for the user's other modules, which may be many."""

    def get_code(self, fullname: str) -> CodeType:
        if has_stale_bytecode(Path(self.path)):
            return super().get_code(fullname)
        return SourceFileLoader.get_code(self, fullname) or super().get_code(fullname)


def has_stale_bytecode(path: Path) -> bool:
    """Return whether Python would use bytecode of an older version of a file, written within the same second."""
    bytecode = Path(cache_from_source(path))
    try:
        source = path.stat()
        with bytecode.open("rb") as file:
            is_older = os.fstat(file.fileno()).st_mtime_ns < source.st_mtime_ns
            # Bytes 8 to 11 of the header hold the time of the source, in whole seconds.
            recorded_time = int.from_bytes(file.read(12)[8:], "little")
            return is_older and recorded_time == int(source.st_mtime)
    except OSError:
        return False


@contextmanager
def _read_from_source(places: list[Path]) -> Iterator[None]:
    """While the block runs, import modules under ``places`` from source. Libraries are not affected."""

    def is_user_dir(path: str) -> bool:
        return not is_library(path) and not Path(path).is_relative_to(PACKAGE) and os.path.isdir(path)

    def finder(path: str) -> FileFinder:
        if not is_user_dir(path):
            raise ImportError  # this is how a path hook leaves a path to the next hook

        is_beside_model = any(Path(path).is_relative_to(place) for place in places)
        return FileFinder(
            path,
            (ExtensionFileLoader, EXTENSION_SUFFIXES),
            (NoBytecodeLoader if is_beside_model else _FreshBytecodeLoader, SOURCE_SUFFIXES),
            (SourcelessFileLoader, BYTECODE_SUFFIXES),
        )

    def clear_finders() -> None:
        for path in list(filter(is_user_dir, sys.path_importer_cache)):
            del sys.path_importer_cache[path]

    # Python consults the hooks only for paths that have no cached finder.
    clear_finders()
    sys.path_hooks.insert(0, finder)
    try:
        yield
    finally:
        sys.path_hooks.remove(finder)
        clear_finders()


@contextmanager
def sibling_imports(folder: Path, home: Path) -> Iterator[None]:
    """While the block runs, make modules in ``folder`` and in ``home`` importable, and hide other models' siblings.

    ``home`` contains the top-level package of the model.
    """
    for other_folder, modules in _siblings.items():
        if other_folder != folder:
            for name in [name for name, module in modules.items() if sys.modules.get(name) is module]:
                del sys.modules[name]
    places = list(dict.fromkeys([folder, home]))
    namesakes = {name: sys.modules.pop(name) for name in _namesakes(places)}
    sys.modules.update(_siblings.get(folder, {}))

    before = set(sys.modules)
    sys.path[:0] = map(str, places)
    try:
        with _read_from_source(places):
            yield
    finally:
        for place in places:
            with suppress(ValueError):  # a model may have changed the path itself
                sys.path.remove(str(place))

        new = set(sys.modules) - before
        siblings = {name: sys.modules[name] for name in new if _folder(name.partition(".")[0]) in places}
        _siblings.setdefault(folder, {}).update(siblings)
        sys.modules.update(namesakes)


def _namesakes(places: list[Path]) -> list[str]:
    """Return the user's modules that something else, such as a test, has imported under the name of a sibling."""
    tops = {name for name in sys.modules if "." not in name} - {"__main__", "conclave"}
    tops &= {entry.name.partition(".")[0] for place in places for entry in place.glob("*")}
    hidden = {name for name in tops if _is_from_elsewhere(name, places)}
    if hidden:  # the siblings that are imported already may have got these
        hidden |= {name for name in tops if _folder(name) in places}
    names = [name for name in sys.modules if name.partition(".")[0] in hidden]
    # The file of the model has its name already.
    return [name for name in names if not re.search(r"\.model_[0-9a-f]{16}$", name)]


def _is_from_elsewhere(name: str, places: list[Path]) -> bool:
    module = sys.modules[name]
    sibling = PathFinder.find_spec(name, [str(place) for place in places])
    if sibling is None or module is None or not is_user_module(module):
        return False
    file = getattr(module, "__file__", None)
    if sibling.origin is None:  # a folder without __init__.py hides no module, but comes first among its like
        return file is None and Path(next(iter(module.__path__))).resolve().parent not in places
    return file is None or Path(file).resolve() != Path(sibling.origin).resolve()


def resolve_lazy_imports(known: Collection[str]) -> None:
    """Perform the lazy imports of the user's modules, except of those named in ``known``.

    Siblings are importable only within ``sibling_imports``, and a result depends on their text.
    """
    done = set(known)
    changes = list[LazyChange]()
    # Resolving an import may load more modules, which have lazy imports of their own.
    while names := sorted(sys.modules.keys() - done):
        done.update(names)
        for name in names:
            module = sys.modules.get(name)
            if type(module) is ModuleType and is_user_module(module):
                LAZY_CHANGES[name] = changes
                for member in [key for key, value in vars(module).items() if is_placeholder(value)]:
                    changes += lazy_changes.resolve(module, member, _user_modules())


def _user_modules() -> list[ModuleType]:
    modules = [one for one in list(sys.modules.values()) if type(one) is ModuleType and is_user_module(one)]
    return [module for module in modules if module.__name__.partition(".")[0] != "conclave"]


def is_user_module(module: ModuleType) -> bool:
    """Return whether a module lies outside the standard library and installed packages."""
    places = [getattr(module, "__file__", None), *getattr(module, "__dict__", {}).get("__path__", ())]
    return any(isinstance(place, str) and not is_library(place) for place in places)


@cache
def is_library(path: str) -> bool:
    is_installed = not {"site-packages", "dist-packages"}.isdisjoint(Path(path).parts)
    return is_installed or f"{path}{os.sep}".startswith(LIBRARY_DIRS)


def sibling_module(folder: Path, name: str) -> ModuleType | None:
    return _siblings.get(folder, {}).get(name)


def sibling_files(folder: Path) -> list[Path]:
    return [Path(module.__file__) for module in _siblings.get(folder, {}).values() if module.__file__]


def siblings_that_hide_python() -> list[ModuleType]:
    """Return the loaded siblings that have the name of a module of the standard library."""
    return [one for modules in _siblings.values() for name, one in modules.items() if name in sys.stdlib_module_names]


def unload_siblings(folder: Path) -> None:
    """Unload the siblings of the models in ``folder``, so that they are imported afresh."""
    for name, module in _siblings.pop(folder, {}).items():
        if sys.modules.get(name) is module:
            del sys.modules[name]


def forget_folders_under(top: Path) -> None:
    """Drop the records of all folders under ``top``. The caller unloads their modules."""
    for folder in [folder for folder in _siblings if folder.is_relative_to(top)]:
        del _siblings[folder]


def _folder(name: str) -> Path | None:
    module = sys.modules.get(name)
    places = [getattr(module, "__file__", None) or "", *getattr(module, "__path__", ())]
    place = Path(places[0] or places[-1])
    return (place.parent if place.stem == "__init__" else place).parent
