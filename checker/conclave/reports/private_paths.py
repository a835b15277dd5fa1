"""Pages are made for sharing, and an absolute path tells the names of users, projects and machines."""

from __future__ import annotations

import html
import json
import os
import re
from contextlib import suppress
from functools import cache
from pathlib import Path

_ENDING = re.compile(r"\.(?:py|toml|smt2)\b")
_BEGINNING = re.compile(r"(?<![\w./<])/")
_LONGEST = 1024


def without_absolute_paths(text: str) -> str:
    """HTML or a script, with each file that it names relative to the working directory, or else by its name alone."""
    parts, done, shortened = [], 0, cache(_shortened)
    for ending in _ENDING.finditer(text):
        first = max(done, ending.start() - _LONGEST, *(text.rfind(mark, done, ending.start()) for mark in '"<\n'))
        for beginning in _BEGINNING.finditer(text, first, ending.start()):
            if (short := shortened(text[beginning.start() : ending.end()])) is not None:
                parts += [text[done : beginning.start()], short]
                done = ending.end()
                break
    return "".join([*parts, text[done:]])


def _shortened(written: str) -> str | None:
    """The end of a path, escaped as it is; None if there is no such file."""
    readings = [written, html.unescape(written)]
    with suppress(ValueError):
        readings += [json.loads(f'"{one}"') for one in readings]
    path = next((Path(one) for one in readings if os.path.isfile(one)), None)
    if path is None:
        return None
    kept = 1
    with suppress(ValueError, OSError):
        kept = len(path.relative_to(Path.cwd()).parts)
    return "/".join(written.split("/")[-kept:])
