"""Solvers are shared by threads, stop at deadlines and signals, and are released."""

from __future__ import annotations

import os
import signal
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from itertools import combinations
from operator import methodcaller

import pytest
import z3

from conclave.base.deadline import Deadline, GaveUp, Interrupted, check_deadlines, interruptible, time_limit
from conclave.base.worker import FreshWorker
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.sat import CadicalSolver, Z3Solver
from conclave.engines.smt.script import ProofScript, Undecided
from conclave.engines.smt.solvers import check, new_context
from conclave.engines.smt.spacer import Spacer
from conclave.engines.smt.symbolic_engines import SymbolicEngines
from conclave.language.properties import Scope
from conclave.models.bully import Bully
from conclave.semantics.compiler.compile import compile_model
from tests.engines.smt.mutants import PROPERTIES


def pigeons(holes):
    """Clauses that no solver refutes in a lifetime, for 20 holes."""
    places = [[1 + p * holes + h for h in range(holes)] for p in range(holes + 1)]
    return [*places, *([-a[h], -b[h]] for h in range(holes) for a, b in combinations(places, 2))]


def by_sat(kind):
    solver = kind(Limits())
    for clause in pigeons(20):
        solver.add(clause)
    return lambda: solver.is_sat([])


def in_a_context_of_its_own():
    context = new_context()
    solver = z3.SimpleSolver(ctx=context)
    for clause in pigeons(20):
        solver.add(z3.Or([z3.Bool(abs(x), context) == (x > 0) for x in clause]))
    return lambda: check(solver)


def by_cvc5():
    pytest.importorskip("cvc5")
    text = "(set-logic QF_BV)" + "".join(f"(declare-const v{k} Bool)" for k in range(1, 421)) + "(push 1)"
    for clause in pigeons(20):
        text += f"(assert (or {' '.join(f'v{x}' if x > 0 else f'(not v{-x})' for x in clause)}))"

    def ask():
        with pytest.raises(Undecided):
            ProofScript.read(f"{text}(check-sat)").check_with_cvc5(Limits())
        check_deadlines()

    return ask


def by_cadical():
    pytest.importorskip("pysat")
    return by_sat(CadicalSolver)


def by_spacer():
    system = compile_model(Bully(n=3), [PROPERTIES["one leader"]])
    spacer = Spacer(SymbolicEngines(system).goal(system.predicates[0], Scope.ALWAYS), Limits())
    return lambda: spacer.prove(10**9)


ENDLESS = [by_spacer, lambda: by_sat(Z3Solver), by_cadical, in_a_context_of_its_own, by_cvc5]


@pytest.mark.parametrize("question", ENDLESS)
def test_every_solver_heeds_a_deadline_in_any_thread(question):
    def late():
        ask = question()
        with interruptible(Deadline(0.3)):
            ask()

    with ThreadPoolExecutor(1) as pool, pytest.raises(GaveUp, match="out of time"):
        pool.submit(late).result()


@pytest.mark.parametrize("question", ENDLESS)
def test_every_solver_heeds_ctrl_c(question):
    ask = question()
    with pytest.raises(Interrupted), interruptible(Deadline()):
        threading.Timer(0.3, os.kill, (os.getpid(), signal.SIGINT)).start()
        ask()


def test_cadical_answers_after_its_process_was_killed(monkeypatch):
    pytest.importorskip("pysat")
    monkeypatch.setattr("conclave.engines.smt.sat.QUICK_CLAUSES", 0)
    solver, switch = CadicalSolver(Limits(0.3)), 1000
    for clause in pigeons(20):
        solver.add([*clause, switch])
    solver.add([-switch, 1001])
    with pytest.raises(GaveUp):
        solver.is_sat([-switch])
    solver.limits = Limits()
    assert solver.is_sat([switch]) and solver.value(1001)
    assert not solver.is_sat([switch, -1001])
    solver.close()


def test_a_time_limit_works_outside_the_main_thread():
    def endless():
        with time_limit(Deadline(0.0)):
            while True:
                check_deadlines()

    with ThreadPoolExecutor(1) as pool, pytest.raises(GaveUp, match="out of time"):
        pool.submit(endless).result()


def test_a_process_imports_nothing_from_the_working_directory(tmp_path, monkeypatch):
    for name in ("random", "pickle", "selectors", "threading", "tempfile"):
        (tmp_path / f"{name}.py").write_text("open('was run', 'w')")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(sys, "path", ["", str(tmp_path), *sys.path])
    assert FreshWorker("three", methodcaller("send", 3)).receive() == 3
    assert not (tmp_path / "was run").exists()


THREADS = """
from concurrent.futures import ThreadPoolExecutor
from conclave import check
from conclave.models.bully import Bully

shared = Bully(n=2, crashes=1, restarts=1)

def ask(engine):
    run = check(shared, properties=["uniqueness"], engine=engine)
    return [(one.outcome, str(one.trace)) for one in run.verdicts]

engines = ["bmc", "explorer", "induction", "bmc"]
with ThreadPoolExecutor(4) as pool:
    together = list(pool.map(ask, engines))
assert together == list(map(ask, engines)), together
"""


def test_calls_from_several_threads_give_what_they_give_alone_and_python_ends_quietly():
    done = subprocess.run([sys.executable, "-c", THREADS], capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (0, "")
