"""Holds work outside of a search, such as compiling or interpreting a model, to the memory limit."""

import time
from collections.abc import Iterator
from contextlib import contextmanager

from conclave.base import budgets
from conclave.base.deadline import POLL_SECONDS, Deadline, OutOfMemory, on_each_poll, under_deadline
from conclave.base.process_memory import own_bytes_beyond
from conclave.semantics.requests.memory_limit import memory_remedy


@contextmanager
def within_memory(limit: int) -> Iterator[None]:
    """Raise ``OutOfMemory`` from a poll in the block if this process has more. A tiny limit is one for searches."""
    callers = own_bytes_beyond(budgets.STARTUP_BYTES)
    most = callers + max(limit, budgets.RESERVED_BYTES + budgets.MIN_SEARCH_BYTES)
    next_poll = 0.0

    def poll() -> None:
        nonlocal next_poll
        if time.perf_counter() >= next_poll:
            next_poll = time.perf_counter() + POLL_SECONDS
            if own_bytes_beyond(most):
                raise OutOfMemory(f"out of memory; choose smaller parameters, or {memory_remedy()}")

    with under_deadline(Deadline()), on_each_poll(poll):
        yield
