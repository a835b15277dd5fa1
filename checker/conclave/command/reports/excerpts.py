"""Excerpts of the author's source for a page, with some lines marked."""

import linecache
from collections.abc import Iterable
from itertools import groupby

from conclave.base.errors import Position
from conclave.base.masking import masked
from conclave.command.reports.markup import Markup, element, join
from conclave.command.reports.page import paragraph
from conclave.semantics.traces.trace_text import format_position

_CONTEXT_BEFORE = 3
_CONTEXT_AFTER = 1
"""How many lines an excerpt shows around a marked line."""


def source_excerpts(places: Iterable[tuple[str, int]], style: str) -> Markup:
    """Return the source around each file and line. These lines get the class ``style``."""
    marked_by_file: dict[str, set[int]] = {}
    for file, number in places:
        marked_by_file.setdefault(file, set()).add(number)

    excerpts = []
    for file, marked in marked_by_file.items():
        shown: set[int] = set()
        for number in marked:
            shown.update(range(max(1, number - _CONTEXT_BEFORE), number + _CONTEXT_AFTER + 1))

        # Consecutive numbers have the same distance from their index.
        for _, consecutive in groupby(enumerate(sorted(shown)), key=lambda pair: pair[1] - pair[0]):
            excerpts.append(_excerpt(file, [number for _, number in consecutive], marked, style))
    return join(excerpts)


def _excerpt(file: str, numbers: list[int], marked: set[int], style: str) -> Markup:
    rows = []
    for number in numbers:
        code = masked(linecache.getline(file, number)).rstrip()
        classes = f"code-line {style}" if number in marked else "code-line"
        indent = f"--indent: {len(code) - len(code.lstrip())}"
        rows.append(element("span", element("span", str(number), class_="number"), code, class_=classes, style=indent))

    first_marked = Position(file, min(marked.intersection(numbers)), 1)
    location = paragraph(format_position(first_marked), "muted")
    return element("div", location, element("pre", *rows), class_="source")
