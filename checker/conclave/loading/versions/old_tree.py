"""Loads a version of a model from a Git revision, with its modules kept apart from the current ones.

``load_version`` takes a name such as ``HEAD~1:model.py``, and unpacks that revision into a temporary folder. Both
versions may import modules of the same names, and may do so at any time. So all code of the old one must run inside
``OldTree.entered``, which swaps the repository's entries in ``sys.modules``, ``sys.path`` and the working directory
for those of the old tree, and back. Conclave itself and installed libraries are never swapped.
"""

import inspect
import os
import re
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, chdir, closing, contextmanager, nullcontext, suppress
from dataclasses import dataclass
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_file_location
from pathlib import Path
from tempfile import TemporaryDirectory
from types import ModuleType
from typing import Any

from conclave.base.errors import REVISION_FOLDERS, ModelMistake, UsageError
from conclave.base.sent_files import PACKAGE
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parameters_from_table, parse_parameters
from conclave.loading.dependencies import is_checker_module
from conclave.loading.sibling_modules import NoBytecodeLoader, forget_folders_under, is_library
from conclave.loading.versions.git import git
from conclave.loading.versions.paths import split_revision

_MODEL_MODULE = re.compile(r"\bmodel_[0-9a-f]{16}$")
"""Matches the module name of a model file. The name is a hash of the path, so it cannot clash with a current module."""

_SUBMODULE_MODE = "160000"


class OldTree:
    """The files of the repository at ``root`` as of ``revision``, unpacked in ``folder``."""

    def __init__(self, revision: str, root: Path, folder: Path) -> None:
        self.revision = revision
        self.root = root
        self.folder = folder
        self._modules: dict[str, ModuleType] = {}
        # For each of the two trees, the modules whose files are known to be outside. Random runs enter the tree
        # hundreds of times, and resolving the paths of all modules each time would take longer than the runs.
        self._outside: dict[Path, dict[str, ModuleType]] = {root: {}, folder: {}}

    def old_path(self, path: Path | str) -> Path | None:
        """Map a path in the repository to the old tree. Return None for other paths and for installed libraries."""
        real = Path(path).resolve()
        if not real.is_relative_to(self.root) or real.is_relative_to(self.folder):
            return None
        if is_library(str(path)) or is_library(str(real)):
            return None
        return self.folder / real.relative_to(self.root)

    @contextmanager
    def entered(self) -> Iterator[None]:
        """Redirect imports and relative paths from the repository to the old tree while the block runs."""
        current = self._unload(self.root)
        _install_modules(self._modules)
        self._retag_classes(self._suffix, "")

        path = sys.path[:]
        finder = _OldTreeFinder(self)
        cwd = self.old_path(Path()) or self.folder
        cwd.mkdir(parents=True, exist_ok=True)

        # Child processes inherit the path, and must import this Conclave even if the repository holds an older one.
        pinned = [entry for entry in path if self.old_path(entry) and Path(entry).resolve() == PACKAGE.resolve().parent]
        sys.path[:] = [*map(os.path.abspath, pinned), *(str(self.old_path(entry) or entry) for entry in path)]
        sys.meta_path.insert(0, finder)

        try:
            with chdir(cwd):
                yield
        except ModelMistake as mistake:
            raise ModelMistake(f"in {self.revision}: {self._strip_folder(mistake)}") from None
        except UsageError as mistake:
            raise UsageError(self._strip_folder(mistake)) from None
        finally:
            sys.meta_path.remove(finder)
            sys.path[:] = path
            self._shelve_modules()
            _install_modules(current)

    def close(self) -> None:
        forget_folders_under(self.folder)
        self._unload(self.folder)
        for name in [name for name in sys.modules if name.endswith(self._suffix)]:
            del sys.modules[name]

    def _shelve_modules(self) -> None:
        """Move the old modules to names that cannot clash with current ones, under which ``inspect`` finds them."""
        self._modules = self._unload(self.folder)
        sys.modules.update({name + self._suffix: module for name, module in self._modules.items()})
        sys.modules.update({name: module for name, module in self._modules.items() if _MODEL_MODULE.search(name)})
        self._retag_classes("", self._suffix)

    @property
    def _suffix(self) -> str:
        return f" in {self.folder.name}"

    def _strip_folder(self, mistake: Exception) -> str:
        return str(mistake).replace(f"{self.folder}/", "")

    def _unload(self, top: Path) -> dict[str, ModuleType]:
        """Remove the modules under ``top`` (the repository or the old tree) from ``sys.modules`` and return them."""

        def is_under_top(place: str) -> bool:
            if top == self.root:
                return self.old_path(place) is not None
            return Path(place).is_relative_to(top)

        outside = self._outside[top]
        modules = {}
        for name, module in list(sys.modules.items()):
            if outside.get(name) is module:
                continue
            if name == "__main__" or is_checker_module(name) or name.endswith(self._suffix):
                continue
            if any(not is_library(place) and is_under_top(place) for place in _module_paths(module)):
                modules[name] = module
            elif _has_fixed_path(module):
                outside[name] = module

        for name, module in modules.items():
            del sys.modules[name]
            # ``from parent import child`` would still find the module as an attribute of its package.
            parent, _, child = name.rpartition(".")
            if parent not in modules and getattr(sys.modules.get(parent), "__dict__", {}).get(child) is module:
                delattr(sys.modules[parent], child)
        return modules

    def _retag_classes(self, before: str, after: str) -> None:
        """Change the suffix of the old classes' ``__module__``, by which ``inspect`` finds their source later."""
        for name, module in self._modules.items():
            for value in list(vars(module).values()):
                if inspect.isclass(value) and value.__module__ == name + before:
                    with suppress(TypeError, AttributeError):  # extension types are immutable
                        value.__module__ = name + after


