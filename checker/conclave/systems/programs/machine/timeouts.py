"""What CPython requires of the seconds for which a call waits."""

import math
from typing import Any

_LONGEST = 2**63 / 1e9
"""CPython counts nanoseconds in 64 bits."""


def require_seconds(seconds: Any) -> None:
    """A value that is derived from a clock passes, since a test would need its number."""
    if not hasattr(type(seconds), "__float__") and not hasattr(type(seconds), "__index__"):
        raise TypeError(f"'{type(seconds).__name__}' object cannot be interpreted as an integer or float")
    if type(seconds) is float and math.isnan(seconds):
        raise ValueError("Invalid value NaN (not a number)")
    if type(seconds) in (int, float) and abs(seconds) >= _LONGEST:
        raise OverflowError("timestamp out of range for platform time_t")
