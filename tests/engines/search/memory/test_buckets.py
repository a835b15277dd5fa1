"""One region of memory for the buckets of all shards."""

from __future__ import annotations

import numpy as np
import pytest
from numpy.typing import NDArray

from conclave.engines.search.memory.allocation import HUGE_PAGE
from conclave.engines.search.memory.shard import (
    LAYOUTS,
    MAX_SHARD_STATES,
    Buckets,
    Shard,
    bucket_bytes,
    layout_for,
    max_capacity,
)
from conclave.semantics.native.kernels import structs
from conclave.semantics.native.kernels.load_kernels import load_kernels

SHARDS = 8


def some_shards() -> tuple[NDArray[np.int64], list[Shard]]:
    """Shards, and the memory that their descriptions are in."""
    memory = np.zeros((SHARDS, structs.Shard.size), np.int64)
    return memory, [Shard(structs.Shard(own), 1, 1, 1, 1, 1, 1000, 64) for own in memory]


@pytest.mark.parametrize("capacity", [1, 500, 60_000, 400_000])
def test_every_shard_has_its_part(capacity: int) -> None:
    """Of memory that is empty in the end, though all of it was written to before; shards without states included."""
    memory, shards = some_shards()
    control = structs.Control.new(shards=memory)
    buckets = Buckets(64 << 20)
    for wanted in (100, capacity, 2 * capacity, capacity // 2, 100):
        buckets.reallocate(shards, wanted, wanted)
        region = buckets._region[: buckets.memory // 8]
        begin, end = region.ctypes.data, region.ctypes.data + region.nbytes
        size = bucket_bytes(wanted, SHARDS)
        assert size - 8 <= buckets.memory == region.nbytes <= size + HUGE_PAGE
        for k, shard in enumerate(shards):
            address, count = shard.fields.buckets, shard.fields.bucket_count
            assert address % structs.CACHE_LINE == 0
            assert begin <= address
            begin = address + count * structs.CACHE_LINE
            assert begin <= end
            assert wanted <= shard.capacity < count * shard.fields.slots
            assert shard.fields.slots == layout_for(wanted)[0]
            assert shard.filled < 0
            load_kernels().clear_buckets(control, k)
        first = (shards[0].fields.buckets - region.ctypes.data) // 8
        assert not region[first : first + (begin - shards[0].fields.buckets) // 8].any()
        region[:] = 7


def test_large_buckets_stay_where_they_are() -> None:
    _, shards = some_shards()
    buckets = Buckets(64 << 20)
    addresses = set()
    for wanted in (100_000, 200_000, 400_000):
        buckets.reallocate(shards, wanted, wanted)
        addresses.add(shards[0].fields.buckets)
        assert bucket_bytes(wanted, SHARDS) <= buckets.memory < bucket_bytes(wanted, SHARDS) + HUGE_PAGE
    assert len(addresses) == 1


def test_a_smaller_capacity_may_suffice() -> None:
    """Buckets end with a huge page, the one before if that will do."""
    _, shards = some_shards()
    buckets = Buckets(64 << 20)
    wanted = 400_000
    for least, is_enough in ((350_000, True), (wanted - 10, False), (wanted, False)):
        buckets.reallocate(shards, wanted, least)
        size = bucket_bytes(wanted, SHARDS)
        assert buckets.memory == (
            size // HUGE_PAGE * HUGE_PAGE if is_enough else size // HUGE_PAGE * HUGE_PAGE + HUGE_PAGE
        )
        assert all(shard.capacity >= least for shard in shards)


@pytest.mark.parametrize("per_state", [8, 12, 100.5])
@pytest.mark.parametrize("states", [0, 50_000])
def test_max_capacity_fits_in_memory(states: int, per_state: float) -> None:
    memory = 10_000_000
    found = max_capacity(memory, states, per_state, SHARDS)
    assert bucket_bytes(found, SHARDS) + (SHARDS * found - states) * per_state <= memory * 1.001
    more = found + found // 100
    assert bucket_bytes(more, SHARDS) + (SHARDS * more - states) * per_state > memory


def test_wider_ids_take_more_memory() -> None:
    """Just as many states as have short numbers where more with long ones would not fit, and at last those."""
    short, most = 1 << 24, MAX_SHARD_STATES
    assert [layout_for(count) for count in (1, short, short + 1, most, 2 * most)] == [LAYOUTS[0]] * 2 + [LAYOUTS[1]] * 3
    enough = bucket_bytes(short, SHARDS)
    assert max_capacity(enough, 0, 0, SHARDS) == pytest.approx(short, rel=1e-5)
    assert max_capacity(1.1 * enough, 0, 0, SHARDS) == short
    assert max_capacity(1.3 * enough, 0, 0, SHARDS) == pytest.approx(1.3 * 14 / 16 * short, rel=1e-5)
    assert max_capacity(100 * enough, 0, 0, SHARDS) == most
