"""The paragraphs, list items and table rows of the manual that define a word.

The glossary and the guides define a word by putting it in bold. The reference defines the word that an entry begins
with. A word in backticks is a *name*, whose case matters; any other is a *term*.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from enum import IntEnum
from functools import cache

from conclave.command.manual.pages import CODE_BLOCK, Section, sections
from conclave.command.manual.places import linked

_LIST_MARK = r"(?:[-*]|\d+\.) "
_LINK = re.compile(r"\]\(([\w-]+)\.md(#[\w-]+)?\)")
_BLOCK = re.compile(rf"{CODE_BLOCK.pattern}|\S.*?(?=\n\n|\n```|\Z)", CODE_BLOCK.flags)


class Rank(IntEnum):
    """How surely a passage is the definition of a word; the lowest rank wins."""

    ENTRY = 0
    """The glossary says in short what the word means in the output. A guide may say more."""
    BOLD = 1
    LISTED = 2
    FIRST_CELL = 3
    """The word only begins a row of some table, as the keys of a suite do."""


@dataclass(frozen=True)
class Definition:
    word: str
    is_name: bool
    rank: Rank
    text: str
    section: Section

    @property
    def is_entry(self) -> bool:
        return self.rank is Rank.ENTRY

    @property
    def further_reading(self) -> Section:
        """The section that says more: the one to which an entry of the glossary links, or else the word's own."""
        links = _LINK.findall(self.text) if self.is_entry else []
        targets = (section for page, heading in links for section in linked(page + heading))
        return next(targets, self.section)


@dataclass(frozen=True)
class _Passage:
    """text: what the reader is shown. prose: the part of it that may define words. label: what an entry begins with."""

    text: str
    prose: str
    label: str = ""


@cache
def definitions() -> tuple[Definition, ...]:
    return tuple(definition for section in sections() for definition in definitions_in(section))


def definitions_in(section: Section) -> Iterator[Definition]:
    bold_rank = Rank.BOLD
    label_rank = Rank.FIRST_CELL
    if section.page == "reference":
        bold_rank = label_rank = Rank.LISTED
    elif section.page == "glossary":
        bold_rank = Rank.ENTRY

    for passage in _passages(section.own_text):
        ranks = dict.fromkeys(_words(passage.label), label_rank)
        for span in re.finditer(r"`[^`]*`|\*\*(.+?)\*\*", passage.prose):  # stars in code are no markup
            ranks |= dict.fromkeys(_words(span[1] or ""), bold_rank)
        for (word, is_name), rank in ranks.items():
            yield Definition(word, is_name, rank, passage.text, section)


def _words(markdown: str) -> list[tuple[str, bool]]:
    """Return the words of an enumeration, each with whether it is a name. Names lose ``@`` and any arguments."""
    text = re.sub(r"\[(.*?)\]\(.*?\)", r"\1", markdown)
    names = [re.match(r"@?([\w-]+)($|[(=]| [A-Z])", code) for code in re.findall("`(.*?)`", text)]
    terms = [term.strip(" *:.").lower() for term in re.sub("`.*?`", "", text).split(",")]
    return [*((name[1], True) for name in names if name), *((term, False) for term in terms if term)]


def _passages(text: str) -> Iterator[_Passage]:
    blocks = _BLOCK.findall(text)
    for k, block in enumerate(blocks):
        if block.startswith("```"):
            continue
        if block.startswith("|"):
            header, _, *rows = block.splitlines()
            yield from (_row(header, row) for row in rows)
        elif re.match(_LIST_MARK, block):
            yield from map(_item, re.split(f"^{_LIST_MARK}", block, flags=re.M)[1:])
        else:
            yield _paragraph(block, "".join(blocks[k + 1 : k + 2]))


def _paragraph(block: str, following: str) -> _Passage:
    """Return a paragraph with its example, or with whatever its last colon announces."""
    if following.startswith("```") or block.endswith(":"):
        return _Passage(f"{block}\n\n{following}", block)
    return _Passage(block, block)


def _item(item: str) -> _Passage:
    text = re.sub(r"\n +", "\n", item.strip())
    label = re.match("`[^`]*`(?=:)", text)
    return _Passage(text, text, label[0] if label else "")


def _row(header: str, row: str) -> _Passage:
    """Return a table row as its first cell, followed by the others with the titles of their columns."""
    label, *cells = _cells(row)
    _, *titles = _cells(header)
    if titles in ([""], ["meaning"]):
        return _Passage(f"{label}: {cells[0]}", row, label)

    lines = [label, ""]
    for title, cell in zip(titles, cells, strict=False):
        if title and cell:
            lines.append(f"- {title}: {cell}")
        elif cell:
            lines.append(f"- {cell}")
    return _Passage("\n".join(lines), row, label)


def _cells(row: str) -> list[str]:
    return [cell.strip().replace("\\|", "|") for cell in re.split(r"(?<!\\)\|", row)[1:-1]]
