"""Verdicts of the search of executable nodes: first without time, then in ticks for what that leaves open.

The search without time has all runs of the configuration, and more. So what it proves of states is true, and a run that
it finds counts if it fits the real times. Its fairness would let every timer expire, so it decides no temporal property
unless no timer has a length. The search in ticks often has far more states. It has all runs of the configuration, too,
and further ones only if a stall or a pause holds back several messages.
"""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from conclave.base import budgets
from conclave.base.deadline import Cause, GaveUp, cancel_alarm, interruptible
from conclave.base.numerals import plural
from conclave.base.text import Summarized
from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.questions.unknown import all_unknown, stop_with_remedy
from conclave.semantics.requests.checker import Checker, CodeChecker, EngineCall
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import RUNS
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.engine_names import EXPLORER, POR, SIMULATE
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.verdict import STOPPED_AT_ERROR, UNIQUENESS, Outcome, Run, Stop, Verdict, with_preamble
from conclave.systems.actors.binding import bound_anew
from conclave.systems.actors.checking import ActorCheck
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.sandbox import Retuned
from conclave.systems.executables.runs.recovery import RECOVERY
from conclave.systems.executables.search.behavior import RepeatedSeed, SearchBehavior, TimingUnfit
from conclave.systems.executables.search.fit import has_late_message, real_times
from conclave.systems.executables.search.model import SearchedNodes, bound_for_search
from conclave.systems.executables.search.timing import has_holds
from conclave.systems.programs.leaderless import LEADER_WITHIN

_ONLY_RUNS = Stop(Cause.UNSUPPORTED, "only random runs check this property")
_ANY_WAIT = Stop(
    Cause.UNSUPPORTED,
    with_remedies("a search cannot prove the time of recovery_within=", "leave that out to prove recovery in any time"),
)
_LATE_MESSAGE = Stop(
    Cause.UNSUPPORTED,
    with_remedies(
        "the search lets a message arrive too late after a stall or a pause", "try latency=0, or slow_links=0 pauses=0"
    ),
)
_RUNS_FOR_LEADER = (2, 30)
_PERHAPS_VACUOUS = Stop(
    Cause.INCONCLUSIVE,
    with_remedies(
        "it is proved for timers of any length, but perhaps vacuously: no node leads in random runs",
        "check that the timers let a node lead",
    ),
)
_ANY_TIMES = Summarized(
    "nothing about timing: timers may have any length, and messages any delay", "nothing about timing"
)
_FAIR_TIMERS = Assumption(
    AssumptionKind.ENVIRONMENT,
    "fair timers",
    text="for liveness, a running timer without a greatest length expires, however often its node restarts it",
    brief="a [0, null] timer expires although it is restarted",
)


def search(request: Request, engine: str, call: EngineCall) -> Run:
    """Search the configuration of a request. Raise ``HiddenState`` if its nodes cannot be searched."""
    model = request.model
    assert isinstance(model, ActorSystem)
    behavior = SearchBehavior.untimed(model._tables.behavior)
    engine = EXPLORER if engine == POR else engine
    try:
        return _NodeSearch(request, engine, call, behavior).run()
    except RepeatedSeed:
        behavior.lessons.uses_seed = behavior.lessons.counts_lives = True
        return _NodeSearch(request, engine, call, behavior.anew()).run()
    finally:
        behavior.histories.close()


