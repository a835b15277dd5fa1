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

from conclave.base.deadline import Deadline, GaveUp, end_alarm, keep_going
from conclave.base.errors import ConclaveError
from conclave.checking.ask import ask
from conclave.checking.companion import LEAST_MEMORY, Companion, Found, has_room
from conclave.checking.engine import AUTO, DIAGRAMS, EXPLORER, Engine, engines
from conclave.checking.engines.explorer import ExplorerEngine
from conclave.checking.engines.symbolic import TRY_PROOFS, BoundedSearchEngine
from conclave.checking.later_turns import LaterTurns
from conclave.checking.unknown_verdicts import STOPPED_AT_ERROR, nothing_known
from conclave.compiler.feasible import too_many_initial
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.runs.choose import state_properties
from conclave.runs.environment import scope_in_words
from conclave.runs.progress import Progress
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Run, Verdict
from conclave.smt.effort import BOUNDED, INDUCTION

SECONDS = 60.0
"""The default time limit of the solvers if the model has too many initial states for the explorer."""
ENDED = "the search ended when all that was asked was decided; add --exhaustive to search on"
TOO_MANY = (
    "it needs all states, and these will probably not fit into memory; add --exhaustive to search on, with --disk DIR "
    "if need be"
)
SHARE = 4
"""Bounded model checking may use ``memory // MEMORY_DIVISOR`` bytes until the explorer needs them."""
_LOOK = 0.1
"""Polling interval of the explorer while it is paused."""


class AutoEngine(Engine):
    """Runs the portfolio, or the explorer alone if options or resources call for that."""

    name = AUTO
    does = "the explorer, and bmc, bdd and simulate beside it if that takes long (the default)"
    options = ExplorerEngine.options

    def answer(self, request: Request) -> Run:
        explorer = engines()[EXPLORER]
        if request.options or request.has_company:
            return explorer.answer(request)
        problem = too_many_initial(request.model)
        if problem:
            return _by_solvers_alone(request, problem)
        if request.threads == 1 or request.memory < SHARE * LEAST_MEMORY or not has_room():
            return explorer.answer(request)
        return SideBySide(request).answer(explorer)


def _with_proofs(request: Request) -> Request:
    return replace(request, options={TRY_PROOFS.name: True})


def _by_solvers_alone(request: Request, problem: str) -> Run:
    if request.deadline.seconds is None:
        BoundedSearchEngine().prepare(request)  # fail early if compiling would take minutes
        request = replace(request, deadline=Deadline(SECONDS))
    result = ask(_with_proofs(request), BOUNDED)
    if all(verdict.outcome is not Outcome.UNKNOWN for verdict in result.verdicts):
        problem, _, _remedy = problem.partition("; ")
    return replace(result, notes=(*result.notes, f"{BOUNDED} and {INDUCTION} worked alone: {problem}"))


