"""Checks programs: run first, prove second. Live runs find most violations in seconds, and a search adds the proof.

Start with ``RunThenProve.check``. It searches in this process while a worker takes live runs, gives both turns on the
cores, and cancels the search once it can add nothing. Then it merges the results, and keeps the shorter counterexample.
``simulate`` and ``search_alone`` are the two halves on their own.

Only the search can say "holds". A live run decides a property only after it has been repeated on new processes
(``_Verdicts.confirm``). What holds up to a last tick waits for the long runs, which may refute it beyond that tick.
"""

import math
import threading
import time
from collections.abc import Callable, Container, Iterable
from contextlib import closing, nullcontext
from dataclasses import replace
from functools import cache

from conclave.base.cores import usable_cores
from conclave.base.deadline import (
    ENDINGS,
    POLL_SECONDS,
    Cause,
    Deadline,
    GaveUp,
    cancel_alarm,
    check_deadlines,
    deferring_first_ctrl_c,
    interruptible,
)
from conclave.base.errors import InternalError, ModelMistake
from conclave.base.numerals import format_count, plural
from conclave.base.scheduler import FIRST_TURN_SECONDS, Contender, Scheduler
from conclave.base.text import Text
from conclave.base.work import Allowance, remaining_work, spending
from conclave.base.worker import is_worker, wait_for_message
from conclave.language.isolation import describe_counted_leader
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property, TemporalProperty
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import BRIEF_RUNS, RUNS, SEED, STEPS
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE
from conclave.semantics.results.last_tick import ends_at_last_tick
from conclave.semantics.results.merging import merge
from conclave.semantics.results.notes import time_note
from conclave.semantics.results.outage import NO_LIVE_LEADER, Outage
from conclave.semantics.results.reasons import detail, with_remedies
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import (
    ALL_DECIDED,
    NO_VIOLATION,
    STOPPED_AT_ERROR,
    UNIQUENESS,
    USE_EXPLORER,
    Outcome,
    Run,
    Stop,
    Verdict,
    VerdictBuilder,
    with_preamble,
)
from conclave.semantics.traces.timeline import format_seconds
from conclave.semantics.traces.trace import Trace
from conclave.systems.actors.local import HiddenState
from conclave.systems.programs.leaderless import LEADER_WITHIN
from conclave.systems.programs.live.beside import SEED as DEFAULT_SEED
from conclave.systems.programs.live.beside import RunsBeside
from conclave.systems.programs.live.binding import LiveSystem
from conclave.systems.programs.live.driving import Driving
from conclave.systems.programs.live.replay import Leaderless, LiveViolation, Replayer
from conclave.systems.programs.live.simulation import MAX_LENGTH, Tally
from conclave.systems.programs.remarks import with_tiny_tick
from conclave.verdicts.cutoffs import cutoffs_of

RUN_WORK = 20.0
"""Without a time limit, live runs get so many nominal seconds if nothing else can decide."""
_TURNS_AFTER_FINDING = 20
"""Once a live run has failed, the search may take this long for what is still open."""
_SHORTENING_TURNS = 2
"""The search may take this long to find a shorter counterexample than a live run has."""
_FINISHING_TURNS = 5
"""A search that has refuted all that was asked may still end in this time, and then has exact counts."""
_MAX_SEARCHABLE_LENGTH = 250
"""A counterexample that is still longer after shrinking is beyond such a short search."""
_SWEEP_WORK = 3.0
_REPLAY_SECONDS = 10.0
"""A run that is found in time may be replayed for this long after the deadline."""
_HINT_SECONDS = 1.0
"""The same for a run that decides nothing, unless the user asks for it."""
_PART_BEFORE_WIDENING = 0.5
"""With ``--wider``, live runs may delay the wider search by this part of the time that the first search has left."""
_OF_OUTAGES = ("termination", "recovery")
_NO_TEMPORAL = Stop(Cause.UNSUPPORTED, with_remedies(f"--engine {SIMULATE} cannot check this property", USE_EXPLORER))