class _NodeSearch:
    def __init__(self, request: Request, engine: str, call: EngineCall, untimed: SearchBehavior) -> None:
        self._request = request.with_resources(threads=1)  # the replies of a node come one after the other anyway
        self._engine = engine
        self._call = call
        self._check = ActorCheck(call, has_live_runs=True).check
        self._untimed = untimed
        self._lessons = untimed.lessons
        chosen = request.selection
        errors = [NO_MODEL_ERROR.name] if chosen.errors else []
        self._names = [*errors, *(prop.name for prop in chosen.properties if prop.name != LEADER_WITHIN)]
        self._obstacle: TimingUnfit | None = None
        """What has ended the search without time."""
        self._reported: set[str] = set()
        """The properties for which a search has found a run that fits."""

    def run(self) -> Run:
        untimed = self._search_without_time()
        fitted = [] if untimed is None else [self._fitted(verdict) for verdict in untimed.verdicts]
        valid = {verdict.property: verdict for verdict in fitted if verdict is not None}
        if self._lessons.has_lengths:
            valid |= self._vacuous_in_real_time(valid)

        stop = self._stop_after(untimed, valid)
        if stop is None:
            proved = [name for name, verdict in valid.items() if verdict.trace is None]
            try:
                ticked = self._search_in_ticks([name for name in self._names if name not in proved])
                return self._completed(_joined(ticked, valid), _ONLY_RUNS)
            except TimingUnfit as obstacle:
                stop = self._explained(obstacle)
            except GaveUp as problem:  # it must not cost the verdicts so far
                cancel_alarm()
                stop = stop_with_remedy(problem.cause, problem)

        if untimed is not None:
            untimed = _assuming(_without_unfit(untimed, valid, stop), _ANY_TIMES, "any times")
        return self._completed(untimed, stop)

    def _stop_after(self, untimed: Run | None, valid: Mapping[str, Verdict]) -> Stop | None:
        """Return why no search in ticks follows; None if one does."""
        if valid.keys() >= {*self._names}:
            return _ONLY_RUNS
        if any(verdict.outcome is Outcome.MODEL_ERROR for verdict in valid.values()):
            return STOPPED_AT_ERROR
        if untimed is not None and untimed.interrupted and self._request.deadline.is_ctrl_c():
            return stop_with_remedy(Cause.INTERRUPT, "interrupted")
        return stop_with_remedy(Cause.TIME, "out of time") if self._request.deadline.is_over else None

    def _bound(self, behavior: SearchBehavior) -> SearchedNodes:
        assert isinstance(self._request.model, ActorSystem)
        with interruptible(self._request.deadline):
            return bound_for_search(self._request.model, behavior)

    def _asking(self, model: SearchedNodes, names: Sequence[str], is_exact: bool) -> Request:
        def on_progress(progress: Progress) -> None:
            violated = {*self._reported, *(progress.violated if is_exact else ())}
            self._request.report_progress(replace(progress, violated=tuple(sorted(violated))))

        request = self._request.about(model).with_listener(on_progress=on_progress, on_partial_result=None)
        return request if request.selection.names == {*names} else request.for_properties(names)

    # Without time

    def _search_without_time(self) -> Run | None:
        """Return None if there is nothing to search for, or no end to it."""
        temporal = self._request.selection.temporal_names
        try:
            model = self._bound(self._untimed)
            names = [name for name in self._names if not (self._lessons.has_lengths and name in temporal)]
            if not names:
                return None
            request = self._asking(model, names, is_exact=False)
            return self._check(request.with_listener(on_verdict=self._report), self._engine)
        except TimingUnfit as obstacle:
            self._obstacle = obstacle
            return None

    def _report(self, untimed: Verdict) -> None:
        verdict = self._fitted(untimed)
        if verdict is not None and verdict.trace is not None:
            self._pass_on(verdict)

    def _pass_on(self, verdict: Verdict) -> None:
        if verdict.trace is not None:
            self._reported.add(verdict.property)
        if self._request.listener.on_verdict is not None:
            self._request.listener.on_verdict(self._within_reach(verdict))

    def _within_reach(self, verdict: Verdict) -> Verdict:
        """Take back what only random runs can check."""
        if verdict.property == RECOVERY and verdict.is_proof and self._untimed.config.values["recovery_within"]:
            return verdict.as_unknown(_ANY_WAIT)
        return verdict.as_unknown(_ONLY_RUNS) if verdict.property == LEADER_WITHIN else verdict

    def _fitted(self, verdict: Verdict) -> Verdict | None:
        """Return the verdict of the search without time, if ticks would not say more."""
        if not self._lessons.has_lengths:
            return verdict
        if verdict.property in self._request.selection.temporal_names:
            return None
        if verdict.trace is None:
            return verdict if verdict.outcome is not Outcome.UNKNOWN or verdict.cause is Cause.HORIZON else None
        times = real_times(verdict.trace)
        if times is None:
            return None
        remark = f"these steps fit the real times: the last one may come after {max(times, default=0)} ms"
        return replace(verdict, trace=replace(verdict.trace, remark=remark))

    def _vacuous_in_real_time(self, valid: Mapping[str, Verdict]) -> dict[str, Verdict]:
        """Revise the proofs without time that may be put to the test only by runs that no real times fit."""
        proofs = {name: verdict for name, verdict in valid.items() if verdict.is_proof and not verdict.vacuous}
        states = self._request.selection.states
        names = [prop.name for prop in states if prop.name in proofs and prop.scope is not Scope.ALWAYS]
        if UNIQUENESS in proofs and not self._has_live_leader():
            names.append(UNIQUENESS)

        tested: dict[str, Verdict] = {}
        if names:
            with suppress(TimingUnfit, GaveUp):
                tested = {verdict.property: verdict for verdict in self._glance_in_ticks(names) if verdict.is_proof}
            cancel_alarm()
        revised = {name: replace(proofs[name], vacuous=tested[name].vacuous) for name in names if name in tested}
        if UNIQUENESS in names and UNIQUENESS not in tested:
            revised[UNIQUENESS] = proofs[UNIQUENESS].as_unknown(_PERHAPS_VACUOUS)
        return revised

    def _has_live_leader(self) -> bool:
        assert isinstance(self._request.model, ActorSystem)
        request = self._request.about(bound_anew(self._request.model)).for_properties([UNIQUENESS]).silent()
        checker = Checker.of(request.model)
        assert isinstance(checker, CodeChecker)
        for runs in _RUNS_FOR_LEADER:
            result = checker.check(request.with_options({RUNS.name: runs}), SIMULATE, self._call)
            if not result.has_no_live_leader:
                return not result.interrupted and not request.deadline.is_over
        return False

    # In ticks

    def _glance_in_ticks(self, names: Sequence[str]) -> Sequence[Verdict]:
        while True:
            with suppress(Retuned):
                request = self._request.about(self._bound(self._untimed.with_tick(self._lessons.tick))).silent()
                request = request.for_properties(names).with_tactics(max_states=budgets.SECOND_OPINION_STATES)
                return self._check(request, EXPLORER).verdicts

    def _search_in_ticks(self, names: Sequence[str]) -> Run:
        while True:
            try:
                model = self._bound(self._untimed.with_tick(self._lessons.tick))
                may_repeat_seed = model.parameters["restarts"] and not self._lessons.counts_lives
                request = self._asking(model, names, is_exact=not (has_holds(model.parameters) or may_repeat_seed))
                ticked = self._check(request.with_listener(on_verdict=self._report_ticked), self._engine)
            except Retuned:
                continue
            valid = {verdict.property: verdict for verdict in ticked.verdicts if not _is_late(verdict)}
            if len(valid) < len(ticked.verdicts):
                valid = {name: verdict for name, verdict in valid.items() if verdict.is_final}
                ticked = _without_unfit(ticked, valid, _LATE_MESSAGE)
            return self._with_timing(ticked)

    def _report_ticked(self, verdict: Verdict) -> None:
        if not _is_late(verdict):
            self._pass_on(verdict)

    def _with_timing(self, ticked: Run) -> Run:
        tick = self._lessons.tick
        latency = self._untimed.config.values["latency"]
        line = f"timers keep their lengths, and a message takes {f'up to {latency} ms' if latency else 'no time'}"
        ticked = _assuming(ticked, Summarized(f"{line}; ticks of {tick} ms cover all such times", line), "real times")
        if ticked.with_traces:
            return replace(ticked, notes=(*ticked.notes, f"a tick of the search is {tick} ms"))
        return ticked

    def _explained(self, obstacle: TimingUnfit) -> Stop:
        remedies = [obstacle.remedy]
        if self._obstacle is not None and not obstacle.remedy.startswith(self._obstacle.remedy):
            remedies.insert(0, self._obstacle.remedy)
        return Stop(Cause.UNSUPPORTED, with_remedies(obstacle.problem, *remedies))

    def _completed(self, result: Run | None, stop: Stop) -> Run:
        """Add an unknown verdict for each property that no search has been asked for."""
        everything = all_unknown(self._request, EXPLORER, stop)
        result = everything if result is None else result
        found = {verdict.property: verdict for verdict in result.verdicts}
        left_out = {**everything.left_out, **result.left_out}
        verdicts = [self._within_reach(found.get(verdict.property, verdict)) for verdict in everything.verdicts]
        kept = tuple(verdict for verdict in verdicts if verdict.property in found or verdict.property not in left_out)
        return self._with_fairness(replace(result, verdicts=kept, left_out=left_out))

    def _with_fairness(self, result: Run) -> Run:
        """Fairness lets such a timer expire, while a real one of any length might always be restarted in time."""
        if not self._lessons.restarts_open_timer:
            return result
        temporal = self._request.selection.temporal_names
        return result.with_assumptions(lambda proof: [_FAIR_TIMERS] if proof.property in temporal else [])


