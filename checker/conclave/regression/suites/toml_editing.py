"""Edits the text of a suite, and keeps its layout and comments.

tomlkit turns some layouts into invalid TOML, or into other values. So each edit is also made on the plain values that
``tomllib`` reads, and a text counts only if it has these. A table that tomlkit gets wrong is laid out anew.
"""

import re
import tomllib
from collections.abc import Callable, Collection
from contextlib import suppress
from typing import Any

import tomlkit

from conclave.regression.suites.toml_comments import end_of_keys, split_configurations, with_comments_of
from conclave.semantics.results.election_properties import normalize_property_name

KeyPath = tuple[str, ...]
"""The keys that lead to a value in nested tables, such as ``("expect", "uniqueness")``."""

LIMITS = ("limits",)
"""This table stays if it is empty: it then says that the proofs have no limits."""


_BYTE_ORDER_MARK = "\ufeff"
_HEADER_WITH_COMMENTS = re.compile(r"^((?:[ \t]*(?:#.*)?\n)+)([ \t]*\[.*)", re.M)
_FOLDED_HEADER = re.compile(r"^\n*(.*) # above: ([0-9a-f]+)$", re.M)


def edited(original: str, edit: Callable[[Any], None]) -> str | None:
    """Return a text with the edited values, or None. ``edit`` uses ``set_value`` and ``set_names``."""
    mark = _BYTE_ORDER_MARK if original.startswith(_BYTE_ORDER_MARK) else ""
    line_end = next((end for end in ("\r\n", "\n", "\r") if end in original), "\n")
    text = re.sub("\r\n?", "\n", original.removeprefix(mark))
    values = tomllib.loads(text)
    edit(values)

    # tomlkit would put new keys between a header and its comments, so these spend the edit within the header's line.
    folded = _HEADER_WITH_COMMENTS.sub(lambda m: f"{m[2]} # above: {m[1].encode().hex()}", text)
    lines = folded.split("\n")
    in_place = text
    with suppress(Exception):  # tomlkit also fails with errors of Python, such as KeyError
        document = tomlkit.parse("\n".join([*lines[: end_of_keys(lines)], ""]))
        edit(document)
        in_place = _FOLDED_HEADER.sub(lambda m: bytes.fromhex(m[2]).decode() + m[1], tomlkit.dumps(document))

    anew = _laid_out(values)
    pairs = zip(split_configurations(in_place), split_configurations(anew), strict=False)
    mended = "".join(own if _values_of(own) == _values_of(new) else new for own, new in pairs)
    for layout in (in_place, mended, anew):
        result = with_comments_of(text, layout)
        if _values_of(result) == values:
            return mark + result.replace("\n", line_end)
    return None


def _values_of(text: str) -> dict[str, Any] | None:
    try:
        return tomllib.loads(text)
    except tomllib.TOMLDecodeError:
        return None


def _laid_out(suite: dict[str, Any]) -> str:
    def lines(table: dict[str, Any]) -> str:
        return tomlkit.dumps({key: _inline(value) for key, value in table.items() if key != "configuration"})

    return "\n[[configuration]]\n".join(map(lines, [suite, *suite["configuration"]]))


def set_value(table: Any, path: KeyPath, value: Any) -> None:
    """Set the value at ``path``, or remove it if ``value`` is None."""
    first, *rest = path
    spellings = (key for key in table if normalize_property_name(key) == normalize_property_name(first))
    key = next(spellings, first.replace(" ", "_"))

    if rest:
        inner = table.get(key, {})
        is_inline = not isinstance(inner, tomlkit.items.Table)
        changed = dict(inner) if is_inline else inner
        set_value(changed, tuple(rest), value)
        if not changed and (key,) != LIMITS:
            value = None  # an empty table is removed
        else:
            value = changed

    if value is None:
        table.pop(key, None)
    else:
        table[key] = value if type(table) is dict else _inline(value)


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


def _inline(value: Any) -> Any:
    """Turn a plain dictionary into a new inline table. Editing one in place would ruin its layout."""
    if type(value) is not dict:
        return value
    table = tomlkit.inline_table()
    table.update(value)
    return table
