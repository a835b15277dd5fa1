"""Asks the easier scopes beside the user's question, and keeps all that is found, however the check ends.

Their answers have to be there when the time ends, and must not delay a search that ends in time. So workers find them:
one has the shorter stalls, and another the smaller configurations.
"""

import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial
from math import inf
from typing import NamedTuple

from conclave.base.deadline import Cause, Deadline, GaveUp, interruptible
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.base.thresholds import threshold
from conclave.checking.asking.attempt import Attempt
from conclave.checking.asking.background import Background, Process, key_of
from conclave.checking.asking.follow_up import Ask, as_search
from conclave.checking.asking.log import asking, asking_all
from conclave.checking.asking.serialization import from_bytes, to_bytes
from conclave.checking.asking.unknown import SMALLER, all_unknown, stop_with_remedy
from conclave.checking.decision import decide
from conclave.checking.questions import longest_stall
from conclave.checking.scopes.answers import Answers, describe_answers
from conclave.checking.scopes.sequence import EasierScope, is_within, shorter_stalls, smaller_scopes
from conclave.language.data.variant import copy_model
from conclave.language.timeouts.parameters import LONGEST_STALL
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.forecast import Budget
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict
from conclave.semantics.results.weaker import describe_delays, describe_scope

Plan = Callable[[Request, Ask], Run]
"""Takes one scope to its final verdicts."""

FORK_SECONDS = 2.0
"""Most checks have ended by then. A worker that is forked later keeps a copy of all states found until then."""
ENOUGH_SECONDS = 30.0
"""After this time, a ◐ for a stall that outlasts the longest timeout ends the check."""
SECONDS_AFTERWARDS = 15.0
"""For the smaller configurations, if the memory has ended first. The user is waiting for an unknown."""
_SECONDS_WITHOUT_ANSWER = 15.0
"""If even the scope without stalls takes longer, the smaller ones begin."""
_SHARE_IF_HOPELESS = 0.3
"""Of the time limit. Earlier forecasts are often far too high, and the worker would slow a search that ends in time."""
_LATEST_SHARE = 0.75
"""Forecasts are also too low, so the worker begins by then in any case. Later, it would answer only the first one."""
_MEMORY_SHARE = 0.25
"""For the smaller configurations, beside the search, which may need the rest."""


class _Report(NamedTuple):
    """What a worker has found so far. Reading ``answers`` replays their runs, so that waits for the end.

    unanswered, unsettled: the properties that are not among the ``answered``, or the ``settled``.
    folded: the search with folded links, if there was one.
    """

    line: str
    unanswered: set[str]
    unsettled: set[str]
    answers: bytes
    folded: bytes


