"""``bmc`` for a model with durations: state properties are searched with a delay step (``engines/timed_smt/``).

Single ticks remain for temporal and step properties. If ticks are few, they also take what the delays leave open,
since their list of states can prove a property. So the delays pause after a budget of work, and resume afterwards.
"""

from collections.abc import Callable
from functools import cached_property

from conclave.base.deadline import Cause, GaveUp, OutOfTime, interruptible
from conclave.base.numerals import plural
from conclave.base.text import Text
from conclave.checking.adapters.explorer.zones.check import require_exact_stalls
from conclave.checking.adapters.symbolic.query import state_properties
from conclave.checking.engine import timed_run
from conclave.engines.audit.random_runs import RandomRunAudit
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.smt.effort import BOUNDED
from conclave.engines.smt.limits import Limits, z3_megabytes
from conclave.engines.smt.solvers import session
from conclave.engines.timed_smt.bmc import ANY_WORK, Failure, TimedSearch
from conclave.engines.timed_smt.encoding import TimedEncoding, forbidden_outage
from conclave.engines.timed_smt.runs import PathFollower
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.counters import with_dead_counters_of
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import SHORT_LATENCY, control_copy, longest_waits
from conclave.questions.time_method import time_method
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.request import Request
from conclave.semantics.results.refutation import confirm_violation
from conclave.semantics.results.scope_text import Extent, Method
from conclave.semantics.results.verdict import NO_VIOLATION, Outcome, Run, Stop, Verdict, VerdictBuilder
from conclave.semantics.traces.trace import with_waits
from conclave.semantics.transitions.system import inapplicable_properties

_FIRST_WORK = 18_000_000
"""In Z3's resource units, about six seconds. That finds the usual bugs of timing with three nodes."""
_FEW_TICKS = 2000
"""With a longer duration, a list of states is too long."""


def check_with_delays(
    request: Request, depth: int, check_with_ticks: Callable[[Request], Run], tries_proofs: bool = False
) -> Run:
    """Search all runs of up to ``depth`` steps, with delays or with ``check_with_ticks``."""
    model = request.model
    method = time_method(request, BOUNDED)
    properties = [prop for prop in state_properties(request) if not prop.is_about_steps]
    others = request.selection.names - {prop.name for prop in properties}
    if method.has_fallback and others and properties in ([], [NO_MODEL_ERROR]):
        return check_with_ticks(request)

    check = _DelayCheck(request, properties, depth)
    if not method.has_fallback:
        check.search(ANY_WORK)
        return check.result()

    # A suite may expect what ticks find.
    is_recorded = not request.question.is_single and not request.question.is_follow_up
    if is_recorded or not method.are_ticks_fine:
        check.add(check_with_ticks(request))
        check.search(_FIRST_WORK)
        return check.result()

    ticks_may_prove = tries_proofs or _has_few_ticks(model)
    if others or ticks_may_prove:
        check.search(_FIRST_WORK, share=0.5)
    else:
        check.search(ANY_WORK)
    names = {*others, *check.undecided} if check.is_refused or ticks_may_prove else {*others}
    if names and not check.has_ended:
        names |= check.undecided & {NO_MODEL_ERROR.name}  # a search for a lasso ignores full links
        check.add(check_with_ticks(request.for_properties(sorted(names))))
        check.search(ANY_WORK)
    return check.result()


def _has_few_ticks(model: Model) -> bool:
    return max(longest_waits(model), default=0) <= _FEW_TICKS and timing_of(model).latency <= SHORT_LATENCY


