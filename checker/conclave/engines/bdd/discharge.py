"""Discharges obligations with Z3 in parallel, using the solver configuration that suits each kind."""

from collections.abc import Iterator, Sequence
from concurrent.futures import wait
from contextvars import copy_context
from dataclasses import dataclass
from typing import Any

import z3

from conclave.base.deadline import GaveUp, OutOfTime, under_deadline
from conclave.base.work import SOLVER_QUERY, SOLVER_STEP, count_until_spent, is_metered, is_work_spent, spend
from conclave.engines.bdd.obligations import CONSECUTION_PREFIX
from conclave.engines.bdd.simulation import SIMULATION_PREFIX
from conclave.engines.smt.limits import NO_LIMIT, SEED, Limits
from conclave.engines.smt.script import Obligation
from conclave.engines.smt.solvers import global_parameter, new_context, solver_threads, steps_of, stoppable

BATCH_SIZE = 32
"""Number of obligations about one set that share an incremental solver. More would slow it down."""
MAX_SHARED_CONFLICTS = 4000
"""Conflicts after which an obligation gets its own solver. In a shared one, it may take 20 times as long."""
MAX_THREADS = 8
"""Each thread holds a copy of all definitions."""
MAX_INFLATION = 20
"""Factor by which a formula may grow when if-then-else terms over messages are lifted to Booleans."""
_TOO_HARD = "max-conflicts-reached"


@dataclass(frozen=True)
class Confirmation:
    """Z3's progress. ``refuted`` names a failing obligation, and ``stopped`` is the reason for stopping early."""

    proved: int
    count: int
    refuted: str = ""
    stopped: GaveUp | None = None


def discharge(
    preamble: Sequence[str], obligations: Sequence[Obligation], limits: Limits, threads: int = 1
) -> Confirmation:
    """Check that all obligations are unsatisfiable. The first failure is reported, whatever the thread count."""
    work = _BatchQueue("\n".join(preamble), obligations, limits)
    stopped = None
    if is_metered():  # the steps of a query depend on the earlier ones in its context
        threads = 1
    try:
        # The tactic takes no parameters.
        with global_parameter("tactic.blast_term_ite.max_inflation", MAX_INFLATION), under_deadline(limits):
            contexts = [new_context() for _ in range(min(threads, MAX_THREADS, len(obligations)))]
            caller = copy_context()  # it has the allowances, and the session of Z3
            stoppable(lambda: caller.run(work.process, contexts), lambda: work.stop(contexts))
    except GaveUp as error:
        stopped = error

    if work.refuted:
        return Confirmation(len(work.proved), len(obligations), min(work.refuted, key=lambda pair: pair[0])[1])
    assert stopped is not None or len(work.proved) == len(obligations)
    return Confirmation(len(work.proved), len(obligations), stopped=stopped)


class _BatchQueue:
    """Batches of obligations that threads take in order. ``refuted`` holds (batch number, obligation name) pairs."""

    def __init__(self, preamble: str, obligations: Sequence[Obligation], limits: Limits) -> None:
        self._preamble = preamble
        self._limits = limits
        self._is_stopped = False
        self._pending = iter(list(enumerate(_batches(obligations))))  # unlike a generator, safe among threads
        self.proved: list[Obligation] = []
        self.refuted: list[tuple[int, str]] = []

    def process(self, contexts: Sequence[Any]) -> None:
        pool = solver_threads(MAX_THREADS)
        futures = [pool.submit(copy_context().run, self._take_batches, context) for context in contexts]
        for future in wait(futures).done:
            future.result()

    def stop(self, contexts: Sequence[Any]) -> None:
        self._is_stopped = True
        for context in contexts:
            context.interrupt()

    def _take_batches(self, context: Any) -> None:
        parser = z3.ParserContext(context)
        try:
            parser.from_string(self._preamble)
            while not self.refuted and not self._is_stopped:
                taken = next(self._pending, None)
                if taken is None:
                    return
                self._solve_batch(*taken, parser)
        except z3.Z3Exception as error:
            self._is_stopped = True
            if any(word in str(error) for word in ("memory", "canceled")):
                raise self._limits.exception_for(str(error)) from None
            raise

    def _solve_batch(self, number: int, batch: list[Obligation], parser: Any) -> bool:
        """Solve the obligations of a batch in order, and return whether all are proved.

        They share their first assertion. The others are guarded by a fresh literal, which is assumed for one query.
        """

        def formulas(parts: Sequence[str]) -> Any:
            return parser.from_string("".join(f"(assert {part})" for part in parts))

        solver = _solver_for(batch[0], parser.ctx)
        solver.set(ctrl_c=False, max_memory=self._limits.memory or NO_LIMIT)
        is_shared = len(batch) > 1
        if is_shared:
            solver.set(max_conflicts=MAX_SHARED_CONFLICTS)
        common = batch[0].parts[:1] if is_shared else batch[0].parts
        solver.add(formulas(common))

        for k, obligation in enumerate(batch):
            literals = [z3.FreshBool(ctx=parser.ctx)] if is_shared else []
            solver.add([z3.Implies(literal, part) for literal in literals for part in formulas(obligation.parts[1:])])
            result = z3.unknown if self._is_stopped else self._check(solver, literals)
            if result == z3.sat:
                self.refuted.append((number, obligation.name))
            elif result == z3.unknown and is_shared and solver.reason_unknown() == _TOO_HARD:
                # This obligation gets a solver of its own, and the rest of the batch a fresh one.
                return all(self._solve_batch(number, part, parser) for part in ([obligation], batch[k + 1 :]) if part)
            elif result == z3.unknown and not self._is_stopped:
                self._is_stopped = True
                raise self._limits.exception_for(solver.reason_unknown())
            if result != z3.unsat:
                return False
            self.proved.append(obligation)
            solver.add([z3.Not(literal) for literal in literals])
        return True

    def _check(self, solver: Any, literals: Sequence[Any]) -> Any:
        """Within an allowance, a query gets only the steps that are left. Raise ``OutOfTime`` if it needs more."""
        steps = count_until_spent(SOLVER_STEP)
        if steps is None:
            return solver.check(*literals)

        solver.set(rlimit=min(steps, NO_LIMIT))
        before = steps_of(solver)
        result = solver.check(*literals)
        spend(SOLVER_QUERY)
        spend(SOLVER_STEP, (steps_of(solver) - before) % 2**32)  # the counter may wrap around
        if is_work_spent():
            raise OutOfTime.after(self._limits)
        return result


def _batches(obligations: Sequence[Obligation]) -> Iterator[list[Obligation]]:
    """Batch the obligations that share their first assertion, except those that contain a second BDD."""
    shared: dict[tuple[str, ...], list[Obligation]] = {}
    for obligation in obligations:
        if obligation.name.startswith((SIMULATION_PREFIX, CONSECUTION_PREFIX)):
            yield [obligation]
        else:
            shared.setdefault(obligation.parts[:1], []).append(obligation)
    for group in shared.values():
        yield from (group[k : k + BATCH_SIZE] for k in range(0, len(group), BATCH_SIZE))


def _solver_for(obligation: Obligation, context: Any) -> Any:
    if obligation.name.startswith(SIMULATION_PREFIX):
        return z3.Then("simplify", "blast-term-ite", "simplify", "bit-blast", "sat", ctx=context).solver()
    solver = z3.SimpleSolver(context)
    # Splitting along the formula's structure follows the paths of a BDD, which is four times as fast.
    solver.set(auto_config=False, case_split=3, random_seed=SEED)
    return solver
