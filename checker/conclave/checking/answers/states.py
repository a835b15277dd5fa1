"""Turns a finished exploration into verdicts on state properties, with statistics for the search and each rule.

Start with ``exploration_result``. The search knows only the number of the first state that violates each property.
The interpreter replays the path to that state and evaluates the property again, and only then is it *violated*. A
model error is found again in the same way. Any other property *holds* if the search is complete, perhaps vacuously,
and is otherwise *unknown*, with the extent and the remedy from ``stop_reason``.

For example, the search reports that state 812 violates uniqueness. ``violation_verdict`` follows the parents of that
state back to an initial one, has the model's Python take those steps, and sees that two nodes lead.
"""

from collections.abc import Container, Sequence
from dataclasses import replace

from conclave.base.deadline import Cause, OutOfTime
from conclave.base.extras import extra
from conclave.base.numerals import plural
from conclave.base.text import Text
from conclave.base.work import unmetered
from conclave.engines.search.exploration import Exploration
from conclave.hints.lints import lint_model, reading_notes
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope
from conclave.language.rules import RuleKind
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import join_ticks
from conclave.questions.unknown import SMALLER, WILL_NOT_FIT, remedy_for, stop_with_remedy
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.limits import without_bars
from conclave.semantics.results.notes import NeverEnabledNote
from conclave.semantics.results.reasons import ON_DISK, SEARCH_ON, SEARCH_ON_DISK, detail, with_remedies
from conclave.semantics.results.scope_text import (
    SKIPS_IGNORED,
    Extent,
    Method,
    belongs_to_environment,
    early_timeouts_suffix,
)
from conclave.semantics.results.verdict import (
    NO_VIOLATION,
    STOPPED_AT_ERROR,
    Outcome,
    RuleStatistics,
    Run,
    Statistics,
    Stop,
    Verdict,
    VerdictBuilder,
    never_enabled_rules,
)
from conclave.semantics.traces.trace import Trace
from conclave.semantics.transitions.system import inapplicable_properties

_HORIZON_RULES = slice(-len(HORIZONS), None)
"""Where the tables of a search count the pseudo-rules that mark the horizon. Only a system with a horizon has them."""
_MAX_LATE_STEPS = 2000
"""A longer run is not replayed after the deadline, since that takes seconds."""


def search_statistics(exploration: Exploration) -> Statistics:
    search = exploration.search
    persistent = exploration.persistent

    transitions = search.transitions
    if exploration.system.horizon:
        # The steps that mark the horizon are not steps of the model.
        transitions -= int(search.taken[_HORIZON_RULES].sum())

    return Statistics(
        states=search.states,
        transitions=transitions,
        depth=search.depth,
        terminal=search.terminal_states,
        quiescent=search.quiescent_states,
        memory=search.memory,
        seconds=exploration.seconds,
        total=exploration.request.deadline.elapsed,
        complete=exploration.is_complete,
        bits=exploration.native.bits,
        on_disk=search.on_disk,
        resumed=persistent.resumed if persistent is not None else None,
        representatives=search.representatives,
        initial=len(exploration.native.initial),
    )


def exploration_result(exploration: Exploration) -> Run:
    """Return the verdicts, statistics and notes of a search."""
    rules = _rule_statistics(exploration)
    # An incomplete search may have stopped short of a rule.
    notes = never_enabled_notes(exploration.model, rules) if exploration.is_complete else []
    with extra("the hints on the rules"):
        notes += [*lint_model(exploration, rules), *reading_notes(exploration.model)]

    left_out = inapplicable_properties(exploration.properties, exploration.system)
    model = exploration.model
    name = exploration.request.name
    verdicts = tuple(_state_verdicts(exploration, left_out))
    return Run(
        model,
        name,
        parameters=shown_parameters(model),
        verdicts=verdicts,
        figures=search_statistics(exploration),
        rules=rules,
        notes=tuple(notes),
        interrupted=exploration.interrupted,
        left_out=left_out,
    )


def never_enabled_notes(model: Model, rules: Sequence[RuleStatistics]) -> list[str]:
    """Return notes such as "never enabled: step_down".

    A timeout is named apart: its guard may well have held, while its timer was always restarted or stopped.
    """
    timed = {rule.name for rule in model.rules if timing_of(model).has_timer(rule)}
    idle = never_enabled_rules(model, rules)
    groups = {
        ("rules that were never enabled, and so not checked", "never enabled"): [
            name for name in idle if name not in timed
        ],
        ("timeouts that never expired, and so were not checked", "never expired"): [
            name for name in idle if name in timed
        ],
    }
    suffix = early_timeouts_suffix(model)
    listed = {words: f"{', '.join(names)}{suffix}" for words, names in groups.items() if names}
    return [NeverEnabledNote(f"{text}: {names}", f"{brief}: {names}") for (text, brief), names in listed.items()]


