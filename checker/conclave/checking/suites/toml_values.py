"""What a TOML file says, of the types that it has to be: ``UsageError`` with the place where it is not."""

from __future__ import annotations

import tomllib
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError


def read_toml(path: Path) -> dict[str, Any]:
    """What a TOML file says; raises ``UsageError`` with the place where it cannot be read."""
    try:
        return tomllib.loads(path.read_text("utf-8-sig"))  # some editors put a mark before the first letter
    except OSError as problem:
        raise UsageError(f"{path} cannot be read: {problem.strerror}") from None
    except UnicodeDecodeError:
        raise UsageError(f"{path} is not text in UTF-8: save it as such") from None
    except tomllib.TOMLDecodeError as problem:
        raise UsageError(f"{path}: {problem}") from None
    except RecursionError:
        raise UsageError(f"{path}: arrays or tables are nested hundreds of levels deep; nest them less") from None


def text(value: Any, key: str, place: str) -> str:
    """A value that has to be a text."""
    if not isinstance(value, str):
        raise UsageError(f'{place}: {key} is a text: {key} = "..."')
    return value


def number(value: Any, key: str, place: str) -> int:
    """A value that has to be a whole number."""
    if not isinstance(value, int) or isinstance(value, bool):
        raise UsageError(f"{place}: {key} = {value!r} is no whole number; leave it out, and --record writes it")
    return value


def flag(entry: dict[str, Any], key: str, place: str) -> bool:
    """What stands under a key, which has to be true or false; false for nothing."""
    value = entry.get(key, False)
    if not isinstance(value, bool):
        raise UsageError(f"{place}: {key} is true or false: {key} = true")
    return value


def names(entry: dict[str, Any], key: str, place: str) -> tuple[str, ...]:
    """What stands under a key, which has to be a list of names; none for nothing."""
    value = entry.get(key, [])
    if not isinstance(value, list) or not all(isinstance(name, str) for name in value):
        raise UsageError(f'{place}: {key} is a list of names: {key} = ["..."]')
    return tuple(value)


def table_in(entry: dict[str, Any], key: str, place: str) -> dict[str, Any]:
    """What stands under a key, which has to be a table; an empty one for nothing."""
    value = entry.get(key, {})
    if not isinstance(value, dict):
        raise UsageError(f"{place}: {key} is a table: {key} = {{ ... }}")
    return value
