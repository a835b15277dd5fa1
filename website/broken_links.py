"""Follows every link of a built site."""

from collections.abc import Iterator
from html.parser import HTMLParser
from pathlib import Path
from typing import NamedTuple
from urllib.parse import unquote, urlsplit


class BrokenLink(NamedTuple):
    file: str
    link: str
    reason: str


class _Page(HTMLParser):
    """The anchors of an HTML file, and its links, each with whether the browser loads it unasked."""

    def __init__(self, file: Path) -> None:
        super().__init__()
        self.anchors = {"", "top"}
        self.links: dict[tuple[str, bool], None] = {}
        self.feed(file.read_text("utf-8"))

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        for name, value in attrs:
            if value is None:
                continue
            if name == "id" or (tag, name) == ("a", "name"):
                self.anchors.add(value)
            elif name in ("href", "src") or (tag, name) == ("object", "data"):
                self.links[value, tag != "a"] = None
            elif name == "srcset":
                for candidate in value.split(","):
                    self.links[candidate.strip().partition(" ")[0], True] = None


def broken_links(site: Path) -> Iterator[BrokenLink]:
    """Yield the links that lead nowhere, and what a page would load from a host. Links to hosts are not followed."""
    site = site.resolve()
    pages = {file: _Page(file) for file in sorted(site.rglob("*.html"))}
    for file, page in pages.items():
        for link, is_loaded in page.links:
            if reason := _fault(link, is_loaded, file, site, pages):
                yield BrokenLink(file.relative_to(site).as_posix(), link, reason)


def _fault(link: str, is_loaded: bool, file: Path, site: Path, pages: dict[Path, _Page]) -> str | None:
    parts = urlsplit(link)
    if parts.netloc:
        return "the site must work offline" if is_loaded else None
    if parts.scheme in ("data", "mailto"):
        return None

    target = (file.parent / unquote(parts.path)).resolve() if parts.path else file
    if parts.scheme or not target.is_relative_to(site) or not target.is_file():
        return "no such file"
    if target in pages and unquote(parts.fragment) not in pages[target].anchors:
        return "no such anchor"
    return None
