"""The values that grow in programs and stores, but that no user can bound. ``actors/growth.py`` finds the others."""

import re
from typing import Any

from conclave.systems.programs.machine.arithmetic import unit_of_wall_time

_PRIVATE = re.compile(r"self\._|self\.disk(\[|\.get\()'_")
_TIME_CLASSES = ("datetime", "date", "time", "timedelta", "struct_time")


def is_time(value: Any) -> bool:
    """Time grows in every program. The checker keeps it relative, or ends the runs at the last tick."""
    if type(value) is int:
        return value.bit_length() < 64 and unit_of_wall_time(value) is not None
    return any(base.__name__ in _TIME_CLASSES for base in type(value).__mro__)


def is_private(path: str) -> bool:
    """Return whether a path in a store leads to what the store keeps for itself."""
    return bool(_PRIVATE.search(path))
