"""Advice on a model: what the language allows, but hardly any author means."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence

from conclave.checking.empty_invariants import empty_invariants
from conclave.frontend.source import source_of
from conclave.language.crashes import Crashes
from conclave.language.election import Election
from conclave.language.marks import mark_of
from conclave.language.model import Model, Rule
from conclave.language.rules import RuleKind
from conclave.language.types import MapType
from conclave.runs.environment import belongs_to_environment
from conclave.runs.interpreter import Interpreter
from conclave.runs.verdict import RuleFigures
from conclave.search.exploration import Exploration

_ON_FOLLOWERS = {"agreement", "no stuck state", "recovery", "no dead end"}
"""What is violated, or says nothing, where no node follows the leader."""

_SAMPLE = 12
"""So many of the first and of the last states are looked at: a rule without a guard is enabled in all of them."""

_SPREAD = 200
"""About so many states, from the first to the last, are looked at for steps that a dead node takes."""


def advice(exploration: Exploration, figures: Sequence[RuleFigures]) -> Iterator[str]:
    """What the author should look at, one sentence each."""
    own = {rule.name: rule for rule in exploration.model.rules if not belongs_to_environment(rule)}
    states = exploration.search.states
    everywhere = [one.name for one in figures if one.name in own and 2 * one.enabled > states]
    chosen = [own[name] for name in everywhere if not any(one.drawn for one in own[name].parameters)]
    idle = _idle(chosen, exploration) if exploration.is_complete else []
    if idle:
        yield (
            f"{' and '.join(idle)} can be taken forever without changing anything: write when(...) for what a step "
            "waits for, not if (see conclave help guards)"
        )
    yield from (f"{rule.name} reads {place}" for rule in own.values() for place in _unseen(rule, exploration.model))
    never = [own[one.name] for one in figures if one.name in own and one.enabled == 0 and exploration.is_complete]
    yield from (f"{rule.name} is never enabled: {why}" for rule in never for why in _late_guard(rule))
    yield from _replaced(exploration.model)
    yield from empty_invariants(exploration)
    yield from _unannounced(exploration)
    yield from _done_by_the_dead(
        [rule for rule in own.values() if _is_nobodys(rule, type(exploration.model))], exploration
    )


def _idle(rules: Sequence[Rule], exploration: Exploration) -> list[str]:
    """Those rules of the algorithm of which some step leads from a state to the same state."""
    own = [rule for rule in rules if rule.function and not rule.function.__module__.startswith("conclave.")]
    fair = {rule.name for rule in own if rule.kind is RuleKind.RULE and not rule.may_never_come}
    if not fair:
        return []
    if not exploration.has_numbers:
        return []
    search = exploration.search
    interpreter, last = Interpreter(exploration.model), search.representatives or search.states
    found: dict[str, None] = {}
    for number in sorted({*range(min(_SAMPLE, last)), *range(max(last - _SAMPLE, 0), last)}):
        state = exploration.state(number)
        for outcome in interpreter.outcomes(state):
            if outcome.step.rule in fair and outcome.state == state and not outcome.sent:  # a message may get lost
                found[outcome.step.rule] = None
    return list(found)


def _unseen(rule: Rule, model: Model) -> Iterator[str]:
    """Where a step of a node reads whether another one is up."""
    if not isinstance(model, Crashes) or not rule.acts or rule.function is None:
        return
    if rule.function.__module__.startswith("conclave."):  # shipped models do so to have fewer states
        return
    source = source_of(rule.function)
    own = source.parameters[1:2]
    for node in source.nodes:
        if not isinstance(node, ast.Subscript) or ast.unparse(node.value) != f"{source.parameters[0]}.alive":
            continue
        other = ast.unparse(node.slice)
        if (other,) != own:
            ask = f"{source.parameters[0]}.suspects({', '.join([*own, other])})"
            yield f"{ast.unparse(node)}, which no other node can know: ask {ask}"
            return


def _late_guard(rule: Rule) -> Iterator[str]:
    """Where a guard reads a variable that the lines above it have changed."""
    if rule.function is None or rule.function.__module__.startswith("conclave."):
        return
    source = source_of(rule.function)
    changed: set[str] = set()
    for statement in source.body:
        match statement:
            case ast.Expr(value=ast.Call(func=ast.Name("when"))):
                if read := sorted(changed & _variables(statement, source.parameters[0])):
                    line = source.position(statement).line
                    yield f"when(...) in line {line} reads self.{read[0]} after the step has changed it; write it first"
                    return
            case ast.Assign(targets=targets):
                changed.update(name for one in targets for name in _variables(one, source.parameters[0]))
            case ast.AugAssign(target=target):
                changed |= _variables(target, source.parameters[0])


def _variables(of: ast.AST, me: str) -> set[str]:
    """The variables that a piece of a rule speaks of."""
    return {
        one.attr
        for one in ast.walk(of)
        if isinstance(one, ast.Attribute) and isinstance(one.value, ast.Name) and one.value.id == me
    }


def _replaced(model: Model) -> Iterator[str]:
    """Faults that do no more what their name says, since the author's own method does not call the one it overrides."""
    for rule in model.rules if isinstance(model, Crashes) else ():
        function = rule.function
        if rule.kind is not RuleKind.FAULT or function is None or function.__module__.startswith("conclave."):
            continue
        is_shared = any(rule.name in vars(base) for base in type(model).__mro__ if _is_shared_by_all(base))
        if is_shared and "super" not in function.__code__.co_names:
            hint = "; what a node loses is said in forget(i)" if rule.name == "crash" else ""
            yield (
                f"{rule.name} does not call super().{rule.name}(...), and so no longer does what it does in all "
                f"other models{hint}"
            )


