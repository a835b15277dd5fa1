"""What a piece of code reads and changes, to tell whether it may run before or after another piece."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from conclave.compiler.context import READ, Context, Footprint


@contextmanager
def recording(context: Context) -> Iterator[Footprint]:
    """The footprint of what is executed in the block."""
    footprint: Footprint = {}
    context.footprints.append(footprint)
    try:
        yield footprint
    finally:
        context.footprints.pop()


@contextmanager
def unrecorded(context: Context) -> Iterator[None]:
    """The innermost footprint leaves out what is executed in the block."""
    footprints = context.footprints
    context.footprints = footprints[:-1]
    try:
        yield
    finally:
        context.footprints = footprints


def interferes(writer: Footprint, reader: Footprint) -> bool:
    """Whether the first changes a cell or a part of a box that the second uses."""
    changed = [location for location, uses in writer.items() if uses != {READ}]
    return any(_overlap(a, b) for a in changed for b in reader)


def _overlap(a: Any, b: Any) -> bool:
    if isinstance(a, tuple) and isinstance(b, tuple):
        return a[0] is b[0] and (a[1] is None or b[1] is None or a[1] == b[1])
    return bool(a == b)