Search = Callable[[Request], Run]
"""Binds the model of a request for a search, and searches. May raise ``HiddenState``."""


def simulate(request: Request, model: LiveSystem, no_temporal: Stop = _NO_TEMPORAL) -> Run:
    """Take live runs in this process. This is ``--engine simulate``. ``no_temporal`` says why it decides no LTL."""
    runs = request.option(RUNS)
    seed = request.option(SEED)
    max_length = request.option(STEPS) if STEPS.name in request.options else MAX_LENGTH
    has_limit = runs is not None or request.deadline.seconds is not None
    driving = Driving.of(model)
    end = math.inf if has_limit else min(RUN_WORK, remaining_work())
    backstop = Allowance(RUN_WORK, "the search by live runs", units=())  # the tally counts their work

    verdicts = _Verdicts(request, model, seed)
    simulation = driving.simulation(request.selection, seed, max_length)
    simulation.cores = 1 if is_worker() or request.resources.has_company else request.threads or usable_cores()
    simulation.brief_until = request.option(BRIEF_RUNS)
    findings = simulation.findings()
    found: list[LiveViolation] = []
    simulation.on_violation = found.append
    interrupted = False
    try:
        with (
            closing(findings),
            nullcontext(request.deadline) if has_limit else spending(backstop) as deadline,
            interruptible(deadline),
        ):
            while simulation.tally.runs != runs and not verdicts.are_enough(simulation.tally):
                for finding in iter(findings.__next__, None):  # those of one run
                    found.append(finding)
                    verdicts.confirm(finding)
                _report_progress(request, simulation.tally, verdicts.found, simulation.leaderless)
                if verdicts.is_refuted and runs is None:
                    end = min(end, simulation.tally.work + driving.work_after_violation)
                if simulation.tally.work >= end:
                    break
    except GaveUp, KeyboardInterrupt:
        interrupted = deadline.is_ctrl_c()

    cancel_alarm()  # a replay for the report must not cost all results
    if found:  # the ending may have come while it was shrunk or replayed
        with deferring_first_ctrl_c():
            verdicts.confirm(found[-1])
    tally = simulation.tally
    note = time_note(request.deadline.elapsed, plural(tally.runs, "random run"), plural(tally.steps, "step"))
    builder = verdicts.builder(tally)
    asked: list[Property | TemporalProperty] = [NO_MODEL_ERROR, *request.selection.states]
    results = tuple(
        verdicts.found.get(prop.name, builder.unknown(prop, Stop(Cause.INCONCLUSIVE, _passed_runs(prop.name, tally))))
        if prop.name in verdicts.properties
        else builder.unknown(prop, no_temporal)
        for prop in asked + [prop for prop, _ in request.selection.temporal]
    )
    result = Run(
        request.model,
        request.name,
        shown_parameters(request.model),
        results,
        notes=(note,),
        interrupted=interrupted,
        left_out=request.selection.left_out,
    )
    return verdicts.with_outage(_with_remarks(result, tally), simulation.leaderless, tally)


def _passed_runs(name: str, tally: Tally) -> str:
    """The closest call is an observation, and no bound."""
    text = Text(NO_VIOLATION, " in ", tally.text)
    if name != UNIQUENESS or tally.closest_call is None:
        return text
    return Text(text, f"; closest call: {format_seconds(tally.closest_call)} between two leaders")


def search_alone(request: Request, search: Search) -> Run:
    """Search; if the states cannot be identified, nothing is decided."""
    try:
        return search(request)
    except HiddenState as obstacle:
        return all_unknown(request, EXPLORER, Stop(Cause.UNSUPPORTED, _describe_obstacle(obstacle)))


def needs_long_runs(request: Request, result: Run) -> bool:
    return not request.policy.is_bounded and any(map(ends_at_last_tick, result.verdicts))


