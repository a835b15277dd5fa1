"""The pages of Conclave's site, and their order."""

from pathlib import Path

from conclave.command.manual.pages import GROUPS
from website.manual import Manual

_OUTSIDE_DOCS = {
    "contributing": "CONTRIBUTING.md",
    "architecture": "ARCHITECTURE.md",
    "benchmarks": "benchmarks/README.md",
}


def conclave_manual(top: Path, *, pictures: bool) -> Manual:
    """Return the manual of the checkout ``top``."""
    return Manual(top, _sidebar(), _OUTSIDE_DOCS)


def _sidebar() -> dict[str, list[str]]:
    """Return the groups of ``conclave help``, with the pages that only the site has."""
    groups = {caption: names.split() for caption, names in GROUPS.items()}
    return {**groups, "Development": list(_OUTSIDE_DOCS)}
