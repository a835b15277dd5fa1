"""Suggestions that change the decorator of a rule or a timeout. Each reads one counterexample for a symptom."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from conclave.engines.liveness.resolve import resolve_atoms
from conclave.explaining.advice.suggestion import Suggestion
from conclave.explaining.advice.views import loop_without_draws
from conclave.explaining.shrinking.changes import Change
from conclave.explaining.timing.lost_contests import is_heartbeat
from conclave.explaining.timing.timer_causes import TimedRun
from conclave.explaining.why.counterfactual import Counterfactual
from conclave.language.classes.bound_rules import Expiry
from conclave.language.classes.bytecode import is_user_class
from conclave.language.classes.marks import mark_value
from conclave.language.faults.upgrades import Upgrades
from conclave.language.formulas.formula import Formula
from conclave.language.model import Model, Rule
from conclave.language.properties import Property
from conclave.language.rules import Fairness, Pace, RuleKind
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and
from conclave.verdicts.timing.urgency import has_clock
from conclave.verdicts.timing.without_durations import declared_timeouts


def is_editable(model: Model) -> bool:
    """Return whether a trial can edit a model's class. An upgrade takes its rules from the classes of its versions."""
    return Traits.of(model).has_editable_rules and is_user_class(type(model)) and not isinstance(model, Upgrades)


def redecorated(model: Model, changes: Mapping[str, Mapping[str, Any]]) -> Change:
    marks = ((name, replace(mark_value(type(model), name), **fields)) for name, fields in changes.items())
    return Change(marks=tuple(marks))


def counterfactual_of(verdict: Verdict, trace: Trace) -> Counterfactual | None:
    selection = select_properties(trace.model, [verdict.property])
    targets: dict[str, Property | Formula] = {prop.name: prop for prop in selection.states}
    targets |= {prop.name: resolve_atoms(trace.model, formula) for prop, formula in selection.temporal}
    if verdict.property not in targets:
        return None
    return Counterfactual(trace, targets[verdict.property])


def break_ties(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    model = trace.model
    loop = loop_without_draws(trace)
    if loop and timing_of(model).has_durations:
        if ranges := TimedRun(trace).ranges_against_ties():
            edits = " and ".join(f"@timeout(after={after}, random=True) for {name}" for name, after in ranges.items())
            change = redecorated(model, {name: {"after": after, "is_random": True} for name, after in ranges.items()})
            yield Suggestion(change, edits)
        return

    expiries = [step for step in loop if step.rule.expiry]
    expiries = [step for step in expiries if not is_heartbeat(model, step)] or expiries  # those are the likelier cause
    if any(step.rule.expiry is Expiry.TOGETHER for step in expiries):
        names = sorted({step.rule.method for step in expiries})
        change = redecorated(model, {name: {"is_random": True} for name in names})
        yield Suggestion(change, f"@timeout(random=True) for {join_with_and(names)}")


def declare_timeout(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """Find a rule that keeps sending. Beside other timeouts, a trial would need durations that only the author has."""
    model = trace.model
    senders = (step.rule for step in loop_without_draws(trace) if step.sent and step.rule.kind is RuleKind.RULE)
    names = [*{rule.name for rule in senders if _is_users(rule) and rule.timing is Pace.LATE}]
    if len(names) != 1 or declared_timeouts(model) or has_clock(model):
        return

    change = redecorated(model, {names[0]: {"is_timeout": True, "is_random": True, "fairness": Fairness.STRONG}})
    yield Suggestion(change, f"@timeout(random=True) in place of @rule for {names[0]}")


def _is_users(rule: Rule) -> bool:
    return rule.function is not None and not rule.function.__module__.startswith("conclave.")
