"""The home of solvers: who may use Z3, in which context, and how a solver at work is stopped.

All work with Z3 terms happens in a ``session``, and each question goes through ``check`` or ``stoppable``.
A context of Z3 is for one thread at a time, so sessions take turns.
Python answers signals only between its own instructions, so another thread
asks the question while the caller watches deadlines and Ctrl-C. Z3's own handler of Ctrl-C is off: it forgets a signal
that comes between two questions.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from contextvars import ContextVar
from functools import cache
from typing import Any, TypeVar

import z3

from conclave.base.deadline import keep_going
from conclave.base.turns import Turns
from conclave.base.waiting import result_of

T = TypeVar("T")

_turns = Turns()
_in_session = ContextVar("in_session", default=False)
_limited: ContextVar[list[Any] | None] = ContextVar("limited", default=None)
"""Under a memory limit: the contexts that are to outlive it."""


@contextmanager
def session() -> Iterator[None]:
    """While the block runs, no other thread uses Z3 through Conclave. Sessions may be nested."""
    if _in_session.get():
        yield
        return
    with _turns.lock:
        _main_context()
        token = _in_session.set(True)
        try:
            yield
        finally:
            _in_session.reset(token)


def solver_threads(count: int) -> ThreadPoolExecutor:
    """So many threads for Z3. They stay: its count of its memory loses what a thread has taken last when that ends."""
    return _threads(count, os.getpid())


@cache
def _threads(count: int, process: int) -> ThreadPoolExecutor:
    return ThreadPoolExecutor(count, "solver")


def new_context() -> Any:
    """A context whose answers do not depend on what was asked in others."""
    kept = _limited.get()
    with memory_limit(None):  # Z3 crashes if memory ends while it makes or frees a context
        context = _freed_safely(z3.Context())
    if kept is not None:
        kept.append(context)
    return context


@cache
def _main_context() -> Any:
    return _freed_safely(z3.main_ctx())


def _freed_safely(context: Any) -> Any:
    """Python's garbage collector frees terms in whichever thread it runs, even while a solver is at work."""
    z3.Z3_enable_concurrent_dec_ref(context.ref())
    return context


@contextmanager
def memory_limit(megabytes: int | None) -> Iterator[None]:
    """A session in which Z3 may not hold more memory than so much (None: any), whatever it does."""
    with session():
        before, contexts = z3.get_param("memory_max_size"), list[Any]()
        token = _limited.set(contexts if megabytes else None)
        z3.set_param("memory_max_size", megabytes or 0)
        try:
            yield
        finally:
            z3.set_param("memory_max_size", before)
            _limited.reset(token)


def check(solver: Any, *assumptions: Any) -> Any:
    """``solver.check(*assumptions)``: sat, unsat, or unknown if the solver has reached a limit of its own.

    Raises ``GaveUp`` as soon as a deadline in force has passed, ``Interrupted`` or ``KeyboardInterrupt`` at Ctrl-C.
    """
    solver.set("ctrl_c", False)
    return stoppable(lambda: solver.check(*assumptions), solver.interrupt)


def stoppable(work: Callable[[], T], stop: Callable[[], object]) -> T:
    """What a long call of a solver returns; ``stop`` makes it return early. Raises as ``check`` does."""
    keep_going()
    with session():
        return result_of(solver_threads(1).submit(work), stop)
