"""Figures in Markdown, as ``README.md`` shows them."""

from __future__ import annotations

import os
import platform
import re
from pathlib import Path


def machine() -> str:
    """The processor and its cores. A virtual machine may hide all of its name but family and model."""
    info = Path("/proc/cpuinfo")
    facts = dict(re.findall(r"^(.+?)\s*: (.*)$", info.read_text(), re.M)) if info.exists() else {}
    name = facts.get("model name") or platform.processor() or platform.machine()
    kind = f" (family {facts['cpu family']}, model {facts['model']})" if "cpu family" in facts else ""
    return f"{name}{kind}, {os.cpu_count()} cores, {platform.system()}"


def head(*names: str) -> str:
    """The head of a table whose first column is text."""
    return row(*names) + "\n" + row("---", *["---:"] * (len(names) - 1))


def row(*cells: str) -> str:
    """A row of a table."""
    return f"| {' | '.join(cells)} |"


def count(number: int) -> str:
    """In groups of three digits."""
    return f"{number:,}".replace(",", " ")


def rounded(number: float) -> str:
    """Two digits: more would not repeat."""
    return f"{number:.{2 if number < 0.995 else 1 if number < 9.95 else 0}f}"


def seconds(number: float) -> str:
    """With the unit."""
    return f"{rounded(number)} s"


def megabytes(number: float) -> str:
    """Bytes, as millions."""
    return f"{count(round(number / 1e6))} MB"
