"""Notes on timing that a model has written by hand, or left out: they lead to ``@timeout``."""

import ast
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from types import FunctionType

from conclave.base.errors import ModelMistake
from conclave.language.classes.bound_rules import Expiry
from conclave.language.classes.bytecode import reachable_functions
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.faults.clocks import Clocks
from conclave.language.model import Model, Rule
from conclave.language.rules import RuleKind, Timing
from conclave.language.timers import bound_timers
from conclave.semantics.frontend.source import source_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.verdict import Run
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and, join_with_or

_IN_TRANSIT = frozenset(("count", "between"))
"""The methods of a network that tell what is in transit."""


def with_timing_notes(result: Run) -> Run:
    """Add the timing that each *holds* of a user's model assumes, and how to end a loop that its timing allows."""
    model = result.model
    if not Traits.of(model).has_editable_rules:
        return result

    if any(verdict.is_proof for verdict in result.verdicts):
        assumptions = list(_assumed_away(model))
        result = result.with_assumptions(lambda _: assumptions)
    remedies = (remedy_for_loop(verdict.trace) for verdict in result.with_traces if verdict.trace is not None)
    remedy = next(filter(None, remedies), "")
    if remedy and remedy not in result.notes:
        return replace(result, notes=(*result.notes, remedy))
    return result


def is_users(rule: Rule) -> bool:
    return rule.function is not None and not rule.function.__module__.startswith("conclave.")


def _assumed_away(model: Model) -> Iterator[Assumption]:
    own = [rule for rule in model.rules if is_users(rule) and rule.name == rule.method]
    watching = [rule for rule in own if rule.kind is not RuleKind.FAULT and guard_reads_network(model, rule)]
    if watching:
        names = join_with_and([rule.name for rule in watching])
        line = f"the guard of {names} reads the network, as no node can, and the runs that it removes are not checked"
        if any(rule.kind is RuleKind.RULE and rule.expiry is None for rule in watching):
            line += "; for a timeout, write @timeout in place of that guard"
        yield from (Assumption(AssumptionKind.READS_NETWORK, rule.name, text=line) for rule in watching)

    urgent = [rule.name for rule in own if rule.timing is Timing.PROMPT]
    if urgent and bound_timers(model) and not model.parameters.get("pauses"):
        line = f"no time passes while {join_with_or(urgent)} is enabled (prompt=True), so late steps are not checked"
        if isinstance(model, Clocks):
            line += "; pauses=1 makes a node late"
        yield from (Assumption(AssumptionKind.PROMPT, name, text=line) for name in urgent)


def guard_reads_network(model: Model, rule: Rule) -> bool:
    assert isinstance(rule.function, FunctionType)
    for function in reachable_functions(type(model), rule.function):
        with suppress(ModelMistake):  # without the source, there is no note
            for names in _names_in_guards(function):
                names |= reachable_names(type(model), names)
                if names & _IN_TRANSIT and names & model.networks.keys():
                    return True
    return False


def _names_in_guards(function: FunctionType) -> Iterator[set[str]]:
    """Yield for each ``when`` the attributes that it reads, directly or through local variables."""
    nodes = source_of(function).nodes
    assignments = [node for node in nodes if isinstance(node, ast.Assign)]
    for node in nodes:
        if not isinstance(node, ast.Call) or ast.unparse(node.func).rpartition(".")[2] != "when":
            continue
        parts: list[ast.AST] = [*node.args]
        for part in parts:  # the list grows during the loop
            read = {name.id for name in ast.walk(part) if isinstance(name, ast.Name)}
            sources = (step.value for step in assignments if read & set(map(ast.unparse, step.targets)))
            parts += [value for value in sources if value not in parts]
        yield {child.attr for part in parts for child in ast.walk(part) if isinstance(child, ast.Attribute)}


def remedy_for_loop(trace: Trace) -> str:
    """Name the timeouts that tie in the loop of a run, or the rules in it that look like timeouts."""
    loop = () if trace.loop_start is None else trace.steps[trace.loop_start :]
    if any(parameter.is_random for step in loop for parameter in step.rule.parameters):
        return ""  # chance ends such a loop, not timing

    tied = list(dict.fromkeys(step.rule.method for step in loop if step.rule.expiry is Expiry.TOGETHER))
    if tied:
        return (
            f"in the loop, nodes time out together again and again, as in a split vote. If {join_with_or(tied)} has a "
            "random duration, write @timeout(..., random=True)"
        )

    spontaneous = [step for step in loop if step.rule.kind is RuleKind.RULE and step.rule.expiry is None]
    sending = [step.rule for step in spontaneous if step.sent and step.changes and step.rule.timing is Timing.LATE]
    names = list(dict.fromkeys(rule.name for rule in sending if is_users(rule)))
    if not names or bound_timers(trace.model):
        return ""
    return (
        f"in the loop, {join_with_and(names)} can repeat at any moment. If that stands for a timeout, write "
        "@timeout in place of @rule, with random=True if its duration is random (see conclave help timeouts)"
    )
