"""Runs the explorer in this process and other engines in workers, until every property is decided.

This is only the mechanism: ``policy.py`` says who gets a turn, and ``stopping.py`` when the check ends.

The explorer is not a worker like the others, because most checks end within a second and should pay for no process.
Nor is there a coordinating thread, which would fork at arbitrary points of the explorer's work. Instead, the portfolio
acts whenever the explorer reports progress or polls its deadline, and stops the explorer by cancelling that deadline.
"""

import math
import threading
import time
from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.base.cores import usable_cores
from conclave.base.deadline import POLL_SECONDS, Cause, Deadline, GaveUp, OutOfTime, cancel_alarm, check_deadlines
from conclave.base.errors import InternalError, ModelMistake, UsageError
from conclave.base.scheduler import Contender, Scheduler
from conclave.base.thresholds import has_low_thresholds, threshold
from conclave.base.work import unmetered
from conclave.checking.adapters.auto.answers import PortfolioAnswers
from conclave.checking.adapters.auto.policy import Entrant, PortfolioPolicy, SearchState
from conclave.checking.adapters.auto.stopping import StopPolicy
from conclave.checking.engine import engines
from conclave.questions.time_method import time_method
from conclave.questions.unknown import all_unknown, out_of_time, ran_out_of_memory
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import (
    STOPPED_AT_ERROR,
    Outcome,
    Run,
    Stop,
    Verdict,
)
from conclave.workers.log import new_entry, record

if TYPE_CHECKING:
    from conclave.checking.adapters.auto.worker import SerializedVerdict


def has_endless_states(result: Run) -> bool:
    """Return whether something grows forever, in a model that the other engines can read."""
    return result.is_unbounded and Traits.of(result.model).has_editable_rules


def entrants_for(request: Request) -> list[Entrant]:
    return [
        Entrant(name, role=engine.role, decidable=engine.decidable(request))
        for name, engine in engines().items()
        if engine.role is not None
    ]


