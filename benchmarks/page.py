"""Formatting of the Markdown tables in ``README.md``."""

import os
import platform
import re
from pathlib import Path


def machine() -> str:
    """Describe the processor and its cores. A virtual machine may reveal only the family and model numbers."""
    info = Path("/proc/cpuinfo")
    facts = dict(re.findall(r"^(.+?)\s*: (.*)$", info.read_text(), re.M)) if info.exists() else {}
    name = facts.get("model name") or platform.processor() or platform.machine()
    kind = f" (family {facts['cpu family']}, model {facts['model']})" if "cpu family" in facts else ""
    return f"{name}{kind}, {os.cpu_count()} cores, {platform.system()}"


def head(*names: str) -> str:
    """Format the header of a table whose first column is text."""
    return row(*names) + "\n" + row("---", *["---:"] * (len(names) - 1))


def row(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


def count(number: int) -> str:
    """Format an integer in groups of three digits."""
    return f"{number:,}".replace(",", " ")


def rounded(number: float) -> str:
    """Format a number with about two significant digits: more would not be reproducible."""
    return f"{number:.{2 if number < 0.995 else 1 if number < 9.95 else 0}f}"


def seconds(number: float) -> str:
    return f"{rounded(number)} s"


def megabytes(number: float) -> str:
    """Format a number of bytes in decimal megabytes."""
    return f"{count(round(number / 1e6))} MB"
