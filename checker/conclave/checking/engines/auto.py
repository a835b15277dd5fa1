"""The default engine: a portfolio of the explorer and, for longer searches, other engines in parallel.

If the states can be enumerated, enumeration is fastest and decides every property. So the explorer starts with all
cores and all memory, and most checks end before a second process exists. After a few seconds, bounded model checking
(``smt/rounds.py``) and induction join it. If the explorer is far from finishing, BDDs and random simulation also get
time slices (``portfolio/scheduler.py``). The search ends when every property is decided, or when the remaining ones
need more states than will fit into memory.
"""

from __future__ import annotations

import time
from dataclasses import replace
from functools import partial

from conclave.base.deadline import Deadline, GaveUp, cancel_alarm, check_deadlines
from conclave.base.errors import ConclaveError
from conclave.checking.engine import AUTO, BDD, EXPLORER, Engine, engines
from conclave.checking.engines.explorer import ExplorerEngine
from conclave.checking.engines.symbolic import TRY_PROOFS, BoundedSearchEngine
from conclave.checking.portfolio.scheduler import PortfolioScheduler
from conclave.checking.portfolio.worker import MIN_WORKER_BYTES, PortfolioWorker, WorkerVerdict, has_spare_core
from conclave.checking.run_engine import run_engine
from conclave.checking.verdicts.unknown import STOPPED_AT_ERROR, all_unknown
from conclave.compiler.size_limits import too_many_initial
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.runs.progress import Progress
from conclave.runs.property_selection import state_properties
from conclave.runs.request import Request
from conclave.runs.scope_text import describe_scope
from conclave.runs.verdict import Outcome, Run, Verdict
from conclave.smt.effort import BOUNDED, INDUCTION

SOLVER_SECONDS = 60.0
"""The default time limit of the solvers if the model has too many initial states for the explorer."""
ALL_DECIDED = "the search ended when all that was asked was decided; add --exhaustive to search on"
TOO_MANY_STATES = (
    "it needs all states, and these will probably not fit into memory; add --exhaustive to search on, with --disk DIR "
    "if need be"
)
MEMORY_DIVISOR = 4
"""Bounded model checking may use ``memory // MEMORY_DIVISOR`` bytes until the explorer needs them."""
_POLL_SECONDS = 0.1
"""Polling interval of the explorer while it is paused."""


class AutoEngine(Engine):
    """Runs the portfolio, or the explorer alone if options or resources call for that."""

    name = AUTO
    summary = "the explorer, and bmc, bdd and simulate beside it if that takes long (the default)"
    options = ExplorerEngine.options

    def check(self, request: Request) -> Run:
        explorer = engines()[EXPLORER]
        if request.options or request.has_company:
            return explorer.check(request)
        problem = too_many_initial(request.model)
        if problem:
            return _check_with_solvers(request, problem)
        if request.threads == 1 or request.memory < MEMORY_DIVISOR * MIN_WORKER_BYTES or not has_spare_core():
            return explorer.check(request)
        return Portfolio(request).check(explorer)


def _with_proofs(request: Request) -> Request:
    return replace(request, options={TRY_PROOFS.name: True})


def _check_with_solvers(request: Request, problem: str) -> Run:
    if request.deadline.seconds is None:
        BoundedSearchEngine().prepare(request)  # fail early if compiling would take minutes
        request = replace(request, deadline=Deadline(SOLVER_SECONDS))
    result = run_engine(_with_proofs(request), BOUNDED)
    if all(verdict.outcome is not Outcome.UNKNOWN for verdict in result.verdicts):
        problem, _, _remedy = problem.partition("; ")
    return replace(result, notes=(*result.notes, f"{BOUNDED} and {INDUCTION} worked alone: {problem}"))