class EasierScopes:
    """Those of one check. ``ask`` puts one question to an engine."""

    def __init__(self, request: Request, engine: str, plan: Plan, ask: Ask) -> None:
        self._request = request
        self._engine = engine
        self._plan = plan
        self._ask = ask
        is_plain_search = engine in (AUTO, EXPLORER) and not request.options
        self._applies = is_plain_search and Traits.of(request.model).has_editable_rules
        self._stalls = shorter_stalls(request.model) if self._applies else []

        self._found = Answers()
        self._background = Background()
        self._of_stalls: Process | None = None
        self._of_smaller: Process | None = None
        self._shown: set[str] = set()
        self._search = Attempt()
        self._stop: Stop | None = None
        """Why the user's question was abandoned."""
        self._thread = threading.get_ident()

    def check(self) -> Run:
        request = self._request
        with self._background:
            try:
                result = self._go_on(self._users_question())
            except (KeyboardInterrupt, GaveUp, MemoryError) as problem:
                if not self._found.runs and not self._reports():
                    raise
                result = all_unknown(request, self._engine, self._stop_for(problem))
            lacked_room = self._of_stalls and any(verdict.cause is Cause.UNBOUNDED for verdict in result.verdicts)
            if not result.lacked_resources and not result.interrupted and not lacked_room:
                return result
            for report in self._reports():
                self._found.include(from_bytes(report.answers, lambda: copy_model(request.model)))
        return self._with_next_step(decide(result, self._found.evidence(result)))

    # Beside the user's question.

    def _users_question(self) -> Run:
        with self._search:
            return self._plan(replace(self._request, on_verdict=self._keep), self._watched)
        assert self._stop is not None
        return all_unknown(self._request, self._engine, self._stop)

    def _keep(self, verdict: Verdict) -> None:
        self._found.add_run(verdict)
        if self._request.on_verdict is not None:
            self._request.on_verdict(verdict)

    def _watched(self, request: Request, engine: str) -> Run:
        if request.is_follow_up:
            return self._ask(request, engine)
        deadline = request.deadline
        outer = deadline.run_scheduler
        try:
            deadline.run_scheduler = partial(self._poll, outer)
            found = self._ask(replace(request, on_progress=self._watch) if self._applies else request, engine)
        finally:
            deadline.run_scheduler = outer

        for verdict in found.verdicts:
            self._found.add_run(verdict)
        if not found.lacked_resources:
            self._pause()
        return found

    def _watch(self, progress: Progress) -> None:
        """Workers are forked only here, where no compilation is under way."""
        request = self._request
        if request.on_progress is not None:
            request.on_progress(progress)
        elapsed = request.deadline.elapsed
        limit = request.deadline.seconds
        is_long = elapsed > threshold(FORK_SECONDS, low=0.0)
        if is_long and self._stalls and self._of_stalls is None:
            self._of_stalls = self._fork("shorter stalls", self._stalls, request)
            self._resume(self._of_stalls)

        is_due = limit is not None and is_unlikely_to_end(progress, elapsed, limit)
        is_due |= bool(self._stalls) and elapsed > _SECONDS_WITHOUT_ANSWER
        if not self._reports(self._of_stalls) and (is_due or (is_long and limit is not None and not self._stalls)):
            self._fork_smaller(replace(request, memory=int(_MEMORY_SHARE * request.memory)))
            if is_due:
                self._resume(self._of_smaller)

        beside = self._of_stalls
        if beside and not beside.worker.is_finished and progress.memory + beside.worker.used_memory > request.memory:
            self._abandon(stop_with_remedy(Cause.MEMORY, "out of memory", SMALLER))
        self._poll(Deadline.run_scheduler)

    def _poll(self, outer: Callable[[], None]) -> None:
        outer()
        if threading.get_ident() != self._thread:  # nothing here is thread-safe
            return
        self._show()
        if self._has_enough():
            self._abandon(Stop(Cause.TIME, "the easier scopes have answered"))

    def _has_enough(self) -> bool:
        request = self._request
        for report in self._reports(self._of_stalls):
            if self._of_smaller is not None:
                self._of_smaller.worker.set_paused(True)
            is_late = request.deadline.elapsed > ENOUGH_SECONDS
            may_end = request.wider == 1 and request.widening_seconds > 0  # else no result may depend on the speed
            return may_end and (report.unanswered if is_late else report.unsettled) <= {*self._found.runs}
        return False

    def _abandon(self, stop: Stop) -> None:
        self._stop = stop
        self._search.abandon(stop.problem)

    def _pause(self) -> None:
        for process in filter(None, (self._of_stalls, self._of_smaller)):
            process.worker.set_paused(True)
        for report in self._reports(self._of_stalls):
            self._request.budget.folded = from_bytes(report.folded, lambda: copy_model(self._request.model))

    def _show(self) -> None:
        self._reports()
        for process in filter(None, (self._of_stalls, self._of_smaller)):
            for line in (report.line for report in process.values if report.line not in self._shown):
                self._shown.add(line)
                if line and self._request.on_easier_answer is not None:
                    self._request.on_easier_answer(line)

    # After it.

    def _go_on(self, result: Run) -> Run:
        """If the memory has ended before the time, the easier scopes get the rest of that."""
        request = self._request
        is_open = any(one.lacked_resources and one.property not in self._found.runs for one in result.verdicts)
        if not self._applies or not is_open or result.interrupted or self._stop_for_time():
            return result
        try:
            with interruptible(request.deadline):
                self._of_stalls = self._of_stalls or self._fork("shorter stalls", self._stalls, request)
                self._wait_for(self._of_stalls)
            if not self._reports(self._of_stalls) and not self._found.runs:
                remaining = request.deadline.remaining
                with interruptible(Deadline(min(SECONDS_AFTERWARDS, inf if remaining is None else remaining))):
                    if self._of_smaller is not None and not self._of_smaller.has_begun:
                        self._of_smaller = None  # a new worker may have all the memory
                    self._fork_smaller(request)
                    self._wait_for(self._of_smaller)
        except GaveUp as problem:
            return replace(result, interrupted=problem.cause is Cause.INTERRUPT)
        return result

    def _stop_for_time(self) -> bool:
        return self._request.deadline.remaining == 0 or (self._stop is not None and self._stop.cause is Cause.TIME)

    def _wait_for(self, process: Process | None) -> None:
        self._resume(process)
        while process is not None and not process.worker.is_finished and not self._has_enough():
            process.wait(len(process.values) + 1)
            self._show()

    def _stop_for(self, problem: BaseException) -> Stop:
        if isinstance(problem, MemoryError):
            return stop_with_remedy(Cause.MEMORY, "out of memory", SMALLER)
        if self._request.deadline.remaining == 0:  # the alarm of the time limit looks like an interrupt
            return stop_with_remedy(Cause.TIME, "out of time", SMALLER)
        if isinstance(problem, GaveUp):
            return stop_with_remedy(problem.cause, problem)
        return stop_with_remedy(Cause.INTERRUPT, "interrupted")

    def _with_next_step(self, result: Run) -> Run:
        easier = {proof.bounded_by for proof in self._found.proofs.values()}
        if not any(verdict.bounded_by in easier for verdict in result.bounded.values()):
            return result
        stall = f"{LONGEST_STALL}={longest_stall(self._request.model)}"
        delays = describe_delays(self._request.model)
        return decide(result, [f"the search of longer {delays} has not ended; to go on with them, give {stall}"])

    # The workers.

    def _reports(self, *processes: Process | None) -> list[_Report]:
        """Return the latest one of each worker."""
        working = [*filter(None, processes or (self._of_smaller, self._of_stalls))]
        for process in working:
            process.collect()
        return [process.values[-1] for process in working if process.values]

    def _resume(self, process: Process | None) -> None:
        if process is not None:
            process.resume()

    def _fork_smaller(self, request: Request) -> None:
        self._of_smaller = self._of_smaller or self._fork("smaller scopes", smaller_scopes(request.model), request)

    def _fork(self, name: str, scopes: list[EasierScope], request: Request) -> Process | None:
        # A copy of the deadline does not attend to the other workers of this process.
        deadline = Deadline(request.deadline.seconds, request.deadline.started)
        quiet = replace(request, deadline=deadline, on_progress=None, on_verdict=None, on_partial_result=None)
        alone = replace(quiet, threads=1, may_fork=False, wider=1, budget=Budget())
        work = partial(_answer, alone, scopes, lambda scope: self._plan(replace(scope, widening_seconds=0), self._ask))
        with asking(name):
            return self._background.fork(key_of(EXPLORER, request.model, name), request.model, work) if scopes else None


