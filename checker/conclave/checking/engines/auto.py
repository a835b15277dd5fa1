"""What people get who choose no engine: the explorer, and bounded search beside it if that takes some seconds.

Where the states can be enumerated, nothing is faster than to enumerate them, and every property is decided. Where they
are too many, a violation may still be found far from the beginning, since rounds hold many steps (``smt/rounds.py``),
and induction may prove a property.
So the explorer begins, and has all cores and all memory; most questions are answered before there is a second process.
The search ends when each property has been decided by one of the two. It never says less than the explorer alone.
"""

from __future__ import annotations

from dataclasses import replace

from conclave.base.deadline import Deadline, GaveUp, end_alarm
from conclave.base.errors import ConclaveError
from conclave.checking.companion import LEAST_MEMORY, Companion, Found, has_room
from conclave.checking.engine import AUTO, EXPLORER, Engine, ask, engines
from conclave.checking.engines.explorer import ExplorerEngine
from conclave.checking.engines.symbolic import TRY_PROOFS, BoundedSearchEngine
from conclave.checking.unknown_verdicts import STOPPED_AT_ERROR, nothing_known
from conclave.compiler.feasible import too_many_initial
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.runs.choose import state_properties
from conclave.runs.progress import Progress
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Run, Verdict
from conclave.smt.effort import BOUNDED, INDUCTION

SECONDS = 60.0
"""The time for the solvers where there is nothing to explore, unless the user says how much there is."""
ENDED = "the search ended when all that was asked was decided; add --exhaustive to search on"
SHARE = 4
"""Bounded search may take one part in so many of the memory, as long as the explorer does not need it."""


class AutoEngine(Engine):
    """Asks the two; a note names what bounded search has decided."""

    name = AUTO
    does = "the explorer, and bmc beside it if that takes some seconds (the default)"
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
    """One question, put to the explorer and to bounded search."""

    def __init__(self, request: Request) -> None:
        deadline = Deadline(request.deadline.seconds, request.deadline.started)
        self._request = request
        self._explored = replace(request, deadline=deadline, watcher=self._watch)
        self._near: tuple[str, ...] = ()
        self._found: dict[str, Found] = {}
        self._deep: dict[str, Verdict | None] = {}
        self._memory = request.memory // SHARE
        self._companion = Companion(_with_proofs(request), BOUNDED, self._memory, self._hear)

    def answer(self, explorer: Engine) -> Run:
        """What the two have found out."""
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
        return self._together(run)

    # While they are at work.

    def _hear(self, found: Found) -> None:
        """An answer of bounded search has come, in a thread."""
        self._found[found.property] = found
        self._end_if_decided()

    def _watch(self, progress: Progress) -> None:
        """The explorer says how far it is."""
        if progress.memory > progress.limit - self._memory:
            self._companion.stop()
        self._near = progress.violated
        self._end_if_decided()
        deep = [one.property for one in self._verdicts() if one.outcome is Outcome.VIOLATED]
        if self._request.watcher is not None:
            violated = tuple(dict.fromkeys([*progress.violated, *deep]))
            self._request.watcher(replace(progress, violated=violated))

    def _end_if_decided(self) -> None:
        chosen, found = self._explored.chosen, dict(self._found)
        asked = {one.name for one in chosen.states} | {one.name for one, _ in chosen.temporal}
        if chosen.errors:
            asked.add(NO_MODEL_ERROR.name)
        is_wrong = any(one.outcome is Outcome.MODEL_ERROR for one in found.values())
        if asked <= {*self._near}:
            return  # the explorer ends by itself, when it knows the clearest counterexample
        if is_wrong or asked <= found.keys() | {*self._near}:
            self._explored.deadline.seconds = 0.0

    def _verdicts(self) -> list[Verdict]:
        """What bounded search has said; whoever wants to hear of violations at once does."""
        for name, found in list(self._found.items()):
            if name not in self._deep:
                verdict = self._deep[name] = self._companion.verdict(found)
                if verdict is not None and verdict.outcome is Outcome.VIOLATED and self._request.tell is not None:
                    self._request.tell(verdict)
        return [verdict for verdict in self._deep.values() if verdict is not None]

    # At the end.

    def _together(self, run: Run) -> Run:
        from conclave.checking.suites.cross_check import contradictions

        deep = {one.property: one for one in map(_about_errors, self._verdicts())}
        missed = [one.property for one in deep.values() if _is_missed(run, one)]
        for name in [*(clash.property for clash in contradictions(run, [*deep.values()])), *missed]:
            raise ConclaveError(f"{EXPLORER} and {deep[name].engine} contradict each other about {name}")
        decided = [one.property for one in run.verdicts if one.outcome is Outcome.UNKNOWN and one.property in deep]
        if not decided:
            return run
        is_ended = self._explored.deadline.seconds != self._request.deadline.seconds
        why = STOPPED_AT_ERROR if NO_MODEL_ERROR.name in decided else ENDED
        verdicts = (
            deep[one.property]
            if one.property in decided
            else replace(one, reason=why)
            if one.outcome is Outcome.UNKNOWN and is_ended
            else one
            for one in run.verdicts
        )
        notes = (
            f"{' and '.join(name for name in decided if deep[name].engine == engine)}: "
            f"decided by {engine}, which searched beside the explorer"
            for engine in dict.fromkeys(deep[name].engine for name in decided)
        )
        return replace(run, verdicts=tuple(verdicts), notes=(*run.notes, *notes))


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
