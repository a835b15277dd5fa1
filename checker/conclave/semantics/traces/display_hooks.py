"""Renderers for notebooks and ``print``. ``reports`` is a higher layer, so it registers them here."""

from collections.abc import Callable
from typing import Any

from conclave.base.locks import API_LOCK

picture_renderers: dict[str, Callable[[Any], str]] = {}
"""SVG or HTML renderers, by class name."""


text_renderers: dict[str, Callable[[Any], str]] = {}
"""Text renderers, by class name."""


def render_picture(value: object) -> str | None:
    """Render ``value`` as SVG or HTML; None if no renderer is loaded, in which case notebooks show text."""
    draw = picture_renderers.get(type(value).__name__)
    if draw is None:
        return None
    return API_LOCK.synchronized(draw)(value)


def render_text(value: object) -> str:
    """Render ``value`` as text, falling back on ``repr`` if no renderer is loaded."""
    write = text_renderers.get(type(value).__name__)
    if write is None:
        return repr(value)
    return API_LOCK.synchronized(write)(value)