class RunThenProve:
    """The default for programs: the search in this process, and live runs in a worker.

    A model error ends neither of them at once, since that would hide a violation whenever the error is found first.
    """

    def __init__(self, request: Request, model: LiveSystem, has_searched: bool = False) -> None:
        self._request = request
        self._verdicts = _Verdicts(request, model, DEFAULT_SEED)
        self._runs = RunsBeside(model, request, is_alone=has_searched)
        self._has_searched = has_searched
        self._explorer = Contender(EXPLORER)
        self._tasks = [self._explorer, self._runs]
        self._scheduler = Scheduler(usable_cores())
        self._thread = threading.get_ident()
        self._next_poll = 0.0
        self._started = time.process_time()
        self._refuted_by_search: set[str] = set()
        self._end_of_waiting = math.inf

    def check(self, search: Search) -> Run:
        try:
            result = self._run_both(search)
            problem = self._runs.problem
            if isinstance(problem, InternalError):
                raise problem
            self._confirm_findings(unless=(verdict.property for verdict in result.verdicts if _is_short(verdict)))
            if result.interrupted or self._request.deadline.is_over or problem is not None:
                self._confirm_unshrunk(unless=result.refuted)
        except ENDINGS:  # the caller keeps what is confirmed
            cancel_alarm()
            self._confirm_findings(unless=())
            self._confirm_unshrunk(unless=())
            raise
        if isinstance(problem, ModelMistake) and _is_stuck(result) and not self._verdicts.found:
            raise problem

        result = self._merged(result)
        if needs_long_runs(self._request, result):
            result = self._with_state_of_long_runs(result)
        if self._has_searched:
            return result
        result = _with_remarks(result, self._runs.tally)
        return self._verdicts.with_outage(result, self._runs.leaderless, self._runs.tally)

    def _run_both(self, search: Search) -> Run:
        """Return the result of the search, once the runs can add nothing to it."""
        with self._runs.process:
            self._give_turns()
            self._verdicts.is_beside_search = True
            result = self._search(search)
            self._verdicts.is_beside_search = bool(self._refuted_by_search) or any(
                v.trace is not None for v in result.verdicts
            )
            self._tasks.remove(self._explorer)
            self._give_turns()
            self._leave_time_for_widening(result)
            interrupted = result.interrupted or self._await_runs(result) or self._await_sweep(result)
            return replace(result, interrupted=interrupted)

    def _give_turns(self) -> None:
        self._next_poll = self._request.deadline.elapsed + POLL_SECONDS
        self._runs.listen()
        if self._runs.process.is_finished and self._runs in self._tasks:
            self._tasks.remove(self._runs)
        self._scheduler.give_turns(self._tasks)

    # While the search goes on

    def _search(self, search: Search) -> Run:
        request = self._request
        deadline = replace(request.deadline, is_needless=self._is_search_needless, run_scheduler=self._run_scheduler)
        watched = request.until(deadline).with_listener(on_progress=self._on_progress, on_partial_result=None)
        try:
            try:
                return search_alone(watched, search)
            finally:
                cancel_alarm()  # it repeats, and would interrupt the handlers; the waits for the runs poll the deadline
        except GaveUp as problem:  # while the model was being bound
            return all_unknown(
                request, EXPLORER, Stop(problem.cause, with_remedies(str(problem), "give more with --seconds"))
            )
        except KeyboardInterrupt:
            if request.deadline.is_ctrl_c():
                return all_unknown(request, EXPLORER, Stop(Cause.INTERRUPT, "interrupted"))
            return all_unknown(
                request, EXPLORER, Stop(Cause.TIME, with_remedies("out of time", "give more with --seconds"))
            )

    def _has_search_had(self, turns: float) -> bool:
        """Count in processor time, so that a busy machine finds as much."""
        return time.process_time() - self._started > turns * FIRST_TURN_SECONDS

    def _may_search_catch_up(self, turns: float) -> bool:
        is_in_reach = any(len(finding.choices) <= _MAX_SEARCHABLE_LENGTH for finding in self._runs.findings)
        return is_in_reach and not self._has_search_had(turns)

    def _run_scheduler(self) -> None:
        """Keep the turns going while the search does not report, as when it binds the model."""
        if threading.get_ident() == self._thread and self._request.deadline.elapsed >= self._next_poll:
            self._give_turns()

    def _is_search_needless(self) -> bool:
        if isinstance(self._runs.problem, InternalError):
            return True

        chosen = self._request.selection
        found = self._runs.found
        is_any_open = self._verdicts.is_any_open(found | self._refuted_by_search)
        if NO_MODEL_ERROR.name in found:  # the search stops by itself when it meets the error
            turns = _TURNS_AFTER_FINDING if is_any_open else _SHORTENING_TURNS
            return self._has_search_had(_SHORTENING_TURNS) and not self._may_search_catch_up(turns)
        if is_any_open or not chosen.states or chosen.temporal:
            return False
        if chosen.errors:
            return self._may_leave_errors_open() and self._has_search_had(_TURNS_AFTER_FINDING)
        if found - self._refuted_by_search:
            return not self._may_search_catch_up(_SHORTENING_TURNS)
        return self._has_search_had(_FINISHING_TURNS)

    def _may_leave_errors_open(self) -> bool:
        """Ruling out model errors may take hours. Only a user who asks for that waits for it after a violation."""
        request = self._request
        is_refuted = not all(prop.is_witness for prop in request.selection.states)
        return is_refuted and not request.properties and request.deadline.seconds is None

    def _on_progress(self, progress: Progress) -> None:
        """Wait for the search's turn. Show what the runs have found as soon as the search has had its chance."""
        self._refuted_by_search.update(progress.violated)
        self._give_turns()
        while not self._explorer.is_running and not self._request.deadline.is_over:
            wait_for_message([self._runs.process])
            self._give_turns()

        if not self._may_search_catch_up(_SHORTENING_TURNS) and not self._is_search_needless():
            self._confirm_findings(unless=self._refuted_by_search)
        if self._request.listener.on_progress is not None:
            violated = tuple(dict.fromkeys([*progress.violated, *self._verdicts.found]))
            self._request.listener.on_progress(replace(progress, violated=violated))

    # After the search

    def _leave_time_for_widening(self, result: Run) -> None:
        """Runs that alone can check a property would go on until the deadline."""
        deadline = self._request.deadline
        may_widen = any(verdict.is_proof or verdict.cause is Cause.HORIZON for verdict in result.verdicts)
        is_demanded = self._request.question.wider > 1 and not needs_long_runs(self._request, result)
        if may_widen and is_demanded and deadline.remaining is not None:
            self._end_of_waiting = deadline.elapsed + _PART_BEFORE_WIDENING * deadline.remaining

    def _await_runs(self, result: Run) -> bool:
        """Let the runs add what the result of the search lacks. Return whether the user interrupted."""
        runs = self._runs
        if needs_long_runs(self._request, result):
            runs.prefer_long_runs()
            return self._wait(lambda: runs.tally.has_long_runs)

        decided = {verdict.property for verdict in result.verdicts if verdict.is_final} | {*result.left_out}
        invariants = {prop.name for prop in self._request.selection.states if not prop.is_witness}

        def is_done() -> bool:
            if self._request.deadline.seconds is None and runs.tally.has_spent(min(RUN_WORK, remaining_work())):
                return True
            if _has_model_error(result) or NO_MODEL_ERROR.name in runs.found:
                is_enough = runs.tally.is_sample and runs.tally.is_swept
                return is_enough or not self._verdicts.is_any_open(decided | runs.found)
            return not (_is_stuck(result) or _is_left_to_runs(result, invariants)) or bool(runs.found & invariants)

        return self._wait(is_done)

    def _await_sweep(self, result: Run) -> bool:
        """A quick proof that a leader comes waits a little for the runs that tell how soon.

        If the search ends too early to decide, the sweep is all that the user gets.
        """
        runs = self._runs
        is_open = any(
            v.cause is Cause.HORIZON
            or (v.cause is Cause.UNSUPPORTED and v.property in _OF_OUTAGES and not result.violated)
            for v in result.verdicts
            if v.property in self._verdicts.properties
        )
        if is_open and not self._has_searched:
            limit = self._request.deadline.seconds or RUN_WORK
            return self._wait(lambda: runs.tally.is_swept or runs.tally.has_spent(limit))
        if self._has_searched or not any(
            v.property in _OF_OUTAGES and v.outcome is Outcome.HOLDS for v in result.verdicts
        ):
            return False
        return self._wait(lambda: runs.tally.is_swept or runs.tally.has_spent(_SWEEP_WORK))

    def _with_state_of_long_runs(self, result: Run) -> Run:
        """Tell what has kept the runs beyond the last tick from deciding. The verdicts up to that tick stand."""
        runs = self._runs
        if isinstance(runs.problem, ModelMistake):
            note = f"a run beyond the last tick is refused: {_describe_obstacle(runs.problem)}"
        elif any(verdict.property in runs.found and verdict.trace is None for verdict in result.verdicts):
            note = "a live run found a violation that did not repeat; try --engine simulate"
        elif runs.tally.has_long_runs:
            return result
        else:
            note = "the live runs beyond the last tick have not ended"
            result = replace(result, is_cut_short=True)
        return replace(result, notes=(*result.notes, note))

    def _wait(self, is_done: Callable[[], bool]) -> bool:
        """Return whether the user interrupted."""
        deadline = self._request.deadline
        try:
            with interruptible(deadline):
                while not self._runs.process.is_finished and not is_done() and deadline.elapsed < self._end_of_waiting:
                    check_deadlines()
                    _report_progress(self._request, self._runs.tally, ())
                    wait_for_message([self._runs.process])
                    self._give_turns()
        except GaveUp, KeyboardInterrupt:
            return deadline.is_ctrl_c()
        return False

    def _confirm_findings(self, unless: Iterable[str]) -> None:
        known = set(unless)
        for finding in list(self._runs.findings):
            if finding.name not in known:
                self._verdicts.confirm(finding)

    def _confirm_unshrunk(self, unless: Container[str]) -> None:
        finding = self._runs.unshrunk
        if finding is not None and finding.name not in unless:
            self._verdicts.confirm(finding)

    def _merged(self, searched: Run) -> Run:
        """A live run passes the bounds of the search, so it replaces any verdict but one with a run as short."""
        own = {verdict.property: verdict for verdict in searched.verdicts}
        better = {
            name: live
            for name, live in self._verdicts.found.items()
            if name in own and _says_more(live, own[name], searched)
        }
        for name in better:
            own[name] = own[name].as_unknown(Stop(Cause.INCONCLUSIVE, "a live run says more"), keeps_trace=False)
        result = merge(replace(searched, verdicts=tuple(own.values())), list(better.values()))

        verdicts = tuple(v if v.is_final else self._explained(v, result) for v in result.verdicts)
        names = [name for name in own if name in better]
        notes = [f"{', '.join(names)}: found by live runs, beside the search"] if names else []
        return replace(result, verdicts=verdicts, notes=(*result.notes, *notes))

    def _explained(self, unknown: Verdict, result: Run) -> Verdict:
        """Say why the search was cancelled, or else what the runs have covered."""
        found = self._verdicts.found
        had_time = not self._request.deadline.is_over and not result.interrupted
        if (found or self._refuted_by_search) and had_time and unknown.cause is Cause.TIME:
            stop = STOPPED_AT_ERROR if _has_model_error(result) else ALL_DECIDED
            unknown = unknown.as_unknown(stop)
            if stop is ALL_DECIDED:
                return unknown

        tally = self._runs.tally
        has_passed_runs = unknown.property in self._verdicts.properties.keys() - self._runs.found
        if unknown.cause is Cause.MODEL_ERROR:
            return (
                with_preamble(unknown, _passed_runs(unknown.property, tally))
                if has_passed_runs and tally.swept
                else unknown
            )
        if has_passed_runs and tally.runs and (tally.swept or not found) and not _has_model_error(result):
            effort = detail(f" (tried for {max(self._runs.seconds, 1):.0f} s)")
            unknown = with_preamble(unknown, Text(_passed_runs(unknown.property, tally), effort))
        reason = unknown.reason
        if isinstance(self._runs.problem, GaveUp):
            reason = Text(reason, detail(f"; {self._runs.problem}"))
        if result.figures is None and tally.runs:  # the runs are all that there was
            runs = self._verdicts.builder(tally)
            return replace(unknown, reason=reason, scope=runs.scope, extent=runs.extent)
        return replace(unknown, reason=reason)


