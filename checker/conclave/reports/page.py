"""The shell of every page: one file, no request to anywhere, and no script but its own."""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Sequence

from conclave.language.warnings import ModelWarning
from conclave.reports.markup import NOTHING, Markup, element, join
from conclave.reports.private_paths import without_absolute_paths
from conclave.reports.resources import resource
from conclave.runs.words import place_words

_STYLES = ("colors.css", "dark.css", "marks.css", "sequence/sequence.css", "page.css")


def page(
    title: str,
    body: Markup,
    script: str,
    *,
    style: str = "",
    connect: str = "'none'",
    before: str = "",
    framed: Sequence[str] = (),
) -> str:
    """A whole page. ``style`` comes on top of what all pages share; ``connect`` says what the script may fetch.

    before: a script that runs first, and that the page may run once more as a worker. framed: the scripts of pages that
    this one holds and opens in a frame.
    The page forbids its own browser whatever it does not need: a script runs only if it is one of these, by its hash.
    """
    title, body = without_absolute_paths(title), Markup(without_absolute_paths(body))
    scripts = [without_absolute_paths(one) for one in (before, script) if one]
    framed = [without_absolute_paths(one) for one in framed]
    allowed = " ".join(
        f"'sha256-{base64.b64encode(hashlib.sha256(one.encode()).digest()).decode()}'" for one in [*scripts, *framed]
    )
    workers = " blob:; worker-src blob:" if before or framed else ""
    frames = "frame-src blob:; " if framed else ""
    policy = (
        f"default-src 'none'; style-src 'unsafe-inline'; script-src {allowed}{workers}; connect-src {connect}; "
        f"{frames}img-src data:; base-uri 'none'; form-action 'none'"
    )
    head = element(
        "head",
        element("meta", charset="utf-8"),
        element("meta", http_equiv="Content-Security-Policy", content=policy),
        element("meta", name="viewport", content="width=device-width, initial-scale=1"),
        element("meta", name="color-scheme", content="light dark"),
        element("title", title),
        element("link", rel="icon", href="data:,"),
        element("style", Markup("".join(resource(name) for name in _STYLES) + style)),
    )
    content = element("body", body, *(element("script", Markup(one)) for one in scripts), class_="conclave")
    return f"<!DOCTYPE html>\n{element('html', head, content, lang='en')}\n"


def paragraph(text: str, class_: str | None = None) -> Markup:
    """A paragraph; nothing for empty text."""
    return element("p", text, class_=class_) if text else NOTHING


def warning_boxes(warnings: Sequence[ModelWarning]) -> Markup:
    """A box for each warning."""
    return join(
        element(
            "p",
            element("strong", "Warning: "),
            join([element("code", place_words(one.position)), ": "]) if one.position else "",
            one.words,
            class_="warning",
            role="note",
        )
        for one in warnings
    )


def slug(text: str) -> str:
    """The text as part of an address: small letters, digits and dashes."""
    made = "".join(c if c.isascii() and c.isalnum() else "-" for c in text.lower())
    return "-".join(part for part in made.split("-") if part)[:60] or "x"
