"""The default engine: a portfolio of the explorer and, for longer searches, other engines in parallel.

If the states can be enumerated, enumeration is fastest and decides every property. So the explorer starts with all
cores and all memory, and most checks end before a second process exists. Later, ``scheduler.py`` gives time
to each engine that declares a ``PortfolioRole``. The search ends when every property is decided, or when the remaining
ones need more states than will fit into memory.
"""

from __future__ import annotations

import math
import threading
import time
from dataclasses import replace
from functools import partial
from typing import Any

from conclave.base.cores import usable_cores
from conclave.base.deadline import Cause, Deadline, GaveUp, OutOfTime, cancel_alarm, check_deadlines
from conclave.base.errors import ConclaveError
from conclave.base.thresholds import has_low_thresholds
from conclave.checking.engine import Engine, engines
from conclave.checking.engines.auto.scheduler import EngineStatus, Schedule, advanced, schedule
from conclave.checking.engines.auto.worker import (
    MIN_WORKER_BYTES,
    PortfolioWorker,
    WorkerVerdict,
    decode,
    has_spare_core,
)
from conclave.checking.engines.explorer.engine import ExplorerEngine
from conclave.checking.engines.symbolic.engine import TRY_PROOFS, BoundedSearchEngine
from conclave.checking.run_engine import run_engine
from conclave.checking.verdicts.unknown import SEARCH_ON, STOPPED_AT_ERROR, WILL_NOT_FIT, all_unknown, out_of_time
from conclave.compiler.size_limits import too_many_initial
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.runs.covering import covers
from conclave.runs.engine_names import AUTO, BDD, EXPLORER, POR
from conclave.runs.progress import Progress
from conclave.runs.property_selection import state_properties
from conclave.runs.request import Request
from conclave.runs.scope_text import Method
from conclave.runs.verdict import Outcome, Run, Stop, Verdict
from conclave.smt.effort import BOUNDED, INDUCTION

SOLVER_SECONDS = 60.0
"""The default time limit of the solvers if the model has too many initial states for the explorer."""
ALL_DECIDED = Stop(Cause.NOT_NEEDED, f"the search ended when all that was asked was decided; {SEARCH_ON}")
TOO_MANY_STATES = Stop(Cause.MEMORY, f"{WILL_NOT_FIT}; {SEARCH_ON}, with --disk DIR if need be")

GIVE_UP_SECONDS = 120.0
"""After this time, the other engines are not expected to decide an open temporal property."""
_MIN_EXPECTED_FACTOR = 1.5
"""Whatever the forecast says, a search that is still running is expected to take this many times as long."""
_MAX_COMPILE_SECONDS = 10.0
"""Compiling for up to this long earns the other engines no time, since each would have to compile too."""
_PROVERS = (BDD, POR)
"""The engines whose proofs may hold for links without a capacity, and so say nothing of model errors."""
_MIN_PACE = 0.1
_TICK_SECONDS = 0.1
"""Interval between two decisions of the scheduler."""


class AutoEngine(Engine):
    """Runs the portfolio, or the explorer alone if options or resources call for that."""

    name = AUTO
    summary = "the default: explorer, joined by other engines if slow"
    options = ExplorerEngine.options

    def check(self, request: Request) -> Run:
        explorer = engines()[EXPLORER]
        if request.options or request.has_company:
            return explorer.check(request)
        if too_many_initial(request.model):
            return _check_with_solvers(request)
        if request.threads == 1 or request.memory < 4 * MIN_WORKER_BYTES or not has_spare_core():
            return explorer.check(request)
        return Portfolio(request).check(explorer)


def _check_with_solvers(request: Request) -> Run:
    if request.deadline.seconds is None:
        BoundedSearchEngine().prepare(request)  # fail early if compiling would take minutes
        request = replace(request, deadline=Deadline(SOLVER_SECONDS))
    result = run_engine(replace(request, options={TRY_PROOFS.name: True}), BOUNDED)
    problem = too_many_initial(request.model, with_remedy=any(verdict.cause for verdict in result.verdicts))
    return replace(result, notes=(*result.notes, f"{BOUNDED} and {INDUCTION} worked alone: {problem}"))


