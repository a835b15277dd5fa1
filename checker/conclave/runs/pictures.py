"""Renderers of traces and results for notebooks and ``print``. ``reports`` is a higher layer, so it registers them
here.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from conclave.base.turns import INTERFACE

drawn_by: dict[str, Callable[[Any], str]] = {}
"""SVG or HTML renderers, by class name."""


written_by: dict[str, Callable[[Any], str]] = {}
"""Text renderers, by class name."""


def picture(value: object) -> str | None:
    """Render ``value`` as SVG or HTML; None if no renderer is loaded, in which case notebooks show text."""
    draw = drawn_by.get(type(value).__name__)
    return None if draw is None else INTERFACE.taken_by(draw)(value)


def text(value: object) -> str:
    """Render ``value`` as text, falling back on ``repr`` if no renderer is loaded."""
    write = written_by.get(type(value).__name__)
    return repr(value) if write is None else INTERFACE.taken_by(write)(value)