def _is_late(ticked: Verdict) -> bool:
    return ticked.trace is not None and has_late_message(ticked.trace)


def _assuming(result: Run, line: str, subject: str) -> Run:
    return result.assuming({line: subject}) if any(verdict.is_proof for verdict in result.verdicts) else result


def _joined(ticked: Run, valid: Mapping[str, Verdict]) -> Run:
    """Add the verdicts of the search without time. Of two runs, that in ticks says more."""
    final = {verdict.property for verdict in ticked.verdicts if verdict.is_final}
    added = [verdict for name, verdict in valid.items() if name not in final]
    others = [verdict for verdict in ticked.verdicts if verdict.property in final or verdict.property not in valid]
    return replace(ticked, verdicts=(*others, *added)).with_assumptions(lambda _: ())


def _without_unfit(result: Run, valid: Mapping[str, Verdict], stop: Stop) -> Run:
    """Take back what a search cannot say of the real times."""
    has_unfit_run = any(v.trace is not None and v.property not in valid for v in result.verdicts)

    def revised(verdict: Verdict) -> Verdict:
        if verdict.property in valid:
            return valid[verdict.property]
        if verdict.trace is not None:
            unfit = f"a run of {plural(len(verdict.trace), 'step')} would decide this, but does not fit the real times"
            return with_preamble(verdict.as_unknown(stop, keeps_trace=False), unfit)
        is_cut_short = has_unfit_run and verdict.cause in (Cause.MODEL_ERROR, Cause.NOT_NEEDED)
        return verdict.as_unknown(stop) if verdict.cause is None or is_cut_short else verdict

    return replace(result, verdicts=tuple(map(revised, result.verdicts)))
