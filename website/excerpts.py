"""The text of each section, from which ``static/excerpts.js`` takes the excerpts in the results of a search.

Sphinx would fetch each page for its excerpt, which browsers forbid under ``file://``. They do load a script.
"""

import json
from collections.abc import Iterator

from docutils import nodes

Section = tuple[str, str, str]
"""The anchor, the heading, and the text without that of subsections."""


def sections_of(document: nodes.document) -> Iterator[Section]:
    for section in document.findall(nodes.section):
        heading, *parts = section.children
        text = " ".join(part.astext() for part in parts if not isinstance(part, nodes.section | nodes.raw))
        yield section["ids"][0], heading.astext(), " ".join(text.split())


def script_of(sections: dict[str, list[Section]]) -> str:
    """Return a script that defines ``SECTIONS``: those of each page, by its address."""
    return f"const SECTIONS = {json.dumps(sections, sort_keys=True)};\n"
