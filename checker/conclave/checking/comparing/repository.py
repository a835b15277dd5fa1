"""Git queries about the repository that contains the working directory."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from conclave.base.errors import UsageError

_SUBMODULE_MODE = "160000"


def root_of_repository() -> Path:
    return Path(_git(Path(), "rev-parse", "--show-toplevel").removesuffix("\n")).resolve()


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
        _git(root, "-c", "core.sparseCheckout=false", "read-tree", tree, environment=index)
        _git(root, "checkout-index", "--all", f"--prefix={directory}/", environment=index)
    for entry in _git_list(root, "ls-tree", "-r", tree):
        header, _, name = entry.partition("\t")
        if header.startswith(_SUBMODULE_MODE) and (root / name / ".git").exists():
            unpack(root / name, header.split()[2], directory / name)


def _tree_of(root: Path, revision: str) -> str:
    try:
        return _git(root, "rev-parse", "--verify", "--end-of-options", f"{revision}^{{tree}}").strip()
    except UsageError:
        remedy = "name a branch, a tag or a commit that git log shows; in CI, fetch it first (fetch-depth: 0)"
        raise UsageError(f"there is no commit {revision} in {root}: {remedy}") from None


def _git_list(root: Path, command: str, *args: str) -> list[str]:
    return _git(root, command, "-z", *args).split("\0")[:-1]


def _git(folder: Path, *args: str, environment: dict[str, str] | None = None) -> str:
    try:
        variables = {**os.environ, **(environment or {})}
        process = subprocess.run(["git", *args], cwd=folder, env=variables, capture_output=True, check=False)
    except OSError:
        raise UsageError("versions are looked up with git, which is not installed") from None
    if process.returncode:
        raise UsageError("git: " + process.stderr.decode(errors="replace").strip().partition("\n")[0])
    return os.fsdecode(process.stdout)