class _Verdicts:
    """The verdicts that live runs have decided, by the name of the property."""

    def __init__(self, request: Request, model: LiveSystem, seed: int) -> None:
        self._request = request
        self._model = model
        self._details = *Driving.of(model).details(), f"seed {seed}"
        temporal = Driving.of(model).temporal_properties(request.selection)
        self._asked: list[Property | TemporalProperty] = [*request.selection.states, *temporal]
        self.properties = {NO_MODEL_ERROR.name: NO_MODEL_ERROR} | {prop.name: prop for prop in self._asked}
        self._tried: set[str] = set()
        self.found: dict[str, Verdict] = {}
        self.is_beside_search = False
        """Whether a search needs the libraries to stay as they are. A replay may import more, so it gets new ones."""

    def builder(self, tally: Tally) -> VerdictBuilder:
        extent = Extent(Method.RANDOM_RUNS, steps=tally.max_steps, details=self._details)
        return VerdictBuilder(SIMULATE, self._model, extent, finds_shortest=False)

    @property
    def is_refuted(self) -> bool:
        return any(not verdict.has_witness for verdict in self.found.values())

    def is_any_open(self, decided: Container[str]) -> bool:
        return any(prop.name not in decided for prop in self._asked)

    def are_enough(self, tally: Tally) -> bool:
        if self.is_any_open(self.found):
            return NO_MODEL_ERROR.name in self.found and tally.is_sample
        return bool(self.found)

    def confirm(self, finding: LiveViolation) -> None:
        if finding.name in self._tried:
            return

        verdict = self._replayer(_REPLAY_SECONDS).confirm(finding, self.properties[finding.name], self._details)
        if verdict is not None:
            self.found[verdict.property] = verdict
            if self._request.listener.on_verdict is not None:
                self._request.listener.on_verdict(verdict)
        self._tried.add(finding.name)  # an interrupted replay does not count

    def _replayer(self, extra_seconds: float) -> Replayer:
        remaining = self._request.deadline.remaining
        limit = Deadline(None if remaining is None else remaining + extra_seconds)
        return Replayer(self._model, limit, has_new_libraries=self.is_beside_search)

    def with_outage(self, result: Run, leaderless: Leaderless | None, tally: Tally) -> Run:
        """Add the longest time without a leader. If none has come, its run goes with the property that asks for one."""
        outage = _outage_of(self._request, leaderless, tally)
        if leaderless is None or outage is None or _has_model_error(result):
            return result
        limit = self._model._constants.leader_within or 0
        if LEADER_WITHIN in result.refuted and outage.milliseconds <= limit and not outage.is_stalled:
            return result  # the counterexample shows a longer time

        names = _OF_OUTAGES[1:] if leaderless.has_had_leader else _OF_OUTAGES
        undecided = {v.property for v in result.verdicts if v.property in names and not v.is_final}
        needs_hint = outage.is_stalled and bool(undecided) and not result.interrupted
        hint = self._replayer(_HINT_SECONDS).trace(leaderless) if needs_hint else None

        @cache
        def replay() -> Trace | None:
            return Replayer(self._model, Deadline(), self.is_beside_search).trace(leaderless) if hint is None else hint

        def shown(verdict: Verdict) -> Verdict:
            if not needs_hint or verdict.property not in undecided:
                return verdict
            has_limit = self._model._constants.leader_within is not None
            remedy = "" if has_limit else "; leader_within in the class makes that a violation"
            verdict = with_preamble(verdict, f"{outage.symptom}{remedy}")
            if hint is None:
                return verdict
            return replace(verdict, trace=hint).revise_undecided(is_hint=True).revise_search(is_shortest=False)

        return replace(result, outage=replace(outage, replay=replay), verdicts=tuple(map(shown, result.verdicts)))