class Portfolio:
    """One check by the default engine."""

    def __init__(self, request: Request) -> None:
        self._request = request
        self._deadline = Deadline(
            request.deadline.seconds,
            request.deadline.started,
            is_needless=self._is_search_needless,
            run_scheduler=self._run_scheduler,
        )
        has_durations = time_method(request).has_durations
        self._policy = PortfolioPolicy(request.selection.names, (), request.deadline.seconds, has_durations)
        self._scheduler = Scheduler(request.threads or usable_cores())
        started = time.thread_time()
        self._policy.explorer.clock = lambda: time.thread_time() - started
        self._thread = threading.get_ident()
        self._next_poll: float | None = None
        """When the workers are due to be heard; None unless some are at work."""

        self._progress = Progress(request.title, limit=request.memory)
        self._has_workers = False
        self._activity = ""
        self._left_out: set[str] = set()
        self._answers = PortfolioAnswers(request)
        self._stop_policy = StopPolicy(request, self._policy, self._answers)
        self._stop: Stop | None = None
        self._bug: InternalError | None = None

    def check(self, search: Callable[[Request], Run]) -> Run:
        """Raise ``InternalError`` if an engine fails, or two contradict each other."""
        self._scheduler.give_turns([self._policy.explorer])
        try:
            result = self._search(search)
            if has_endless_states(result):
                self._stop_policy.note_unbounded_model()
                result = self._go_on_without_explorer(result, SearchState.UNBOUNDED)
            elif ran_out_of_memory(result) and self._has_workers:
                result = self._go_on_without_explorer(result, SearchState.OUT_OF_MEMORY)
        finally:
            self._stop_workers()

        if self._bug is not None:
            raise self._bug
        if not self._has_workers:
            return result
        if self._request.deadline.is_over:
            cancel_alarm()  # the workers' verdicts still count
        return self._merge_results(result)

    # The explorer.

    def _search(self, search: Callable[[Request], Run]) -> Run:
        request = self._request
        partial_results: list[Run] = []
        on_verdict = None if request.listener.on_verdict is None else self._answers.report
        watched = request.until(self._deadline).with_listener(on_progress=self._on_progress, on_verdict=on_verdict)
        try:
            # With low thresholds the others come first: the explorer would finish a small model before they begin.
            self._policy.explorer.seconds = threshold(0.0, low=16.0)
            self._await_turn()
            result = search(watched.keeping_partial_results(partial_results))
        except (GaveUp, KeyboardInterrupt) as problem:
            is_cancelled = self._deadline.is_cancelled and isinstance(problem, OutOfTime)
            if not request.deadline.is_over and not is_cancelled:
                raise
            cancel_alarm()
            return all_unknown(request, EXPLORER, out_of_time(request.deadline), partial_results)

        if request.deadline.is_over:
            cancel_alarm()
        return result

    def _on_progress(self, progress: Progress) -> None:
        policy = self._policy
        if progress.has_all_states:  # the state properties are decided, and these reports have no forecast
            policy.undecided &= self._request.selection.temporal_names
            self._progress = replace(self._progress, memory=progress.memory, will_fit=True)
        elif not progress.activity:
            policy.undecided -= {*progress.violated, *progress.left_out}
            self._progress = progress

        self._stop_policy.note_progress(progress)
        forecast = self._progress.expected_seconds if self._progress.will_fit else math.inf
        policy.take_forecast(forecast, self._deadline.elapsed, self._progress.concurrency)

        self._forward(progress)
        self._await_turn()

    def _is_explorer_enough(self) -> bool:
        """Return whether no engine without a process would get a turn yet. Most checks end before any is forked."""
        explorer = self._policy.explorer
        if not self._has_workers:
            self._scheduler.give_turns([explorer])
        if self._policy.is_explorer_alone:
            return True

        self._policy.entrants = self._policy.entrants or entrants_for(self._request)
        return all(
            explorer.rank <= contender.rank for contender in self._policy.contenders() if contender.worker is None
        )

    def _await_turn(self) -> None:
        """Return when the explorer may go on. It waits only here, where no limit of its own counts the time."""
        if not self._policy.is_searching or not self._is_explorer_enough() or has_low_thresholds():
            self._start_workers()
        if not self._has_workers:
            return

        from conclave.base.worker import wait_for_message

        self._step()
        while not self._policy.explorer.is_running and not self._deadline.is_over:
            wait_for_message(entrant.worker for entrant in self._policy.entrants if entrant.worker is not None)
            try:
                check_deadlines()
            except GaveUp:  # the explorer notices that itself, and says how far it came
                return
            self._step()
            self._request.deadline.attend()
            self._forward(replace(self._progress, seconds=self._deadline.elapsed, activity=self._activity, memory=0))

    def _go_on_without_explorer(self, result: Run, state: SearchState) -> Run:
        self._policy.end_search(state)
        self._policy.undecided &= {verdict.property for verdict in result.verdicts if not verdict.is_final}
        self._answers.add_counterexamples(result.refuted.values())
        if result.interrupted or self._deadline.is_over:
            return result
        try:
            self._answers.share_counterexamples(self._policy)
            self._await_turn()
        except KeyboardInterrupt:
            return replace(result, interrupted=self._request.deadline.is_ctrl_c())
        return result

    # The other engines.

    def _start_workers(self) -> None:
        """Fork all that compete, while the explorer has few states: a worker keeps the memory that it has inherited."""
        from conclave.checking.adapters.auto.worker import start_engine
        from conclave.semantics.native.kernels.load_kernels import load_kernels

        load_kernels()  # a worker must not be paused while it holds the lock of their cache
        self._has_workers = True
        self._policy.entrants = self._policy.entrants or entrants_for(self._request)
        for entrant in self._policy.contenders():
            if not isinstance(entrant, Entrant) or entrant.worker is not None:
                continue
            try:
                entrant.worker = start_engine(self._request, entrant.name, entrant.role)
            except OSError as problem:
                self._retire(entrant, f"its process could not start: {problem.strerror}")

    def _stop_workers(self) -> None:
        self._next_poll = None
        self._scheduler.give_turns(())
        for entrant in self._policy.entrants:
            if entrant.worker is not None:
                entrant.worker.stop()
            if entrant.seconds:
                entry = new_entry(entrant.name, self._request.model)
                answer = f"{entrant.answers} decided"
                record(replace(entry, seconds=entrant.seconds, answer=answer, is_in_worker=True))

    def _run_scheduler(self) -> None:
        """Keep the turns going while the explorer does not report: those of the engines, and those of the caller."""
        is_due = self._next_poll is not None and self._deadline.elapsed >= self._next_poll
        if is_due and threading.get_ident() == self._thread:  # nothing here is thread-safe
            self._step()
        self._request.deadline.run_scheduler()

    def _is_search_needless(self) -> bool:
        """Answer for copies of the explorer's deadline, too, whose own ``is_cancelled`` nobody sets."""
        outer = self._request.deadline
        return self._deadline.is_cancelled or outer.is_cancelled or outer.is_needless()

    def _step(self) -> None:
        self._next_poll = self._deadline.elapsed + POLL_SECONDS
        for entrant in self._policy.entrants:
            self._listen(entrant)
        if self._progress.states:  # only a compiled model lets the explorer's result say why they are left out
            self._policy.undecided -= self._left_out

        self._scheduler.give_turns(filter(self._can_work, self._policy.contenders()))
        self._stop = self._stop or self._stop_policy.reason_to_stop(self._progress)
        self._deadline.is_cancelled = self._stop is not None or self._bug is not None

    def _can_work(self, contender: Contender) -> bool:
        return self._policy.is_searching if contender is self._policy.explorer else contender.worker is not None

    def _listen(self, entrant: Entrant) -> None:
        worker = entrant.worker
        if worker is None or entrant.ending:
            return

        try:
            for message in worker.messages():
                self._receive(entrant, message)
        except UsageError, ModelMistake:  # if the model is invalid, the explorer says so
            self._retire(entrant, "it cannot check this model")
        except GaveUp as problem:
            self._retire(entrant, str(problem))
        except InternalError as bug:  # raised here, it might be taken for an error of the explorer's
            self._bug = bug
        else:
            if worker.is_finished:
                self._retire(entrant, "it has no more answers")
            elif self._policy.is_searching and self._progress.memory + worker.used_memory > self._request.memory:
                self._retire(entrant, "the explorer needed its memory")

    def _receive(self, entrant: Entrant, message: SerializedVerdict | Progress) -> None:
        if isinstance(message, Progress):
            entrant.is_promising = message.is_promising
            self._left_out |= message.left_out
            self._activity = message.activity
            return

        self._scheduler.note(f"{entrant.name}: {message.property} {message.outcome.value}")
        self._answers.add(message)
        entrant.answers += 1
        self._policy.undecided.discard(message.property)
        if message.outcome is Outcome.MODEL_ERROR:
            self._stop_policy.note_model_error()

    def _retire(self, entrant: Entrant, ending: str) -> None:
        entrant.ending = ending
        self._scheduler.note(f"{entrant.name} ends: {ending}")
        if entrant.worker is not None:
            entrant.worker.stop()

    # The results.

    def _forward(self, progress: Progress) -> None:
        with unmetered():  # this is no work of the explorer, and comes whenever another engine has answered
            self._answers.replay()
            if self._has_workers:
                self._answers.share_counterexamples(self._policy)
        violated = tuple(dict.fromkeys([*self._progress.violated, *self._answers.violated]))
        self._request.report_progress(replace(progress, violated=violated))

    def _merge_results(self, searched: Run) -> Run:
        from conclave.checking.adapters.auto.account import with_growth_note, with_next_step

        result = self._answers.merged_with(searched)
        verdicts = [self._explain_unknown(verdict) for verdict in result.verdicts]

        requested = [verdict for verdict in verdicts if verdict.property in self._request.selection.names]
        if all(verdict.outcome is Outcome.HOLDS for verdict in requested):
            # Nobody has asked about model errors, and each proof names those that it leaves open.
            verdicts = [verdict for verdict in verdicts if verdict.outcome is not Outcome.UNKNOWN]
        result = with_growth_note(replace(result, verdicts=tuple(verdicts)), searched)
        return with_next_step(result, self._policy)

    def _explain_unknown(self, verdict: Verdict) -> Verdict:
        """Say why the check was stopped. The explorer takes its cancelled deadline for a lack of time."""
        if verdict.is_final or self._stop is None or self._policy.search is SearchState.UNBOUNDED:
            return verdict
        if Outcome.MODEL_ERROR in self._answers.outcomes:
            return verdict.as_unknown(STOPPED_AT_ERROR)
        if verdict.cause is Cause.MEMORY and self._stop.cause is Cause.MEMORY:
            return verdict  # the explorer's own reason has more advice
        return verdict.as_unknown(self._stop)
