"""Finds the settings in a file that the checked code reads, such as ``.env``, so that their secrets are masked.

One pattern reads the usual formats: assignments as in a shell, INI, TOML, YAML and JSON.
"""

import os
import re
from collections.abc import Iterator
from functools import lru_cache
from importlib.machinery import all_suffixes

from conclave.base.masking import add_setting

MAX_BYTES = 1 << 16
"""A larger file holds data, and no settings."""
_CODE = tuple(all_suffixes())
_QUOTED = r""" "(?:[^"\\]|\\.)*+" | '[^']*' """
_END = r""" [ \t]+\# | ,? [ \t\r]* $ | ,\s* ["'][\w.-]+["'] \s*: | ,[ ][\w.-]+ (?: :[ ] | [ ]= ) """
_SETTING = rf"""(?xm)
    ^ [ \t]* [\#;] .*
  | ["']? (?<![\w.-]) (?P<name> [A-Za-z_][\w.-]*+ ) ["']? [ \t]* (?: =(?!=*\r?$) | :(?=[\s"'{{\[]) | (?<=["']): ) [ \t]*
    (?: (?P<quoted> {_QUOTED} ) | (?P<bare> [^\s{{\[|>] .*? ) (?= {_END} ) )?
  | (?<!\w) (?P<item> {_QUOTED} )
  | ^ [ \t]* (?: -[ ] )? (?P<line> (?! [\w.-]+ (?: =[^=\s] | :\s ) ) [^\s{{}}\[\]<>"']++ ) [ \t\r]* $
  | (?P<word> [^\s{{}}\[\]<>"']{{12,}}+ )
"""
"""A comment, a name with its value, an item of a list, a line that is one value, or a long word in another format."""


def note_secrets(path: str, content: bytes) -> None:
    """Mask the secrets of a file from now on, unless it is code or data."""
    if len(content) <= MAX_BYTES and b"\0" not in content and not path.endswith(_CODE):
        _note_text(os.path.basename(path).lower(), content.decode("utf-8-sig", errors="surrogateescape"))


@lru_cache(64)
def _note_text(file: str, text: str) -> None:
    for name, value in _settings(file, text):
        add_setting(name, value)


def _settings(name: str, text: str) -> Iterator[tuple[str, str]]:
    """Yield names and values. A value without a name has the one before it, or that of the file."""
    for match in re.finditer(_SETTING, text):
        name = match["name"] or name
        if plain := match["bare"] or match["line"] or match["word"]:
            yield name, plain
        elif quoted := (match["quoted"] or match["item"] or "")[1:-1]:
            yield name, quoted
            yield name, re.sub(r"\\(.)", lambda escape: "\n" if escape[1] == "n" else escape[1], quoted)
