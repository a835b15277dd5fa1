"""What git knows: the files of the repository around the working directory, now and in a commit."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from conclave.base.errors import UsageError

_SUBMODULE = "160000"
"""The mode of one in a tree."""


def root_of_repository() -> Path:
    """The top folder of the repository; raises ``UsageError`` outside of one."""
    return Path(_git(Path(), "rev-parse", "--show-toplevel").removesuffix("\n")).resolve()


def files_in(root: Path, pattern: str) -> list[Path]:
    """The files that match a pattern and that git does not ignore, committed or not."""
    names = _names(root, "ls-files", "--cached", "--others", "--exclude-standard", "--", pattern)
    return [path for name in sorted({*names}) if (path := root / name).is_file()]


def changed_since(root: Path, revision: str) -> set[Path]:
    """All that differs from a commit: changed, added and removed files, and submodules."""
    changed = _names(root, "diff", "--name-only", "--no-renames", _tree_of(root, revision), "--")
    return {root / name for name in (*changed, *_names(root, "ls-files", "--others", "--exclude-standard"))}


def unpack(root: Path, revision: str, directory: Path) -> None:
    """Put all files of a commit into a directory, with those of the submodules that are checked out."""
    tree = _tree_of(root, revision)
    # Not git archive, which leaves out and rewrites what .gitattributes names. The user's index is not touched.
    with TemporaryDirectory(prefix="conclave-") as folder:
        index = {"GIT_INDEX_FILE": str(Path(folder) / "index")}
        _git(root, "-c", "core.sparseCheckout=false", "read-tree", tree, environment=index)
        _git(root, "checkout-index", "--all", f"--prefix={directory}/", environment=index)
    for entry in _names(root, "ls-tree", "-r", tree):
        about, _, name = entry.partition("\t")
        if about.startswith(_SUBMODULE) and (root / name / ".git").exists():
            unpack(root / name, about.split()[2], directory / name)


def _tree_of(root: Path, revision: str) -> str:
    try:
        return _git(root, "rev-parse", "--verify", "--end-of-options", f"{revision}^{{tree}}").strip()
    except UsageError:
        remedy = "name a branch, a tag or a commit that git log shows; in CI, fetch it first (fetch-depth: 0)"
        raise UsageError(f"there is no commit {revision} in {root}: {remedy}") from None


def _names(root: Path, command: str, *words: str) -> list[str]:
    return _git(root, command, "-z", *words).split("\0")[:-1]


def _git(folder: Path, *words: str, environment: dict[str, str] | None = None) -> str:
    try:
        done = subprocess.run(
            ["git", *words], cwd=folder, env={**os.environ, **(environment or {})}, capture_output=True, check=False
        )
    except OSError:
        raise UsageError("versions are looked up with git, which is not installed") from None
    if done.returncode:
        raise UsageError("git: " + done.stderr.decode(errors="replace").strip().partition("\n")[0])
    return os.fsdecode(done.stdout)
