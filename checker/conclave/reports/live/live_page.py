"""The live page: the diagram and the states of a run, as in a report, and beside them what can happen next."""

from __future__ import annotations

from collections.abc import Sequence

from conclave.language.warnings import ModelWarning
from conclave.reports.markup import element
from conclave.reports.page import page, paragraph, warning_boxes
from conclave.reports.resources import resource


def live_page(title: str, summary: str, model: str = "", warnings: Sequence[ModelWarning] = ()) -> str:
    """The page on which one explores a model.

    Its client asks ``askModel`` for everything but the name: a server, or the script of ``model``, which makes the page
    one that needs nothing else.
    """
    keys = [
        ("←", "one step back"),
        ("→", "one step on"),
        ("1", "… 9: take that step"),
        ("Backspace", "undo"),
    ]
    told = [element("span", element("kbd", key), f" {words}") for key, words in keys]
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
        element("div", *told, class_="legend"),
    )
    style = resource("live.css", "conclave.reports.live")
    if model:
        return page(f"{title}: Conclave", body, client(), style=style, before=model)
    script = resource("server.js", "conclave.reports.live") + client()
    return page(f"{title}: Conclave", body, script, style=style, connect="'self'")


def client() -> str:
    """The script of the page, which asks ``askModel`` for everything."""
    return resource("player.js") + resource("live.js", "conclave.reports.live")
