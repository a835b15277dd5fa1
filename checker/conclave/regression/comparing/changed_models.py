"""Finds the models whose behavior may have changed since a Git revision, and pairs each with its old version.

Git lists the changed files, and ``model_files.py`` finds the files that may define a model, without running them.
Each of their models is paired with the class of the same name in the old tree, or with the one removed model from
which it may have been moved or renamed. So are the two models of a suite that now names another one. Whatever lacks a
valid partner is reported as ``NotCompared``, with the reason.
"""

from collections.abc import Iterator, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass, replace
from enum import Enum
from functools import cached_property
from os.path import relpath
from pathlib import Path

from conclave.base.errors import ConclaveError
from conclave.base.sent_files import PACKAGE
from conclave.language.model import Model
from conclave.loading.dependencies import dependencies_of
from conclave.loading.find_model import find_model, models_in_file, name_of
from conclave.loading.model_files import model_files
from conclave.loading.versions.old_tree import (
    ModelVersion,
    OldTree,
    changed_since,
    files_in,
    old_tree,
    root_of_repository,
)
from conclave.regression.suites.suite import Suite, is_suite, read_suite
from conclave.regression.suites.toml_values import read_toml
from conclave.semantics.results.passing import Status


class SkipReason(Enum):
    NEW = "new"
    REMOVED = "REMOVED"
    UNKNOWN = "unknown"
    """The old version is invalid, a version refuses a configuration, or no configuration runs a changed statement."""
    MISTAKE = "ERROR"
    LEFT_OUT = "left out"
    """The suite calls a configuration large, or the change cannot have touched a model that has ever worked."""
    SCOPE = "scope"
    """Which configurations were compared or searched, and how far. Nothing is known of the others."""


@dataclass(frozen=True)
class NotCompared:
    """A file, model or configuration that does not have two valid versions, or code that has not run."""

    reason: SkipReason
    name: str
    detail: str = ""
    undecided: int = 0
    """In a scope, the number of further configurations whose work has ended without a result."""

    @property
    def status(self) -> Status:
        """A new model changes no behavior that anyone relies on."""
        statuses = {
            SkipReason.NEW: Status.MET,
            SkipReason.SCOPE: Status.MET,
            SkipReason.LEFT_OUT: Status.SKIPPED,
            SkipReason.REMOVED: Status.DIFFERS,
        }
        return statuses.get(self.reason, Status.UNCHECKED)


def suites_of_repository(root: Path) -> list[Suite]:
    """Return all readable suites. ``conclave check`` reports the unreadable ones."""
    suites = []
    for path in filter(is_suite, files_in(root, "*.toml")):
        with suppress(ConclaveError):
            suites.append(read_suite(path))
    return suites


