"""How far a check widens its artificial limits, and with how much work."""

import os
from contextlib import suppress

from conclave.base.errors import UsageError

FACTORS = (4, 16, 64)
"""The limits are widened in these stages. Most of a small search goes into compiling, so doubling would cost more."""
MAX_WIDER = 10_000

WIDENING_SECONDS = "CONCLAVE_WIDENING_SECONDS"
"""A variable of the environment. It gives nominal seconds of work. With 0, only ``--wider`` widens a limit."""


def validate_wider(wider: int) -> None:
    if not (isinstance(wider, int) and 1 <= wider <= MAX_WIDER):
        raise UsageError(f"--wider takes a whole number from 1 to {MAX_WIDER}, not {wider!r}")


def default_widening_seconds() -> float | None:
    """Return what the environment sets, if anything."""
    text = os.environ.get(WIDENING_SECONDS)
    if not text:
        return None
    with suppress(ValueError):
        if float(text) >= 0:
            return float(text)
    raise UsageError(f"{WIDENING_SECONDS} takes a number of at least 0, not {text!r}")
