"""Builds HTML and SVG safely: any string that is not ``Markup`` is escaped, and absolute paths are removed."""

import base64
import html
import json
import os
import re
import textwrap
import zlib
from collections.abc import Iterable, Sequence
from contextlib import suppress
from functools import cache, lru_cache
from importlib.resources import files
from pathlib import Path

import markupsafe
from markupsafe import Markup as Markup

from conclave.semantics.traces.trace_text import printable

_FILE_SUFFIX = re.compile(r"\.(?:py|toml|smt2)\b")
_PATH_START = re.compile(r"(?<![\w./<])/")
_MAX_PATH_LENGTH = 1024
_TITLE_LINE_HEIGHT = 18.0
_TITLE_CHAR_WIDTH = 7.2
_BOLD_CHAR_WIDTH = 8.6


EMPTY = Markup("")


def escape(text: object) -> Markup:
    """Escape text unless it is already markup. Control characters are made visible."""
    return join([text])


def join(parts: Iterable[object]) -> Markup:
    return Markup(_joined(parts))


def _joined(parts: Iterable[object]) -> str:
    return "".join([part if isinstance(part, Markup) else _escaped(str(part)) for part in parts])


@lru_cache(maxsize=4096)
def _escaped(text: str) -> str:
    """A long diagram has the same few names, classes and numbers many thousand times."""
    return str(markupsafe.escape(printable(text)))


_VOID_TAGS = {"meta", "input", "br", "hr", "img", "link"}
_SELF_CLOSING_TAGS = {"path", "rect", "line", "circle"}


def element(name: str, /, *children: object, **attributes: object) -> Markup:
    """Build an element. ``class_`` becomes ``class``, and ``data_step`` becomes ``data-step``.

    Attributes that are None or False are omitted, and True gives a bare attribute. Floats get at most one decimal.
    """
    rendered = []
    for key, value in attributes.items():
        if value is None or value is False:
            continue
        attribute = key.rstrip("_").replace("_", "-")
        if value is True:
            rendered.append(f" {attribute}")
        else:
            text = f"{value:.1f}".removesuffix(".0") if isinstance(value, float) else _joined([value])
            rendered.append(f' {attribute}="{text}"')

    if name in _SELF_CLOSING_TAGS and not children:
        return Markup(f"<{name}{''.join(rendered)}/>")
    start = f"<{name}{''.join(rendered)}>"
    if name in _VOID_TAGS:
        return Markup(start)
    return Markup(f"{start}{_joined(children)}</{name}>")


def compressed_markup(markup: Markup) -> Markup:
    """Compress markup, to about a tenth of its size, into an element that the page inflates on demand."""
    text = base64.b64encode(zlib.compress(without_absolute_paths(markup).encode(), 9)).decode()
    return element("script", Markup(text), type="text/plain", class_="packed")


def embedded_json(element_id: str, data: object) -> Markup:
    """Embed data as JSON, escaped so that it cannot close the script element."""
    text = json.dumps(data, separators=(",", ":"))
    for char in "<>&":
        text = text.replace(char, f"\\u{ord(char):04x}")
    return element("script", Markup(text), type="application/json", id=element_id)


def svg_image(
    width: float, height: float, class_: str, styles: Sequence[str], *shapes: Markup, title: Sequence[str] = ()
) -> Markup:
    """Return an SVG that stands alone, with its own style sheets and background.

    title: the paragraphs above the shapes. The first is bold.
    """
    title = [without_absolute_paths(text) for text in title]
    heading, top = _title_lines(title, width)
    if title:
        name = element("title", ". ".join(title))
        shapes = (name, *heading, element("g", *shapes, transform=f"translate(0 {top:g})"))
        height += top

    style = element("style", Markup(resource(*styles)))
    paper = element("rect", class_="paper", width=width, height=height)
    size = {"width": width, "height": height, "viewBox": f"0 0 {width:g} {height:g}"}
    return element("svg", style, paper, *shapes, xmlns="http://www.w3.org/2000/svg", class_=class_, **size)


def _title_lines(title: Sequence[str], width: float) -> tuple[list[Markup], float]:
    """Return the lines of a title, and the height that they take."""
    lines = []
    y = 4.0
    for number, text in enumerate(title):
        font = f"font: {400 if number else 700} 13px system-ui, 'DejaVu Sans', sans-serif"
        char_width = _TITLE_CHAR_WIDTH if number else _BOLD_CHAR_WIDTH
        for line in textwrap.wrap(text, max(int((width - 24) / char_width), 1), break_on_hyphens=False):
            y += _TITLE_LINE_HEIGHT
            lines.append(element("text", line, x=12.0, y=y, style=font))
    return lines, y + 10


@cache
def resource(*names: str) -> str:
    """Return style sheets or scripts, such as ``page.css``, with indentation stripped to keep pages small."""
    texts = (files("conclave.command.reports").joinpath(name).read_text(encoding="utf-8") for name in names)
    return "".join(f"{line.strip()}\n" for text in texts for line in text.splitlines())


def without_absolute_paths(text: str) -> str:
    """Make each path in HTML or a script relative to the working directory, or reduce it to the file name.

    Pages are shared, and should not reveal the names of users, projects or machines.
    """
    parts = []
    consumed = 0
    shorten = cache(_shorten)

    # A path may contain spaces, so its beginning is unknown: try each slash, and ask whether such a file exists.
    for suffix in _FILE_SUFFIX.finditer(text):
        delimiters = (text.rfind(delimiter, consumed, suffix.start()) for delimiter in "<\n")
        first = max(consumed, suffix.start() - _MAX_PATH_LENGTH, *delimiters)
        for slash in _PATH_START.finditer(text, first, suffix.start()):
            short = shorten(text[slash.start() : suffix.end()])
            if short is not None:
                parts += [text[consumed : slash.start()], short]
                consumed = suffix.end()
                break

    return "".join([*parts, text[consumed:]])


def _shorten(escaped: str) -> str | None:
    """Return the tail of a path with its escaping intact, or None if no such file exists."""
    # The path may be escaped for HTML, for JSON, for a shell, or for several of them.
    decodings = [escaped, html.unescape(escaped)]
    with suppress(ValueError):
        decodings += [json.loads(f'"{text}"') for text in decodings]
    decodings += [text.replace("""'"'"'""", "'") for text in decodings]
    path = next((Path(text) for text in decodings if os.path.isfile(text)), None)
    if path is None:
        return None

    part_count = 1
    with suppress(ValueError, OSError):
        part_count = len(path.relative_to(Path.cwd()).parts)
    return "/".join(escaped.split("/")[-part_count:])