class Portfolio:
    """Runs the explorer in this process and other engines in workers, and merges their verdicts."""

    def __init__(self, request: Request) -> None:
        deadline = Deadline(request.deadline.seconds, request.deadline.started)
        self._request = request
        self._explorer_request = replace(request, deadline=deadline, on_progress=self._on_progress)
        self._explorer_violations: tuple[str, ...] = ()
        self._has_all_states = False
        self._received: list[WorkerVerdict] = []
        self._decoded: list[Verdict | None] = []
        self._stop_reason = ALL_DECIDED
        self._scheduler = PortfolioScheduler(request, self._on_verdict)
        self._memory = request.memory // MEMORY_DIVISOR
        self._worker = PortfolioWorker(
            _with_proofs(request), BOUNDED, self._memory, self._on_verdict, may_wait=lambda: self._scheduler.is_near_end
        )

    def check(self, explorer: Engine) -> Run:
        try:
            result = explorer.check(self._explorer_request)
            if self._request.deadline.remaining == 0:
                cancel_alarm()
        except (GaveUp, KeyboardInterrupt):
            if self._request.deadline.remaining != 0:
                raise
            cancel_alarm()  # the workers' verdicts still count
            reason = f"out of time after {self._request.deadline.elapsed:.0f} s; give more with --seconds"
            result = all_unknown(self._request, EXPLORER, reason)
        finally:
            self._worker.stop()
            self._scheduler.stop()
        return self._merge(result)

    # Callbacks during the search.

    def _on_verdict(self, message: WorkerVerdict) -> None:
        """Record a worker's verdict. Called from a background thread."""
        self._received.append(message)
        self._stop_if_decided()

    def _on_progress(self, progress: Progress) -> None:
        """Handle the explorer's progress report, and block while the scheduler gives priority to another engine."""
        if progress.has_all_states or progress.memory > progress.limit - self._memory:
            self._worker.stop()
        self._explorer_violations = progress.violated or self._explorer_violations
        self._has_all_states |= progress.has_all_states
        self._forward_progress(progress)
        while self._scheduler.should_pause(progress) and self._explorer_request.deadline.remaining != 0:
            time.sleep(_POLL_SECONDS)
            try:
                check_deadlines()
            except GaveUp:  # the explorer notices the deadline itself and reports its progress
                return
            self._forward_progress(
                replace(progress, seconds=self._request.deadline.elapsed, activity=self._scheduler.phase, memory=0)
            )

    def _forward_progress(self, progress: Progress) -> None:
        self._scheduler.update(progress)
        self._stop_if_decided()
        refuted = [v.property for v in self._worker_verdicts() if v.outcome is Outcome.VIOLATED]
        if self._request.on_progress is not None:
            violated = tuple(dict.fromkeys([*progress.violated, *refuted]))
            self._request.on_progress(replace(progress, violated=violated))

    def _stop_if_decided(self) -> None:
        """Stop the explorer, by zeroing its deadline, once it can decide nothing more in the available memory."""
        chosen, latest = self._explorer_request.selection, {m.property: m for m in list(self._received)}
        requested = {p.name for p in chosen.states} | {p.name for p, _ in chosen.temporal}
        if chosen.errors:
            requested.add(NO_MODEL_ERROR.name)
        has_error = any(m.outcome is Outcome.MODEL_ERROR for m in latest.values())
        if requested <= {*self._explorer_violations}:
            return  # the explorer stops by itself once it has the clearest counterexample
        todo = requested - latest.keys() - {*self._explorer_violations} - self._scheduler.left_out
        if self._has_all_states:
            todo &= {prop.name for prop, _ in chosen.temporal}
        temporal = {p.name for p, _ in chosen.temporal} if self._scheduler.is_exhausted else set()
        # The rest can only be decided by a complete search, which will not fit into memory.
        hopeless = (
            bool(latest or temporal) and todo <= {NO_MODEL_ERROR.name, *temporal} and self._scheduler.will_not_fit()
        )
        if has_error or not todo or hopeless:
            self._stop_reason = TOO_MANY_STATES if todo and not has_error else ALL_DECIDED
            self._explorer_request.deadline.seconds = 0.0

    def _worker_verdicts(self) -> list[Verdict]:
        """Return the workers' verdicts so far, and report new violations to the request's callback."""
        for message in self._received[len(self._decoded) :]:
            verdict = self._worker.decode(message)
            is_new = all(v is None or v.property != message.property for v in self._decoded)
            self._decoded.append(verdict)
            if is_new and verdict is not None and verdict.outcome is Outcome.VIOLATED and self._request.on_verdict:
                self._request.on_verdict(verdict)
        return [verdict for verdict in self._decoded if verdict is not None]

    # Merging the results.

    def _merge(self, result: Run) -> Run:
        """Fill the explorer's open verdicts from the workers'. Raise ``ConclaveError`` if engines disagree."""
        from conclave.checking.suites.cross_check import contradictions

        others = list(map(_reassign_model_error, self._worker_verdicts()))
        if any(v.overflow is not None for v in (*result.verdicts, *others)):  # BDDs may ignore a full link
            others = [v for v in others if v.engine != BDD or v.outcome is not Outcome.HOLDS]
        for clash in contradictions(result, others):
            raise ConclaveError(
                f"{clash.first.engine} and {clash.second.engine} contradict each other about {clash.property}"
            )
        for missed in filter(partial(_explorer_missed, result), others):
            raise ConclaveError(f"{EXPLORER} and {missed.engine} contradict each other about {missed.property}")
        best = {v.property: v for v in sorted(others, key=lambda v: -len(v.trace or ()))}
        decided = [v.property for v in result.verdicts if not v.is_final and v.property in best]
        was_stopped = self._explorer_request.deadline.seconds != self._request.deadline.seconds
        if not decided and self._stop_reason == ALL_DECIDED:
            return result
        reason = (
            STOPPED_AT_ERROR
            if NO_MODEL_ERROR.name in decided and best[NO_MODEL_ERROR.name].trace is not None
            else self._stop_reason
        )
        verdicts = [
            best[verdict.property]
            if verdict.property in decided
            else replace(verdict, reason=reason)
            if not verdict.is_final and was_stopped
            else verdict
            for verdict in result.verdicts
        ]
        requested = [v for v in verdicts if v.property != NO_MODEL_ERROR.name]
        is_proved = all(v.outcome is Outcome.HOLDS for v in requested) and any(v.engine == BDD for v in requested)
        if (
            is_proved and not self._request.selection.errors
        ):  # model errors were not requested, so "unknown" is no failure
            verdicts = [v for v in verdicts if v.outcome is not Outcome.UNKNOWN]
        by_engine: dict[str, list[str]] = {}
        for name in decided:
            by_engine.setdefault(_credit(result, best[name]), []).append(name)
        notes = (f"{', '.join(names)}: {credit}" for credit, names in by_engine.items())
        return replace(result, verdicts=tuple(verdicts), notes=(*result.notes, *notes))


