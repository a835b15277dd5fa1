"""Puts back the comments that an edit of a TOML document has lost with the keys and tables that it removed."""

import re
from collections import Counter
from itertools import pairwise

_STRING = r'''"""(?:\\.|[^\\])*?"{3,5}|\'\'\'.*?'{3,5}|"(?:\\.|[^"\\])*"|'[^']*\''''
_HEADER = r"""^[ \t]*\[\[\s*["']?configuration["']?\s*\]\]"""
_TOKEN = re.compile(rf"(?P<header>{_HEADER})|{_STRING}|(?P<comment>#[^\n]*)", re.S | re.M)


def with_comments_of(before: str, after: str) -> str:
    """Return ``after`` with all comments of ``before``, each within its configuration."""
    old = split_configurations(before)
    new = split_configurations(after)
    if len(old) != len(new):
        old = [before]
        new = [after]
    return "".join("\n".join(_restored(a.split("\n"), b.split("\n"))) for a, b in zip(old, new, strict=True))


def split_configurations(text: str) -> list[str]:
    """Split a text before each ``[[configuration]]``. The comments that introduce it stay with the previous one."""
    starts = (match.start() for match in _TOKEN.finditer(text) if match["header"])
    return [text[start:end] for start, end in pairwise([0, *starts, len(text)])]


def _comments(lines: list[str]) -> dict[int, str]:
    """Return the comments by the number of their line."""
    text = "\n".join(lines)
    found = (match for match in _TOKEN.finditer(text) if match["comment"])
    return {text.count("\n", 0, match.start()): match["comment"].rstrip() for match in found}


def _restored(old: list[str], new: list[str]) -> list[str]:
    """The trailing comments and blank lines stay as they were. Other lost comments go before them."""
    comments = _comments(old)
    old_end = end_of_keys(old)
    new_end = end_of_keys(new)
    kept = Counter(_comments(new[:new_end]).values())

    lost = []
    for comment in (comment for number, comment in comments.items() if number < old_end):
        kept[comment] -= 1
        if kept[comment] < 0:
            lost.append(comment)
    return [*new[:new_end], *lost, *old[old_end:]]


def end_of_keys(lines: list[str]) -> int:
    comments = _comments(lines)
    is_content = [line.strip() not in ("", comments.get(number)) for number, line in enumerate(lines)]
    return max((number + 1 for number, flag in enumerate(is_content) if flag), default=0)
