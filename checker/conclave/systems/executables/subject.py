"""Executable nodes as the subject of a check: their implementation of each ``SubjectInterface``.

A configuration is bound for live runs at first, and the classes whose names begin with ``Live`` fit such a model.
Start with ``LiveChecker.check``.
"""

from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager, closing, nullcontext, suppress
from dataclasses import replace
from fractions import Fraction
from functools import partial
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import Cause, Deadline
from conclave.base.errors import ModelFault, UsageError
from conclave.explaining.failover.sampler import Sampler
from conclave.explaining.failover.subject import Failovers
from conclave.language.diagnostics.source_positions import class_position
from conclave.language.model import Model
from conclave.language.params import UNLIMITED
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.checker import EngineCall
from conclave.semantics.results.advisor import Advice
from conclave.semantics.results.engine_names import AUTO, EXPLORER, SIMULATE
from conclave.semantics.results.verdict import Run, Stop
from conclave.semantics.traces.narrator import Narrator
from conclave.systems.actors.actor import Actor
from conclave.systems.actors.binding import rebind
from conclave.systems.actors.checking import reject_unsupported
from conclave.systems.actors.subject import (
    ActorAdvisor,
    ActorChecker,
    ActorCode,
    ActorRebinder,
    ActorReplayer,
    ActorTraits,
    ActorWording,
    SubjectKind,
)
from conclave.systems.executables.live.binding import REFUSED_FAULTS, NodeBinder
from conclave.systems.executables.live.deviations import Deviations
from conclave.systems.executables.live.model import LiveNodes, as_live_system
from conclave.systems.executables.live.queues import NodeQueues
from conclave.systems.executables.model import WITH_PROPERTY, NodeSystem
from conclave.systems.executables.protocol import Reply
from conclave.systems.executables.runs.recovery import RECOVERY, why_unrecovered
from conclave.systems.executables.runs.simulation import NodeDriving
from conclave.systems.executables.search.behavior import SearchBehavior, obstacle_in
from conclave.systems.executables.search.checking import search
from conclave.systems.executables.search.model import bound_for_search
from conclave.systems.executables.search.subject import (
    NO_DEBUGGER,
    NO_PAGE,
    SEARCH_IMPLEMENTATIONS,
    SEARCH_TICK,
    SearchReplayer,
)
from conclave.systems.executables.timeline import story_of
from conclave.systems.programs.checking import RunThenProve, search_alone, simulate
from conclave.systems.programs.config import limits_leaderless_time
from conclave.systems.programs.leaderless import LEADER_WITHIN
from conclave.systems.programs.timeline.why import TimeWording

if TYPE_CHECKING:
    from conclave.explaining.failover.experiment import Experiment
    from conclave.language.properties import Property
    from conclave.semantics.requests.request import Request
    from conclave.semantics.results.statements import Statement
    from conclave.semantics.traces.timeline import Timeline
    from conclave.semantics.traces.trace import Trace, TraceStep


class LiveTraits(ActorTraits):
    fits = LiveNodes
    bounding_parameters = ()
    has_timeline = True
    has_live_runs = True
    is_explorable = False
    suite_runs = 1000
    machine_version = 1  # raise it in each release that changes what a saved run of executable nodes means


