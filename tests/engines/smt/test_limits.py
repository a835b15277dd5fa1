"""Limits of time and memory, and what is said when they are reached."""

from __future__ import annotations

import gc
import os
import signal
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import combinations
from typing import Any

import pytest
import z3

from conclave import check
from conclave.base.deadline import GaveUp, Interrupted, OutOfMemory, OutOfTime, interruptible
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.solvers import memory_limit
from conclave.semantics.results.verdict import Outcome


def hard(solver: object) -> None:
    """Have the factors of a product of two large primes asked for."""
    a, b = z3.BitVecs("a b", 96)
    solver.add(a * b == 2147483647 * 2305843009213693951, a > 1, b > 1, a < 2**40, b < 2**62)  # type: ignore[attr-defined]


class Silent:
    """A solver that stops for a reason."""

    def __init__(self, reason: str) -> None:
        self.reason = reason

    def set(self, *_: object) -> None:
        pass

    def interrupt(self) -> None:
        pass

    def check(self, *_: object) -> object:
        return z3.unknown

    def reason_unknown(self) -> str:
        return self.reason


@pytest.mark.parametrize("logic", ["QF_FD", "QF_BV"])
def test_out_of_time(logic: str) -> None:
    limits = Limits(seconds=0.2)
    solver = limits.solver(logic)
    hard(solver)
    with pytest.raises(GaveUp, match="out of time"):
        limits.is_sat(solver)


def test_out_of_memory() -> None:
    limits = Limits(seconds=60, memory=1)
    solver = limits.solver()
    hard(solver)
    with pytest.raises(GaveUp, match="out of memory: Z3 needs more than 1 MB"):
        limits.is_sat(solver)


MEMORY_COUNTS = """
import gc, z3
from conclave.engines.smt.limits import Limits

for queries in (5, 100):
    for _ in range(queries):
        solver = Limits().solver()
        solver.add(z3.BitVec("a", 8) * z3.BitVec("b", 8) == 15)
        assert Limits().is_sat(solver)
    gc.collect()
    print(z3.Z3_get_estimated_alloc_size())
"""


@pytest.mark.middle
def test_the_memory_count_does_not_drift_over_many_queries() -> None:
    """This needs a fresh process, since Z3 frees the solvers of earlier tests during later queries."""
    printed = subprocess.check_output([sys.executable, "-c", MEMORY_COUNTS], text=True)
    first, last = map(int, printed.split())
    assert abs(last - first) < 1 << 20


@pytest.mark.middle
@pytest.mark.parametrize("engine", ["bmc", "induction", "pdr"])
def test_what_z3_holds_from_earlier_work_does_not_count_against_a_check(engine: str) -> None:
    held = []
    while z3.Z3_get_estimated_alloc_size() < 600 << 20:
        held.append(z3.Context())
    run = check("chang-roberts", n=2, engine=engine, properties=["uniqueness"], memory="512M")
    assert run.verdict("uniqueness").outcome is Outcome.HOLDS


def test_memory_is_limited_for_a_while() -> None:
    with memory_limit(1), pytest.raises(z3.Z3Exception, match="memory"):
        [z3.Bool(f"limited{k}") for k in range(100_000)]
    solver = Limits().solver()
    solver.add(z3.Bool("a"))
    assert Limits().is_sat(solver)


@pytest.mark.parametrize(
    ("reason", "kind", "words"),
    [
        ("timeout", OutOfTime, "out of time"),
        ("interrupted from keyboard", Interrupted, "interrupted after"),
        ("canceled", GaveUp, "Z3 gave up: canceled"),
        ("sat.canceled", GaveUp, "Z3 gave up: sat.canceled"),
        ("max. memory exceeded", OutOfMemory, "out of memory"),
        ("(sat.giveup something\nelse)", GaveUp, "Z3 gave up: .sat.giveup something$"),
        ("", GaveUp, "does not say why"),
    ],
)
def test_reasons(reason: str, kind: type[GaveUp], words: str) -> None:
    with pytest.raises(GaveUp, match=words) as caught:
        Limits().is_sat(Silent(reason))
    assert caught.type is kind


def test_sat_and_unsat() -> None:
    limits, a = Limits(seconds=600), z3.Bool("a")
    solver = limits.solver()
    solver.add(a)
    assert limits.is_sat(solver)
    assert not limits.is_sat(solver, z3.Not(a))


def test_too_little_memory_for_z3_to_begin() -> None:
    words = ["run", "chang-roberts", "n=2", "--engine", "bmc", "--memory", "1M", "--property", "uniqueness"]
    done = subprocess.run([sys.executable, "-m", "conclave", *words], capture_output=True, text=True)
    assert done.returncode == 1
    assert "out of memory: Z3 needs more than 1 MB" in done.stdout


@contextmanager
def interrupted_soon() -> Iterator[None]:
    timer = threading.Timer(0.05, os.kill, (os.getpid(), signal.SIGINT))
    timer.start()
    try:
        yield
    finally:
        timer.join()


def pigeons(solver: Any, count: int) -> None:
    """So many pigeons in a hole less: nothing for solvers that do not count."""
    is_in = [[z3.Bool(f"{pigeon} in {hole}") for hole in range(count - 1)] for pigeon in range(count)]
    solver.add(*map(z3.Or, is_in))
    for hole in range(count - 1):
        solver.add(*(z3.Or(z3.Not(a[hole]), z3.Not(b[hole])) for a, b in combinations(is_in, 2)))


@pytest.mark.parametrize("logic", ["QF_FD", "QF_BV"])
def test_a_query_is_stopped(logic: str) -> None:
    limits = Limits(100.0)
    solver = limits.solver(logic)
    pigeons(solver, 14)
    with interruptible(limits), interrupted_soon(), pytest.raises(Interrupted):
        limits.is_sat(solver)
    assert limits.is_interrupted and limits.is_reported


def test_a_query_works_after_an_interruption() -> None:
    limits = Limits(100.0)
    solver = limits.solver()
    solver.add(z3.BitVec("x", 8) == 7)
    with pytest.raises(Interrupted), interruptible(limits):
        os.kill(os.getpid(), signal.SIGINT)
        limits.is_sat(solver)
    assert Limits().is_sat(solver)


def test_nothing_is_left_behind() -> None:
    assert Limits().is_sat(Limits().solver())  # the thread of the solvers stays
    gc.collect()  # garbage of earlier tests may hold files
    threads, files = set(threading.enumerate()), len(os.listdir("/proc/self/fd"))
    for _ in range(3):
        limits = Limits()
        with interruptible(limits):
            assert limits.is_sat(limits.solver())
    assert set(threading.enumerate()) <= threads
    assert len(os.listdir("/proc/self/fd")) == files
