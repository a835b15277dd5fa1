"""The pages of Conclave's site, and their order."""

from pathlib import Path

from conclave.command.main import build_parser
from conclave.command.manual.names import reference_text
from conclave.command.manual.pages import GROUPS
from website.manual import Manual

_OUTSIDE_DOCS = {
    "contributing": "CONTRIBUTING.md",
    "architecture": "ARCHITECTURE.md",
    "benchmarks": "benchmarks/README.md",
}


def conclave_manual(top: Path, *, pictures: bool) -> Manual:
    """Return the manual of the checkout ``top``."""
    return Manual(top, _sidebar(), _OUTSIDE_DOCS, _write_reference)


def _write_reference(source: Path, files: Path) -> None:
    _, commands = build_parser()
    (source / "names.md").write_text(reference_text(commands), "utf-8")


def _sidebar() -> dict[str, list[str]]:
    """Return the groups of ``conclave help``, with the pages that only the site has."""
    groups = {caption: names.split() for caption, names in GROUPS.items()}
    groups["Reference"].insert(groups["Reference"].index("reference") + 1, "names")
    return {**groups, "Development": list(_OUTSIDE_DOCS)}
