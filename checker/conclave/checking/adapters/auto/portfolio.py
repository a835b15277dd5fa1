"""Runs the explorer in this process and other engines in workers, until every property is decided.

No thread coordinates them. The portfolio acts whenever the explorer reports progress or polls its deadline: it then
collects the workers' answers, and hands out turns as ``race.py`` prescribes. At the end, their answers are merged
with the explorer's, and a contradiction is an error.
"""

from __future__ import annotations

import math
import threading
import time
from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from conclave.base.cores import usable_cores
from conclave.base.deadline import POLL_SECONDS, Cause, Deadline, GaveUp, OutOfTime, cancel_alarm, check_deadlines
from conclave.base.errors import InternalError, ModelMistake, UsageError
from conclave.base.scheduler import Scheduler, Task
from conclave.base.thresholds import has_low_thresholds, threshold
from conclave.checking.adapters.auto.race import PATIENCE_SECONDS, Entrant, Race
from conclave.checking.asking.log import new_entry, record
from conclave.checking.engine import engines
from conclave.checking.shared_counterexamples import refutations
from conclave.checking.verdicts.unknown import WILL_NOT_FIT, all_unknown, out_of_time
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.budget import has_unstated_budget
from conclave.language.timeouts.clock import clock_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import (
    ALL_DECIDED,
    SEARCH_ON,
    STOPPED_AT_ERROR,
    Outcome,
    Run,
    Stop,
    Verdict,
    withheld,
)

if TYPE_CHECKING:
    from conclave.checking.adapters.auto.worker import Answer

