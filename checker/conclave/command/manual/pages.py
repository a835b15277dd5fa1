"""The pages of the manual, and their sections."""

import re
from dataclasses import dataclass
from functools import cache
from importlib.resources import files

GROUPS = {
    "Guide": "install start-draw start-timeouts start-ci start-go tutorial verdicts language time faults costs "
    "programs suites",
    "Reference": "glossary verdict-reference unknown output reference language-reference bounds time-reference "
    "services fault-reference models choose-timeouts failover quantities engines proofs suite-reference upgrades "
    "evidence program-reference stores actors executables protocol conformance logs agents limits compatibility",
    "Contributors": "internals",
}
"""The pages in the order in which ``conclave help`` and the site's sidebar list them."""

CODE_BLOCK = re.compile(r"^```.*?^```", re.S | re.M)


@dataclass(frozen=True)
class Section:
    """A heading with all that stands under it. The section of a page's title is the whole page.

    own_text: the part between the heading and the first subsection.
    """

    page: str
    level: int
    heading: str
    text: str
    own_text: str

    @property
    def is_page(self) -> bool:
        return self.level == 1

    @property
    def topic(self) -> str:
        """What opens exactly this section after ``conclave help``."""
        if self.is_page:
            return f"{self.page}.md"
        return f"{self.page} {anchor(self.heading)}"


def anchor(heading: str) -> str:
    """Return the name by which links refer to a heading."""
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


@cache
def sections() -> tuple[Section, ...]:
    """Return the sections of all pages, each page before its parts."""
    found = []
    for file in sorted(files("conclave").joinpath("docs").iterdir(), key=lambda file: file.name):
        if file.name.endswith(".md"):
            found += sections_of(file.name.removesuffix(".md"), file.read_text("utf-8"))
    return tuple(found)


def pages() -> dict[str, Section]:
    return {section.page: section for section in sections() if section.is_page}


def sections_of(page: str, markdown: str) -> list[Section]:
    text = re.sub(r"^<!--.*?-->\n", "", markdown, flags=re.M)
    prose = CODE_BLOCK.sub(lambda block: " " * len(block[0]), text)  # comments in code look like headings
    headings = list(re.finditer(r"^(#+) (.*)", prose, re.M))

    found = []
    for k, heading in enumerate(headings):
        level = len(heading[1])
        later = headings[k + 1 :]
        own_end = next((other.start() for other in later), len(text))
        end = next((other.start() for other in later if len(other[1]) <= level), len(text))
        whole = text[heading.start() : end].strip()
        found.append(Section(page, level, heading[2], whole, text[heading.end() : own_end].strip()))
    return found
