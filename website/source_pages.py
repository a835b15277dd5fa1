"""Pages for the files and folders of the checkout that the manual links to."""

from collections.abc import Iterator
from html import escape
from pathlib import Path

from pygments import highlight
from pygments.formatters import HtmlFormatter
from pygments.lexers import TextLexer, get_lexer_for_filename
from pygments.util import ClassNotFound

from conclave.command.new import BUILT
from website.links import Links, relative_link, source_page


def source_pages(links: Links) -> Iterator[tuple[str, str]]:
    """Yield each linked path with the HTML that shows it. The listing of a folder links to further paths."""
    done: set[str] = set()
    while waiting := sorted(links.sources - done):
        for path in waiting:
            file = links.manual.top / path
            content = _listing(path, links) if file.is_dir() else _highlighted(file)
            yield path, f'<section class="source"><h1>{escape(path).replace("/", "/<wbr>")}</h1>{content}</section>'
        done.update(waiting)


def _listing(path: str, links: Links) -> str:
    page = source_page(path)
    items = []
    for file in sorted((links.manual.top / path).iterdir()):
        if file.name.startswith(".") or file.name in BUILT:
            continue
        if address := links.address_of(f"{path}/{file.name}", page):
            name = escape(file.name) + "/" * file.is_dir()
            items.append(f'<li><a href="{relative_link(page, address)}">{name}</a></li>')
    return f"<ul>{''.join(items)}</ul>"


def _highlighted(file: Path) -> str:
    """Return a file in color. As on GitHub, its tenth line has the anchor ``L10``."""
    try:
        lexer = get_lexer_for_filename(file.name, stripnl=False)
    except ClassNotFound:
        lexer = TextLexer(stripnl=False)
    html: str = highlight(file.read_text("utf-8", errors="replace"), lexer, HtmlFormatter(linespans="L"))
    return html.replace('<span id="L-', '<span id="L')