class LiveChecker(ActorChecker):
    fits = LiveNodes

    model: LiveNodes

    def check(self, request: Request, engine: str, call: EngineCall) -> Run:
        reject_unsupported(request, EXPLORER if engine == AUTO else engine)
        obstacle = LiveAdvisor(self.model).left_out_by_default().get(LEADER_WITHIN)
        if obstacle and LEADER_WITHIN in request.selection.names:
            raise UsageError(f"leader_within cannot be checked: {obstacle}")

        deviations = self.model._constants.behavior.dialogues.processes.deviations = Deviations()
        with closing(self.model._constants.behavior):
            reply = self.first_reply()
            obstacle = "" if reply is None else obstacle_in(reply, self.model._tables.behavior.may_crash)
            if obstacle and engine not in (AUTO, SIMULATE):
                stop = Stop(Cause.UNSUPPORTED, obstacle)
                return _without_temporal(request, all_unknown(request, engine, stop), stop, obstacle)
            if engine == SIMULATE or (engine == AUTO and (reply is None or obstacle)):
                deviations.are_tolerated = True
                stop, omission = self._why_no_temporal(obstacle)
                result = replace(simulate(request, as_live_system(self.model), stop), search_obstacle=obstacle)
                result = replace(result, notes=(*result.notes, *deviations.notes()))
                if obstacle and engine == AUTO and reply is not None and reply.state is not None:
                    result = replace(result, notes=(*result.notes, f"not searched: {obstacle}"))
                return _without_temporal(request, result, stop, omission, kept=RECOVERY)

            searching = partial(search, engine=engine, call=call)
            if engine != AUTO or self.model._tables.behavior.config.is_widened:  # the first check has taken the runs
                return search_alone(request, searching)
            return RunThenProve(request, as_live_system(self.model)).check(searching)

    def _why_no_temporal(self, obstacle: str) -> tuple[Stop, str]:
        """Return why random runs leave a temporal property unknown, and why they leave it out."""
        reasons = ["random runs cannot check this property", obstacle]
        if self.model._constants.leader_within is None:
            reasons.append("leader_within in the class limits the time without a leader")
            omission = "random runs need leader_within in the class"
        else:
            omission = "random runs check leader_within instead"
            reasons.append(omission)
        return Stop(Cause.UNSUPPORTED, "; ".join(filter(None, reasons))), omission

    def has_only_runs(self) -> bool:
        return bool(self.search_obstacle())

    def search_obstacle(self) -> str:
        behavior = self.model._constants.behavior
        with closing(behavior):
            reply = self.first_reply()
        return "" if reply is None else obstacle_in(reply, behavior.may_crash)

    def first_reply(self) -> Reply | None:
        """Return the reply of node 0 to ``start``; None if it fails, which a live run then shows."""
        dialogues = self.model._constants.behavior.dialogues
        with suppress(ModelFault):
            return dialogues.after(0, None, [dialogues.processes.config.start_event(0, None, 0, 0)])[0].reply
        return None

    def explain_growth(self, result: Run, deadline: Deadline) -> Run:
        return result  # there has been no search

    def for_page(self, properties: Sequence[str], call: EngineCall) -> Model:
        raise UsageError(NO_PAGE)


class LiveRebinder(ActorRebinder):
    fits = LiveNodes
    has_single_runs = False  # in each state, time can pass by any number of milliseconds

    model: LiveNodes

    def require_comparable(self) -> None:
        if obstacle := LiveChecker(self.model).search_obstacle():
            remedy = "check each version with conclave run, or record a suite"
            raise UsageError(f"the runs of these executable nodes cannot be compared: {obstacle}; {remedy}")
        self.for_search()

    def for_search(self) -> Model:
        """One model covers all runs only if no timer has a length."""
        behavior = SearchBehavior.untimed(self.model._tables.behavior)
        model = bound_for_search(self.model, behavior)
        if behavior.lessons.has_lengths:
            raise UsageError("the runs of executable nodes can be compared only if all their timers are [0, null]")
        return model

    def for_single_runs(self, fit_sizes: Callable[[Model], Model]) -> Model:
        raise UsageError("executable nodes cannot be explored step by step; conclave run --report shows their runs")


class LiveReplayer(ActorReplayer):
    fits = LiveNodes
    max_reordered_steps = 0  # its steps are in the order of their times

    model: LiveNodes

    def replay_setup(self) -> dict[str, Any]:
        return {"is_live": True}

    def replaying[T](self, setup: Mapping[str, Any], attempt: Callable[[Model, int], T]) -> T:
        if SEARCH_TICK in setup:
            return SearchReplayer(self.model).replaying(setup, attempt)
        behavior = self.model._constants.behavior
        with closing(behavior.in_world(behavior.world, has_new_libraries=True)) as fresh:
            return attempt(rebind(self.model, fresh), 1)

    def confirm(self, trace: Trace) -> None:
        """The steps of a live run were executed, and not looked up."""

    def why_end_violates(self, name: str, trace: Trace) -> str | None:
        return why_unrecovered(trace) if name == RECOVERY else None

    def debugger(self) -> Callable[[Trace], None]:
        raise UsageError(NO_DEBUGGER)


