"""Suggestions for misspelled names."""

from __future__ import annotations

import difflib
from typing import Any


def nearest(name: str, known: Any) -> str:
    """ "; did you mean ...?" for a name that is nearly one of those ``known``, otherwise nothing."""
    close = difflib.get_close_matches(name, [str(k) for k in known], n=1)
    return f"; did you mean {close[0]}?" if close else ""
