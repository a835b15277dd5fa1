"""Finds out whether a model was edited after its suite was recorded, from git and from the times of the files."""

import subprocess
from contextlib import suppress
from enum import Enum, auto
from pathlib import Path

from conclave.base.errors import UsageError
from conclave.base.git import git
from conclave.checking.loading.dependencies import dependencies_of
from conclave.language.diagnostics.source_positions import SHIPPED_DIRS
from conclave.language.model import Model
from conclave.regression.suites.suite import read_suite
from conclave.semantics.traces.author_code import AuthorCode

_COPYING_SECONDS = 0.2
"""Files that are copied together are at most this far apart. Recording takes longer."""
_RESULTS = "^(states|transitions|properties|limits) *="
"""Lines that recording writes. A commit that changes only other lines of a suite has recorded nothing."""


class History(Enum):
    UNCHANGED = auto()
    CHANGED = auto()
    UNKNOWN = auto()


def history_of(model: Model, suite: Path) -> History:
    sources = [dependencies_of(cls) for cls in AuthorCode.of(model).source_classes()]
    files = {file for source in sources for file in source.files}
    own = [file.resolve() for file in files if not str(file).startswith(SHIPPED_DIRS)]
    if not own:
        return History.UNCHANGED if files else History.UNKNOWN

    try:
        if any(config.recorded_with for config in read_suite(suite).configurations):
            return History.UNKNOWN  # the file shows when those were recorded, and not when the older ones were
        history = _of_files(own, suite)
        if history is History.UNCHANGED and not all(source.is_complete for source in sources):
            # A program imports modules of its folder that this process never loads.
            neighbors = sorted({neighbor for file in own for neighbor in file.parent.glob("*.py")})
            return history if _of_files(neighbors, suite) is history else History.UNKNOWN
        return history
    except (OSError, UsageError):  # a file has changed during the check
        return History.UNKNOWN


def _of_files(files: list[Path], suite: Path) -> History:
    return _from_git(files, suite.resolve()) or _from_times(files, suite)


def _from_git(files: list[Path], suite: Path) -> History | None:
    """Compare the model with that of the commit that has the recorded results. None if there is no such commit."""
    folder = suite.parent
    names = [str(file) for file in files]
    try:
        if git(folder, "diff", "--name-only", "-G", _RESULTS, "HEAD", "--", suite.name):
            return None
        last = git(folder, "log", "-1", "--format=%H %ct %P", "-G", _RESULTS, "--", suite.name).split()
        if not last:
            return None
        git(folder, "ls-files", "--error-unmatch", "--", *names)
        has_other_parameters = git(folder, "diff", "--name-only", "-G", "^parameters", last[0], "--", suite.name)
        if has_other_parameters or git(folder, "diff", "--name-only", last[0], "--", *names):
            return History.CHANGED
        is_shallow = git(folder, "rev-parse", "--is-shallow-repository").strip() == "true"
    except UsageError:
        return None

    _, committed, *parents = last
    if is_shallow and not parents:  # the first commit of such a clone seems to add every file
        return History.UNKNOWN
    edited = max(file.stat().st_mtime for file in files)
    was_edited_before_commit = _recording_time(suite) + _COPYING_SECONDS < edited < int(committed) + 1
    return History.CHANGED if was_edited_before_commit else History.UNCHANGED


def _from_times(files: list[Path], suite: Path) -> History:
    """A copy may keep the time of modification, but not that of the change of status."""
    recorded = _recording_time(suite)
    if max(file.stat().st_ctime for file in files) + _COPYING_SECONDS < recorded:
        return History.UNCHANGED
    if max(file.stat().st_mtime for file in files) > recorded + _COPYING_SECONDS:
        return History.CHANGED
    return History.UNKNOWN


def _recording_time(suite: Path) -> float:
    """Recording creates the file anew, while most editors write into it. On Linux, only stat(1) tells its birth."""
    status = suite.stat()
    birth = float(getattr(status, "st_birthtime", 0))
    if not birth:
        with suppress(OSError, ValueError):
            output = subprocess.run(["stat", "-L", "-c", "%.3W", "--", suite], capture_output=True, check=False).stdout
            birth = float(output.replace(b",", b"."))
    return min(birth or status.st_mtime, status.st_mtime)
