"""Typed access to TOML values. A value of the wrong type raises ``UsageError`` with its location."""

import re
import tomllib
import unicodedata
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError


def read_toml(path: Path) -> dict[str, Any]:
    """Parse a TOML file. Raise ``UsageError`` if it is unreadable or malformed."""
    try:
        text = path.read_text("utf-8-sig")  # some editors write a byte order mark
        return tomllib.loads(text)
    except OSError as problem:
        raise UsageError(f"{path} cannot be read: {problem.strerror}") from None
    except UnicodeDecodeError:
        raise UsageError(f"{path} is not text in UTF-8: save it as such") from None
    except tomllib.TOMLDecodeError as problem:
        raise UsageError(f"{path}: {problem}; {_remedy(text, problem)}") from None
    except RecursionError:
        raise UsageError(f"{path}: arrays or tables are nested hundreds of levels deep; nest them less") from None


def _remedy(text: str, problem: tomllib.TOMLDecodeError) -> str:
    """Name a character that cannot be seen, since its line looks correct."""
    place = re.search(r"at line (\d+), column (\d+)", str(problem))
    if place:
        line, column = map(int, place.groups())
        found = text.split("\n")[line - 1][column - 1 : column]
        if not found.isascii() and not found.isprintable():
            name = unicodedata.name(found, "control character").lower()
            return f"replace the {name} (U+{ord(found):04X}) there with a plain space"
    return 'TOML has key = value, with quotes around a text: name = "..."'


def as_text(value: Any, key: str, place: str) -> str:
    if not isinstance(value, str):
        raise UsageError(f'{place}: {key} is a text: {key} = "..."')
    return value


def as_int(value: Any, key: str, place: str) -> int:
    if not isinstance(value, int) or isinstance(value, bool):
        raise UsageError(f"{place}: {key} = {value!r} is no whole number; leave it out, and --record writes it")
    return value


def get_flag(entry: dict[str, Any], key: str, place: str) -> bool:
    value = entry.get(key, False)
    if not isinstance(value, bool):
        raise UsageError(f"{place}: {key} is true or false: {key} = true")
    return value


def get_names(entry: dict[str, Any], key: str, place: str) -> tuple[str, ...]:
    value = entry.get(key, [])
    if not isinstance(value, list) or not all(isinstance(name, str) for name in value):
        raise UsageError(f'{place}: {key} is a list of names: {key} = ["..."]')
    return tuple(value)


def get_table(entry: dict[str, Any], key: str, place: str) -> dict[str, Any]:
    value = entry.get(key, {})
    if not isinstance(value, dict):
        raise UsageError(f"{place}: {key} is a table: {key} = {{ ... }}")
    return value
