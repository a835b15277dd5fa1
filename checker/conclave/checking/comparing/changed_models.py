"""The models in a folder that may behave otherwise than in a commit, each beside its old version."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from enum import Enum
from functools import cached_property
from pathlib import Path

from conclave.base.errors import ConclaveError
from conclave.base.sent_files import PACKAGE
from conclave.checking.comparing.model_files import model_files
from conclave.checking.comparing.old_tree import OldTree, old_tree
from conclave.checking.comparing.repository import changed_since, files_in, root_of_repository
from conclave.checking.comparing.versions import Version
from conclave.checking.dependencies import dependencies_of
from conclave.checking.find_model import models_in_file
from conclave.checking.suites.suite import Suite, is_suite, read_suite
from conclave.language.model import Model


class Fate(Enum):
    """Why a model is not compared."""

    NEW = "new"
    REMOVED = "REMOVED"
    UNKNOWN = "unknown"
    """Its old version has a mistake."""
    MISTAKE = "ERROR"
    LEFT_OUT = "left out"
    """Both versions have a mistake, as a draft or a base class does, and no suite names it."""


@dataclass(frozen=True)
class NotCompared:
    """A model or a file of which there are no two versions to compare."""

    fate: Fate
    name: str
    why: str = ""


def suites_of_repository(root: Path) -> list[Suite]:
    """All that can be read; ``conclave check`` tells of the others."""
    found = []
    for path in filter(is_suite, files_in(root, "*.toml")):
        try:
            found.append(read_suite(path))
        except ConclaveError:
            continue
    return found


class ChangedModels:
    """The models in and below the working directory, and those that suites there name, since a commit.

    A model may have changed if a file has that it is made of, or one of its suites. If it may depend on more than its
    files, on a data file for example, any change counts. held: keeps the old tree.
    """

    def __init__(self, revision: str, held: ExitStack) -> None:
        self._revision, self._held = revision, held
        self.root = root_of_repository()
        self._changed = changed_since(self.root, revision)
        self.suites = suites_of_repository(self.root) if self._changed else []

    def __iter__(self) -> Iterator[tuple[Version, Version] | NotCompared]:
        if not self._changed:
            return
        here = Path.cwd().resolve()
        for path in self._changed:
            if path.is_relative_to(here) and path.suffix == ".toml" and path.is_file() and is_suite(path):
                read_suite(path)  # raises for a mistake
        named = [_file_of(suite) for suite in self.suites if suite.path.is_relative_to(here)]
        found = [path for path in model_files(files_in(self.root, "*.py")) if _is_of(here, path)]
        own = [path for path in found if path in self._changed or not self._is_test(path)]
        gone = self._gone(here)
        for file in dict.fromkeys([*own, *filter(None, named)]):
            yield from self._in_file(file, gone)
        yield from (NotCompared(Fate.REMOVED, f"{_shown(file)}:{name}") for file, name in gone)

    def has_suite(self, file: Path) -> bool:
        """Whether a suite names a model in a file."""
        return any(_file_of(suite) == file.resolve() for suite in self.suites)

    @cached_property
    def _tree(self) -> OldTree:
        return self._held.enter_context(old_tree(self._revision))

    def _in_file(
        self, file: Path, gone: dict[tuple[Path, str], type[Model]]
    ) -> Iterator[tuple[Version, Version] | NotCompared]:
        try:
            models = models_in_file(file)
        except ConclaveError as mistake:
            was_sound = isinstance(self._old_models(file), dict)
            is_left_out = not (was_sound or file in self._changed or self.has_suite(file))
            yield NotCompared(Fate.LEFT_OUT if is_left_out else Fate.MISTAKE, _shown(file), str(mistake))
            return
        has_new_suite = any(suite.path in self._changed and _file_of(suite) == file for suite in self.suites)
        for model in models if has_new_suite else filter(self._may_have_changed, models):
            name, old = model.__name__, self._old_models(file)
            if isinstance(old, str):
                yield NotCompared(Fate.UNKNOWN, f"{_shown(file)}:{name}", old)
                continue
            # A model that is not where it was has been moved or renamed, if one is gone that fits.
            fitting = [key for key in gone if key[1] == name] or [key for key in gone if key[0] == file]
            if name in old:
                place, before = (file, name), old[name]
            elif len(fitting) == 1:
                place, before = fitting[0], gone.pop(fitting[0])
            else:
                yield NotCompared(Fate.NEW, f"{_shown(file)}:{name}")
                continue
            old_name = f"{self._revision}:{_shown(place[0])}:{place[1]}"
            yield Version(old_name, before, self._tree), Version(f"{_shown(file)}:{name}", model)

    def _may_have_changed(self, model: type[Model]) -> bool:
        found = dependencies_of(model)
        places = {one for path in found.files for one in (path, path.resolve(), *path.resolve().parents)}
        # A module that is gone, or a link that leads elsewhere, is not among those that are loaded now.
        is_moved = any(path.is_symlink() or (path.suffix == ".py" and not path.exists()) for path in self._changed)
        return not found.are_all or is_moved or not self._changed.isdisjoint(places)

    def _gone(self, here: Path) -> dict[tuple[Path, str], type[Model]]:
        """By file and name, the models that changed files have lost."""
        changed = [path for path in sorted(self._changed) if path.suffix == ".py" and _is_of(here, path)]
        if not changed:
            return {}
        were_models = {*model_files(path for path in self._tree.folder.rglob("*.py") if path.is_file())}
        gone: dict[tuple[Path, str], type[Model]] = {}
        for file in (file for file in changed if self._tree.place_of(file) in were_models):
            old = self._old_models(file)
            try:
                names = {model.__name__ for model in models_in_file(file)} if file.is_file() else set()
            except ConclaveError:  # told of the file
                continue
            if isinstance(old, dict):
                gone |= {(file, name): model for name, model in old.items() if name not in names}
        return gone

    def _old_models(self, file: Path) -> dict[str, type[Model]] | str:
        """By name, the models that a file had; or what is wrong with it."""
        old = self._tree.place_of(file)
        if old is None or not old.is_file():
            return {}
        try:
            with self._tree.entered():
                return {model.__name__: model for model in models_in_file(old)}
        except ConclaveError as mistake:
            return str(mistake)

    def _is_test(self, file: Path) -> bool:
        """Whether a file is one of tests, whose models are often wrong on purpose, or huge without parameters."""
        folders: Sequence[str] = file.relative_to(Path.cwd().resolve()).parts[:-1]
        return file.name.startswith("test_") or not {"test", "tests"}.isdisjoint(folders)


def _is_of(folder: Path, file: Path) -> bool:
    """Whether a file is in a folder, and none of the checker's own."""
    return file.is_relative_to(folder) and not file.is_relative_to(PACKAGE.resolve())


def _file_of(suite: Suite) -> Path | None:
    path = Path(suite.model if suite.model.endswith(".py") else suite.model.rpartition(":")[0])
    return path.resolve() if path.suffix == ".py" else None


def _shown(file: Path) -> str:
    return os.path.relpath(file)
