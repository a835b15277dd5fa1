"""Exposes the memory of a search of zones as named arrays, which a checkpoint writes and fills again.

Records refer to each other by their addresses. A resumed search maps its heap at the same address, so a snapshot needs
no knowledge of the records. It fits only the same ``FORMAT``, and a space with the same ``digest``.
"""

import ctypes
import gc
import hashlib
import mmap
import random
import weakref
from collections.abc import Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.search.memory.allocation import HUGE_PAGE, LAZY_MAPPING
from conclave.engines.zones.search import ZoneSearch, level_costs
from conclave.engines.zones.space import ZoneSpace
from conclave.semantics.native.assembly import ModuleBuilder
from conclave.semantics.transitions.expr import Expr

FORMAT = 1
"""The number of what a snapshot's bytes mean: the records, the packing of matrices, the hash of locations, the arrays
and the counters. Raise it with any change to these, and with a correction of the search that leaves saved zones wrong.
``tests/released/test_saved_zones.py`` watches it."""
FORMAT_KEY = "format_of_zones"
"""The key of that number in the manifest of a checkpoint."""

_QUIET_ADDRESSES = range(1 << 44, 1 << 46, HUGE_PAGE)
"""Linux places a program and its mappings far from these, so they are free in the next process, too."""
_PROGRESS = ("level", "deepest", "stored", "reached", "transitions", "work", "longest_outage", "worst")
"""The fields that a search changes. Its settings are not saved, since some depend on the memory limit."""


class ResumableSpace(ZoneSpace):
    """A space whose heap can be filled from a snapshot. Call ``move_heap`` before any search."""

    def _add_function(self, module: ModuleBuilder, name: str, values: list[Expr], updates: Mapping[int, Expr]) -> None:
        super()._add_function(module, name, values, updates)
        self._clock_code = module.text()

    def _move_tables(self, description: list[Expr]) -> dict[str, NDArray[Any]]:
        self._guard_tables = super()._move_tables(description)
        return self._guard_tables

    @property
    def digest(self) -> str:
        """A hash of all that determines the zones: the steps, clocks, guards, symmetries and initial states."""
        automaton = self.automaton
        tables = [*self._guard_tables.values(), self.initial_states, level_costs(self)]
        tables += [renaming.old_nodes for renaming in self.renamings]
        kinds = [move.kind.name for move in automaton.moves]
        facts = self.native.assembly, self._clock_code, kinds, automaton.is_folded, automaton.timing.latency
        return hashlib.sha256(repr((facts, [table.tolist() for table in tables])).encode()).hexdigest()

    @property
    def address(self) -> int:
        """Where the heap begins."""
        return self._base

    @property
    def capacity(self) -> int:
        """The bytes that the heap may use."""
        return self.fields.limit - self._base

    def move_heap(self, address: int | None = None) -> bool:
        """Move the empty heap to an address, by default a quiet one. Return whether that address was free."""
        assert not self.memory
        address = address or random.SystemRandom().choice(_QUIET_ADDRESSES)
        size = self._heap.nbytes
        capacity = self.capacity
        del self._heap  # the address space may be limited
        heap = _reserve_near(address, size)
        if heap.ctypes.data != address:
            del heap
            gc.collect()  # the search that saved the snapshot may be garbage of this process
            heap = _reserve_near(address, size)
        self._heap = heap
        self._base = heap.ctypes.data
        self.fields.set(free=self._base, limit=self._base + capacity)
        return self._base == address

    def counters(self) -> dict[str, int]:
        """Return the fields that a snapshot needs. They determine the lengths of all its arrays."""
        return {"free": self.fields.free, "count": self.fields.count}

    def arrays(self) -> dict[str, Int64Array]:
        """Return views of the records, and of the tables that lead to them."""
        return {"heap": self._heap[: self.memory // 8], "buckets": self._arrays["buckets"], "locations": self.locations}


def format_of(manifest: Mapping[str, Any]) -> int | None:
    """Return the format of the zones in a checkpoint. Version 0.13.0 wrote format 1 without its number."""
    if FORMAT_KEY in manifest:
        return int(manifest[FORMAT_KEY])
    return 1 if manifest.get("version") == "0.13.0" else None


def counters_of(search: ZoneSearch) -> dict[str, int]:
    """Return the fields of a search that a snapshot needs."""
    return {name: getattr(search.fields, name) for name in _PROGRESS}


def arrays_of(search: ZoneSearch) -> dict[str, Int64Array]:
    """Return views of the passed and waiting lists of a search."""
    by_location = {name: search._arrays[name][: search.space.fields.count] for name in ("newest", "passed")}
    return by_location | {name: search._arrays[name] for name in ("first_waiting", "last_waiting")}


def _reserve_near(address: int, size: int) -> Int64Array:
    """Reserve ``size`` bytes at an address, or elsewhere if that is in use. Python's ``mmap`` takes no address."""
    libc = ctypes.CDLL(None)
    libc.mmap.restype = ctypes.c_ssize_t
    length = ctypes.c_size_t(size)
    access = mmap.PROT_READ | mmap.PROT_WRITE
    start = libc.mmap(ctypes.c_void_p(address), length, access, LAZY_MAPPING, -1, ctypes.c_long(0))
    if start == -1:
        raise MemoryError(f"no address space for {size} bytes")
    if hasattr(mmap, "MADV_HUGEPAGE"):
        libc.madvise(ctypes.c_void_p(start), length, mmap.MADV_HUGEPAGE)
    memory = (ctypes.c_char * size).from_address(start)
    weakref.finalize(memory, libc.munmap, ctypes.c_void_p(start), length).atexit = False
    return np.frombuffer(memoryview(memory), np.int64)
