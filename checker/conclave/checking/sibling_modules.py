"""What a model may import from beside it: each folder has its own modules, whatever they are called."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from functools import cache
from importlib.machinery import (
    BYTECODE_SUFFIXES,
    EXTENSION_SUFFIXES,
    SOURCE_SUFFIXES,
    ExtensionFileLoader,
    FileFinder,
    SourceFileLoader,
    SourcelessFileLoader,
)
from importlib.util import cache_from_source
from pathlib import Path
from types import CodeType, ModuleType

from conclave.base.sent_files import PACKAGE
from conclave.language.source_places import LIBRARIES

_known: dict[Path, dict[str, ModuleType]] = {}
"""By folder, the modules that models have imported from it."""


def package_of(file: Path) -> tuple[str, Path]:
    """The package that a file is in (empty for none), and the folder that the package stands in."""
    home, package = file.parent, ""
    while (home / "__init__.py").is_file() and home.name.isidentifier():
        package = f"{home.name}.{package}".rstrip(".")
        home = home.parent
    return package, home


class FromSource(SourceFileLoader):
    """Reads the source itself: bytecode that Python keeps is taken for that of a text of the same second and size.

    And it would be kept beside the author's file.
    """

    def get_code(self, fullname: str) -> CodeType:
        path = self.get_filename(fullname)
        code: CodeType = self.source_to_code(self.get_data(path), path)
        return code


class _FromFreshBytecode(FromSource):
    """For modules that stand elsewhere, which may be many: Python's bytecode, unless it is of another text."""

    def get_code(self, fullname: str) -> CodeType:
        code = None if has_stale_bytecode(Path(self.path)) else SourceFileLoader.get_code(self, fullname)
        return code or super().get_code(fullname)


def has_stale_bytecode(path: Path) -> bool:
    """Whether Python would take the bytecode of an older text of a file, as it does within the same second."""
    bytecode = Path(cache_from_source(path))
    try:
        now = path.stat()
        with bytecode.open("rb") as file:
            is_older = os.fstat(file.fileno()).st_mtime_ns < now.st_mtime_ns
            return is_older and int.from_bytes(file.read(12)[8:], "little") == int(now.st_mtime)
    except OSError:
        return False


@contextmanager
def _read_from_source(places: list[Path]) -> Iterator[None]:
    """While the block runs, what stands in these folders or below is imported from its source; no libraries are."""

    def is_of_user(path: str) -> bool:
        return not is_library(path) and not Path(path).is_relative_to(PACKAGE) and os.path.isdir(path)

    def finder(path: str) -> FileFinder:
        if not is_of_user(path):
            raise ImportError
        loader = FromSource if any(Path(path).is_relative_to(place) for place in places) else _FromFreshBytecode
        loaders = (ExtensionFileLoader, EXTENSION_SUFFIXES), (loader, SOURCE_SUFFIXES)
        return FileFinder(path, *loaders, (SourcelessFileLoader, BYTECODE_SUFFIXES))

    def forget() -> None:
        for path in list(filter(is_of_user, sys.path_importer_cache)):
            del sys.path_importer_cache[path]

    forget()
    sys.path_hooks.insert(0, finder)
    try:
        yield
    finally:
        sys.path_hooks.remove(finder)
        forget()


@contextmanager
def neighbors(folder: Path, home: Path) -> Iterator[None]:
    """While the block runs, a model in ``folder`` can be loaded, whose package stands in ``home``.

    Modules in both can be imported, and those beside other models cannot be met.
    """
    for other, modules in _known.items():
        if other != folder:
            for name in [name for name, module in modules.items() if sys.modules.get(name) is module]:
                del sys.modules[name]
    sys.modules.update(_known.get(folder, {}))
    before = set(sys.modules)
    places = list(dict.fromkeys([folder, home]))
    sys.path[:0] = map(str, places)
    try:
        with _read_from_source(places):
            yield
    finally:
        for place in places:
            with suppress(ValueError):  # a model may have changed the path itself
                sys.path.remove(str(place))
        new = set(sys.modules) - before
        beside = {name: sys.modules[name] for name in new if _folder(name.partition(".")[0]) in places}
        _known.setdefault(folder, {}).update(beside)


def is_of_a_user(module: ModuleType) -> bool:
    """Whether a module stands in a place of its own: not with Python, nor among installed libraries."""
    places = [getattr(module, "__file__", None), *getattr(module, "__dict__", {}).get("__path__", ())]
    return any(isinstance(place, str) and not is_library(place) for place in places)


@cache
def is_library(path: str) -> bool:
    """Whether a file or a folder belongs to Python or to an installed library."""
    return f"{path}{os.sep}".startswith(LIBRARIES) or not {"site-packages", "dist-packages"}.isdisjoint(
        Path(path).parts
    )


def neighbor(folder: Path, name: str) -> ModuleType | None:
    """A module that models in a folder have imported from beside them, by its name."""
    return _known.get(folder, {}).get(name)


def neighboring_files(folder: Path) -> list[Path]:
    """The files of all modules that models in a folder have imported from beside them."""
    return [Path(module.__file__) for module in _known.get(folder, {}).values() if module.__file__]


def forget_neighbors(folder: Path) -> None:
    """Have the modules beside the models in a folder imported anew when the next one is loaded."""
    for name in _known.pop(folder, {}):
        sys.modules.pop(name, None)


def forget_neighbors_in(top: Path) -> None:
    """Forget the folders of a tree whose modules Python has forgotten."""
    for folder in [folder for folder in _known if folder.is_relative_to(top)]:
        del _known[folder]


def _folder(name: str) -> Path | None:
    """The folder in which a module or package stands that has been imported."""
    module = sys.modules.get(name)
    places = [getattr(module, "__file__", None) or "", *getattr(module, "__path__", ())]
    place = Path(places[0] or places[-1])
    return (place.parent if place.stem == "__init__" else place).parent