def _with_remarks(result: Run, tally: Tally) -> Run:
    """Runs in which nobody leads are no evidence of uniqueness."""
    is_open = any(v.property == "uniqueness" and v.outcome is Outcome.UNKNOWN for v in result.verdicts)
    if is_open and tally.runs and not tally.has_had_leader and not _has_model_error(result):
        parts = f"{NO_LIVE_LEADER}, so uniqueness may be vacuous", tally.leaderless_cause
        result = replace(result, notes=(*result.notes, "; ".join(filter(None, parts))), has_no_live_leader=True)
    return with_tiny_tick(result, tally.tiny_tick)


def _outage_of(request: Request, leaderless: Leaderless | None, tally: Tally) -> Outage | None:
    """A program that never has a leader, and need not have one, is no election."""
    is_asked = any(prop.name in _OF_OUTAGES for prop, _ in request.selection.temporal)
    if leaderless is None or not (tally.has_had_leader or is_asked):
        return None
    return replace(leaderless.outage, is_swept=tally.is_swept, counted=describe_counted_leader(request.model))


def _is_stuck(result: Run) -> bool:
    """Return whether the search can say no more, and has found nothing to fix first."""
    has_obstacle = any(verdict.cause in (Cause.UNSUPPORTED, Cause.UNBOUNDED) for verdict in result.verdicts)
    is_refuted = any(verdict.trace is not None and not verdict.has_witness for verdict in result.verdicts)
    return has_obstacle and not is_refuted and not result.is_complete and not result.interrupted


