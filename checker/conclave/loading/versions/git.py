"""Asks git about a repository."""

import os
import subprocess
from pathlib import Path

from conclave.base.errors import UsageError


def git(folder: Path, *args: str, environment: dict[str, str] | None = None) -> str:
    """Return the output of a command. Raise ``UsageError`` if it fails."""
    try:
        variables = {**os.environ, **(environment or {})}
        process = subprocess.run(["git", *args], cwd=folder, env=variables, capture_output=True, check=False)
    except OSError:
        raise UsageError("versions are looked up with git, which is not installed") from None
    if process.returncode:
        raise UsageError("git: " + process.stderr.decode(errors="replace").strip().partition("\n")[0])
    return os.fsdecode(process.stdout)
