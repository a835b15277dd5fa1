"""Checks one row of the table of faults in a worker.

The states of actors and programs mean nothing in another process, so a job sends finished rows and no traces.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from importlib import import_module
from typing import Any

from conclave.base.channel import Channel
from conclave.base.commands import command_line
from conclave.base.deadline import POLL_SECONDS, Cause, Deadline, on_each_poll, without_deadlines
from conclave.base.errors import NoEffect
from conclave.base.numerals import plural
from conclave.base.scheduler import FIRST_TURN_SECONDS
from conclave.base.stack import call_on_large_stack
from conclave.base.work import Total, tallying
from conclave.checking.engine import engines
from conclave.checking.run_engine import run_engine
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.hints.faults.faults import Fault, has_timed_links, rules_of, switched_off
from conclave.hints.idle_parameters import idle_parameters
from conclave.language.isolation import describe_counted_leader
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.budget import has_unstated_budget
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import TooManyTicks
from conclave.language.timeouts.waits import without_fine_ticks
from conclave.language.units import time_unit_of
from conclave.loading.find_model import violated_by_mistake
from conclave.questions.time_method import needs_eager_steps
from conclave.questions.unknown import all_unknown
from conclave.regression.faults.rows import FaultRow, Violation, caveat_of, overall
from conclave.regression.suites.single_check import has_single_check, single_check, unless_large
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.questions import asks_about_competition, has_default_stall
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.widening import validate_wider
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.covering import describe_limits, shared_cutoffs, withdraw_uncovered
from conclave.semantics.results.engine_names import AUTO, EXPLORER, SIMULATE
from conclave.semantics.results.outage import Outage
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, withheld
from conclave.semantics.traces.trace_text import format_length
from conclave.verdicts.cutoffs import with_cutoffs

Renderer = Callable[[Run], Any]

_ENDLESS = 10**9
"""A number of live runs that is never reached."""
_FIRST_DEPTH = 50
"""At this depth of a search, and at each double of it, a job looks for a number that keeps growing.

Each look replays a long run, and only explains an unknown. Earlier, it might take a bounded number for a growing one.
"""
_PRICE_OF_OBJECTS = 2.5
"""The search of actors or programs takes about so many times its nominal seconds."""
_WORK_BETWEEN_MESSAGES = 0.05
_UNFINISHED = Stop(Cause.NOT_NEEDED, "the check of this row ended before this was decided")


@dataclass(frozen=True)
class FaultTableQuestion:
    """What all rows share.

    name: the model as the command line names it.
    parameters: those that the user has ``given``, and those that the model supplies in its ``where``.
    properties: those that the user has named.
    renderers: each turns the result of a row into plain data, in the row's process.
    records: whether each search goes to its end, and its row gets the entry ``RECORD`` for a suite.
    wider: as in a ``Request``.
    """

    cls: type[Model]
    name: str
    parameters: Mapping[str, Any]
    given: frozenset[str]
    properties: Sequence[str] = ()
    renderers: Mapping[str, Renderer] = field(default_factory=dict)
    records: bool = False
    wider: int = 1

    def __post_init__(self) -> None:
        validate_wider(self.wider)

    @cached_property
    def values(self) -> dict[str, Any]:
        """The parameters of the first row: each fault is off, unless the user has asked for it."""
        values = dict(self.parameters)
        for name, off in switched_off(self.cls).items():
            if name not in self.given and values.get(name, self.cls.declared_parameters[name].default) != off:
                values[name] = off
        return values

    def as_text(self, values: Mapping[str, Any]) -> dict[str, str]:
        return {name: self.cls.declared_parameters[name].show(value) for name, value in values.items()}

    def command(self, fault: Fault, *options: str, only: str = "") -> str:
        """Return the command that checks a row: all that was asked, or ``only`` one property."""
        for name in [only] if only else self.properties:
            options = (*options, "--property", name)
        if self.wider > 1:
            options = (*options, "--wider", str(self.wider))
        return command_line("run", self.name, self.as_text({**self.values, **fault.values}), *options)

    def row(self, fault: Fault, outcome: Outcome, reason: str = "") -> FaultRow:
        parameters = self.as_text({**self.values, **fault.values})
        return FaultRow(fault.name, self.as_text(fault.values), parameters, outcome, self.command(fault), reason=reason)


@dataclass(frozen=True)
class Report:
    """A message from a job.

    covered: what it has looked at, such as "120 random runs".
    idle: the faults that nothing so far would have noticed, by parameter, each with the reason.
    row: what it has decided, if that is new.
    no_effect: why the fault cannot happen.
    enabled: after a complete search, the rules of faults that are enabled in some state.
    swept: the places and durations at which live runs have injected the fault, once they have tried all.
    outage: the longest time without a leader in these runs.
    growth: the number that keeps growing in its search, and how to bound it.
    is_last: whether its process ends.
    """

    covered: str = ""
    idle: Mapping[str, str] | None = None
    row: FaultRow | None = None
    no_effect: str = ""
    enabled: frozenset[str] | None = None
    swept: str | None = None
    outage: Outage | None = None
    growth: str = ""
    is_last: bool = False


RECORD = "record"
"""The key of a suite's entry in ``FaultRow.rendered``."""