class Portfolio:
    """Runs the explorer in this process and other engines in workers, and merges their verdicts."""

    def __init__(self, request: Request) -> None:
        self._request = request
        self._deadline = Deadline(request.deadline.seconds, request.deadline.started)
        self._progress = Progress(
            title=request.title,
            states=0,
            transitions=0,
            depth=0,
            frontier=0,
            memory=0,
            limit=request.memory,
            rate=0,
            seconds=0,
        )
        self._statuses = {
            name: EngineStatus(engine.role, can_finish=engine.can_finish(request))
            for name, engine in engines().items()
            if engine.role
        }
        self._schedule = Schedule()
        self._workers: dict[str, PortfolioWorker] = {}
        self._received: list[WorkerVerdict] = []
        self._decoded: list[Verdict | None] = []
        self._stop = ALL_DECIDED
        self._search_started = _MAX_COMPILE_SECONDS

    def check(self, explorer: Engine) -> Run:
        request = self._request
        is_over = threading.Event()
        partial_results: list[Run] = []
        if has_low_thresholds():
            self._give_head_start()

        ticker = threading.Thread(target=self._tick_until, args=(is_over,), daemon=True)
        ticker.start()

        try:
            callbacks: dict[str, Any] = {"on_progress": self._on_progress, "on_partial_result": partial_results.append}
            result = explorer.check(replace(request, deadline=self._deadline, **callbacks))
            if request.deadline.remaining == 0:
                cancel_alarm()
        except (GaveUp, KeyboardInterrupt) as problem:
            is_cancelled = self._deadline.is_cancelled and isinstance(problem, OutOfTime)
            if request.deadline.remaining != 0 and not is_cancelled:
                raise
            cancel_alarm()  # the workers' verdicts still count
            result = all_unknown(request, EXPLORER, out_of_time(request.deadline), partial_results)
        finally:
            is_over.set()
            ticker.join()
            for worker in self._workers.values():
                worker.stop()

        return self._merge(result)

    def _give_head_start(self) -> None:
        """Let the other engines work first: the explorer would finish a small model before they have loaded it."""
        started = time.perf_counter()
        self._apply(Schedule(running=frozenset(self._statuses)))
        for name in self._workers.keys() & _PROVERS:  # the others need not end, and work meanwhile
            worker = self._workers[name]
            end = started + self._statuses[name].role.trial_seconds
            while not worker.is_finished and time.perf_counter() < end and self._deadline.remaining != 0:
                time.sleep(_TICK_SECONDS)

    # During the search.

    def _tick_until(self, is_over: threading.Event) -> None:
        """Apply the scheduler's decisions. This runs in a thread, since the explorer does not always report.

        The scheduler's clock runs at the ``pace`` at which the explorer gets a core, so a busy machine changes nothing.
        """
        last = time.perf_counter()
        last_work = time.process_time()
        budget = self._request.budget
        cores = self._request.threads or usable_cores()
        work = 0.0
        wall = 0.0

        while not is_over.wait(_TICK_SECONDS):
            interval = time.perf_counter() - last
            last = time.perf_counter()
            if not self._schedule.explorer_waits:
                work += min(interval, time.process_time() - last_work)
                wall += interval
            last_work = time.process_time()
            pace = max(_MIN_PACE, work / wall)

            self._advance_statuses(pace * interval)

            seconds = max(0.0, self._deadline.elapsed - self._search_started)
            expected = max(self._progress.expected_seconds - self._search_started, _MIN_EXPECTED_FACTOR * seconds)
            explorer = replace(self._progress, seconds=pace * seconds, expected_seconds=pace * expected)
            if expected > (self._deadline.seconds or math.inf):  # then a part of the verdicts is worth having
                self._statuses = {name: replace(status, can_finish=True) for name, status in self._statuses.items()}

            old = replace(self._schedule, delay=pace * budget.spent)  # the explorer pays from it too
            self._apply(schedule(explorer, self._statuses, old, pace * interval, cores))
            budget.spent += (self._schedule.delay - old.delay) / pace
            self._stop_if_decided()

    def _advance_statuses(self, seconds: float) -> None:
        for name, worker in self._workers.items():
            status = advanced(self._statuses[name], name in self._schedule.running, seconds)
            if (last := worker.progress) is not None:
                status = replace(status, has_reported=True, is_promising=last.is_promising, has_proof=last.has_proof)
            self._statuses[name] = replace(status, is_finished=worker.is_finished)

    def _apply(self, new: Schedule) -> None:
        old = self._schedule
        self._schedule = new
        for name in new.running - self._workers.keys():
            role = self._statuses[name].role
            request = replace(self._request, options=role.options)
            memory = int(role.memory_share * request.memory)
            # The dictionary is replaced, not changed, since the explorer's thread may be iterating over it.
            self._workers = {**self._workers, name: PortfolioWorker(request, name, memory, self._received.append)}

        for name in old.running ^ new.running:
            self._workers[name].set_paused(name not in new.running)
        for name in (new.stopped - old.stopped) & self._workers.keys():
            self._workers[name].stop()

    def _on_progress(self, progress: Progress) -> None:
        """Handle the explorer's progress report, and block while the scheduler lets it wait."""
        if progress.activity:  # the explorer is still compiling
            if self._request.on_progress is not None:
                self._request.on_progress(progress)
            return

        known = self._progress
        self._search_started = min(self._search_started, progress.seconds)
        if progress.has_all_states:  # the graph is being built; these reports have no forecast and no violations
            progress = replace(progress, expected_seconds=known.expected_seconds, violated=known.violated)
        self._progress = progress
        self._forward_progress(progress)

        while self._schedule.explorer_waits and self._deadline.remaining != 0:
            time.sleep(_TICK_SECONDS)
            try:
                check_deadlines()
            except GaveUp:  # the explorer notices the deadline itself and reports its progress
                return
            reports = [worker.progress for name, worker in self._workers.items() if name in self._schedule.running]
            activity = next((report.activity for report in reports if report is not None), "")
            self._forward_progress(replace(progress, seconds=self._deadline.elapsed, activity=activity, memory=0))

    def _forward_progress(self, progress: Progress) -> None:
        refuted = [v.property for v in self._worker_verdicts() if v.outcome is Outcome.VIOLATED]
        if self._request.on_progress is not None:
            violated = tuple(dict.fromkeys([*progress.violated, *refuted]))
            self._request.on_progress(replace(progress, violated=violated))

    def _stop_if_decided(self) -> None:
        """Stop the explorer once it can decide nothing more in the available memory."""
        chosen = self._request.selection
        progress = self._progress
        received = list(self._received)  # a snapshot, since other threads append to it

        temporal = {prop.name for prop, _ in chosen.temporal}
        requested = temporal | {prop.name for prop in chosen.states}
        if chosen.errors:
            requested.add(NO_MODEL_ERROR.name)
        if requested <= {*progress.violated}:
            return  # the explorer stops by itself once it has the clearest counterexample

        left_out = (name for worker in self._workers.values() if worker.progress for name in worker.progress.left_out)
        todo = requested - {*progress.violated, *left_out, *(message.property for message in received)}
        if progress.has_all_states:  # then the explorer has decided the state properties
            todo &= temporal
        if todo.isdisjoint(temporal):
            for name, status in self._statuses.items():
                self._statuses[name] = replace(status, role=replace(status.role, yields=False))

        needs_all_states = {NO_MODEL_ERROR.name}
        if self._deadline.elapsed > GIVE_UP_SECONDS and not self._schedule.explorer_waits:
            needs_all_states |= temporal
        is_hopeless = not progress.will_fit and todo <= needs_all_states and bool(received or todo & temporal)

        has_error = any(message.outcome is Outcome.MODEL_ERROR for message in received)
        if has_error or (received and not todo) or is_hopeless:
            self._stop = TOO_MANY_STATES if todo and not has_error else ALL_DECIDED
            self._deadline.is_cancelled = True

    def _worker_verdicts(self) -> list[Verdict]:
        """Return the workers' verdicts so far, and report new violations to the request's callback."""
        for message in self._received[len(self._decoded) :]:
            verdict = decode(message, self._request.model)
            is_new = all(v is None or v.property != message.property for v in self._decoded)
            self._decoded.append(verdict)
            if is_new and verdict is not None and verdict.outcome is Outcome.VIOLATED and self._request.on_verdict:
                self._request.on_verdict(verdict)
        return [verdict for verdict in self._decoded if verdict is not None]

    # Merging the results.

    def _merge(self, result: Run) -> Run:
        """Fill the explorer's open verdicts from the workers'. Raise ``ConclaveError`` if engines disagree."""
        others = list(map(_reassign_model_error, self._worker_verdicts()))
        if any(v.overflow is not None for v in (*result.verdicts, *others)):  # some proofs ignore a full link
            others = [v for v in others if not _is_partial_proof(v)]
        known = [*result.verdicts, *others]
        others = [v for v in others if v.outcome is Outcome.UNKNOWN or covers(v, known)]
        _require_agreement(result, others)

        # Later entries win, so each property gets its shortest counterexample, or the proof that says most.
        best = {v.property: v for v in sorted(others, key=_merit)}
        decided = [v.property for v in result.verdicts if not v.is_final and v.property in best]
        if not decided and self._stop is ALL_DECIDED:
            return result

        has_error = NO_MODEL_ERROR.name in decided and best[NO_MODEL_ERROR.name].trace is not None
        stop = STOPPED_AT_ERROR if has_error else self._stop

        def stopped(verdict: Verdict) -> Verdict:  # the explorer's reason for too many states has more advice
            is_kept = not self._deadline.is_cancelled or verdict.cause is stop.cause is Cause.MEMORY
            return verdict if is_kept else replace(verdict, **stop._asdict())

        verdicts = [v if v.is_final else best.get(v.property, stopped(v)) for v in result.verdicts]

        requested = [v for v in verdicts if v.property != NO_MODEL_ERROR.name]
        is_proved = all(v.outcome is Outcome.HOLDS for v in requested) and any(map(_is_partial_proof, requested))
        if is_proved and not self._request.selection.errors:  # then an unknown about model errors is no failure
            verdicts = [v for v in verdicts if v.outcome is not Outcome.UNKNOWN]

        by_engine: dict[str, list[str]] = {}
        for name in decided:
            by_engine.setdefault(_credit(best[name]), []).append(name)
        notes = (f"{', '.join(names)}: {credit}" for credit, names in by_engine.items())
        return replace(result, verdicts=tuple(verdicts), notes=(*result.notes, *notes))