class ChangedModels:
    """Iterates over the changed models that lie below the working directory or are named by a suite there.

    A model counts as changed if one of its source files or suites has changed. If it may depend on anything else, such
    as a data file, every change counts. ``stack`` keeps the checkout of the old revision alive.
    """

    def __init__(self, revision: str, stack: ExitStack) -> None:
        self._revision = revision
        self._stack = stack
        self.root = root_of_repository()
        self._changed = changed_since(self.root, revision)
        self.suites = suites_of_repository(self.root) if self._changed else []

    def __iter__(self) -> Iterator[tuple[ModelVersion, ModelVersion] | NotCompared]:
        if not self._changed:
            return

        cwd = Path.cwd().resolve()
        for path in self._changed:
            if path.is_relative_to(cwd) and path.suffix == ".toml" and path.is_file() and is_suite(path):
                read_suite(path)  # raises if the suite is invalid

        named = [_model_file(suite) for suite in self.suites if suite.path.is_relative_to(cwd)]
        candidates = [path for path in model_files(files_in(self.root, "*.py")) if _is_user_file_in(cwd, path)]
        files = [path for path in candidates if path in self._changed or not self._is_test(path)]

        removed = self._removed_models(cwd)
        paired = set()
        for file in dict.fromkeys([*files, *filter(None, named)]):
            for item in self._versions_in_file(file, removed):
                if not isinstance(item, NotCompared):
                    paired.add((item[0].name, item[1].name))
                yield item
        for suite in self.suites:
            pair = self._models_of_suite(suite) if suite.path.is_relative_to(cwd) else None
            if pair is not None and (pair[0].name, pair[1].name) not in paired:
                paired.add((pair[0].name, pair[1].name))
                yield pair
        yield from (NotCompared(SkipReason.REMOVED, f"{relpath(file)}:{name}") for file, name in removed)

    def has_suite(self, file: Path) -> bool:
        return any(_model_file(suite) == file.resolve() for suite in self.suites)

    def has_changed(self, model: type[Model]) -> bool:
        return any(path.resolve() in self._changed for path in dependencies_of(model).files)

    @cached_property
    def _tree(self) -> OldTree:
        return self._stack.enter_context(old_tree(self._revision, self.root))

    def _versions_in_file(
        self, file: Path, removed: dict[tuple[Path, str], type[Model]]
    ) -> Iterator[tuple[ModelVersion, ModelVersion] | NotCompared]:
        try:
            models = models_in_file(file)
        except ConclaveError as mistake:
            was_valid = isinstance(self._old_models(file), dict)
            is_left_out = not (was_valid or file in self._changed or self.has_suite(file))
            reason = SkipReason.LEFT_OUT if is_left_out else SkipReason.MISTAKE
            yield NotCompared(reason, relpath(file), str(mistake))
            return

        has_new_suite = any(suite.path in self._changed and _model_file(suite) == file for suite in self.suites)
        for model in models:
            if not has_new_suite and not self._may_have_changed(model):
                continue

            name = model.__name__
            old = self._old_models(file)
            if isinstance(old, str):
                yield NotCompared(SkipReason.UNKNOWN, f"{relpath(file)}:{name}", old)
                continue

            # A new model that matches exactly one removed model was moved or renamed.
            matches = [key for key in removed if key[1] == name] or [key for key in removed if key[0] == file]
            if name in old:
                place = (file, name)
                before = old[name]
            elif len(matches) == 1:
                place = matches[0]
                before = removed.pop(matches[0])
            else:
                yield NotCompared(SkipReason.NEW, f"{relpath(file)}:{name}")
                continue

            old_name = f"{self._revision}:{relpath(place[0])}:{place[1]}"
            yield ModelVersion(old_name, before, self._tree), ModelVersion(f"{relpath(file)}:{name}", model)

    def _models_of_suite(self, suite: Suite) -> tuple[ModelVersion, ModelVersion] | None:
        """Return the old and the new model of a suite that names another one than before."""
        path = self._tree.old_path(suite.path) if suite.path in self._changed else None
        if path is None or not path.is_file():
            return None
        with suppress(ConclaveError):  # the mistakes of a model are reported with its file
            earlier = read_suite(path)
            if read_toml(path)["model"] != read_toml(suite.path)["model"]:
                with self._tree.entered():
                    old = find_model(earlier.model)
                new = find_model(suite.model)
                before = replace(earlier, model=str(suite.path.parent / read_toml(path)["model"]))
                old_name = f"{self._revision}:{_version_name(before, old)}"
                return ModelVersion(old_name, old, self._tree), ModelVersion(_version_name(suite, new), new)
        return None

    def _may_have_changed(self, model: type[Model]) -> bool:
        dependencies = dependencies_of(model)
        paths = {p for path in dependencies.files for p in (path, path.resolve(), *path.resolve().parents)}
        # A deleted module or a redirected symlink does not show up among the loaded modules.
        is_moved = any(path.is_symlink() or (path.suffix == ".py" and not path.exists()) for path in self._changed)
        return not dependencies.is_complete or is_moved or not self._changed.isdisjoint(paths)

    def _removed_models(self, cwd: Path) -> dict[tuple[Path, str], type[Model]]:
        """Return the models that changed files no longer define, keyed by file and name."""
        changed = [path for path in sorted(self._changed) if path.suffix == ".py" and _is_user_file_in(cwd, path)]
        if not changed:
            return {}

        old_files = {*model_files(path for path in self._tree.folder.rglob("*.py") if path.is_file())}
        removed: dict[tuple[Path, str], type[Model]] = {}
        for file in (file for file in changed if self._tree.old_path(file) in old_files):
            old = self._old_models(file)
            try:
                names = {model.__name__ for model in models_in_file(file)} if file.is_file() else set()
            except ConclaveError:  # reported by ``_versions_in_file``
                continue
            if isinstance(old, dict):
                removed |= {(file, name): model for name, model in old.items() if name not in names}
        return removed

    def _old_models(self, file: Path) -> dict[str, type[Model]] | str:
        """Return the models in the old version of ``file`` by name, or the error message if it does not load."""
        old = self._tree.old_path(file)
        if old is None or not old.is_file():
            return {}
        try:
            with self._tree.entered():
                return {model.__name__: model for model in models_in_file(old)}
        except ConclaveError as mistake:
            return str(mistake)

    def _is_test(self, file: Path) -> bool:
        """Return whether ``file`` is a test. Models in tests are often deliberately wrong, or huge by default."""
        folders: Sequence[str] = file.relative_to(Path.cwd().resolve()).parts[:-1]
        return file.name.startswith("test_") or not {"test", "tests"}.isdisjoint(folders)


def _is_user_file_in(folder: Path, file: Path) -> bool:
    return file.is_relative_to(folder) and not file.is_relative_to(PACKAGE.resolve())


def _version_name(suite: Suite, model: type[Model]) -> str:
    file = _model_file(suite)
    return name_of(model) if file is None else f"{relpath(file)}:{model.__name__}"


def _model_file(suite: Suite) -> Path | None:
    path = Path(suite.model if suite.model.endswith(".py") else suite.model.rpartition(":")[0])
    return path.resolve() if path.suffix == ".py" else None
