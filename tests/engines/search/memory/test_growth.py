"""Room for more states: buckets are filled anew while a search goes on, whatever comes between."""

from __future__ import annotations

import ctypes

import pytest

from conclave.engines.search.memory import growth
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.search import SearchStatus
from conclave.semantics.native.kernels import structs
from tests.engines.search.memory.interrupts import Interrupting
from tests.engines.search.memory.machines import chang_roberts

ORDER = [[0, 3, 6, 1, 4, 7, 2, 5]]
MEMORY = 1 << 28


def entries(search: MemorySearch) -> int:
    """States that are in buckets, by the tags of the slots."""
    found = 0
    for shard in search.shards:
        slots = shard.fields.slots
        for k in range(shard.fields.bucket_count):
            tags = ctypes.string_at(shard.fields.buckets + structs.CACHE_LINE * k, slots)
            found += slots - tags.count(0)
    return found


@pytest.mark.parametrize("kernel", ["rehash_states", "clear_buckets"])
def test_interrupted_while_buckets_are_filled(monkeypatch: pytest.MonkeyPatch, kernel: str) -> None:
    """Right after a kernel has done its work, of which nobody has taken note: every state is there once in the end."""
    monkeypatch.setattr(growth, "MIN_CAPACITY", 1 << 7)
    monkeypatch.setattr(growth, "FAST_GROWTH_UNTIL", 0)
    monkeypatch.setattr(growth, "DOUBLING_UNTIL", 0)
    monkeypatch.setattr(growth, "REHASH_CHUNK", 50)
    search = MemorySearch(SearchProblem(*chang_roberts(ORDER).arguments(), 1, 6, 4), MEMORY, threads=1)
    interrupts = 0
    search.kernels = Interrupting(search.kernels, kernel, lambda call: call % 13 == 5, after=True)  # type: ignore[assignment]
    while search.status is SearchStatus.RUNNING:
        try:
            search.advance(1)
        except KeyboardInterrupt:
            interrupts += 1
    assert interrupts > 2
    plain = MemorySearch(SearchProblem(*chang_roberts(ORDER).arguments(), 1, 6, 4), MEMORY, threads=1)
    plain.advance(10)
    assert search.states == plain.states == entries(search) == entries(plain)
    assert search.transitions == plain.transitions
