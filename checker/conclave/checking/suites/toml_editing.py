"""Edits TOML documents while preserving their comments and layout."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

import tomlkit

from conclave.runs.claims import plain

Place = tuple[str, ...]
"""The keys that lead to a value in nested tables, such as ``("expect", "uniqueness")``."""


def put(table: Any, path: Place, value: Any) -> None:
    """Set the value at ``path``, or remove it if ``value`` is None."""
    first, *rest = path
    key = next((existing for existing in table if plain(existing) == plain(first)), first.replace(" ", "_"))
    trailer = _taken_off(table)
    if rest:
        inner = table.get(key, {})
        is_inline = not isinstance(inner, tomlkit.items.Table)
        changed = dict(inner) if is_inline else inner
        put(changed, tuple(rest), value)
        value = _inline(changed) if is_inline and changed else changed or None
    if value is None:
        table.pop(key, None)
    else:
        table[key] = value
    if trailer:
        table.value.body.extend(trailer)


def put_names(table: Any, key: str, names: Collection[str]) -> None:
    """Update a list of names. Remaining names keep their comments, and an empty list is removed."""
    array = table.get(key, [])
    if not names or not array:
        put(table, (key,), [*names] or None)
        return
    wanted = {*map(plain, names)}
    for name in [name for name in array if plain(name) not in wanted]:
        array.remove(name)
    present = {*map(plain, array)}
    for name in names:
        if plain(name) not in present:
            array.append(name)


def _inline(content: dict[str, Any]) -> Any:
    """Build a new inline table, because editing one in place ruins its layout."""
    table = tomlkit.inline_table()
    table.update(content)
    return table


def _taken_off(table: Any) -> list[Any]:
    """Remove and return the comments and blank lines at the end of a table. They belong to the next table."""
    if not isinstance(table, tomlkit.items.Table):
        return []
    body = table.value.body
    first = len(body)
    while first and body[first - 1][0] is None:
        first -= 1
    trailer = body[first:]
    del body[first:]
    return list(trailer)
