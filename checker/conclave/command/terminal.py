"""Terminal size, line wrapping and colors."""

import os
import re
import shutil
import sys
from collections.abc import Iterator, Sequence

from conclave.semantics.results.verdict import Outcome

PIPED_WIDTH = 120
_MARGIN = 9

_MARK = r"(?:\x1b\[\d+m)?[✓◐○✗?](?:\x1b\[0m)? (?:\d+ )?"
_COMMAND = r"(?:^|(?<=: ))conclave (?:[^;,\n]|,(?! ))+(?=\n|$)"
_WORD = rf"(\s*)({_COMMAND}|(?:{_MARK})?\S+(?:(?<=\d) (?:\d{{3}}|s)\b\S*)*)"
"""A gap, and what stays on one line: a command at a line's end, so that it can be copied, a word, "98 598", "2 s" or
"○ 2 vacuous"."""
_VERDICT = re.compile(rf"(?<=  ){_MARK}.*?(?=  |\n|$)")
"""One of several verdicts in a row, which two spaces separate."""

_ANSI_COLORS = {Outcome.HOLDS: "32", Outcome.VIOLATED: "31", Outcome.UNKNOWN: "33", Outcome.MODEL_ERROR: "35"}


def terminal_width() -> int:
    return shutil.get_terminal_size().columns if sys.stdout.isatty() else PIPED_WIDTH


def fits_terminal(text: str) -> bool:
    """Return whether ``text`` and a prompt fit on the screen. Always true without a terminal."""
    return not sys.stdout.isatty() or text.count("\n") + 2 <= shutil.get_terminal_size().lines


def wrap_text(text: str, start: str = "", hang: int = 2) -> str:
    """Wrap ``start + text`` to the terminal's width, indenting continuation lines by ``hang``."""
    width = max(terminal_width(), hang + 20)
    lines = [start]
    for k, match in enumerate(re.finditer(_WORD, text)):
        gap, word = match.groups()
        verdict = _VERDICT.match(text, match.start(2))
        unbroken = verdict[0] if verdict and hang + _columns(verdict[0]) <= width else word
        if "\n" in gap or (k and _columns(lines[-1] + gap + unbroken) > width):
            lines.append(" " * hang + word)
        else:
            lines[-1] += gap + word
    return "\n".join(lines)


def _columns(line: str) -> int:
    """The codes of colors take no room."""
    return len(without_colors(line))


def aligned(rows: Sequence[Sequence[str]], gap: int = 3) -> Iterator[str]:
    """Yield the indented lines of a table. A column that is empty throughout takes no room."""
    widths = [max(map(_columns, column)) for column in zip(*rows, strict=True)]
    for row in rows:
        texts = (text + " " * (width - _columns(text)) for text, width in zip(row, widths, strict=True) if width)
        yield "  " + (" " * gap).join(texts).rstrip()


def without_colors(text: str) -> str:
    return re.sub(r"\x1b\[\d+m", "", text)


def labeled(label: str, *items: str) -> str:
    """Format a block with a label in its margin, and a line for each item. Without items, the block is empty."""
    lines = []
    for k, item in enumerate(filter(None, items)):
        margin = "" if k else f"{label} "
        lines.append(wrap_text(item, margin.ljust(_MARGIN), _MARGIN + 2))
    return "\n".join(lines)


def colorize(text: str, outcome: Outcome) -> str:
    """Color ``text`` by outcome, unless the output does not support colors or ``NO_COLOR`` is set."""
    if not sys.stdout.isatty() or os.environ.get("NO_COLOR") or os.environ.get("TERM") == "dumb":
        return text
    return f"\x1b[{_ANSI_COLORS[outcome]}m{text}\x1b[0m"