@contextmanager
def old_tree(revision: str, root: Path) -> Iterator[OldTree]:
    """Unpack ``revision`` of the repository at ``root`` for the duration of the block. May raise ``UsageError``."""
    with TemporaryDirectory(prefix="conclave-") as directory:
        tree = OldTree(revision, root, Path(directory).resolve())
        unpack(root, revision, tree.folder)
        REVISION_FOLDERS[tree.folder] = revision, root
        with closing(tree):
            yield tree


class _OldTreeFinder:
    """Redirects imports that reach the repository without ``sys.path``, such as those of editable installations."""

    def __init__(self, tree: OldTree) -> None:
        self._tree = tree

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if is_checker_module(name):
            return None

        finders = (finder for finder in sys.meta_path if finder is not self and hasattr(finder, "find_spec"))
        spec = next(filter(None, (finder.find_spec(name, path, target) for finder in finders)), None)
        if spec is None or not spec.has_location:
            if spec is not None and spec.submodule_search_locations:  # a folder without __init__.py
                folders = spec.submodule_search_locations
                spec.submodule_search_locations = [str(self._tree.old_path(folder) or folder) for folder in folders]
            return spec

        old = self._tree.old_path(str(spec.origin))
        if old is None or old.suffix != ".py":  # build products are not committed
            return spec
        if not old.is_file():
            raise ModuleNotFoundError(f"No module named {name!r}", name=name)
        return spec_from_file_location(name, old, loader=NoBytecodeLoader(name, str(old)))


def _module_paths(module: ModuleType) -> list[str]:
    """Return the file of a module, or the folders of a namespace package."""
    attributes = getattr(module, "__dict__", {})
    if isinstance(attributes.get("__file__"), str):
        return [attributes["__file__"]]
    with suppress(TypeError, KeyError):  # a namespace path consults its parent, which may be unloaded
        return [place for place in attributes.get("__path__", ()) if isinstance(place, str)]
    return []


def _has_fixed_path(module: ModuleType) -> bool:
    """A relative path depends on the working directory, and the folders of a namespace package on ``sys.path``."""
    file = getattr(module, "__dict__", {}).get("__file__")
    return isinstance(file, str) and os.path.isabs(file)


def _install_modules(modules: dict[str, ModuleType]) -> None:
    sys.modules.update(modules)
    for name, module in modules.items():
        parent, _, child = name.rpartition(".")
        if parent not in modules and parent in sys.modules:
            setattr(sys.modules[parent], child, module)