def _credit(result: Run, verdict: Verdict) -> str:
    """Describe which engine decided a property and, for a BDD proof, its scope."""
    credit = f"decided by {verdict.engine}, which searched beside the explorer"
    scope = verdict.scope.removeprefix(describe_scope(result.model)).removeprefix(", ")
    return f"{credit}: {scope}" if verdict.engine == BDD and verdict.outcome is Outcome.HOLDS else credit


def _reassign_model_error(verdict: Verdict) -> Verdict:
    """File a model error under ``NO_MODEL_ERROR``, as the explorer does, whichever property was being checked."""
    if verdict.outcome is not Outcome.MODEL_ERROR:
        return verdict
    return replace(verdict, property=NO_MODEL_ERROR.name, doc=NO_MODEL_ERROR.doc)


def _explorer_missed(result: Run, verdict: Verdict) -> bool:
    """Return whether the explorer has searched as deep as an invariant's counterexample without finding one."""
    if verdict.outcome is not Outcome.VIOLATED or verdict.trace is None or result.figures is None:
        return False
    is_invariant = any(p.name == verdict.property and p.scope is Scope.ALWAYS for p in state_properties(result.model))
    is_open = result.verdict(verdict.property).outcome is Outcome.UNKNOWN
    return is_invariant and is_open and len(verdict.trace) <= result.figures.depth
