"""Obligations put to Z3: each kind to the solver that suits it, on all cores."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from concurrent.futures import wait
from dataclasses import dataclass
from typing import Any

import z3

from conclave.base.deadline import GaveUp, within
from conclave.bdd.obligations import CLOSURES
from conclave.bdd.simulation import SIMULATES
from conclave.smt.limits import NO_LIMIT, SEED, Limits
from conclave.smt.script import Obligation
from conclave.smt.solvers import new_context, session, solver_threads, stoppable

TOGETHER = 32
"""So many questions about one set share a solver, which learns about the set; more would burden it."""
HARD = 4000
"""After so many conflicts, a question gets a solver of its own: in company, a hard one takes up to 20 times as long."""
MOST_THREADS = 8
"""Each has a copy of all definitions."""
INFLATION = 20
"""So many times its size may a formula get when its choices between messages are made choices between truth values."""
_TOO_HARD = "max-conflicts-reached"


@dataclass(frozen=True)
class Confirmation:
    """How far Z3 has come. refuted: the obligation that fails, if one does. stopped: why not all were asked."""

    proved: int
    count: int
    refuted: str = ""
    stopped: GaveUp | None = None


def ask(preamble: Sequence[str], questions: Sequence[Obligation], limits: Limits, threads: int = 1) -> Confirmation:
    """Whether all obligations are unsatisfiable. The first that is not is named, however many threads there are."""
    work, stopped = _Work("\n".join(preamble), questions, limits), None
    try:
        with session(), within(limits):
            z3.set_param("tactic.blast_term_ite.max_inflation", INFLATION)  # the tactic takes no parameters of its own
            contexts = [new_context() for _ in range(min(threads, MOST_THREADS, len(questions)))]
            stoppable(lambda: work.do(contexts), lambda: work.stop(contexts))
    except GaveUp as problem:
        stopped = problem
    if work.refuted:
        return Confirmation(len(work.proved), len(questions), min(work.refuted, key=lambda pair: pair[0])[1])
    assert stopped is not None or len(work.proved) == len(questions)
    return Confirmation(len(work.proved), len(questions), stopped=stopped)


class _Work:
    """Batches of questions, which threads take in order. refuted: the number of a batch, and the name that fails."""

    def __init__(self, preamble: str, questions: Sequence[Obligation], limits: Limits) -> None:
        self._preamble, self._limits, self._is_stopped = preamble, limits, False
        self._waiting = list(enumerate(_batches(questions)))[::-1]
        self.proved: list[Obligation] = []
        self.refuted: list[tuple[int, str]] = []

    def do(self, contexts: Sequence[Any]) -> None:
        begun = [solver_threads(MOST_THREADS).submit(self._take_batches, context) for context in contexts]
        for one in wait(begun).done:
            one.result()

    def stop(self, contexts: Sequence[Any]) -> None:
        self._is_stopped = True
        for context in contexts:
            context.interrupt()

    def _take_batches(self, context: Any) -> None:
        parser = z3.ParserContext(context)
        try:
            parser.from_string(self._preamble)
            while not self.refuted and not self._is_stopped and (taken := self._next()):
                self._answer(*taken, parser)
        except z3.Z3Exception as problem:
            self._is_stopped = True
            if any(word in str(problem) for word in ("memory", "canceled")):
                raise self._limits.problem(str(problem)) from None
            raise

    def _next(self) -> tuple[int, list[Obligation]] | None:
        try:
            return self._waiting.pop()
        except IndexError:
            return None

    def _answer(self, number: int, batch: list[Obligation], parser: Any) -> bool:
        """Whether all questions of a batch are proved."""

        def formulas(parts: Sequence[str]) -> Any:
            return parser.from_string("".join(f"(assert {part})" for part in parts))

        solver = _solver_for(batch[0], parser.ctx)
        solver.set(ctrl_c=False, max_memory=self._limits.memory or NO_LIMIT)
        is_shared = len(batch) > 1
        if is_shared:
            solver.set(max_conflicts=HARD)
        solver.add(formulas(batch[0].parts[: 1 if is_shared else None]))
        for k, one in enumerate(batch):
            switches = [z3.FreshBool(ctx=parser.ctx)] if is_shared else []
            solver.add([z3.Implies(switch, part) for switch in switches for part in formulas(one.parts[1:])])
            answer = z3.unknown if self._is_stopped else solver.check(*switches)
            if answer == z3.sat:
                self.refuted.append((number, one.name))
            elif answer == z3.unknown and is_shared and solver.reason_unknown() == _TOO_HARD:
                return all(self._answer(number, part, parser) for part in ([one], batch[k + 1 :]) if part)
            elif answer == z3.unknown and not self._is_stopped:
                self._is_stopped = True
                raise self._limits.problem(solver.reason_unknown())
            if answer != z3.unsat:
                return False
            self.proved.append(one)
            solver.add([z3.Not(switch) for switch in switches])
        return True


def _batches(questions: Sequence[Obligation]) -> Iterator[list[Obligation]]:
    """Questions that begin with the same assertion go together, but not those that have a second diagram."""
    shared: dict[tuple[str, ...], list[Obligation]] = {}
    for one in questions:
        if one.name.startswith((SIMULATES, CLOSURES)):
            yield [one]
        else:
            shared.setdefault(one.parts[:1], []).append(one)
    for alike in shared.values():
        yield from (alike[k : k + TOGETHER] for k in range(0, len(alike), TOGETHER))


def _solver_for(one: Obligation, context: Any) -> Any:
    if one.name.startswith(SIMULATES):
        return z3.Then("simplify", "blast-term-ite", "simplify", "bit-blast", "sat", ctx=context).solver()
    solver = z3.SimpleSolver(context)
    # To decide along the structure of the formula is to follow the paths of a diagram: four times as fast.
    solver.set(auto_config=False, case_split=3, random_seed=SEED)
    return solver
