"""Checks programs: run first, prove second. Live runs find most violations in seconds, and a search adds the proof."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable
from dataclasses import replace

from conclave.actors.last_tick import UNFINISHED, ends_at_last_tick, withhold
from conclave.actors.local import HiddenState
from conclave.base.deadline import Cause, Deadline, GaveUp, cancel_alarm, check_deadlines, interruptible
from conclave.base.errors import ModelMistake
from conclave.base.numerals import format_count, plural
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property, TemporalProperty
from conclave.programs.horizon import ends_too_early
from conclave.programs.live.beside import SEED as DEFAULT_SEED
from conclave.programs.live.beside import RunsBeside
from conclave.programs.live.binding import LiveSystem
from conclave.programs.live.simulation import MAX_LENGTH, Finding, LiveSimulation, Tally, confirm
from conclave.programs.model import ProgramSystem
from conclave.runs.engine_names import EXPLORER, SIMULATE
from conclave.runs.progress import Progress
from conclave.runs.request import Request
from conclave.runs.scope_text import Extent, Method
from conclave.runs.simulation_options import RUNS, SEED, STEPS
from conclave.runs.verdict import Run, Stop, Verdict, VerdictBuilder

RUN_SECONDS = 20.0
"""Without a time limit, live runs take this much processor time if nothing else can decide."""
_GRACE_SECONDS = 2.0
"""The processor time in which the search may find a shorter counterexample than a live run has."""
_FINISHING_SECONDS = 5.0
"""A search that has refuted all that was asked may still end in this time, and then has exact counts."""
_MAX_SEARCHABLE_LENGTH = 250
"""A counterexample that is still longer after shrinking is beyond such a short search."""
_POLL_SECONDS = 0.05
_WRAP_UP_SECONDS = 10.0
"""A violation that is found in time is replayed even after the deadline, for at most this long."""
_NOT_NEEDED = Stop(
    Cause.NOT_NEEDED, "the search ended when all that was asked was decided; add --exhaustive to search on"
)

Search = Callable[[Request], Run]
"""Binds the model of a request for a search, and searches. May raise ``HiddenState``."""


def simulate(request: Request, model: LiveSystem) -> Run:
    """Take live runs in this process. This is ``--engine simulate``."""
    runs = request.option(RUNS)
    seed = request.option(SEED)
    max_length = request.option(STEPS) if STEPS.name in request.options else MAX_LENGTH
    has_limit = runs is not None or request.deadline.seconds is not None
    end = time.process_time() + RUN_SECONDS
    deadline = request.deadline if has_limit else Deadline(is_needless=lambda: time.process_time() > end)

    verdicts = _Verdicts(request, model, seed)
    simulation = LiveSimulation(model, request.selection.states, seed, max_length)
    findings = simulation.findings()
    interrupted = False
    try:
        with interruptible(deadline):
            while simulation.tally.runs != runs and not verdicts.are_enough():
                for finding in iter(findings.__next__, None):  # those of one run
                    verdicts.confirm(finding)
                _report_progress(request, simulation.tally, verdicts.found)
    except (GaveUp, KeyboardInterrupt):
        interrupted = deadline.remaining != 0

    tally = simulation.tally
    note = f"{plural(tally.runs, 'random run')}, {plural(tally.steps, 'step')}, {request.deadline.elapsed:.2f} s in all"
    states = (NO_MODEL_ERROR, *request.selection.states)
    stop = Stop(Cause.INCONCLUSIVE, f"no violation in {tally}")
    builder = verdicts.builder(tally)
    results = tuple(verdicts.found.get(prop.name, builder.unknown(prop, stop)) for prop in states)
    return _result(request, results, notes=(note,), interrupted=interrupted)


def search_alone(request: Request, search: Search) -> Run:
    """Search; if the states cannot be identified, nothing is decided."""
    try:
        return search(request)
    except HiddenState as obstacle:
        return _undecided(request, Stop(Cause.UNSUPPORTED, _describe_obstacle(obstacle)))


def needs_long_runs(request: Request, result: Run) -> bool:
    return not request.is_bounded and any(map(ends_at_last_tick, result.verdicts))


class RunThenProve:
    """The default for programs: live runs on one core, and the search on the other."""

    def __init__(self, request: Request, model: LiveSystem, has_searched: bool = False) -> None:
        self._request = request
        self._verdicts = _Verdicts(request, model, DEFAULT_SEED)
        self._runs = RunsBeside(model, request, is_awaited=has_searched)
        self._started = time.process_time()
        self._refuted_by_search: set[str] = set()

    def check(self, search: Search) -> Run:
        try:
            result = self._search(search)
            if self._leaves_much_open(result) and not needs_long_runs(self._request, result):
                result = replace(result, interrupted=self._await_runs())
            elif needs_long_runs(self._request, result) and not result.interrupted:
                result = replace(result, interrupted=self._await_long_runs())
        finally:
            self._runs.stop()

        cancel_alarm()
        self._confirm_findings(unless=(verdict.property for verdict in result.verdicts if _is_short(verdict)))
        if self._runs.mistake is not None and self._leaves_much_open(result) and not self._verdicts.found:
            raise self._runs.mistake
        result = self._merged(result)
        if needs_long_runs(self._request, result) and (doubt := self._doubt_of_runs(result)):
            return withhold(result, doubt)
        return result

    # While the search goes on

    def _search(self, search: Search) -> Run:
        request = self._request
        deadline = replace(request.deadline, is_needless=self._is_search_needless)
        watched = replace(request, deadline=deadline, on_progress=self._on_progress, on_partial_result=None)
        try:
            return search_alone(watched, search)
        except GaveUp as problem:  # while the model was being bound
            return _undecided(request, Stop(problem.cause, f"{problem}; give more with --seconds"))
        except KeyboardInterrupt:
            if request.deadline.remaining != 0:
                return _undecided(request, Stop(Cause.INTERRUPT, "interrupted"))
            return _undecided(request, Stop(Cause.TIME, "out of time; give more with --seconds"))

    def _is_grace_over(self) -> bool:
        is_beyond_search = all(len(finding.choices) > _MAX_SEARCHABLE_LENGTH for finding in self._runs.findings)
        return is_beyond_search or time.process_time() - self._started > _GRACE_SECONDS

    def _is_search_needless(self) -> bool:
        names = {finding.name for finding in self._runs.findings}
        if not self._verdicts.are_enough(names | self._refuted_by_search) or self._needs_all_states(names):
            return False
        if names - self._refuted_by_search:
            return self._is_grace_over()
        return time.process_time() - self._started > _FINISHING_SECONDS

    def _needs_all_states(self, violated: set[str]) -> bool:
        chosen = self._request.selection
        return NO_MODEL_ERROR.name not in violated and bool(chosen.temporal or chosen.errors)

    def _on_progress(self, progress: Progress) -> None:
        """Show what the runs have found as soon as the search has had its chance."""
        self._refuted_by_search.update(progress.violated)
        if self._runs.findings and self._is_grace_over() and not self._is_search_needless():
            self._confirm_findings(unless=self._refuted_by_search)
        if self._request.on_progress is not None:
            violated = tuple(dict.fromkeys([*progress.violated, *self._verdicts.found]))
            self._request.on_progress(replace(progress, violated=violated))

    # After the search

    def _leaves_much_open(self, result: Run) -> bool:
        """Return whether the search can say no more, and has found nothing to fix first."""
        is_stuck = any(verdict.cause in (Cause.UNSUPPORTED, Cause.UNBOUNDED) for verdict in result.verdicts)
        is_refuted = any(verdict.trace is not None and not verdict.has_witness for verdict in result.verdicts)
        is_complete = result.figures is not None and result.figures.complete
        return is_stuck and not is_refuted and not is_complete and not result.interrupted

    def _await_runs(self) -> bool:
        """Let the runs go on until they find a violation or the time is up. Return whether the user interrupted."""
        request = self._request
        deadline = request.deadline
        if deadline.seconds is None:  # by the processor time of the runs, so that a busy machine finds as much
            deadline = Deadline(is_needless=lambda: self._runs.tally.processor_seconds > RUN_SECONDS)

        witnesses = {prop.name for prop in request.selection.states if prop.is_witness}
        return self._wait(deadline, lambda: any(one.name not in witnesses for one in self._runs.findings))

    def _await_long_runs(self) -> bool:
        self._runs.prefer_long_runs()
        return self._wait(self._request.deadline, lambda: self._runs.tally.longest is not None)

    def _doubt_of_runs(self, result: Run) -> Stop | None:
        """Return why the live runs do not support what holds up to the last tick, if they do not."""
        runs = self._runs
        if runs.mistake is not None:
            return Stop(Cause.UNSUPPORTED, f"a run beyond the last tick is refused: {_describe_obstacle(runs.mistake)}")

        found = {finding.name for finding in runs.findings}
        if any(verdict.property in found and verdict.trace is None for verdict in result.verdicts):
            return Stop(Cause.INCONCLUSIVE, "a live run found a violation that did not repeat; try --engine simulate")
        if runs.tally.longest is not None:  # it may be in code that first runs after the last tick
            assert isinstance(result.model, ProgramSystem)
            return ends_too_early(result.model._constants.world, runs.tally.longest)
        if result.interrupted:
            return Stop(Cause.INTERRUPT, "interrupted")
        if self._request.deadline.remaining == 0:
            return UNFINISHED
        return Stop(Cause.INCONCLUSIVE, "the runs beyond the last tick ended early; --engine simulate shows why")

    def _wait(self, deadline: Deadline, is_done: Callable[[], bool]) -> bool:
        """Return whether the user interrupted."""
        try:
            with interruptible(deadline):
                while self._runs.is_running and not is_done():
                    check_deadlines()
                    _report_progress(self._request, self._runs.tally, ())
                    time.sleep(_POLL_SECONDS)
        except (GaveUp, KeyboardInterrupt):
            return deadline.remaining != 0
        return False

    def _confirm_findings(self, unless: Iterable[str]) -> None:
        known = set(unless)
        for finding in list(self._runs.findings):
            if finding.name not in known:
                self._verdicts.confirm(finding)

    def _merged(self, result: Run) -> Run:
        """Take the shorter counterexample of each property, and say of open properties what the runs have covered."""
        found = self._verdicts.found
        states = {prop.name for prop in (NO_MODEL_ERROR, *self._request.selection.states)}
        tally = self._runs.tally
        runs = self._verdicts.builder(tally)
        was_cut_short = self._request.deadline.remaining != 0 and not result.interrupted

        def merged(verdict: Verdict) -> Verdict:
            live = found.get(verdict.property)
            if live is not None and live.trace is not None:
                return verdict if verdict.trace is not None and len(verdict.trace) <= len(live.trace) else live
            if verdict.is_final:
                return verdict
            if (found or self._refuted_by_search) and was_cut_short and verdict.cause is Cause.TIME:
                return replace(verdict, **_NOT_NEEDED._asdict())
            if verdict.property in states and tally.runs and not found:
                verdict = replace(verdict, reason=f"no violation in {tally}. No proof: {verdict.reason}")
            if result.figures is None and tally.runs:  # the runs are all that there was
                return replace(verdict, scope=runs.scope, extent=runs.extent)
            return verdict

        verdicts = tuple(map(merged, result.verdicts))
        names = [verdict.property for verdict in verdicts if verdict.engine == SIMULATE]
        notes = [f"{', '.join(names)}: found by live runs, beside the search"] if names else []
        return replace(result, verdicts=verdicts, notes=(*result.notes, *notes))


class _Verdicts:
    """The verdicts that live runs have decided, by the name of the property."""

    def __init__(self, request: Request, model: LiveSystem, seed: int) -> None:
        self._request = request
        self._model = model
        self._seed = seed
        self._properties: dict[str, Property] = {p.name: p for p in (NO_MODEL_ERROR, *request.selection.states)}
        self._tried: set[str] = set()
        self.found: dict[str, Verdict] = {}

    def builder(self, tally: Tally) -> VerdictBuilder:
        extent = Extent(Method.RANDOM_RUNS, steps=tally.max_steps, details=(f"seed {self._seed}",))
        return VerdictBuilder(SIMULATE, self._model, extent, finds_shortest=False)

    def are_enough(self, names: Iterable[str] | None = None) -> bool:
        """Return whether verdicts on these properties leave nothing to look for. A model error comes first."""
        decided = set(self.found if names is None else names)
        asked = {prop.name for prop in self._request.selection.states}
        return NO_MODEL_ERROR.name in decided or (bool(asked) and asked <= decided)

    def confirm(self, finding: Finding) -> None:
        if finding.name in self._tried:
            return
        self._tried.add(finding.name)

        remaining = self._request.deadline.remaining
        limit = Deadline(None if remaining is None else remaining + _WRAP_UP_SECONDS)
        verdict = confirm(self._model, finding, self._properties[finding.name], self._seed, limit)
        if verdict is not None:
            self.found[verdict.property] = verdict
            if self._request.on_verdict is not None:
                self._request.on_verdict(verdict)


def _is_short(verdict: Verdict) -> bool:
    return verdict.trace is not None and verdict.is_shortest


def _describe_obstacle(obstacle: ModelMistake) -> str:
    place = f"{obstacle.position}: " if obstacle.position else ""
    return f"{place}{obstacle.problem}; {obstacle.remedy}"


def _undecided(request: Request, stop: Stop) -> Run:
    chosen = request.selection
    builder = VerdictBuilder(EXPLORER, request.model)
    properties: list[Property | TemporalProperty] = [NO_MODEL_ERROR, *chosen.states]
    properties += [prop for prop, _ in chosen.temporal]
    verdicts = tuple(builder.unknown(prop, stop) for prop in properties)
    return _result(request, verdicts, notes=(), interrupted=stop.cause is Cause.INTERRUPT)


def _result(request: Request, verdicts: tuple[Verdict, ...], *, notes: tuple[str, ...], interrupted: bool) -> Run:
    model: Model = request.model
    return Run(
        model,
        request.name,
        shown_parameters(model),
        verdicts,
        notes=notes,
        interrupted=interrupted,
        left_out=request.selection.left_out,
    )


def _report_progress(request: Request, tally: Tally, violated: Iterable[str]) -> None:
    if request.on_progress is None:
        return
    progress = Progress(
        request.title,
        states=0,
        transitions=tally.steps,
        depth=tally.max_steps,
        frontier=0,
        memory=0,
        limit=request.memory,
        rate=0,
        seconds=request.deadline.elapsed,
        violated=tuple(violated),
        runs=tally.runs,
        activity=f"live run {format_count(tally.runs + 1)}, {plural(tally.steps, 'step')}",
    )
    request.on_progress(progress)