TOO_MANY_STATES = Stop(Cause.MEMORY, f"{WILL_NOT_FIT}; {SEARCH_ON}, with --disk DIR if need be")
ENDLESS_PATIENCE_SECONDS = 10.0
"""Without a time limit, the provers get this long if the states do not end. The remedy for that must not wait long."""
STOPPED_AT_VIOLATION = Stop(Cause.TIME, "the search stopped after a violation; fix that first, or give --seconds")
_SECONDS_AFTER_VIOLATION = 20.0
"""With less, the other engines would not get their first turns at the remaining properties."""
_LONG_SEARCH_SECONDS = 60.0
"""A search that expects to end sooner goes on after a violation, since it decides all the rest."""
_RESERVED_SECONDS = 5.0
_RESERVED_SHARE = 0.08
"""The end of a time limit is kept for the tests beyond the horizon or the timing, without which a proof is lost."""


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
    def __init__(self, request: Request) -> None:
        self._request = request
        self._deadline = Deadline(
            request.deadline.seconds,
            request.deadline.started,
            is_needless=self._is_search_needless,
            run_scheduler=self._run_scheduler,
        )
        has_durations = clock_of(request.model) is not None
        self._race = Race(request.selection.names, (), request.deadline.seconds, has_durations)
        self._temporal = {prop.name for prop, _ in request.selection.temporal}
        self._scheduler = Scheduler(request.threads or usable_cores())
        started = time.thread_time()
        self._race.explorer.clock = lambda: time.thread_time() - started
        self._thread = threading.get_ident()
        self._next_poll = math.inf

        self._progress = Progress(request.title, limit=request.memory)
        self._has_workers = False
        self._is_endless = False
        self._activity = ""
        self._left_out: set[str] = set()
        self._answers: list[Answer] = []
        self._replayed = 0
        self._verdicts: list[Verdict] = []
        self._unshared: list[Verdict] = []
        """The violations whose runs have not yet been tried on the other properties."""
        self._reported: set[str] = set()
        self._patience = PATIENCE_SECONDS if request.deadline.seconds is None else math.inf
        self._stop: Stop | None = None
        self._bug: InternalError | None = None

    def check(self, search: Callable[[Request], Run]) -> Run:
        """Raise ``InternalError`` if an engine fails, or two contradict each other."""
        self._scheduler.give_turns([self._race.explorer])
        try:
            result = self._search(search)
            if has_endless_states(result):
                result = self._go_on_with_endless_states(result)
            elif any(verdict.cause is Cause.MEMORY for verdict in result.verdicts) and self._has_workers:
                result = self._go_on_without_explorer(result)
        finally:
            self._next_poll = math.inf
            self._scheduler.give_turns(())
            for entrant in self._race.entrants:
                if entrant.worker is not None:
                    entrant.worker.stop()
                if entrant.seconds:
                    entry = new_entry(entrant.name, self._request.model)
                    answer = f"{entrant.answers} decided"
                    record(replace(entry, seconds=entrant.seconds, answer=answer, is_in_background=True))

        if self._bug is not None:
            raise self._bug
        if not self._has_workers:
            return result
        if self._request.deadline.remaining == 0:
            cancel_alarm()  # the workers' verdicts still count
        return self._merged(result)

    # The explorer.

    def _search(self, search: Callable[[Request], Run]) -> Run:
        request = self._request
        partial_results: list[Run] = []

        def keep(result: Run) -> None:
            partial_results.append(result)
            if request.on_partial_result is not None:
                request.on_partial_result(result)

        callbacks: dict[str, Any] = {"on_progress": self._on_progress, "on_partial_result": keep}
        if request.on_verdict is not None:
            callbacks["on_verdict"] = self._report
        try:
            # With low thresholds the others come first: the explorer would finish a small model before they begin.
            self._race.explorer.seconds = threshold(0.0, low=16.0)
            self._await_turn()
            result = search(replace(request, deadline=self._deadline, **callbacks))
        except (GaveUp, KeyboardInterrupt) as problem:
            is_cancelled = self._deadline.is_cancelled and isinstance(problem, OutOfTime)
            if request.deadline.remaining != 0 and not is_cancelled:
                raise
            cancel_alarm()
            return all_unknown(request, EXPLORER, out_of_time(request.deadline), partial_results)

        if request.deadline.remaining == 0:
            cancel_alarm()
        return result

    def _on_progress(self, progress: Progress) -> None:
        race = self._race
        if progress.has_all_states:  # the state properties are decided, and these reports have no forecast
            race.undecided &= self._temporal
            self._progress = replace(self._progress, memory=progress.memory, will_fit=True)
        elif not progress.activity:
            race.undecided -= {*progress.violated, *progress.left_out}
            self._progress = progress

        forecast = self._progress.expected_seconds if self._progress.will_fit else math.inf
        race.take_forecast(forecast, self._deadline.elapsed, self._progress.concurrency)

        self._forward(progress)
        self._await_turn()

    def _is_explorer_enough(self) -> bool:
        """Return whether no engine without a process would get a turn yet. Most checks end before any is forked."""
        explorer = self._race.explorer
        if not self._has_workers:
            self._scheduler.give_turns([explorer])
        if self._race.is_explorer_alone:
            return True

        self._race.entrants = self._race.entrants or entrants_for(self._request)
        return all(explorer.rank <= task.rank for task in self._race.tasks() if task.worker is None)

    def _await_turn(self) -> None:
        """Return when the explorer may go on. It waits only here, where no limit of its own counts the time."""
        if not self._race.is_searching or not self._is_explorer_enough() or has_low_thresholds():
            self._start_workers()
        if not self._has_workers:
            return

        from conclave.base.worker import wait_for_message

        self._step()
        while not self._race.explorer.is_running and self._deadline.remaining != 0:
            wait_for_message(entrant.worker for entrant in self._race.entrants if entrant.worker is not None)
            try:
                check_deadlines()
            except GaveUp:  # the explorer notices that itself, and says how far it came
                return
            self._step()
            self._request.deadline.run_scheduler()
            self._forward(replace(self._progress, seconds=self._deadline.elapsed, activity=self._activity, memory=0))

    def _go_on_with_endless_states(self, result: Run) -> Run:
        self._is_endless = True
        if self._request.deadline.seconds is None:
            self._patience = min(self._patience, self._deadline.elapsed + ENDLESS_PATIENCE_SECONDS)
        return self._go_on_without_explorer(result)

    def _go_on_without_explorer(self, result: Run) -> Run:
        self._race.is_searching = False
        self._race.explorer.expected_seconds = math.inf
        self._race.undecided &= {verdict.property for verdict in result.verdicts if not verdict.is_final}
        self._unshared += result.violated.values()
        if result.interrupted or self._deadline.remaining == 0:
            return result
        try:
            self._share_counterexamples()
            self._await_turn()
        except KeyboardInterrupt:
            return replace(result, interrupted=self._request.deadline.remaining != 0)
        return result

    # The other engines.

    def _start_workers(self) -> None:
        """Fork all that compete, while the explorer has few states: a worker keeps the memory that it has inherited."""
        from conclave.checking.adapters.auto.worker import start_engine
        from conclave.semantics.native.kernels.load_kernels import load_kernels

        load_kernels()  # a worker must not be paused while it holds the lock of their cache
        self._has_workers = True
        self._race.entrants = self._race.entrants or entrants_for(self._request)
        for entrant in self._race.tasks():
            if not isinstance(entrant, Entrant) or entrant.worker is not None:
                continue
            try:
                entrant.worker = start_engine(self._request, entrant.name, entrant.role)
            except OSError as problem:
                self._retire(entrant, f"its process could not start: {problem.strerror}")

    def _run_scheduler(self) -> None:
        """Keep the turns going while the explorer does not report: those of the engines, and those of the caller."""
        if self._deadline.elapsed >= self._next_poll and threading.get_ident() == self._thread:
            self._step()
        self._request.deadline.run_scheduler()

    def _is_search_needless(self) -> bool:
        """Answer for copies of the explorer's deadline, too, whose own ``is_cancelled`` nobody sets."""
        outer = self._request.deadline
        return self._deadline.is_cancelled or outer.is_cancelled or outer.is_needless()

    def _step(self) -> None:
        self._next_poll = self._deadline.elapsed + POLL_SECONDS
        for entrant in self._race.entrants:
            self._listen(entrant)
        if self._progress.states:  # only a compiled model lets the explorer's result say why they are left out
            self._race.undecided -= self._left_out

        self._scheduler.give_turns(filter(self._can_work, self._race.tasks()))
        self._stop = self._stop or self._reason_to_stop()
        self._deadline.is_cancelled = self._stop is not None or self._bug is not None

    def _can_work(self, task: Task) -> bool:
        return self._race.is_searching if task is self._race.explorer else task.worker is not None

    def _listen(self, entrant: Entrant) -> None:
        worker = entrant.worker
        if worker is None or entrant.ending:
            return

        try:
            for message in worker.messages():
                self._receive(entrant, message)
        except (UsageError, ModelMistake):  # if the model is invalid, the explorer says so
            self._retire(entrant, "it cannot check this model")
        except GaveUp as problem:
            self._retire(entrant, str(problem))
        except InternalError as bug:  # raised here, it might be taken for an error of the explorer's
            self._bug = bug
        else:
            if worker.is_finished:
                self._retire(entrant, "it has no more answers")
            elif self._race.is_searching and self._progress.memory + worker.used_memory > self._request.memory:
                self._retire(entrant, "the explorer needed its memory")

    def _receive(self, entrant: Entrant, message: Answer | Progress) -> None:
        if isinstance(message, Progress):
            entrant.is_promising = message.is_promising
            self._left_out |= message.left_out
            self._activity = message.activity
            return

        self._scheduler.note(f"{entrant.name}: {message.property} {message.outcome.value}")
        self._answers.append(message)
        entrant.answers += 1
        self._race.undecided.discard(message.property)
        if message.outcome is Outcome.MODEL_ERROR:  # a violation that is as easy to find must not lose the race
            self._patience = min(self._patience, 2 * self._deadline.elapsed)

    def _retire(self, entrant: Entrant, ending: str) -> None:
        entrant.ending = ending
        self._scheduler.note(f"{entrant.name} ends: {ending}")
        if entrant.worker is not None:
            entrant.worker.stop()

    @property
    def _has_model_error(self) -> bool:
        return any(answer.outcome is Outcome.MODEL_ERROR for answer in self._answers)

    def _reason_to_stop(self) -> Stop | None:
        undecided = self._race.undecided
        if undecided and self._is_rest_reserved():
            return out_of_time(self._deadline)
        if not self._race.is_searching:
            return TOO_MANY_STATES if self._is_late or not self._is_anybody_awaited() else None
        if self._request.selection.names <= {*self._progress.violated}:
            return None  # the explorer stops by itself once it has the clearest counterexample
        if (self._answers or self._verdicts) and not undecided:
            return ALL_DECIDED
        if self._is_violation_enough():
            return STOPPED_AT_VIOLATION
        return TOO_MANY_STATES if self._is_search_in_vain() else None

    @property
    def _is_late(self) -> bool:
        return self._deadline.elapsed > self._patience

    def _is_search_in_vain(self) -> bool:
        """A search whose states will not fit proves nothing, but it may still refute a state property."""
        if self._progress.will_fit:
            return False
        undecided = self._race.undecided
        may_refute = not self._has_model_error and not undecided <= {NO_MODEL_ERROR.name, *self._temporal}
        if self._is_late and not may_refute:
            return True
        is_proof_near = any(entrant.is_promising for entrant in self._race.useful)
        return bool(self._answers) and undecided == {NO_MODEL_ERROR.name} and not is_proof_near

    def _is_violation_enough(self) -> bool:
        """Return whether a user who has a counterexample would have to wait long for the other verdicts."""
        if not self._request.is_interactive or self._request.deadline.seconds is not None:
            return False
        is_refuted = bool(self._progress.violated) or any(one.outcome is Outcome.VIOLATED for one in self._answers)
        is_long = self._race.explorer.expected_seconds > _LONG_SEARCH_SECONDS
        return is_refuted and is_long and self._deadline.elapsed > _SECONDS_AFTER_VIOLATION

    def _is_rest_reserved(self) -> bool:
        limit = self._request.deadline
        if limit.seconds is None or limit.seconds - limit.elapsed > min(
            _RESERVED_SECONDS, _RESERVED_SHARE * limit.seconds
        ):
            return False
        is_sampled = has_unstated_budget(self._request.model)
        return any(v.outcome is Outcome.HOLDS and (v.horizon or is_sampled) for v in self._verdicts)

    def _is_anybody_awaited(self) -> bool:
        """Return whether the check goes on without the explorer. Only a time limit ends the search for violations."""
        has_limit = self._request.deadline.seconds is not None
        wants_violations = not self._is_endless or (has_limit and self._race.undecided != {NO_MODEL_ERROR.name})
        return any(wants_violations or entrant.role.proves for entrant in self._race.useful)

    # The results.

    def _report(self, verdict: Verdict) -> None:
        if verdict.property in self._reported:
            return
        self._reported.add(verdict.property)
        if verdict.outcome is Outcome.VIOLATED:
            self._unshared.append(verdict)
        if self._request.on_verdict is not None:
            self._request.on_verdict(verdict)

    def _replay_answers(self) -> None:
        for answer in self._answers[self._replayed :]:
            verdict = replace(answer.verdict(self._request.model), is_beside_explorer=True)
            self._verdicts.append(verdict)
            self._replayed += 1
            if verdict.outcome is Outcome.VIOLATED:
                self._report(verdict)

    def _share_counterexamples(self) -> None:
        """Let no engine go on with a property that a known run refutes."""
        while self._unshared:
            source = self._unshared.pop()
            for verdict in refutations(self._request, self._race.undecided, [source]):
                self._verdicts.append(replace(verdict, is_beside_explorer=source.is_beside_explorer))
                self._race.undecided.discard(verdict.property)

    def _forward(self, progress: Progress) -> None:
        self._replay_answers()
        if self._has_workers:
            self._share_counterexamples()
        if self._request.on_progress is not None:
            refuted = [verdict.property for verdict in self._verdicts if verdict.outcome is Outcome.VIOLATED]
            violated = tuple(dict.fromkeys([*self._progress.violated, *refuted]))
            self._request.on_progress(replace(progress, violated=violated))

    def _merged(self, searched: Run) -> Run:
        from conclave.checking.adapters.auto.account import with_growth_note, with_next_step
        from conclave.semantics.results.merging import merge

        self._replay_answers()
        result = merge(self._without_refuted_spreads(searched), self._verdicts)
        others = {verdict.property for verdict in result.verdicts if verdict.is_beside_explorer}
        result = replace(result, looked_beyond=result.looked_beyond - others)
        verdicts = [self._with_reason(verdict) for verdict in result.verdicts]

        requested = [verdict for verdict in verdicts if verdict.property in self._request.selection.names]
        if all(verdict.outcome is Outcome.HOLDS for verdict in requested):
            # Nobody has asked about model errors, and each proof names those that it leaves open.
            verdicts = [verdict for verdict in verdicts if verdict.outcome is not Outcome.UNKNOWN]
        result = with_growth_note(replace(result, verdicts=tuple(verdicts)), searched)
        return with_next_step(result, self._race)

    def _without_refuted_spreads(self, searched: Run) -> Run:
        """What holds in the counted copy, up to a spread, may fail in a run of the model with a wider one."""
        refuted = {verdict.property for verdict in self._verdicts if verdict.outcome is Outcome.VIOLATED}
        refuted &= searched.looked_beyond
        stop = Stop(Cause.HORIZON, "it fails beyond the horizon")
        return withheld(searched, stop, lambda verdict: verdict.property in refuted and verdict.trace is None)

    def _with_reason(self, verdict: Verdict) -> Verdict:
        """Say why the search was cancelled. For too many states, the explorer's own reason has more advice."""
        stop = STOPPED_AT_ERROR if self._stop and self._has_model_error else self._stop
        if verdict.is_final or stop is None or verdict.cause is stop.cause is Cause.MEMORY or self._is_endless:
            return verdict
        return verdict.as_unknown(stop)
