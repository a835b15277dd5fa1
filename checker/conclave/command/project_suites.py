"""Chooses the suites that a command line means. Of a project's suites, only those in ``skipped`` are left out."""

import os
from collections.abc import Sequence
from pathlib import Path

from conclave.base.errors import UsageError
from conclave.command.defaults import PROJECT_FILE, find_defaults
from conclave.regression.suites.discovery import ALL_SUITES, is_conclave, matches, suites_matching
from conclave.regression.suites.suite import find_suite, read_suite, suite_files

HOW_TO_SKIP = f'to leave a file out, write skipped = ["..."] in [tool.conclave] of {PROJECT_FILE}'


class Project:
    """The folder whose ``[tool.conclave]`` applies in ``folder``, or else ``folder`` itself."""

    def __init__(self, folder: Path) -> None:
        self._file, self._table = find_defaults(folder)
        self.root = self._file.parent if self._file.name else folder
        entries = self._table.get("skipped", ())
        self._skipped = {path.resolve() for entry in entries for path in matches(self.root, entry)}

    @property
    def has_table(self) -> bool:
        return bool(self._file.name)

    def skips(self, suite: Path) -> bool:
        """Return whether ``skipped`` names the file, or a folder above it."""
        return not self._skipped.isdisjoint([suite.resolve(), *suite.resolve().parents])

    def select(self, names: Sequence[str]) -> list[Path]:
        """Return the suites of the arguments. Without any, those of the project, or else the shipped ones."""
        if names:
            return _distinct([file for name in names for file in self._named(name)])
        listed = [file for entry in self._table.get("suites", ()) for file in self._listed(entry)]
        found = _distinct([*listed, *self.own_suites()])
        kept = [file for file in found if not self.skips(file)]
        if found and not kept:
            raise UsageError(f"nothing to check: skipped in {self._file} leaves out every suite")
        return _readable(kept) or suite_files()

    def own_suites(self) -> list[Path]:
        """Return the suites in and below the root. The home folder, and one above it, does not own its folders."""
        if is_conclave(self.root / PROJECT_FILE):
            return []
        is_home = Path(os.path.expanduser("~")).resolve().is_relative_to(self.root.resolve())
        return _relative(suites_matching(self.root, "*.toml" if is_home else ALL_SUITES))

    def _named(self, name: str) -> list[Path]:
        """A suite of the user's hides a shipped one of the same name."""
        if Path(name).is_dir():
            return self._in_folder(Path(name))
        if name.lower().endswith((".toml", ".py")):
            return [find_suite(name)]
        own = self.own_suites() if self.has_table else suites_matching(Path(), "*.toml")
        return [file for file in own if file.stem == name] or [find_suite(name)]

    def _in_folder(self, folder: Path) -> list[Path]:
        found = suites_matching(folder, ALL_SUITES, with_projects=True)
        kept = [file for file in found if self.skips(folder) or not self.skips(file)]
        if not kept:
            remedy = "skipped leaves them out" if found else "conclave new NAME writes an election with one"
            raise UsageError(f"there is no suite in {folder}: {remedy}")
        return _readable(kept)

    def _listed(self, entry: str) -> list[Path]:
        path = self.root / entry
        if path.is_dir():
            return _relative(self._in_folder(path))
        if not entry.endswith(".toml"):
            return [find_suite(entry)]
        if os.path.exists(path):
            return _relative([path])
        files = suites_matching(self.root, entry)
        if not files:
            raise UsageError(f"{self._file}: there is no suite file {entry}; correct suites in [tool.conclave]")
        return _relative(files)


def _readable(found: list[Path]) -> list[Path]:
    """A file that nobody has named may be another tool's, so its error says how to leave it out."""
    for file in found:
        try:
            read_suite(file)
        except UsageError as mistake:
            raise UsageError(f"{mistake}\n{HOW_TO_SKIP}") from None
    return found


def _relative(files: Sequence[Path]) -> list[Path]:
    return [Path(os.path.relpath(file)) for file in files]


def _distinct(files: Sequence[Path]) -> list[Path]:
    """Return each file once, however its path is spelled."""
    first: dict[Path, Path] = {}
    for file in files:
        first.setdefault(file.resolve(), file)
    return list(first.values())
