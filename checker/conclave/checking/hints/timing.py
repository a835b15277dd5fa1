"""Notes on timing that a model has written by hand, or left out: they lead to ``@timeout``."""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from conclave.checking.timing.link_guards import account_for_bounded_links
from conclave.checking.timing.races import remedy_for_lockstep
from conclave.checking.timing.unordered import is_heartbeat, is_random, is_users
from conclave.checking.timing.urgency import assumed_urgency, has_clock
from conclave.checking.timing.without_durations import assumed_expiries, assumed_waiting, declared_timeouts
from conclave.language.classes.bound_rules import Expiry
from conclave.language.model import Model
from conclave.language.rules import RuleKind, Timing
from conclave.language.timeouts.clock import clock_of
from conclave.language.timeouts.expansion import is_timed
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import join_with_and, join_with_or


def with_timing_notes(request: Request, result: Run) -> Run:
    """Add the timing that each *holds* assumes, and how to end a loop that the model's timing allows."""
    model = result.model
    if not Traits.of(model).has_editable_rules:
        return result

    if any(verdict.is_proof for verdict in result.verdicts):
        result = _with_assumptions(request, account_for_bounded_links(request, result))
    remedies = (remedy_for_loop(verdict.trace) for verdict in result.with_traces if verdict.trace is not None)
    remedy = next(filter(None, remedies), "")
    if remedy and remedy not in result.notes:
        return replace(result, notes=(*result.notes, remedy))
    return result


def _with_assumptions(request: Request, result: Run) -> Run:
    model = result.model
    temporal = {prop.name for prop, _ in request.selection.temporal}
    of_all = [*assumed_urgency(model)]

    def assumptions_of(verdict: Verdict) -> Iterator[Assumption]:
        yield from of_all
        if verdict.property in temporal:
            yield from assumed_expiries(model)
        if any(one.kind is AssumptionKind.EARLY_TIMEOUTS for one in verdict.assumptions):
            yield from assumed_waiting(model)

    return result.with_assumptions(assumptions_of)


def remedy_for_loop(trace: Trace) -> str:
    """Name the timeouts that tie in the loop of a run, or the rules in it that look like timeouts."""
    loop = () if trace.loop_start is None else trace.steps[trace.loop_start :]
    if any(parameter.is_random for step in loop for parameter in step.rule.parameters):
        return ""  # chance ends such a loop, not timing

    clock = clock_of(trace.model)
    if remedy := _remedy_for_ties(trace.model, loop) if clock is None else remedy_for_lockstep(trace):
        return remedy

    timeouts = {rule.name for rule in declared_timeouts(trace.model)}
    if not is_timed(trace.model) and any(step.rule.name in timeouts for step in loop):
        return "with early_timeouts=any, timeouts expire early forever; early_timeouts=unlimited assumes that they stop"

    spontaneous = [step for step in loop if step.rule.kind is RuleKind.RULE and step.rule.method not in timeouts]
    sending = [step.rule for step in spontaneous if step.sent and step.changes and step.rule.timing is Timing.LATE]
    names = list(dict.fromkeys(rule.name for rule in sending if is_users(rule)))
    if not names or (has_clock(trace.model) and clock is None):
        return ""
    return (
        f"in the loop, {join_with_and(names)} can repeat at any moment. If that stands for a timeout, write "
        "@timeout in place of @rule, with its duration as after=, and random=True if that is random "
        "(see conclave help timeouts)"
    )


def _remedy_for_ties(model: Model, loop: Sequence[TraceStep]) -> str:
    # The first step of a loop follows the last.
    ties = [(loop[k - 1], step) for k, step in enumerate(loop) if step.rule.expiry is Expiry.TOGETHER]
    if any(step.rule.expiry and not is_heartbeat(model, step) for step in loop):  # that is the likelier cause
        ties = [(first, step) for first, step in ties if not is_heartbeat(model, step)]
    if not ties:
        return ""

    tied = join_with_or(dict.fromkeys(step.rule.method for _, step in ties))
    if all(first.rule.expiry and is_random(model, first.rule) for first, _ in ties):
        random = join_with_or(dict.fromkeys(first.rule.method for first, _ in ties))
        return (
            f"in the loop, {tied} expires together with the random {random} again and again. Chance would end that, "
            f"but ties stop only between random timeouts; to assume that those of {tied} stop, give it random=True, too"
        )
    return (
        f"in the loop, nodes time out together again and again, as in a split vote. If {tied} has a "
        "random duration, write @timeout(..., random=True)"
    )
