"""A whole repository as it was in a commit, from which models are loaded apart from those of today."""

from __future__ import annotations

import contextlib
import inspect
import os
import re
import sys
from collections.abc import Iterator, Sequence
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_file_location
from pathlib import Path
from tempfile import TemporaryDirectory
from types import ModuleType

from conclave.base.errors import ModelMistake, UsageError
from conclave.base.sent_files import PACKAGE
from conclave.checking.comparing.repository import root_of_repository, unpack
from conclave.checking.dependencies import is_of_the_checker
from conclave.checking.sibling_modules import FromSource, forget_neighbors_in, is_library

_OF_A_MODEL = re.compile(r"\bmodel_[0-9a-f]{16}$")
"""The name that the file of a model is loaded under: made of its path, so that no module of today has it."""


class OldTree:
    """root: the repository as it is. folder: where its files are as they were in the commit ``revision``."""

    def __init__(self, revision: str, root: Path, folder: Path) -> None:
        self.revision, self.root, self.folder = revision, root, folder
        self._modules: dict[str, ModuleType] = {}

    def place_of(self, path: Path | str) -> Path | None:
        """Where a file or a folder of the repository is in the old tree; None for all else, such as libraries."""
        real = Path(path).resolve()
        if not real.is_relative_to(self.root) or real.is_relative_to(self.folder):
            return None
        return None if is_library(str(path)) or is_library(str(real)) else self.folder / real.relative_to(self.root)

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """While the block runs, imports and relative paths that lead into the repository lead into the old tree."""
        present = self._take_out(self.root)
        _put_in(self._modules)
        self._move_classes(self._suffix, "")
        path, finder = sys.path[:], _Finder(self)
        working = self.place_of(Path()) or self.folder
        working.mkdir(parents=True, exist_ok=True)
        # Child processes inherit the path, and must import this Conclave even if the repository holds an older one.
        own = [entry for entry in path if self.place_of(entry) and Path(entry).resolve() == PACKAGE.resolve().parent]
        sys.path[:] = [*map(os.path.abspath, own), *(str(self.place_of(entry) or entry) for entry in path)]
        sys.meta_path.insert(0, finder)
        try:
            with contextlib.chdir(working):
                yield
        except ModelMistake as mistake:
            raise ModelMistake(f"in {self.revision}: {self._told(mistake)}") from None
        except UsageError as mistake:
            raise UsageError(self._told(mistake)) from None
        finally:
            sys.meta_path.remove(finder)
            sys.path[:] = path
            self._modules = self._take_out(self.folder)
            sys.modules.update({name + self._suffix: module for name, module in self._modules.items()})
            sys.modules.update({name: module for name, module in self._modules.items() if _OF_A_MODEL.search(name)})
            self._move_classes("", self._suffix)
            _put_in(present)

    def close(self) -> None:
        """Forget all that was loaded from it."""
        forget_neighbors_in(self.folder)
        self._take_out(self.folder)
        for name in [name for name in sys.modules if name.endswith(self._suffix)]:
            del sys.modules[name]

    @property
    def _suffix(self) -> str:
        return f" in {self.folder.name}"

    def _told(self, mistake: Exception) -> str:
        return str(mistake).replace(f"{self.folder}/", "")

    def _take_out(self, top: Path) -> dict[str, ModuleType]:
        """Let Python forget the modules that stand in the repository, or in the old tree."""

        def is_there(place: str) -> bool:
            return self.place_of(place) is not None if top == self.root else Path(place).is_relative_to(top)

        found = {
            name: module
            for name, module in list(sys.modules.items())
            if name != "__main__" and not is_of_the_checker(name) and not name.endswith(self._suffix)
            if any(not is_library(place) and is_there(place) for place in _places_of(module))
        }
        for name, module in found.items():
            del sys.modules[name]
            parent, _, child = name.rpartition(".")
            if parent not in found and getattr(sys.modules.get(parent), "__dict__", {}).get(child) is module:
                delattr(sys.modules[parent], child)
        return found

    def _move_classes(self, before: str, after: str) -> None:
        """Change how the names of the old classes' modules end: by that name their source is looked up, also later."""
        for name, module in self._modules.items():
            for value in list(vars(module).values()):
                if inspect.isclass(value) and value.__module__ == name + before:
                    with contextlib.suppress(TypeError, AttributeError):  # of an extension
                        value.__module__ = name + after


@contextlib.contextmanager
def old_tree(revision: str) -> Iterator[OldTree]:
    """The repository around the working directory as it was, while the block runs; raises ``UsageError`` for none."""
    root = root_of_repository()
    with TemporaryDirectory(prefix="conclave-") as directory:
        tree = OldTree(revision, root, Path(directory).resolve())
        unpack(root, revision, tree.folder)
        with contextlib.closing(tree):
            yield tree


class _Finder:
    """Leads to the old tree what is found in the repository without ``sys.path``, as editable installations are."""

    def __init__(self, tree: OldTree) -> None:
        self._tree = tree

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if is_of_the_checker(name):
            return None
        others = (finder for finder in sys.meta_path if finder is not self and hasattr(finder, "find_spec"))
        spec = next(filter(None, (finder.find_spec(name, path, target) for finder in others)), None)
        if spec is None or not spec.has_location:
            if spec is not None and spec.submodule_search_locations:  # a folder without __init__.py
                folders = spec.submodule_search_locations
                spec.submodule_search_locations = [str(self._tree.place_of(one) or one) for one in folders]
            return spec
        old = self._tree.place_of(str(spec.origin))
        if old is None or old.suffix != ".py":  # what is built is in no commit
            return spec
        if not old.is_file():
            raise ModuleNotFoundError(f"No module named {name!r}", name=name)
        return spec_from_file_location(name, old, loader=FromSource(name, str(old)))


def _places_of(module: ModuleType) -> list[str]:
    """The file of a module, or the folders of a package that has none."""
    known = getattr(module, "__dict__", {})
    if isinstance(known.get("__file__"), str):
        return [known["__file__"]]
    with contextlib.suppress(TypeError, KeyError):  # its folders are asked of a parent that is gone
        return [place for place in known.get("__path__", ()) if isinstance(place, str)]
    return []


def _put_in(modules: dict[str, ModuleType]) -> None:
    sys.modules.update(modules)
    for name, module in modules.items():
        parent, _, child = name.rpartition(".")
        if parent not in modules and parent in sys.modules:
            setattr(sys.modules[parent], child, module)
