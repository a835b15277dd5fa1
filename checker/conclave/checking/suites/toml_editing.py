"""Edits TOML documents while preserving their comments and layout."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

import tomlkit

from conclave.runs.election_properties import normalize_property_name

KeyPath = tuple[str, ...]
"""The keys that lead to a value in nested tables, such as ``("expect", "uniqueness")``."""


def set_value(table: Any, path: KeyPath, value: Any) -> None:
    """Set the value at ``path``, or remove it if ``value`` is None."""
    first, *rest = path
    spellings = (key for key in table if normalize_property_name(key) == normalize_property_name(first))
    key = next(spellings, first.replace(" ", "_"))
    trailer = _detach_trailer(table)
    if rest:
        inner = table.get(key, {})
        is_inline = not isinstance(inner, tomlkit.items.Table)
        changed = dict(inner) if is_inline else inner
        set_value(changed, tuple(rest), value)
        value = _inline(changed) if is_inline and changed else changed or None
    if value is None:
        table.pop(key, None)
    else:
        table[key] = value
    if trailer:
        table.value.body.extend(trailer)


def set_names(table: Any, key: str, names: Collection[str]) -> None:
    """Update a list of names. Remaining names keep their comments, and an empty list is removed."""
    array = table.get(key, [])
    if not names or not array:
        set_value(table, (key,), [*names] or None)
        return
    wanted = {*map(normalize_property_name, names)}
    for name in [name for name in array if normalize_property_name(name) not in wanted]:
        array.remove(name)
    present = {*map(normalize_property_name, array)}
    for name in names:
        if normalize_property_name(name) not in present:
            array.append(name)


def _inline(content: dict[str, Any]) -> Any:
    """Build a new inline table, because editing one in place ruins its layout."""
    table = tomlkit.inline_table()
    table.update(content)
    return table


def _detach_trailer(table: Any) -> list[Any]:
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
