"""Memory of a thread that expands states."""

from __future__ import annotations

import pytest

from conclave.engines.search.memory.shard import ScratchBuffers
from conclave.semantics.native.kernels import structs

NODES = 5


@pytest.mark.parametrize(("field", "count"), [("numbers", structs.BATCH * 2 * NODES), ("free_ids", 2 * NODES)])
def test_cached_row_ids_are_invalidated(field: str, count: int) -> None:
    """Those of a tree mean nothing in another one."""
    scratch = ScratchBuffers(structs.Scratch.new(), 7, NODES, 3, 100)
    numbers = scratch._arrays[field]
    assert getattr(scratch.fields, field) == numbers.ctypes.data and numbers.size >= count
    numbers[:count] = 9
    scratch.invalidate()
    assert not numbers.any()