_ENGINE_MODULES = (
    "conclave.semantics.native.compiled",
    "conclave.engines.search.memory.memory_search",
    "conclave.engines.audit.by_coverage",
    "conclave.checking.sizing",
)


def import_engines() -> None:
    """Import once what each job would otherwise import for itself."""
    engines()
    for name in _ENGINE_MODULES:
        import_module(name)


class RowCheck:
    """The work of one engine on one row. Through the channel, it sends each ``Report``, and its work as numbers.

    Each number gives the nominal seconds since the last one.
    """

    def __init__(self, question: FaultTableQuestion, fault: Fault, engine: str, channel: Channel) -> None:
        self._question = question
        self._fault = fault
        self._engine = engine
        self._channel = channel
        self._reported_at = 0.0
        self._total = Total()
        self._price = 1.0 if Traits.of_class(question.cls).has_editable_rules else _PRICE_OF_OBJECTS
        self._work_of_runs = 0.0
        self._sent_work = 0.0
        self._covered = ""
        self._runs = 0
        self._next_depth = _FIRST_DEPTH
        self._found: dict[str, Verdict] = {}
        self._partial_results: list[Run] = []
        self._has_news = False

    def run(self, memory: int, threads: int, has_passed_plain_run: bool = False) -> None:
        def check() -> Report:
            with without_deadlines(), tallying(self._total), on_each_poll(self._send_work):
                return self._check(memory, threads, has_passed_plain_run)

        try:
            report = call_on_large_stack(check)
        except NoEffect as refusal:
            if refusal.parameter not in self._fault.values:
                raise
            report = Report(no_effect=refusal.reason)
        self._send_work(least=0)
        self._channel.send(replace(report, is_last=True))

    def _send_work(self, least: float = _WORK_BETWEEN_MESSAGES) -> None:
        work = self._work_of_runs or self._price * self._total.spent
        if work - self._sent_work > least:
            self._channel.send(work - self._sent_work)
            self._sent_work = work

    def _check(self, memory: int, threads: int, has_passed_plain_run: bool) -> Report:
        question = self._question
        if _needs_no_flag(question, self._fault):
            self._fault = replace(self._fault, name=f"{self._fault.name} with {' and '.join(self._fault.values)}")

        options: dict[str, Any] = {}
        if self._engine == SIMULATE:
            options["runs"] = _ENDLESS
        elif question.records:
            options["exhaustive"] = True

        self._request = Request(
            instantiate(question.cls, {**question.values, **self._fault.values}),
            question.name,
            question.properties,
            memory,
            Deadline(),
            threads,
            options,
            on_progress=self._on_progress,
            on_verdict=self._on_verdict,
            on_partial_result=self._on_partial_result,
            wider=question.wider,
            has_company=True,
            has_passed_plain_run=has_passed_plain_run,
        )
        if self._engine == SIMULATE or not has_single_check(self._request.model):
            return self._last_report(run_engine(self._request, self._engine))
        # Only a suite has a use for the sizes of a search that is probably hopeless.
        if question.records or not needs_eager_steps(self._request.with_policy(may_use_hulls=True)):
            result = unless_large(self._request, partial(run_engine, name=self._engine))
            if result is not None:
                return self._last_report(result)
        self._partial_results = []
        return self._last_report(single_check(self._request), is_single=True)

    def _last_report(self, result: Run, is_single: bool = False) -> Report:
        idle = Advisor.of(result.model).idle_faults()
        row = self._row_of(result)
        is_recordable = all(verdict.is_final for verdict in result.verdicts) if is_single else result.is_complete
        if self._question.records and is_recordable:
            guarded = _with_proofs(row, result.within_first_limits()).limits
            entry = _recorded(result, self._fault, is_single)
            row = replace(row, limits=guarded, rendered={**row.rendered, RECORD: entry})
        has_all_rules = not (is_single and has_default_stall(result.model))  # or else they may be of a shorter stall
        if not result.is_complete or not result.rules or not has_all_rules:
            return Report(self._covered, idle, row, outage=result.outage and replace(result.outage, replay=None))

        # Only a complete search shows that a fault never happens. Its row must then not count as survived.
        enabled = frozenset(rule.name for rule in result.rules if rule.is_fault and rule.enabled)
        if self._fault.is_variant and not enabled:
            return Report(idle=idle, no_effect="these parameters allow no fault")
        rules = rules_of(result.model, self._fault)
        if enabled.isdisjoint(rules):
            row = replace(row, never_enabled=tuple(rules))
        return Report(self._covered, idle, row, enabled=enabled)

    # While the engine works

    def _on_verdict(self, verdict: Verdict) -> None:
        if verdict.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR):
            self._found[verdict.property] = verdict
            self._has_news = True

    def _on_partial_result(self, result: Run) -> None:
        self._partial_results = [result]
        self._has_news = True

    def _on_progress(self, progress: Progress) -> None:
        if self._engine == SIMULATE:
            self._work_of_runs = max(self._work_of_runs, progress.work_of_runs)
        self._send_work()
        if progress.runs:
            self._runs = progress.runs
            self._covered = f"{plural(progress.runs, 'random run')} of {plural(progress.transitions, 'step')} in all"
        elif progress.states and not progress.has_all_states:
            self._covered = plural(progress.states, "timed state" if progress.unit == "zone" else progress.unit)
            if progress.depth >= self._next_depth:
                self._next_depth = 2 * progress.depth
                self._channel.send(Report(growth=progress.describe_growth()))

        # A search that ends in its first turn sends only its final row.
        now = self._request.deadline.elapsed
        has_row = self._has_news and (max(now, self._sent_work) > FIRST_TURN_SECONDS or self._engine == SIMULATE)
        if has_row or now - self._reported_at >= POLL_SECONDS:
            row = self._row_so_far() if has_row else None
            idle = Advisor.of(self._request.model).idle_faults()
            self._channel.send(Report(self._covered, idle, row, swept=progress.swept, outage=progress.outage))
            self._reported_at = now

    def _row_so_far(self) -> FaultRow:
        self._has_news = False
        result = all_unknown(self._request, self._engine, _UNFINISHED, self._partial_results)
        if not result.bounded:  # otherwise, only the widening is left
            result = _provisional(self._request, with_cutoffs(result))
        verdicts = tuple(v if v.is_final else self._found.get(v.property, v) for v in result.verdicts)
        model = next((v.trace.model for v in self._found.values() if v.trace is not None), result.model)
        if self._engine != SIMULATE:  # a search may have bound the model again, with other sizes
            result = replace(result, model=model)
        return self._row_of(replace(result, verdicts=verdicts))

    # The row

    def _row_of(self, result: Run) -> FaultRow:
        question = self._question
        result = replace(result, verdicts=withdraw_uncovered(result.verdicts))
        result = simplify_traces(result, None if question.renderers else (), may_search=False)
        unknown = _with_outcome(result, Outcome.UNKNOWN)

        # ``conclave run`` shows the first of these unless it is asked for another.
        failed = _with_outcome(result, Outcome.VIOLATED) + _with_outcome(result, Outcome.MODEL_ERROR)
        violations = tuple(self._violation(v, is_first=v is failed[0] and not unknown) for v in failed)

        outcomes = [verdict.outcome for verdict in result.verdicts]
        reasons = [verdict.reason for verdict in unknown]
        for name in result.unchecked:
            outcomes.append(Outcome.UNKNOWN)
            reasons.append(f"{name} is not checked: {result.left_out[name]}")

        row = question.row(self._fault, overall(outcomes), reasons[0] if reasons else "")
        return replace(
            _with_proofs(row, result),
            command=violations[0].command if violations else row.command,
            violations=violations,
            undecided=tuple(v.property for v in unknown if v.property != NO_MODEL_ERROR.name),
            outage=result.failover and replace(result.failover, trace=None),
            counted_leader=describe_counted_leader(result.model) if result.failover else "",
            time_unit=time_unit_of(type(result.model)),
            left_out=result.left_out,
            why_idle=_why_idle(self._fault, result),
            warnings=result.warnings,
            rendered={name: render(result) for name, render in question.renderers.items()},
        )

    def _violation(self, verdict: Verdict, is_first: bool) -> Violation:
        options = () if self._engine == AUTO else ("--engine", self._engine)
        if self._engine == SIMULATE:  # with other properties, the runs would differ
            command = self._question.command(self._fault, *options, "--runs", str(self._runs))
        else:
            is_shown = is_first and not violated_by_mistake(self._question.cls)  # run starts with a mistake's property
            command = self._question.command(self._fault, *options, only="" if is_shown else verdict.property)

        if verdict.trace is None:
            return Violation(verdict.property, verdict.outcome, None, "", verdict.reason, command)
        length = format_length(verdict.trace)
        return Violation(verdict.property, verdict.outcome, len(verdict.trace), length, verdict.reason, command)


