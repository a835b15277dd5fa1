"""The generated pages of the reference: all names and options, and the keys of ``--json`` with their schema."""

from pathlib import Path

from conclave.command.main import build_parser
from conclave.command.manual.json_keys import SCHEMA_FILE, keys_text, schema_text
from conclave.command.manual.names import reference_text


def write_reference(source: Path, files: Path) -> None:
    _, commands = build_parser()
    (source / "names.md").write_text(reference_text(commands), "utf-8")
    (source / "json.md").write_text(keys_text(), "utf-8")
    (files / SCHEMA_FILE).write_text(schema_text(), "utf-8")


def page_of_schema(path: str) -> str | None:
    """Let a link to the schema in the checkout lead to its readable page."""
    return "json.md" if Path(path).name == SCHEMA_FILE else None
