"""Guards and bounds that read the network.

Time waits for an urgent step even if a bound cuts it off. A bound on the messages of a link thus stops time until one
of them arrives, and so limits how late it can be.
"""

import ast
from collections.abc import Iterator
from contextlib import suppress
from types import FunctionType

from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake
from conclave.checking.timing.urgency import prompt_rules
from conclave.language.classes.bytecode import reachable_functions
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.model import Model, Rule
from conclave.language.rules import Pace
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.frontend.source import source_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.scope_text import Method, belongs_to_environment
from conclave.semantics.results.verdict import Run, Stop, Verdict, withheld
from conclave.semantics.traces.trace_text import join_with_or

_IN_TRANSIT = frozenset(("count", "between"))
"""The methods of a network that tell what is in transit."""


def account_for_bounded_links(request: Request, result: Run) -> Run:
    """Name such a bound in each proof that ends at the horizon. With durations, it leaves no proof."""
    model = result.model
    if not any(map(_is_cut_short, result.verdicts)):
        return result
    names = [rule.name for rule in _urgent_rules(model) if guard_reads_network(model, rule, "within")]
    if not names:
        return result

    problem = f"time stops if a bound on a link cuts off {join_with_or(names)}, which limits how late a message can be"
    if timing_of(model).has_durations and not request.is_bounded:
        remedy = "remove that within, since latency and slow_links bound the links, or accept it with --bounded"
        return withheld(result, Stop(Cause.HORIZON, f"{problem}; {remedy}"), _is_cut_short)

    text = f"{problem}; raise the bound until the link holds all that is sent during the longest timer"
    condition = "no message later than the bound on its link allows"
    assumptions = [Assumption(AssumptionKind.SHORT_DELAYS, name, text=text, condition=condition) for name in names]
    return result.with_assumptions(lambda verdict: assumptions if _is_cut_short(verdict) else ())


def _is_cut_short(verdict: Verdict) -> bool:
    is_bounded = any(limit.kind is LimitKind.WITHIN for limit in verdict.limits)
    return verdict.is_proof and is_bounded and verdict.extent.method is not Method.EVERY_N


def _urgent_rules(model: Model) -> list[Rule]:
    clock = timing_of(model)
    if not clock.has_durations:
        return prompt_rules(model)
    timed = {name for name, timeout in clock.timeouts.items() if timeout.has_deadline}
    own = (rule for rule in model.rules if rule.is_fair and not belongs_to_environment(rule))
    return [rule for rule in own if rule.timing is Pace.PROMPT or rule.name in timed or rule.network in clock.links]


def guard_reads_network(model: Model, rule: Rule, guard: str = "when") -> bool:
    assert isinstance(rule.function, FunctionType)
    for function in reachable_functions(type(model), rule.function):
        with suppress(ModelMistake):  # without the source, there is no note
            for names in _names_in_guards(function, guard):
                names |= reachable_names(type(model), names)
                if names & _IN_TRANSIT and names & model.networks.keys():
                    return True
    return False


def _names_in_guards(function: FunctionType, guard: str) -> Iterator[set[str]]:
    """Yield for each call of ``guard`` the attributes that it reads, directly or through local variables."""
    nodes = source_of(function).nodes
    assignments = [node for node in nodes if isinstance(node, ast.Assign)]
    for node in nodes:
        if not isinstance(node, ast.Call) or ast.unparse(node.func).rpartition(".")[2] != guard:
            continue
        parts: list[ast.AST] = [*node.args]
        for part in parts:  # the list grows during the loop
            read = {name.id for name in ast.walk(part) if isinstance(name, ast.Name)}
            sources = (step.value for step in assignments if read & set(map(ast.unparse, step.targets)))
            parts += [value for value in sources if value not in parts]
        yield {child.attr for part in parts for child in ast.walk(part) if isinstance(child, ast.Attribute)}
