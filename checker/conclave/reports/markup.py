"""Builds HTML and SVG safely: any string that is not ``Markup`` is escaped."""

from __future__ import annotations

import base64
import html
import json
import zlib
from typing import Any

from conclave.reports.private_paths import without_absolute_paths
from conclave.runs.trace_text import printable


class Markup(str):
    """A string that is already valid HTML or SVG."""

    __slots__ = ()


EMPTY = Markup("")


def escape(text: object) -> Markup:
    """Escape text unless it is already markup. Control characters are made visible."""
    return text if isinstance(text, Markup) else Markup(html.escape(printable(str(text)), quote=True))


def join(parts: Any) -> Markup:
    return Markup("".join(escape(part) for part in parts))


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
            text = f"{value:.1f}".removesuffix(".0") if isinstance(value, float) else escape(value)
            rendered.append(f' {attribute}="{text}"')
    if name in _SELF_CLOSING_TAGS and not children:
        return Markup(f"<{name}{''.join(rendered)}/>")
    start = f"<{name}{''.join(rendered)}>"
    return Markup(start) if name in _VOID_TAGS else Markup(f"{start}{join(children)}</{name}>")


def compressed_markup(markup: Markup) -> Markup:
    """Compress markup, to about a tenth of its size, into an element that the page inflates on demand."""
    text = base64.b64encode(zlib.compress(without_absolute_paths(markup).encode(), 9)).decode()
    return element("script", Markup(text), type="text/plain", class_="packed")


def embedded_json(element_id: str, data: Any) -> Markup:
    """Embed data as JSON, escaped so that it cannot close the script element."""
    text = json.dumps(data, separators=(",", ":"))
    for char in "<>&":
        text = text.replace(char, f"\\u{ord(char):04x}")
    return element("script", Markup(text), type="application/json", id=element_id)