def is_unlikely_to_end(progress: Progress, elapsed: float, limit: float) -> bool:
    is_hopeless = not progress.will_fit or progress.expected_seconds > limit
    return elapsed > limit * (_SHARE_IF_HOPELESS if is_hopeless else _LATEST_SHARE)


def _answer(request: Request, scopes: list[EasierScope], check: Callable[[Request], Run]) -> Iterator[_Report]:
    from conclave.checking.budgets import MAX_FOLDED_ZONES
    from conclave.checking.scopes.any_stall import any_stall

    answers = Answers()
    too_large: list[EasierScope] = []

    def report(scope: EasierScope, found: Run, line: str) -> _Report:
        answers.add(request, scope, found)
        names = {verdict.property for verdict in found.verdicts}
        if any(verdict.outcome is Outcome.MODEL_ERROR for verdict in answers.runs.values()):
            names = set()  # that has to be fixed first
        data = to_bytes(answers), to_bytes(request.budget.folded)
        return _Report(line, names - answers.answered, names - answers.settled, *data)

    for scope in scopes:
        if any(is_within(other.changes, scope.changes) for other in too_large):
            continue
        with suppress(UsageError, ModelMistake, ModelFault):  # a model need not accept these parameters
            question = replace(request, model=scope.model(request.model))
            title = describe_scope(scope.changes, describe_delays(request.model))
            # The smaller ones are not in order, so one that is too large must leave time for the next.
            with asking_all(title):
                found = check(question if scope in shorter_stalls(request.model) else as_search(question))
            if any(verdict.lacked_resources for verdict in found.verdicts):
                too_large.append(scope)
            if line := describe_answers(title, found.verdicts):
                yield report(scope, found, line)
            if line and scope.stall is not None:
                yield report(scope, decide(found, any_stall(request, found, MAX_FOLDED_ZONES)), "")
