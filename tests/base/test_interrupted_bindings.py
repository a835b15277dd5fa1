"""An interrupt may come at any line of a library that wraps native code. It stays an interrupt, and damages nothing."""

import ctypes
import gc
import signal
import sys
from collections import Counter
from contextlib import contextmanager
from functools import cached_property
from itertools import count

import numpy as np
import pytest
import z3

from conclave.base.deadline import Deadline, Interrupted, check_deadlines, interruptible, reraising_ctrl_c, time_limit
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.sat import CadicalSolver

WORK = {
    "z3": lambda: z3.is_true(z3.simplify(z3.Bool("leads"))),
    "numpy": lambda: ctypes.memset(np.zeros(1).ctypes, 0, 1),
    "class": lambda: type("Imported", (), {"member": cached_property(id)}),
}


@contextmanager
def alarm():
    with time_limit(Deadline(600)):
        yield signal.SIGALRM


@contextmanager
def ctrl_c():
    with reraising_ctrl_c():
        yield signal.SIGINT


@contextmanager
def second_ctrl_c():
    with interruptible(Deadline()):
        signal.raise_signal(signal.SIGINT)
        yield signal.SIGINT
        check_deadlines()


def run_with_signal(work, signum, moment):
    """Send the signal at that call or line of the work. Return how many of those there are."""
    moments = count()

    def trace(frame, event, value):
        if event in ("call", "line") and next(moments) == moment:
            signal.raise_signal(signum)
        return trace

    outer = sys.gettrace()
    sys.settrace(trace)
    try:
        work()
    finally:
        sys.settrace(outer)
    return next(moments)


def interrupt_each_line(work, interrupt):
    work()  # a first call may set up the library

    for moment in range(run_with_signal(work, None, None)):
        with pytest.raises((KeyboardInterrupt, Interrupted)), interrupt() as signum:
            run_with_signal(work, signum, moment)
            if interrupt is alarm:  # it repeats
                signal.raise_signal(signum)


@pytest.fixture
def references(monkeypatch):
    """Counts the references to each term of Z3, and frees none, so that a failure cannot harm other tests."""
    counts = Counter()
    retain = z3.z3.Z3_inc_ref

    def increase(context, term):
        retain(context, term)
        counts[term.value] += 1

    def decrease(context, term):
        counts[term.value] -= 1
        assert counts[term.value] >= 0  # a finalizer reports this as unraisable

    monkeypatch.setattr(z3.z3, "Z3_inc_ref", increase)
    monkeypatch.setattr(z3.z3, "Z3_dec_ref", decrease)


@pytest.fixture(autouse=True)
def _ctrl_c_and_no_garbage():
    handler = signal.signal(signal.SIGINT, signal.default_int_handler)
    gc.collect()
    gc.disable()  # its callbacks would count as lines of the work
    yield
    gc.enable()
    signal.signal(signal.SIGINT, handler)


@pytest.mark.parametrize("library", WORK)
@pytest.mark.parametrize("interrupt", [alarm, ctrl_c, second_ctrl_c])
def test_an_interrupt_at_any_line_damages_nothing(library, interrupt, references, monkeypatch):
    printed = []
    monkeypatch.setattr(sys, "unraisablehook", lambda details: printed.append(details.exc_type))
    interrupt_each_line(WORK[library], interrupt)
    assert not printed


@pytest.mark.parametrize("interrupt", [alarm, ctrl_c, second_ctrl_c])
def test_no_solver_is_freed_twice(interrupt, monkeypatch):
    solvers = pytest.importorskip("pysat.solvers")
    freed = []
    monkeypatch.setattr(solvers.pysolvers, "cadical195_del", lambda solver, proof: freed.append(solver))

    interrupt_each_line(lambda: solvers.Solver(name="cadical195").delete(), interrupt)
    gc.collect()
    assert set(Counter(map(id, freed)).values()) == {1}


def test_pythons_own_handler_waits_until_a_solver_is_freed(monkeypatch):
    solvers = pytest.importorskip("pysat.solvers")
    freed = []

    def free(solver, proof):
        freed.append(solver)
        if len(freed) == 1:
            signal.raise_signal(signal.SIGINT)

    monkeypatch.setattr(solvers.pysolvers, "cadical195_del", free)
    with pytest.raises(KeyboardInterrupt):
        CadicalSolver(Limits()).close()
    gc.collect()
    assert len(freed) == 1
