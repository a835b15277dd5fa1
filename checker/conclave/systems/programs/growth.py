"""Names what keeps growing in a program in the program's own terms. ``systems/actors/growth.py`` finds it."""

import linecache
import os
import re
from collections.abc import Sequence
from typing import Any

from conclave.systems.programs.machine.arithmetic import unit_of_wall_time

_VARIABLE = re.compile(r"self\.(?:globals|locals)\['(\w+)'\]")
_PRIVATE = re.compile(r"self\._|self\.disk\['_")
_TIME_CLASSES = ("datetime", "date", "time", "timedelta", "struct_time")
_CHANGES = r"(\[.*\])?\s*([-+*|]=|\.(append|appendleft|add|extend|insert|update|setdefault)\()|\[.*\]\s*=[^=]"


def is_time(value: Any) -> bool:
    """Time grows in every program. The checker keeps it relative, or ends the runs at the last tick."""
    if type(value) is int:
        return value.bit_length() < 64 and unit_of_wall_time(value) is not None
    return any(base.__name__ in _TIME_CLASSES for base in type(value).__mro__)


def is_private(path: str) -> bool:
    """Return whether a path in a store leads to what the store keeps for itself."""
    return bool(_PRIVATE.search(path))


def own_name(path: str, files: Sequence[str]) -> str:
    """Turn ``self.globals['node'].term`` into ``node.term (raft.py:12)``, with a line that changes it."""
    name = _VARIABLE.sub(r"\1", path)
    words = [word for word in re.findall(r"(?<!['\w])[^\W\d]\w*\b(?!['(])", name) if word != "self"]
    lines = [(file, number, text) for file in files for number, text in enumerate(linecache.getlines(file), 1)]

    for word in reversed(words):  # the last attributes may be a library's
        changes = [line for line in lines if re.search(rf"\b{word}({_CHANGES})|\bfor [\w.]*\b{word} in\b", line[2])]
        # The first assignment only gives the initial value.
        assignments = [line for line in reversed(lines) if re.search(rf"\b{word}\s*(:[^=]*)?=[^=]", line[2])]
        for file, number, _ in (*changes, *assignments):
            return f"{name} ({os.path.basename(file)}:{number})"
    return name
