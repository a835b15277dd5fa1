"""What people get who choose no engine: the explorer, and other engines beside it if that takes some seconds.

Where the states can be enumerated, nothing is faster than to enumerate them, and every property is decided. So the
explorer begins, and has all cores and all memory; most questions are answered before there is a second process. Then
bounded search and induction join it: rounds hold many steps (``smt/rounds.py``). If the explorer is far from its end,
decision diagrams and random runs get turns, too (``later_turns.py``). The search ends when each property has been
decided by one of them, or when what is left needs more states than will fit.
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
"""The time for the solvers where there is nothing to explore, unless the user says how much there is."""
ENDED = "the search ended when all that was asked was decided; add --exhaustive to search on"
TOO_MANY = (
    "it needs all states, and these will probably not fit into memory; add --exhaustive to search on, with --disk DIR "
    "if need be"
)
SHARE = 4
"""Bounded search may take one part in so many of the memory, as long as the explorer does not need it."""
_LOOK = 0.1
"""Seconds between two looks of an explorer that waits."""


class AutoEngine(Engine):
    """Asks them; a note names what others than the explorer have decided."""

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
        BoundedSearchEngine().prepare(request)  # refuses at once what would take minutes to compile
        request = replace(request, deadline=Deadline(SECONDS))
    run = ask(_with_proofs(request), BOUNDED)
    if all(one.outcome is not Outcome.UNKNOWN for one in run.verdicts):
        problem, _, _remedy = problem.partition("; ")
    return replace(run, notes=(*run.notes, f"{BOUNDED} and {INDUCTION} worked alone: {problem}"))


class SideBySide:
    """One question, put to the explorer and to the engines beside it."""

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
        """What they have found out."""
        try:
            run = explorer.answer(self._explored)
            if self._request.deadline.left == 0:
                end_alarm()
        except (GaveUp, KeyboardInterrupt):
            if self._request.deadline.left != 0:
                raise
            end_alarm()  # what bounded search has found counts all the same
            why = f"out of time after {self._request.deadline.elapsed:.0f} s; give more with --seconds"
            run = nothing_known(self._request, EXPLORER, why)
        finally:
            self._companion.stop()
            self._later.stop()
        return self._together(run)

    # While they are at work.

    def _hear(self, found: Found) -> None:
        """An answer of another engine has come, in a thread."""
        self._found.append(found)
        self._end_if_decided()

    def _watch(self, progress: Progress) -> None:
        """The explorer says how far it is."""
        if progress.has_all_states or progress.memory > progress.limit - self._memory:
            self._companion.stop()
        self._near = progress.violated or self._near
        self._has_all_states |= progress.has_all_states
        self._pass_on(progress)
        while self._later.go_first(progress) and self._explored.deadline.left != 0:
            time.sleep(_LOOK)
            try:
                keep_going()
            except GaveUp:  # the explorer finds that out, too, and says how far it has come
                return
            self._pass_on(replace(progress, seconds=self._request.deadline.elapsed, doing=self._later.doing, memory=0))

    def _pass_on(self, progress: Progress) -> None:
        self._later.watch(progress)
        self._end_if_decided()
        deep = [one.property for one in self._verdicts() if one.outcome is Outcome.VIOLATED]
        if self._request.watcher is not None:
            violated = tuple(dict.fromkeys([*progress.violated, *deep]))
            self._request.watcher(replace(progress, violated=violated))

    def _end_if_decided(self) -> None:
        chosen, found = self._explored.chosen, {one.property: one for one in list(self._found)}
        asked = {one.name for one in chosen.states} | {one.name for one, _ in chosen.temporal}
        if chosen.errors:
            asked.add(NO_MODEL_ERROR.name)
        is_wrong = any(one.outcome is Outcome.MODEL_ERROR for one in found.values())
        if asked <= {*self._near}:
            return  # the explorer ends by itself, when it knows the clearest counterexample
        left = asked - found.keys() - {*self._near} - self._later.left_out
        if self._has_all_states:
            left &= {one.name for one, _ in chosen.temporal}
        of_runs = {one.name for one, _ in chosen.temporal} if self._later.are_over else set()
        needs_all = bool(found or of_runs) and left <= {NO_MODEL_ERROR.name, *of_runs} and self._later.will_not_fit()
        if is_wrong or not left or needs_all:
            self._why_ended = TOO_MANY if left and not is_wrong else ENDED
            self._explored.deadline.seconds = 0.0

    def _verdicts(self) -> list[Verdict]:
        """What the other engines have said; whoever wants to hear of violations at once does."""
        for found in self._found[len(self._deep) :]:
            verdict = self._companion.verdict(found)
            is_new = all(one is None or one.property != found.property for one in self._deep)
            self._deep.append(verdict)
            if is_new and verdict is not None and verdict.outcome is Outcome.VIOLATED and self._request.tell:
                self._request.tell(verdict)
        return [verdict for verdict in self._deep if verdict is not None]

    # At the end.

    def _together(self, run: Run) -> Run:
        from conclave.checking.suites.cross_check import contradictions

        said = list(map(_about_errors, self._verdicts()))
        if any(one.overflow is not None for one in (*run.verdicts, *said)):  # diagrams may pass over a full link
            said = [one for one in said if one.engine != DIAGRAMS or one.outcome is not Outcome.HOLDS]
        for clash in contradictions(run, said):
            raise ConclaveError(
                f"{clash.one.engine} and {clash.other.engine} contradict each other about {clash.property}"
            )
        for one in filter(partial(_is_missed, run), said):
            raise ConclaveError(f"{EXPLORER} and {one.engine} contradict each other about {one.property}")
        deep = {one.property: one for one in sorted(said, key=lambda one: -len(one.trace or ()))}
        decided = [one.property for one in run.verdicts if not one.is_final and one.property in deep]
        is_ended = self._explored.deadline.seconds != self._request.deadline.seconds
        if not decided and self._why_ended == ENDED:
            return run
        why = (
            STOPPED_AT_ERROR
            if NO_MODEL_ERROR.name in decided and deep[NO_MODEL_ERROR.name].trace is not None
            else self._why_ended
        )
        verdicts = [
            deep[one.property]
            if one.property in decided
            else replace(one, reason=why)
            if not one.is_final and is_ended
            else one
            for one in run.verdicts
        ]
        asked = [one for one in verdicts if one.property != NO_MODEL_ERROR.name]
        is_proved = all(one.outcome is Outcome.HOLDS for one in asked) and any(one.engine == DIAGRAMS for one in asked)
        if is_proved and not self._request.chosen.errors:  # that nobody has asked about errors is no failure
            verdicts = [one for one in verdicts if one.outcome is not Outcome.UNKNOWN]
        by_whom: dict[str, list[str]] = {}
        for name in decided:
            by_whom.setdefault(_decided_by(run, deep[name]), []).append(name)
        notes = (f"{', '.join(names)}: {who}" for who, names in by_whom.items())
        return replace(run, verdicts=tuple(verdicts), notes=(*run.notes, *notes))


def _decided_by(run: Run, verdict: Verdict) -> str:
    """Who has decided a property; of a proof with diagrams also how far it goes."""
    who = f"decided by {verdict.engine}, which searched beside the explorer"
    how = verdict.scope.removeprefix(scope_in_words(run.model)).removeprefix(", ")
    return f"{who}: {how}" if verdict.engine == DIAGRAMS and verdict.outcome is Outcome.HOLDS else who


def _about_errors(verdict: Verdict) -> Verdict:
    """A model error that was found on the way to a violation is one of the model, as the explorer tells it."""
    if verdict.outcome is not Outcome.MODEL_ERROR:
        return verdict
    return replace(verdict, property=NO_MODEL_ERROR.name, doc=NO_MODEL_ERROR.doc)


def _is_missed(run: Run, verdict: Verdict) -> bool:
    """Whether the explorer has been where a run leads that violates a property of all states, and has said nothing."""
    if verdict.outcome is not Outcome.VIOLATED or verdict.trace is None or run.figures is None:
        return False
    is_of_all = any(one.name == verdict.property and one.scope is Scope.ALWAYS for one in state_properties(run.model))
    is_open = run.verdict(verdict.property).outcome is Outcome.UNKNOWN
    return is_of_all and is_open and len(verdict.trace) <= run.figures.depth