def verdict_builder_for(exploration: Exploration) -> VerdictBuilder:
    """Return the verdict builder whose scope describes this exploration."""
    details = ["from disk"] if exploration.search.on_disk else []
    if exploration.system.ignored:
        details.append(SKIPS_IGNORED)
    persistent = exploration.persistent
    if persistent is not None and persistent.resumed is not None:
        details.append(f"resumed at {plural(persistent.resumed, 'state')}")

    method = Method.EXHAUSTIVE if exploration.is_complete else Method.PARTIAL
    extent = Extent(method, exploration.search.states, details=tuple(details))

    bounds = without_bars(exploration.system.horizon)
    if bounds and (reached := int(exploration.search.enabled[_HORIZON_RULES].sum())):
        extent = replace(extent, limits=bounds, states_at_horizon=reached)
    elif exploration.system.may_miss_horizon:
        extent = replace(extent, limits=bounds)
    return VerdictBuilder(EXPLORER, exploration.model, extent, finds_shortest=not exploration.system.skips_states)


@unmetered()  # the slices of a search, which end by the clock, decide how often a violation is replayed
def violation_verdict(exploration: Exploration, k: int) -> Verdict:
    """Replay the path to the first state that violates the k-th property, and return its verdict."""
    from conclave.questions.spurious import unless_spurious

    builder = verdict_builder_for(exploration)
    prop = exploration.properties[k]
    number = int(exploration.search.first_violation[k])

    def confirm() -> Verdict:
        from conclave.semantics.results.refutation import confirm_violation

        if (k, number) not in exploration.counterexamples:
            exploration.counterexamples[k, number] = _replay_in_time(exploration, number)
        return confirm_violation(builder, prop, exploration.counterexamples[k, number])

    try:
        return unless_spurious(exploration.system, builder, prop, confirm)
    except OutOfTime as problem:
        return builder.unknown(prop, stop_with_remedy(Cause.TIME, problem))


def _replay_in_time(exploration: Exploration, number: int) -> Trace:
    from conclave.semantics.traces.inner_states import replay_in_waits

    initial, steps = exploration.path(number)
    if len(join_ticks(exploration.model, steps)) > _MAX_LATE_STEPS and exploration.is_out_of_time:
        raise OutOfTime(f"out of time before a possible counterexample of {plural(len(steps), 'step')} was replayed")
    return replay_in_waits(exploration.model, initial, steps)


def stop_reason(exploration: Exploration) -> Stop | None:
    """Return why an exploration is incomplete and how to continue, or None if it is complete."""
    from conclave.engines.search.search import SearchStatus

    search = exploration.search
    if search.status is SearchStatus.DONE:
        return None
    if search.status is SearchStatus.MODEL_ERROR:
        return STOPPED_AT_ERROR
    if search.status is SearchStatus.DECIDED:
        return Stop(
            Cause.NOT_NEEDED, with_remedies(Text(NO_VIOLATION, f" within {plural(search.depth, 'step')}"), SEARCH_ON)
        )

    extent = detail(
        f" after {plural(search.states, 'state')}, complete up to depth {max(search.depth - 1, 0)}, "
        f"with {plural(search.frontier, 'state')} in the frontier"
    )

    from conclave.hints.growth_text import with_advice

    persistent = exploration.persistent
    cause = exploration.request.deadline.cause_of(Cause.INTERRUPT)
    again = remedy_for(cause)
    if persistent is not None and persistent.has_checkpoint:
        again = f"the same command goes on from the checkpoint in {persistent.directory}"

    if persistent is not None and persistent.disk_error:
        problem = Text("disk error", extent, f": {persistent.disk_error}")
        return Stop(Cause.DISK, with_advice(problem, exploration, f"free some space, then {again}"))

    if search.is_out_of_numbers:
        return Stop(Cause.MEMORY, with_advice(Text("more states than can be numbered", extent), exploration))
    if search.status is SearchStatus.OUT_OF_MEMORY:
        remedy = Text(remedy_for(Cause.MEMORY), ", ", "add machines" if search.is_remote else ON_DISK)
        return Stop(Cause.MEMORY, with_advice(Text("out of memory", extent), exploration, remedy))

    if exploration.request.deadline.is_cancelled:
        # The default engine has cancelled the search. It keeps only the reason that the states will not fit.
        report = exploration.request.tactics.history.explorer
        if report is None or report.will_fit:
            return Stop(Cause.NOT_NEEDED, Text("the search ended", extent))
        return Stop(Cause.MEMORY, with_advice(WILL_NOT_FIT, exploration, SEARCH_ON_DISK))

    if cause is Cause.TIME:
        return Stop(cause, with_advice(Text("out of time", extent), exploration, again))
    if exploration.request.tactics.max_states is not None and not exploration.interrupted:
        return Stop(Cause.NOT_NEEDED, Text("the search reached its limit", extent))
    return Stop(cause, with_remedies(Text("interrupted", extent), again, SMALLER))