class _DelayCheck:
    """A search with delays, and the verdicts so far. ``is_refused`` says that the automaton cannot answer."""

    def __init__(self, request: Request, properties: list[Property], depth: int) -> None:
        self._request = request
        self._properties = {prop.name: prop for prop in properties}
        self._depth = depth
        self._model = request.model
        self._builder = VerdictBuilder(BOUNDED, request.model)
        self._left_out = dict(request.selection.left_out)
        self._verdicts: dict[str, Verdict] = {}
        self._search: TimedSearch | None = None
        self._stop: Stop | None = None
        self.is_refused = False

    @property
    def undecided(self) -> set[str]:
        decided = {name for name, verdict in self._verdicts.items() if verdict.outcome is not Outcome.UNKNOWN}
        return self._properties.keys() - decided - self._left_out.keys()

    @property
    def has_ended(self) -> bool:
        """Whether a further search is useless. After an overflow, the caller asks again with larger sizes."""
        has_overflow = any(verdict.overflow is not None for verdict in self._verdicts.values())
        return has_overflow or self._is_interrupted or self._request.deadline.is_over

    @property
    def _is_interrupted(self) -> bool:
        return any(one is not None and one.cause is Cause.INTERRUPT for one in [self._stop, *self._verdicts.values()])

    def add(self, of_ticks: Run) -> None:
        """Take over the verdicts of a search of ticks."""
        self._model = of_ticks.model
        self._left_out |= of_ticks.left_out
        self._verdicts = {verdict.property: verdict for verdict in of_ticks.verdicts} | self._verdicts

    def search(self, work: int, share: float = 1) -> None:
        """Search until the depth is covered, with so much work for each violation, and this share of the time."""
        deadline = self._request.deadline
        if self.has_ended or self.is_refused or not self.undecided:
            return
        self._stop = None
        try:
            with session(), interruptible(deadline):
                seconds = None if deadline.remaining is None else share * deadline.remaining
                self._decide(work, Limits(seconds, memory=z3_megabytes(self._request.memory)))
        except Undecided as obstacle:
            self.is_refused = True
            self._stop = Stop(Cause.UNSUPPORTED if self._search is None else Cause.INCONCLUSIVE, obstacle.with_remedy())
        except (GaveUp, KeyboardInterrupt) as problem:
            self._stop = Stop(deadline.cause_of(problem), str(problem) or "interrupted")

    def result(self) -> Run:
        request = self._request
        verdicts = dict(self._verdicts)
        stop = self._stop
        if request.deadline.is_over or (stop is not None and stop.cause is Cause.TIME):
            stop = Stop(Cause.TIME, str(OutOfTime.after(request.deadline)))
        for name in self.undecided:
            verdicts[name] = self._unknown(self._properties[name], stop)
        if stop is not None and self.has_ended:
            verdicts = {one.property: one for one in all_unknown(request, BOUNDED, stop).verdicts} | verdicts

        names = [prop.name for prop in state_properties(request)]
        names += (prop.name for prop, _ in request.selection.temporal)
        listed = [verdicts[name] for name in names if name in verdicts and name not in self._left_out]
        return timed_run(request, self._model, listed, (), interrupted=self._is_interrupted, left_out=self._left_out)

    def _unknown(self, prop: Property, stop: Stop | None) -> Verdict:
        """Return the verdict that says how deep an undecided property is searched."""
        depth = -1 if self._search is None else self._search.depth
        searched = Text(NO_VIOLATION, f" within {plural(depth, 'step')}")
        has_run_out = stop is not None and stop.cause is not Cause.INCONCLUSIVE and depth >= 0
        if depth == self._depth:
            stop = Stop(Cause.INCONCLUSIVE, searched)
        elif prop.name in self._verdicts and not (has_run_out and self._request.question.is_single):
            return self._verdicts[prop.name]
        elif stop is None:
            stop = Stop(Cause.INTERRUPT, "interrupted")
        elif depth >= 0 and not self.is_refused:
            stop = Stop(stop.cause, Text(stop.reason, ", ", searched))
        return self._builder.unknown(prop, stop).revise_search(depth=depth if depth >= 0 else None)

    @cached_property
    def _automaton(self) -> Automaton:
        request = self._request.about(control_copy(self._request.model))
        automaton = Automaton(compile_for_search(request, [*self._properties.values()]))
        require_exact_stalls(automaton)
        return automaton

    @cached_property
    def _follower(self) -> PathFollower:
        return PathFollower(self._automaton, self._model)

    def _begin(self) -> TimedSearch:
        system = self._automaton.system
        self._model = with_dead_counters_of(system.model, self._request.model)
        self._left_out |= inapplicable_properties([*self._properties.values()], system)
        extent = Extent(Method.SYMBOLIC, details=("by Z3",), limits=system.horizon)
        self._builder = VerdictBuilder(BOUNDED, self._model, extent, finds_shortest=False)

        encoding = TimedEncoding(self._automaton)
        violations = {prop.name: encoding.violation(prop, k) for k, prop in enumerate(self._properties.values())}
        return TimedSearch(encoding, violations)

    def _decide(self, work: int, limits: Limits) -> None:
        search = self._search = self._search or self._begin()
        while failure := search.find(self.undecided, self._depth, limits, work):
            if failure.name is None:
                self._accept_model_error(failure)
            else:
                self._accept_violation(self._properties[failure.name], failure)
        if search.is_complete and self.undecided:
            self._accept_proofs()

    def _accept_violation(self, prop: Property, failure: Failure) -> None:
        run = self._follower.run_to(failure, forbidden_outage(self._automaton, prop))
        if prop.scope is not Scope.ALWAYS:
            run.wait_out()
        self._accept(confirm_violation(self._builder, prop, run.trace()))

    def _accept_model_error(self, failure: Failure) -> None:
        trace = with_waits(self._follower.run_to(failure).failing_trace())
        assert trace.fault is not None
        for name in sorted(self.undecided):
            self._accept(self._builder.model_error(self._properties[name], trace.fault, trace))

    def _accept_proofs(self) -> None:
        properties = [*self._properties.values()]
        RandomRunAudit(self._model, properties).confirm(self.undecided)
        reason = "all runs end, and all have been searched"
        for prop, predicate in zip(properties, self._automaton.system.predicates, strict=True):
            if prop.name in self.undecided:
                is_trivial = predicate.is_always_true and not forbidden_outage(self._automaton, prop)
                vacuous = prop.lacking.missing if is_trivial and prop.lacking is not None else None
                self._accept(self._builder.build(prop, Outcome.HOLDS, reason, vacuous=vacuous))

    def _accept(self, verdict: Verdict) -> None:
        self._verdicts[verdict.property] = verdict
        if self._request.listener.on_verdict is not None:
            self._request.listener.on_verdict(verdict)