def _with_outcome(result: Run, outcome: Outcome) -> list[Verdict]:
    return [verdict for verdict in result.verdicts if verdict.outcome is outcome]


def _with_proofs(row: FaultRow, result: Run) -> FaultRow:
    """Add the properties that hold, with all their limits: a row must claim no more than its verdicts."""
    holding = _with_outcome(result, Outcome.HOLDS)
    named = [verdict for verdict in holding if verdict.property != NO_MODEL_ERROR.name]
    proofs = [verdict for verdict in holding if verdict.is_proof]

    covered = [phrase for proof in proofs for phrase in describe_limits(proof, result.verdicts)]
    covered += [f"{proof.property} with probability 1" for proof in proofs if proof.is_almost_sure]
    caveat = caveat_of(named or holding)
    if has_timed_links(result.model) and not result.model.parameters[SLOW_LINKS]:
        caveat = f" with no slow link{caveat}"
        covered.append("no slow link")

    return replace(
        row,
        holding=tuple(verdict.property for verdict in named),
        caveat=caveat,
        proviso=next((proof.proviso for proof in proofs if proof.proviso), ""),
        bounded_by=shared_cutoffs(proofs),
        covered=tuple(dict.fromkeys(covered)),
        assumed=tuple(dict.fromkeys(one.phrase for proof in proofs for one in proof.assumptions)),
        vacuous={verdict.property: verdict.vacuous for verdict in named if verdict.vacuous},
        limits={verdict.property: limits for verdict in holding if (limits := verdict.stated_extent.limits)},
    )