def _is_left_to_runs(result: Run, invariants: Container[str]) -> bool:
    """Return whether the search has found nothing to fix, and cannot decide an invariant at all."""
    is_refuted = any(verdict.trace is not None and not verdict.has_witness for verdict in result.verdicts)
    is_left = any(v.cause is Cause.UNSUPPORTED and v.property in invariants for v in result.verdicts)
    return is_left and not is_refuted and not result.interrupted


def _has_model_error(result: Run) -> bool:
    return any(verdict.outcome is Outcome.MODEL_ERROR for verdict in result.verdicts)


def _says_more(live: Verdict, searched: Verdict, result: Run) -> bool:
    if live.property in _OF_OUTAGES and searched.outcome is not Outcome.VIOLATED:
        return not searched.is_proof or bool(cutoffs_of(result, searched))  # within its limits, it waits for any time
    return searched.trace is None or len(live.trace or ()) < len(searched.trace)


def _is_short(verdict: Verdict) -> bool:
    return verdict.trace is not None and verdict.is_shortest and verdict.outcome is not Outcome.UNKNOWN


def _describe_obstacle(obstacle: ModelMistake) -> str:
    place = f"{obstacle.position}: " if obstacle.position else ""
    return f"{place}{obstacle.problem}; {obstacle.remedy}"


def _report_progress(
    request: Request, tally: Tally, violated: Iterable[str], leaderless: Leaderless | None = None
) -> None:
    if request.listener.on_progress is None:
        return
    progress = Progress(
        request.title,
        transitions=tally.steps,
        depth=tally.max_steps,
        limit=request.memory,
        seconds=request.deadline.elapsed,
        violated=tuple(violated),
        runs=tally.runs,
        work_of_runs=tally.work,
        swept=tally.swept if tally.is_swept else None,
        outage=_outage_of(request, leaderless, tally),
        activity=f"live run {format_count(tally.runs + 1)}, {plural(tally.steps, 'step')}",
    )
    request.listener.on_progress(progress)
