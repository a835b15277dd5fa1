"""Removes absolute paths from pages, which are shared and should not reveal user, project or machine names."""

from __future__ import annotations

import html
import json
import os
import re
from contextlib import suppress
from functools import cache
from pathlib import Path

_FILE_SUFFIX = re.compile(r"\.(?:py|toml|smt2)\b")
_PATH_START = re.compile(r"(?<![\w./<])/")
_MAX_PATH_LENGTH = 1024


def without_absolute_paths(text: str) -> str:
    """Make each path in HTML or a script relative to the working directory, or reduce it to the file name."""
    parts, consumed, shorten = [], 0, cache(_shorten)
    for suffix in _FILE_SUFFIX.finditer(text):
        delimiters = (text.rfind(delimiter, consumed, suffix.start()) for delimiter in '"<\n')
        first = max(consumed, suffix.start() - _MAX_PATH_LENGTH, *delimiters)
        for slash in _PATH_START.finditer(text, first, suffix.start()):
            if (short := shorten(text[slash.start() : suffix.end()])) is not None:
                parts += [text[consumed : slash.start()], short]
                consumed = suffix.end()
                break
    return "".join([*parts, text[consumed:]])


def _shorten(escaped: str) -> str | None:
    """Return the tail of a path with its escaping intact, or None if no such file exists."""
    decodings = [escaped, html.unescape(escaped)]
    with suppress(ValueError):
        decodings += [json.loads(f'"{text}"') for text in decodings]
    path = next((Path(text) for text in decodings if os.path.isfile(text)), None)
    if path is None:
        return None
    part_count = 1
    with suppress(ValueError, OSError):
        part_count = len(path.relative_to(Path.cwd()).parts)
    return "/".join(escaped.split("/")[-part_count:])
