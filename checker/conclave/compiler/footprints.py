"""Read and write sets of code, used to decide whether two pieces of code can be reordered."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from conclave.compiler.context import READ, Context, Footprint


@contextmanager
def recording(context: Context) -> Iterator[Footprint]:
    footprint: Footprint = {}
    context.footprints.append(footprint)
    try:
        yield footprint
    finally:
        context.footprints.pop()


@contextmanager
def unrecorded(context: Context) -> Iterator[None]:
    """Exclude the block from the innermost footprint."""
    footprints = context.footprints
    context.footprints = footprints[:-1]
    try:
        yield
    finally:
        context.footprints = footprints


def interferes(writer: Footprint, reader: Footprint) -> bool:
    """Return whether ``writer`` changes a cell or a part of a box that ``reader`` accesses."""
    changed = [location for location, uses in writer.items() if uses != {READ}]
    return any(_overlap(a, b) for a in changed for b in reader)


def _overlap(a: Any, b: Any) -> bool:
    if isinstance(a, tuple) and isinstance(b, tuple):
        return a[0] is b[0] and (a[1] is None or b[1] is None or a[1] == b[1])
    return bool(a == b)
