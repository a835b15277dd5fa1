"""Suggestions for misspelled names."""

from __future__ import annotations

import difflib
from typing import Any


def did_you_mean(name: str, candidates: Any) -> str:
    """Return a suffix for an error message that suggests the closest candidate; empty if none is close."""
    close = difflib.get_close_matches(name, [str(k) for k in candidates], n=1)
    return f"; did you mean {close[0]}?" if close else ""
