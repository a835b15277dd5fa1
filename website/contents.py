"""The pages of Conclave's site, and their order."""

from pathlib import Path

from conclave.command.manual.pages import GROUPS
from website.manual import Manual
from website.reference import page_of_schema, write_reference

_OUTSIDE_DOCS = {
    "contributing": "CONTRIBUTING.md",
    "architecture": "ARCHITECTURE.md",
    "benchmarks": "benchmarks/README.md",
}


def conclave_manual(top: Path, *, pictures: bool) -> Manual:
    """Return the manual of the checkout ``top``."""
    return Manual(top, _sidebar(), _OUTSIDE_DOCS, write_reference, page_of_schema)


def _sidebar() -> dict[str, list[str]]:
    """Return the groups of ``conclave help``, with the pages that only the site has."""
    groups = {caption: names.split() for caption, names in GROUPS.items()}
    reference = groups["Reference"]
    reference.insert(reference.index("reference") + 1, "names")
    reference.insert(reference.index("output") + 1, "json")
    return {**groups, "Development": list(_OUTSIDE_DOCS)}
