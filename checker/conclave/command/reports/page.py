"""The HTML skeleton of all pages, each a single file with a strict content security policy, and the explorer's page."""

import base64
import hashlib
import re
from collections.abc import Sequence

from conclave.command.reports.markup import EMPTY, Markup, element, join, resource, without_absolute_paths
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.semantics.traces.trace_text import format_position

_STYLES = ("colors.css", "dark.css", "marks.css", "sequence/sequence.css", "page.css")
_MAX_SLUG_LENGTH = 60


def html_page(
    title: str,
    body: Markup,
    script: str,
    *,
    style: str = "",
    connect: str = "'none'",
    prelude: str = "",
    frame_scripts: Sequence[str] = (),
) -> str:
    """Return a complete page whose policy allows only the given scripts, by hash.

    style: CSS to add to the shared style sheets.
    connect: the policy's ``connect-src``.
    prelude: a script that runs first and may also run as a worker.
    frame_scripts: the scripts of embedded pages that open in a frame.
    """
    # Paths are removed first, because the policy holds the hash of each script as it is served.
    title = without_absolute_paths(title)
    body = Markup(without_absolute_paths(body))
    scripts = [without_absolute_paths(code) for code in (prelude, script) if code]
    frame_scripts = [without_absolute_paths(code) for code in frame_scripts]
    policy = _security_policy(
        [*scripts, *frame_scripts],
        connect,
        has_workers=bool(prelude or frame_scripts),
        has_frames=bool(frame_scripts),
    )

    head = element(
        "head",
        element("meta", charset="utf-8"),
        element("meta", http_equiv="Content-Security-Policy", content=policy),
        element("meta", name="viewport", content="width=device-width, initial-scale=1"),
        element("meta", name="color-scheme", content="light dark"),
        element("title", title),
        element("link", rel="icon", href="data:,"),
        element("style", Markup(resource(*_STYLES) + style)),
    )
    content = element("body", body, *(element("script", Markup(code)) for code in scripts), class_="conclave")
    return f"<!DOCTYPE html>\n{element('html', head, content, lang='en')}\n"


def _security_policy(scripts: Sequence[str], connect: str, has_workers: bool, has_frames: bool) -> str:
    digests = (hashlib.sha256(code.encode()).digest() for code in scripts)
    allowed = " ".join(f"'sha256-{base64.b64encode(digest).decode()}'" for digest in digests)
    workers = " blob:; worker-src blob:" if has_workers else ""
    frames = "frame-src blob:; " if has_frames else ""
    return (
        f"default-src 'none'; style-src 'unsafe-inline'; script-src {allowed}{workers}; connect-src {connect}; "
        f"{frames}img-src data:; base-uri 'none'; form-action 'none'"
    )


def paragraph(text: str, class_: str | None = None) -> Markup:
    return element("p", text, class_=class_) if text else EMPTY


def warning_boxes(warnings: Sequence[ModelWarning]) -> Markup:
    return join(map(_warning_box, warnings))


def _warning_box(warning: ModelWarning) -> Markup:
    location = join([element("code", format_position(warning.position)), ": "]) if warning.position else ""
    return element("p", element("strong", "Warning: "), location, warning.words, class_="warning", role="note")


def slug(text: str) -> str:
    return "-".join(re.findall("[a-z0-9]+", text.lower()))[:_MAX_SLUG_LENGTH] or "x"


def live_page(title: str, summary: str, model: str = "", warnings: Sequence[ModelWarning] = ()) -> str:
    """Return the explorer page.

    Its script gets all data through ``askModel``. That function queries the server, unless ``model`` is given: a script
    that implements it and makes the page standalone.
    """
    keys = [("←", "one step back"), ("→", "one step on"), ("1", "… 9: take that step"), ("Backspace", "undo")]
    shortcuts = [element("span", element("kbd", key), f" {action}") for key, action in keys]
    body = element(
        "main",
        element("h1", title),
        paragraph(summary, "muted"),
        element("nav", class_="chips"),
        warning_boxes(warnings),
        element("div", class_="start"),
        element("details", element("summary", "Search for a state"), element("div", class_="tools"), class_="search"),
        element("p", class_="said", role="status", hidden=True),
        element("pre", class_="counterexample mono", hidden=True),
        element("div", element("div", class_="run"), element("div", class_="next"), class_="live"),
        element("div", *shortcuts, class_="legend"),
    )

    style = resource("live/live.css")
    if model:
        return html_page(f"{title}: Conclave", body, client_script(), style=style, prelude=model)
    script = resource("live/server.js", "timeline/timeline.js") + client_script()
    style += resource("timeline/timeline.css")
    return html_page(f"{title}: Conclave", body, script, style=style, connect="'self'")


def client_script() -> str:
    return resource("player.js", "live/live.js")