def _is_shared_by_all(of: type) -> bool:
    """Whether a class is part of the environment that all models share."""
    return of.__module__.startswith("conclave.language.")


def _is_nobodys(rule: Rule, of: type[Model]) -> bool:
    """Whether a rule is no node's step, and does not say that this is meant."""
    if rule.kind is not RuleKind.RULE or rule.actor is not None or rule.function is None:
        return False
    mark = mark_of(of, rule.name)
    return mark is not None and mark[1].by is not None and not rule.function.__module__.startswith("conclave.")


def _done_by_the_dead(rules: Sequence[Rule], exploration: Exploration) -> Iterator[str]:
    """Where such a step changes what belongs to a node that is down, or sends its messages."""
    model, search = exploration.model, exploration.search
    if not rules or not isinstance(model, Crashes) or model.crashes == 0 or not exploration.has_numbers:
        return
    interpreter, last = Interpreter(model), search.representatives or search.states
    own = [
        (k, name, of)
        for k, (name, of) in enumerate(model.variables.items())
        if isinstance(of, MapType) and of.keys == tuple(model.Node) and name not in model.networks
    ]
    told = set()
    for number in range(0, last, max(last // _SPREAD, 1)):
        state = exploration.state(number)
        model.load(state)
        down = [i for i in model.Node if not model.is_alive(i)]
        for step in interpreter.steps(state, rules) if down else ():
            outcome = interpreter.perform(state, step)
            if outcome is None or outcome.state is None or step.rule in told:
                continue
            changed = [f"changes {name}[{i}]" for k, name, _ in own for i in down if outcome.state[k][i] != state[k][i]]
            sent = [f"sends a message from {one.source}" for one in outcome.sent if one.source in down]
            if changed or sent:
                told.add(step.rule)
                yield (
                    f"{step.rule} is no node's step, and {[*changed, *sent][0]} while that node is down: name the node "
                    'that takes the step, as in @rule(i=Range(1), by="i"), or write by=None if this is meant'
                )


def _unannounced(exploration: Exploration) -> Iterator[str]:
    """Where no node ever follows another one, and nothing says that this is meant."""
    model, chosen = exploration.model, exploration.request.chosen
    asked = {one.name for one in chosen.states} | {one.name for one, _ in chosen.temporal}
    if not isinstance(model, Election) or len(model.Node) < 2 or not asked & _ON_FOLLOWERS or not model.announces():
        return
    source = source_of(type(model).leader_of)
    returned = [node.value for node in source.nodes if isinstance(node, ast.Return)]
    words = {ast.unparse(value) for one in returned for value in _values(one)}
    if words == {source.parameters[1], "None"}:
        yield (
            f"no node ever follows another one: leader_of({source.parameters[1]}) is only "
            f"{source.parameters[1]} or None. If leaders do not announce themselves, let announces() return False"
        )


def _values(returned: ast.expr | None) -> Iterator[ast.expr]:
    """What an expression may amount to, as far as its form shows."""
    if isinstance(returned, ast.IfExp):
        yield from (*_values(returned.body), *_values(returned.orelse))
    else:
        yield returned or ast.Constant(None)
