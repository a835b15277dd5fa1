"""Typed access to TOML values. A value of the wrong type raises ``UsageError`` with its location."""

import tomllib
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError


def read_toml(path: Path) -> dict[str, Any]:
    """Parse a TOML file. Raise ``UsageError`` if it is unreadable or malformed."""
    try:
        return tomllib.loads(path.read_text("utf-8-sig"))  # some editors write a byte order mark
    except OSError as problem:
        raise UsageError(f"{path} cannot be read: {problem.strerror}") from None
    except UnicodeDecodeError:
        raise UsageError(f"{path} is not text in UTF-8: save it as such") from None
    except tomllib.TOMLDecodeError as problem:
        raise UsageError(f"{path}: {problem}; TOML has key = value, with quotes around a text") from None
    except RecursionError:
        raise UsageError(f"{path}: arrays or tables are nested hundreds of levels deep; nest them less") from None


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
