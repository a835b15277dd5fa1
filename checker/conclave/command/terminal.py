"""Terminal size, line wrapping and colors."""

import os
import re
import shutil
import sys
import textwrap

from conclave.semantics.results.verdict import Outcome

_ANSI_COLORS = {Outcome.HOLDS: "32", Outcome.VIOLATED: "31", Outcome.UNKNOWN: "33", Outcome.MODEL_ERROR: "35"}

_REWORDINGS = {
    r"^not checked \((.*)\): (.*)": r"not checked: \2 (\1)",
    r"^this can be asked for every n:": "to prove it for every n:",
    r"every step keeps the set of (?:all|the) (.+? reachable states?), in a diagram of [\d\s]+ nodes?": (
        r"inductive invariant: the \1"
    ),
    r"half of a node hangs in a run while its other half goes on": "one thread of a node hangs in a run",
}
"""Texts that ``--json`` keeps as released, since programs may match them, and their wording for people."""


def reworded(text: str) -> str:
    for pattern, replacement in _REWORDINGS.items():
        text = re.sub(pattern, replacement, text)
    return text


def terminal_width() -> int | None:
    if sys.stdout.isatty():
        return shutil.get_terminal_size().columns
    return None


def fits_terminal(text: str) -> bool:
    """Return whether ``text`` and a prompt fit on the screen. Always true without a terminal."""
    return not sys.stdout.isatty() or text.count("\n") + 2 <= shutil.get_terminal_size().lines


def wrap_text(text: str, start: str = "", hang: int = 2, piped_width: int | None = None) -> str:
    """Wrap ``start + text`` to the terminal's width or ``piped_width``, indenting continuation lines by ``hang``."""
    width = terminal_width() or piped_width
    if width is None:
        return start + text
    return textwrap.fill(
        text, max(width, hang + 20), initial_indent=start, subsequent_indent=" " * hang,
        break_long_words=False, break_on_hyphens=False,
    )  # fmt: skip


def colorize(text: str, outcome: Outcome) -> str:
    """Color ``text`` by outcome, unless the output does not support colors or ``NO_COLOR`` is set."""
    if not sys.stdout.isatty() or os.environ.get("NO_COLOR") or os.environ.get("TERM") == "dumb":
        return text
    return f"\x1b[{_ANSI_COLORS[outcome]}m{text}\x1b[0m"
