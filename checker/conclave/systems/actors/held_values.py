"""Looks through the data that an actor shares with its process, for what an unguarded import may have put there."""

import gc
import linecache
import logging
import mmap
import re
from collections.abc import Iterator
from contextlib import suppress
from types import FrameType, FunctionType, ModuleType
from typing import Any

from conclave.base.masking import add_setting, masked, may_hold_secret
from conclave.systems.actors.checked_code import CHECKED_FILES

_NO_DATA = (type, FrameType, FunctionType, ModuleType, logging.Logger)
_MAX_DEPTH = 8
_MAX_LENGTH = 1 << 13
"""A longer text is no setting."""


def held_values(name: str, root: Any) -> Iterator[tuple[str, Any]]:
    """Yield a value and its parts, each with the key or the attribute that is nearest to it."""
    seen: dict[int, Any] = {}
    pending = [(name, root, 0)]
    for name, value, depth in pending:
        if id(value) not in seen and not issubclass(type(value), _NO_DATA):
            seen[id(value)] = value
            yield name, value
            if depth < _MAX_DEPTH:
                pending += ((key if type(key) is str else name, part, depth + 1) for key, part in _parts(value))


def _parts(value: Any) -> list[tuple[Any, Any]]:
    """Return keys and values, without a call of the user's code."""
    cls = type(value)
    if issubclass(cls, dict):
        return [*dict.items(value)]
    if issubclass(cls, tuple) and hasattr(cls, "_fields"):
        return [*zip(cls._fields, tuple.__iter__(value), strict=False)]
    with suppress(AttributeError, TypeError):
        if attributes := object.__getstate__(value):
            groups = attributes if type(attributes) is tuple else (attributes,)  # the second has the slots
            return [item for group in groups if group for item in group.items()]
    return [(None, part) for part in gc.get_referents(value)]


def note_secret(name: str, value: Any) -> None:
    """Mask a text like a setting from a file, unless the checked code spells all its words itself."""
    if type(value) in (str, bytes) and len(value) <= _MAX_LENGTH:
        text = value if type(value) is str else value.decode(errors="replace")
        is_text = text.replace("\n", "").isprintable()
        if is_text and may_hold_secret(name, text) and not re.fullmatch(r"<\$[^>]+>", masked(text)):
            source = "".join(line for file in [*CHECKED_FILES] for line in linecache.getlines(file))
            if any(word not in source for word in re.findall(r"[^\W_]{4,}", text)):
                add_setting(name, text)


def is_mapped_file(value: Any) -> bool:
    """Return whether an assignment to an item of the value may change a real file, which Python does not announce."""
    if issubclass(type(value), mmap.mmap):
        with suppress(OSError, ValueError), memoryview(value) as view:  # it is closed, or has no file
            return not view.readonly and value.size() >= 0
    return False