class LiveCode(ActorCode):
    fits = LiveNodes
    can_explain_assertions = False

    def prepared_step(self, step: TraceStep) -> AbstractContextManager[Callable[[], object]]:
        return nullcontext(bool)  # the node's code is no Python


class NodeFailovers(Failovers):
    fits = LiveNodes

    def require_durations(self) -> None:
        """Its timers have them."""
        if self.model.parameters["recovery_within"]:
            problem = "these runs measure how long recovery takes, and do not check recovery_within"
            raise UsageError(f"{problem}: give recovery_within=0, and leader_within for a deadline")

    def deadline(self) -> Fraction | None:
        model: Any = self.model
        limit = model._constants.leader_within
        return None if limit is None else Fraction(limit)

    def can_check(self, prop: Property) -> bool:
        return False

    def has_latency(self) -> bool:
        return True

    def assumptions(self) -> list[str]:
        return ["times are whole milliseconds, and the nodes take none for their own work"]

    def sampler(self, request: Request, experiment: Experiment, is_replayable: bool = False) -> Sampler:
        from conclave.systems.executables.runs.failovers import NodeSampler

        return NodeSampler(request, experiment, is_replayable)


class NodeNarrator(Narrator):
    def timeline(self, trace: Trace, everything: bool = False) -> Timeline:
        return story_of(trace, everything).timeline()

    def logs(self, trace: Trace, everything: bool = False) -> list[str]:
        return story_of(trace, everything).logs()

    def step_wording(self, trace: Trace) -> TimeWording:
        return TimeWording(story_of(trace).times)


class NodeAdvisor(ActorAdvisor):
    refused_faults = ActorAdvisor.refused_faults | REFUSED_FAULTS.keys()

    def explain_invariant(self, trace: Trace, prop: Property) -> list[Statement]:
        return story_of(trace).explain(prop)

    def _idle_start_remedy(self) -> str:
        return 'the reply to "start" has to send a message, set a timer or ask for "advance"'

    def leaderless_advice(self) -> Advice | None:
        if super().leaderless_advice() is None:
            return None
        remedy = 'a leader replies with its own number as "leader"; if this is no election, write claims = ()'
        return Advice(remedy, class_position(type(self.model)))

    def idle_faults(self) -> dict[str, str]:
        return {}


class LiveAdvisor(NodeAdvisor):
    fits = LiveNodes

    model: LiveNodes

    def left_out_by_default(self) -> dict[str, str]:
        reasons = super().left_out_by_default()
        if self.model._constants.leader_within is not None and UNLIMITED in (self.model.losses, self.model.duplicates):
            reasons[LEADER_WITHIN] = "it needs numbers for losses= and duplicates="
        return reasons


def _without_temporal(request: Request, result: Run, stop: Stop, omission: str, kept: str = "") -> Run:
    """Without a search, a temporal property gets a verdict only if it is named, or if a run is a hint for it."""
    names = request.selection.temporal_names
    left_out = dict(result.left_out)
    verdicts = []
    for verdict in result.verdicts:
        if verdict.property not in names or verdict.property == kept or verdict.trace is not None:
            verdicts.append(verdict)
        elif request.properties:
            verdicts.append(verdict.as_unknown(stop))
        else:
            left_out[verdict.property] = omission
    return replace(result, verdicts=tuple(verdicts), left_out=left_out)


def _system_for(node_class: type[Actor]) -> type[NodeSystem]:
    return WITH_PROPERTY if limits_leaderless_time(node_class) else NodeSystem


_LIVE_IMPLEMENTATIONS = (
    LiveTraits,
    LiveChecker,
    LiveRebinder,
    LiveReplayer,
    LiveCode,
    LiveAdvisor,
    NodeFailovers,
)
_OTHER_IMPLEMENTATIONS = (*SEARCH_IMPLEMENTATIONS, ActorTraits, ActorRebinder, ActorCode, ActorWording, NodeAdvisor)

EXECUTABLES = SubjectKind(
    _system_for,
    lambda config: NodeBinder(),
    implementations=(*_LIVE_IMPLEMENTATIONS, NodeQueues, NodeDriving, NodeNarrator, *_OTHER_IMPLEMENTATIONS),
)
