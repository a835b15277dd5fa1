"""Translates links between the files of a checkout into links within the site."""

import posixpath
import shutil
from pathlib import Path
from urllib.parse import quote, unquote, urlsplit

from website.manual import Manual

_SHOWN_BY_BROWSERS = (".html", ".svg", ".png", ".jpg", ".gif", ".pdf")


class Links:
    """The links of one build. A *path* starts at the top of the checkout, an *address* at the top of the site.

    sources: the linked files and folders that need a page of their own.
    written: how the Markdown spells a link, by the page and the link in its HTML.
    """

    def __init__(self, manual: Manual, source: Path, files: Path) -> None:
        self.manual = manual
        self.sources: set[str] = set()
        self.written: dict[tuple[str, str], str] = {}
        self._source = source
        self._files = files
        self._pages = {path: page for page, path in manual.written_pages.items()}

    def translate(self, page: str, link: str) -> str:
        """Return a link of a page as its HTML needs it. A link that leads nowhere stays, for ``broken_links.py``."""
        parts = urlsplit(link)
        if parts.scheme or parts.netloc or not parts.path:
            return link
        address = self.address_of(self._path(page, link), page)
        if address is None:
            return link
        translated = parts._replace(path=relative_link(page, address)).geturl()
        self.written[page, translated] = link
        return translated

    def picture(self, page: str, link: str) -> Path:
        """Return the file of a picture that a page shows."""
        path = self._path(page, link)
        candidates = (folder / path.removeprefix("docs/") for folder in (self._source, self._files))
        return next((file for file in candidates if file.is_file()), self.manual.top / path)

    def address_of(self, path: str, page: str) -> str | None:
        """Return where the site shows a path to the readers of a page, and see to it that it does."""
        for markdown in (path, posixpath.normpath(f"{path}/README.md")):
            if markdown in self._pages:
                return f"{self._pages[markdown]}.html"
        if path.startswith(("/", "../")) or path == "..":
            return None
        if path.startswith("docs/") and (generated := self._generated(path.removeprefix("docs/"))):
            return generated

        file = self.manual.top / path
        if not file.exists():
            return None
        stand_in = self.manual.page_of_source(path)
        if stand_in is not None and stand_in != f"{page}.md":
            return self._generated(stand_in)
        if file.suffix in _SHOWN_BY_BROWSERS:
            return self._copy(file, path.removeprefix("docs/"))
        self.sources.add(path)
        return f"{source_page(path)}.html"

    def _path(self, page: str, link: str) -> str:
        folder = posixpath.dirname(self.manual.path_of(page))
        return posixpath.normpath(posixpath.join(folder, unquote(urlsplit(link).path)))

    def _generated(self, name: str) -> str | None:
        if (self._files / name).is_file():
            return name
        if not (self._source / name).is_file():
            return None
        if name.endswith(".md"):
            return f"{name.removesuffix('.md')}.html"
        return self._copy(self._source / name, name)

    def _copy(self, file: Path, address: str) -> str:
        copy = self._files / address
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, copy)
        return address


def source_page(path: str) -> str:
    """Return the page that shows a file or a folder. GitHub Pages leaves out folders such as ``.github``."""
    return "source/" + "/".join(part.lstrip(".") for part in path.split("/"))


def relative_link(page: str, address: str) -> str:
    return quote(posixpath.relpath(f"/{address}", posixpath.dirname(f"/{page}")))
