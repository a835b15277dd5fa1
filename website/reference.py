"""The generated pages of the reference: all names and options, and the keys of ``--json`` with their schema."""

import re
from collections import Counter
from pathlib import Path

from conclave.command.main import build_parser
from conclave.command.manual.json_keys import SCHEMA_FILE, keys_text, schema_text
from conclave.command.manual.names import reference_text
from conclave.command.manual.pages import anchor


def write_reference(source: Path, files: Path) -> None:
    _, commands = build_parser()
    names = reference_text(commands)
    (source / "names.md").write_text(names, "utf-8")
    index = source / "reference.md"
    index.write_text(_with_links(index.read_text("utf-8"), names), "utf-8")
    (source / "json.md").write_text(keys_text(), "utf-8")
    (files / SCHEMA_FILE).write_text(schema_text(), "utf-8")


def _with_links(index: str, names: str) -> str:
    """Link each entry of ``docs/reference.md`` to its heading in ``names``, a page that only the site has."""
    anchors = {}
    seen: Counter[str] = Counter()
    for heading in re.findall(r"^##+ (.*)", names, re.M):
        stem = anchor(heading)
        anchors[heading] = f"{stem}-{seen[stem]}" if seen[stem] else stem  # as for FIFO, which follows Fifo
        seen[stem] += 1

    def linked(entry: re.Match[str]) -> str:
        heading = f"`{entry['name']}`"
        return f"- [{entry['code']}](names.md#{anchors[heading]}):"

    return re.sub(r"^- (?P<code>`@?(?P<name>[\w -]+)[^`]*`):", linked, index, flags=re.M)


def page_of_schema(path: str) -> str | None:
    """Let a link to the schema in the checkout lead to its readable page."""
    return "json.md" if Path(path).name == SCHEMA_FILE else None