def _rule_statistics(exploration: Exploration) -> tuple[RuleStatistics, ...]:
    counts = exploration.search.counts
    system = exploration.system
    instances = {instance.rule for instance in system.instances}
    stats = []
    for r, rule in enumerate(system.rules):
        is_fault = rule.kind is RuleKind.FAULT
        if rule in HORIZONS or (r not in instances and belongs_to_environment(rule)):
            continue  # a horizon marker, or a fault that this configuration disables
        enabled, taken, fresh = (int(table[r]) for table in (counts.enabled, counts.taken, counts.fresh))
        if system.ignored and not enabled and (rule.network is not None or belongs_to_environment(rule)):
            continue  # an ignored message may enable it
        stats.append(RuleStatistics(rule.name, enabled, taken, fresh, position=rule.position, is_fault=is_fault))
    return tuple(stats)


def _state_verdicts(exploration: Exploration, left_out: Container[str]) -> list[Verdict]:
    builder = verdict_builder_for(exploration)
    stopped = stop_reason(exploration)
    first_violation = exploration.search.first_violation

    verdicts = [_model_error_verdict(exploration, builder, stopped)]
    for k, prop in enumerate(exploration.properties):
        if prop.name in left_out:
            continue
        if first_violation[k] >= 0:
            verdicts.append(violation_verdict(exploration, k))
        elif stopped:
            verdicts.append(builder.unknown(prop, stopped))
        else:
            verdicts.append(builder.build(prop, Outcome.HOLDS, vacuous=vacuity_reason(exploration, k, prop)))
    return verdicts


def vacuity_reason(exploration: Exploration, k: int, prop: Property) -> str | None:
    """Return why a property without violations holds only vacuously, or None."""
    search = exploration.search
    if prop.scope is Scope.QUIESCENT and search.quiescent_states == 0:
        return f"no quiescent state is reachable{_horizon_suffix(exploration)}"
    if prop.scope is Scope.STUCK and prop.needs_end_state and search.terminal_states == 0:
        return f"no terminal state is reachable{_horizon_suffix(exploration)}"
    if prop.lacking is not None and exploration.system.predicates[k].is_always_true:
        return prop.lacking.missing
    return None


def _horizon_suffix(exploration: Exploration) -> str:
    return " before the horizon" if verdict_builder_for(exploration).extent.horizon else ""


def _model_error_verdict(exploration: Exploration, builder: VerdictBuilder, stopped: Stop | None) -> Verdict:
    """Return the verdict on model errors. Its trace ends with the first failing step of the state that failed."""
    from conclave.engines.search.search import SearchStatus

    if exploration.search.status is not SearchStatus.MODEL_ERROR:
        if stopped:
            return builder.unknown(NO_MODEL_ERROR, stopped)
        return builder.build(NO_MODEL_ERROR, Outcome.HOLDS)

    # The search records the state but not the step, so the interpreter has to find the error again.
    try:
        trace = _replay_in_time(exploration, exploration.search.error_state)
    except OutOfTime as problem:
        return builder.unknown(NO_MODEL_ERROR, stop_with_remedy(Cause.TIME, problem))
    from conclave.semantics.traces.replay import ReplayError, trace_step

    for outcome in Interpreter(trace.model).outcomes(trace.states[-1]):
        if outcome.fault is not None:
            rule = next(rule for rule in trace.model.rules if rule.name == outcome.step.rule)
            last = trace_step(trace.model, rule, len(trace) + 1, trace.states[-1], outcome)
            return builder.model_error(NO_MODEL_ERROR, outcome.fault, replace(trace, steps=(*trace, last)))
    raise ReplayError("the explorer reports a model error in a state where the interpreter finds none")
