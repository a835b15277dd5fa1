"""The revisions and the files in the name of a model, such as ``v1.4:locks.py -> locks.py:Lock``."""

import re
from collections.abc import Callable
from pathlib import Path

ARROW = " -> "
"""It joins the versions in the name of a rolling upgrade."""

LOADED_COMMITS: dict[tuple[str, str], str] = {}
"""By a revision and an absolute path, the commit from which that version was last loaded."""


def split_revision(name: str) -> tuple[str, str]:
    """Return the revision in the name of a version, or "" if it has none, and the rest."""
    revision, _, path = name.partition(":")
    return (revision, path) if Path(revision).suffix != ".py" and path.partition(":")[0].endswith(".py") else ("", name)


def names_revision(name: str) -> bool:
    """A file that exists is meant, even if it has a colon in its path."""
    revision, path = split_revision(name)
    return bool(revision) and not Path(f"{revision}:{path.partition(':')[0]}").exists()


def relocated(name: str, move: Callable[[str], str]) -> str:
    """Return a name with ``move`` applied to each file in it. A file with a colon in its path is no revision."""

    def one(version: str) -> str:
        revision, path = split_revision(version)
        if revision and not any(Path(file.partition(".py")[0] + ".py").exists() for file in (version, move(version))):
            return f"{revision}:{move(path)}"
        return move(version) if re.search(r"\.py(:[^/]*)?$", version) else version

    return ARROW.join(map(one, name.split(ARROW)))