def _require_agreement(result: Run, others: list[Verdict]) -> None:
    """Raise ``ConclaveError`` if the explorer's result and the other engines' verdicts cannot all be right."""
    from conclave.runs.contradictions import contradictions

    for clash in contradictions(result, others):
        raise ConclaveError(
            f"{clash.first.engine} and {clash.second.engine} contradict each other about {clash.property}"
        )
    for missed in filter(partial(_explorer_missed, result), others):
        raise ConclaveError(f"{EXPLORER} and {missed.engine} contradict each other about {missed.property}")


def _credit(verdict: Verdict) -> str:
    """Describe which engine decided a property and, for a proof, its scope."""
    credit = f"decided by {verdict.engine}, which searched beside the explorer"
    if not _is_partial_proof(verdict):
        return credit

    details = [*verdict.extent.details, *verdict.extent.restrictions]
    if verdict.extent.method is Method.EVERY_N:
        details.insert(0, "for every n")
    return f"{credit}: {', '.join(details)}"


def _is_partial_proof(verdict: Verdict) -> bool:
    """Return whether the verdict is a proof that may leave a model error open."""
    return verdict.outcome is Outcome.HOLDS and (verdict.engine in _PROVERS or verdict.extent.excludes_errors)


def _merit(verdict: Verdict) -> tuple[int, bool, bool, bool]:
    """Order the verdicts on one property, so that the most informative is the greatest."""
    is_vacuous = verdict.vacuous is not None
    return -len(verdict.trace or ()), is_vacuous, not verdict.horizon, not verdict.extent.excludes_errors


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