def _why_idle(fault: Fault, result: Run) -> str:
    """Return why a fault can change nothing, if that is true of all its parameters."""
    idle = idle_parameters(result)
    if any(name not in idle for name in fault.values):
        return ""
    return next((idle[name] for name in fault.values), "")


def _provisional(request: Request, result: Run) -> Run:
    """Withhold the proofs of the first search that a later question may refute or limit."""
    model = request.model
    has_ties = any(rule.is_clocked_tie for rule in model.rules)
    is_open = asks_about_competition(request) or has_unstated_budget(model) or has_ties or request.question.wider > 1
    return withheld(result, _UNFINISHED, lambda verdict: verdict.is_proof and (is_open or bool(verdict.horizon)))


def _needs_no_flag(question: FaultTableQuestion, fault: Fault) -> bool:
    """Return whether a model's own fault may happen without the flag of its row, which may then be a protection."""
    if not fault.rule or fault.is_variant or any(value is not True for value in fault.values.values()):
        return False
    try:
        system = compile_model(without_fine_ticks(instantiate(question.cls, question.values)), [], for_search=True)
    except TooManyTicks:
        return False
    return any(system.rules[instance.rule].name == fault.rule for instance in system.instances)


def _recorded(result: Run, fault: Fault, is_single: bool) -> dict[tuple[str, ...], Any]:
    """Return what ``conclave check --record`` would write for a complete search, with a reason for each failure."""
    from conclave.regression.suites.record import recorded_values  # only a suite needs the writer of TOML

    values = recorded_values(replace(result, figures=None), AUTO) if is_single else recorded_values(result, EXPLORER)
    keys = [verdict.property for verdict in result.verdicts if verdict.outcome is not Outcome.HOLDS]
    keys += [path[1] for path in values if path[0] == "because"]
    return values | {("because", key): f"found by conclave faults: {fault.name}" for key in keys}
