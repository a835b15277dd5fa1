"""Loads the style sheets and scripts that pages embed."""

from __future__ import annotations

from functools import cache
from importlib.resources import files


@cache
def resource(name: str, package: str = "conclave.reports") -> str:
    """Return a package file such as ``page.css``, with indentation stripped to keep pages small."""
    text = files(package).joinpath(name).read_text(encoding="utf-8")
    return "".join(f"{line.strip()}\n" for line in text.splitlines())
