"""How notebooks and ``print`` show a trace, a verdict or a run: reports register here, since no trace knows them."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from conclave.base.turns import INTERFACE

drawn_by: dict[str, Callable[[Any], str]] = {}
"""By the name of a class, what makes a picture (SVG or HTML) of its objects."""


written_by: dict[str, Callable[[Any], str]] = {}
"""By the name of a class, what writes its objects as text, for ``print``."""


def picture(of: object) -> str | None:
    """A picture of an object, if the reports are loaded; notebooks show its text otherwise."""
    draw = drawn_by.get(type(of).__name__)
    return None if draw is None else INTERFACE.taken_by(draw)(of)


def text(of: object) -> str:
    """An object as ``print`` shows it: at length, if the reports are loaded."""
    write = written_by.get(type(of).__name__)
    return repr(of) if write is None else INTERFACE.taken_by(write)(of)
