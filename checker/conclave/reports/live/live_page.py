"""The HTML of the interactive explorer: a trace player next to the list of enabled steps."""

from __future__ import annotations

from collections.abc import Sequence

from conclave.language.warnings import ModelWarning
from conclave.reports.markup import element
from conclave.reports.page import html_page, paragraph, warning_boxes
from conclave.reports.resources import resource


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
        element("div", element("div", class_="run"), element("div", class_="next"), class_="live"),
        element("div", *shortcuts, class_="legend"),
    )
    style = resource("live.css", "conclave.reports.live")
    if model:
        return html_page(f"{title}: Conclave", body, client_script(), style=style, prelude=model)
    script = resource("server.js", "conclave.reports.live") + client_script()
    return html_page(f"{title}: Conclave", body, script, style=style, connect="'self'")


def client_script() -> str:
    return resource("player.js") + resource("live.js", "conclave.reports.live")