@dataclass(frozen=True)
class ModelVersion:
    """A model class under the name that the user gave. ``tree`` is set if it comes from an old revision."""

    name: str
    model: type[Model]
    tree: OldTree | None = None

    def entered(self) -> AbstractContextManager[None]:
        """Return the context in which to evaluate the model, whose code may read files or import at any time."""
        return nullcontext() if self.tree is None else self.tree.entered()

    def instantiate(self, parameters: Sequence[str] | Mapping[str, Any], settings: Sequence[str] = ()) -> Model:
        """Bind parameters from the command line or from a suite. Raise ``UsageError`` if this version lacks one.

        settings: assignments that take precedence.
        """
        try:
            with self.entered():
                if isinstance(parameters, Mapping):
                    values = parameters_from_table(self.model, parameters)
                else:
                    values = parse_parameters(self.model, parameters)
                parsed = parse_parameters(self.model, settings)  # it includes the model's own ``where``
                written = {setting.partition("=")[0].strip() for setting in settings}
                return instantiate(self.model, values | {name: parsed[name] for name in parsed if name in written})
        except UsageError as mistake:
            raise UsageError(f"{self.name}: {mistake}") from None


type Finder = Callable[[str], type[Model]]
"""``find_model``, which calls this package for the names of revisions."""


@contextmanager
def load_version(name: str, find_model: Finder) -> Iterator[ModelVersion]:
    """Load the version ``name`` for the duration of the block.

    Raise ``UsageError`` if it does not exist, and ``ModelMistake`` if its file cannot be loaded.
    """
    revision, path = split_revision(name)
    file, _, class_name = path.partition(":")
    if not revision:
        yield ModelVersion(name, find_model(name))
        return

    with old_tree(revision, root_of_repository(file)) as tree:
        old = tree.old_path(file)
        if old is None or not old.is_file():
            raise UsageError(f"there is no {file} in {revision}")
        with tree.entered():
            model = find_model(f"{old}:{class_name}" if class_name else str(old))
        yield ModelVersion(name, model, tree)


def root_of_repository(path: Path | str = ".") -> Path:
    """Return the innermost repository that holds a path, which need not exist any more."""
    real = Path(path).resolve()
    folder = next(one for one in (real, *real.parents) if one.is_dir())
    return Path(git(folder, "rev-parse", "--show-toplevel").removesuffix("\n")).resolve()


def commit_of(revision: str, path: str) -> str:
    """Return the hash that a revision means in the repository of a model's file; empty if there is none."""
    root = root_of_repository(path.partition(":")[0])
    return git(root, "rev-parse", "--revs-only", "--end-of-options", f"{revision}^{{}}").strip()


def files_in(root: Path, pattern: str) -> list[Path]:
    """Return the tracked and untracked files that match ``pattern`` and are not ignored."""
    names = _git_list(root, "ls-files", "--cached", "--others", "--exclude-standard", "--", pattern)
    return [path for name in sorted({*names}) if (path := root / name).is_file()]


def changed_since(root: Path, revision: str) -> set[Path]:
    """Return the files and submodules that were changed, added or removed since ``revision``."""
    changed = _git_list(root, "diff", "--name-only", "--no-renames", _tree_of(root, revision), "--")
    return {root / name for name in (*changed, *_git_list(root, "ls-files", "--others", "--exclude-standard"))}


def unpack(root: Path, revision: str, directory: Path) -> None:
    """Write all files of ``revision`` to ``directory``, including those of checked-out submodules."""
    tree = _tree_of(root, revision)
    # git archive would omit or rewrite files according to .gitattributes. A temporary index spares the user's.
    with TemporaryDirectory(prefix="conclave-") as folder:
        index = {"GIT_INDEX_FILE": str(Path(folder) / "index")}
        git(root, "-c", "core.sparseCheckout=false", "read-tree", tree, environment=index)
        git(root, "checkout-index", "--all", f"--prefix={directory}/", environment=index)

    for entry in _git_list(root, "ls-tree", "-r", tree):
        header, _, name = entry.partition("\t")
        if header.startswith(_SUBMODULE_MODE) and (root / name / ".git").exists():
            unpack(root / name, header.split()[2], directory / name)


def _tree_of(root: Path, revision: str) -> str:
    try:
        return git(root, "rev-parse", "--verify", "--end-of-options", f"{revision}^{{tree}}").strip()
    except UsageError:
        remedy = "name a branch, a tag or a commit that git log shows; in CI, fetch it first (fetch-depth: 0)"
        raise UsageError(f"there is no commit {revision} in {root}: {remedy}") from None


def _git_list(root: Path, command: str, *args: str) -> list[str]:
    return git(root, command, "-z", *args).split("\0")[:-1]