class SideBySide:
    """Runs the explorer in this process and other engines in workers, and merges their verdicts."""

    def __init__(self, request: Request) -> None:
        deadline = Deadline(request.deadline.seconds, request.deadline.started)
        self._request = request
        self._explored = replace(request, deadline=deadline, watcher=self._watch)
        self._near: tuple[str, ...] = ()
        self._has_all_states = False
        self._found: list[Found] = []
        self._deep: list[Verdict | None] = []
        self._why_ended = ENDED
        self._later = LaterTurns(request, self._hear)
        self._memory = request.memory // SHARE
        self._companion = Companion(
            _with_proofs(request), BOUNDED, self._memory, self._hear, may_wait=lambda: self._later.is_near_its_end
        )

    def answer(self, explorer: Engine) -> Run:
        try:
            result = explorer.answer(self._explored)
            if self._request.deadline.left == 0:
                end_alarm()
        except (GaveUp, KeyboardInterrupt):
            if self._request.deadline.left != 0:
                raise
            end_alarm()  # the workers' verdicts still count
            reason = f"out of time after {self._request.deadline.elapsed:.0f} s; give more with --seconds"
            result = nothing_known(self._request, EXPLORER, reason)
        finally:
            self._companion.stop()
            self._later.stop()
        return self._together(result)

    # Callbacks during the search.

    def _hear(self, message: Found) -> None:
        """Record a worker's verdict. Called from a background thread."""
        self._found.append(message)
        self._end_if_decided()

    def _watch(self, progress: Progress) -> None:
        """Handle the explorer's progress report, and block while the scheduler gives priority to another engine."""
        if progress.has_all_states or progress.memory > progress.limit - self._memory:
            self._companion.stop()
        self._near = progress.violated or self._near
        self._has_all_states |= progress.has_all_states
        self._pass_on(progress)
        while self._later.go_first(progress) and self._explored.deadline.left != 0:
            time.sleep(_LOOK)
            try:
                keep_going()
            except GaveUp:  # the explorer notices the deadline itself and reports its progress
                return
            self._pass_on(replace(progress, seconds=self._request.deadline.elapsed, doing=self._later.doing, memory=0))

    def _pass_on(self, progress: Progress) -> None:
        self._later.watch(progress)
        self._end_if_decided()
        refuted = [v.property for v in self._verdicts() if v.outcome is Outcome.VIOLATED]
        if self._request.watcher is not None:
            violated = tuple(dict.fromkeys([*progress.violated, *refuted]))
            self._request.watcher(replace(progress, violated=violated))

    def _end_if_decided(self) -> None:
        """Stop the explorer, by zeroing its deadline, once it can decide nothing more in the available memory."""
        chosen, latest = self._explored.chosen, {m.property: m for m in list(self._found)}
        requested = {p.name for p in chosen.states} | {p.name for p, _ in chosen.temporal}
        if chosen.errors:
            requested.add(NO_MODEL_ERROR.name)
        has_error = any(m.outcome is Outcome.MODEL_ERROR for m in latest.values())
        if requested <= {*self._near}:
            return  # the explorer stops by itself once it has the clearest counterexample
        todo = requested - latest.keys() - {*self._near} - self._later.left_out
        if self._has_all_states:
            todo &= {prop.name for prop, _ in chosen.temporal}
        temporal = {p.name for p, _ in chosen.temporal} if self._later.are_over else set()
        # The rest can only be decided by a complete search, which will not fit into memory.
        hopeless = bool(latest or temporal) and todo <= {NO_MODEL_ERROR.name, *temporal} and self._later.will_not_fit()
        if has_error or not todo or hopeless:
            self._why_ended = TOO_MANY if todo and not has_error else ENDED
            self._explored.deadline.seconds = 0.0

    def _verdicts(self) -> list[Verdict]:
        """Return the workers' verdicts so far, and report new violations to the request's callback."""
        for message in self._found[len(self._deep) :]:
            verdict = self._companion.verdict(message)
            is_new = all(v is None or v.property != message.property for v in self._deep)
            self._deep.append(verdict)
            if is_new and verdict is not None and verdict.outcome is Outcome.VIOLATED and self._request.tell:
                self._request.tell(verdict)
        return [verdict for verdict in self._deep if verdict is not None]

    # Merging the results.

    def _together(self, result: Run) -> Run:
        """Fill the explorer's open verdicts from the workers'. Raise ``ConclaveError`` if engines disagree."""
        from conclave.checking.suites.cross_check import contradictions

        others = list(map(_about_errors, self._verdicts()))
        if any(v.overflow is not None for v in (*result.verdicts, *others)):  # BDDs may ignore a full link
            others = [v for v in others if v.engine != DIAGRAMS or v.outcome is not Outcome.HOLDS]
        for clash in contradictions(result, others):
            raise ConclaveError(
                f"{clash.one.engine} and {clash.other.engine} contradict each other about {clash.property}"
            )
        for missed in filter(partial(_is_missed, result), others):
            raise ConclaveError(f"{EXPLORER} and {missed.engine} contradict each other about {missed.property}")
        best = {v.property: v for v in sorted(others, key=lambda v: -len(v.trace or ()))}
        decided = [v.property for v in result.verdicts if not v.is_final and v.property in best]
        was_stopped = self._explored.deadline.seconds != self._request.deadline.seconds
        if not decided and self._why_ended == ENDED:
            return result
        reason = (
            STOPPED_AT_ERROR
            if NO_MODEL_ERROR.name in decided and best[NO_MODEL_ERROR.name].trace is not None
            else self._why_ended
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
        is_proved = all(v.outcome is Outcome.HOLDS for v in requested) and any(v.engine == DIAGRAMS for v in requested)
        if is_proved and not self._request.chosen.errors:  # model errors were not requested, so "unknown" is no failure
            verdicts = [v for v in verdicts if v.outcome is not Outcome.UNKNOWN]
        by_engine: dict[str, list[str]] = {}
        for name in decided:
            by_engine.setdefault(_decided_by(result, best[name]), []).append(name)
        notes = (f"{', '.join(names)}: {credit}" for credit, names in by_engine.items())
        return replace(result, verdicts=tuple(verdicts), notes=(*result.notes, *notes))


def _decided_by(result: Run, verdict: Verdict) -> str:
    """Describe which engine decided a property and, for a BDD proof, its scope."""
    credit = f"decided by {verdict.engine}, which searched beside the explorer"
    scope = verdict.scope.removeprefix(scope_in_words(result.model)).removeprefix(", ")
    return f"{credit}: {scope}" if verdict.engine == DIAGRAMS and verdict.outcome is Outcome.HOLDS else credit


def _about_errors(verdict: Verdict) -> Verdict:
    """File a model error under ``NO_MODEL_ERROR``, as the explorer does, whichever property was being checked."""
    if verdict.outcome is not Outcome.MODEL_ERROR:
        return verdict
    return replace(verdict, property=NO_MODEL_ERROR.name, doc=NO_MODEL_ERROR.doc)


def _is_missed(result: Run, verdict: Verdict) -> bool:
    """Return whether the explorer has searched as deep as an invariant's counterexample without finding one."""
    if verdict.outcome is not Outcome.VIOLATED or verdict.trace is None or result.figures is None:
        return False
    is_invariant = any(p.name == verdict.property and p.scope is Scope.ALWAYS for p in state_properties(result.model))
    is_open = result.verdict(verdict.property).outcome is Outcome.UNKNOWN
    return is_invariant and is_open and len(verdict.trace) <= result.figures.depth
