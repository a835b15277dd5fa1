"""Lints for models: constructs that are legal but almost certainly unintended."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Sequence

from conclave.checking.hints.vacuity import vacuous_invariants
from conclave.frontend.source import source_of
from conclave.language.crashes import Crashes
from conclave.language.election import Election
from conclave.language.marks import mark_of
from conclave.language.model import Model, Rule
from conclave.language.rules import RuleKind
from conclave.language.types import MapType
from conclave.runs.interpreter import Interpreter
from conclave.runs.scope_text import belongs_to_environment
from conclave.runs.verdict import RuleStatistics
from conclave.search.exploration import Exploration

_FOLLOWER_PROPERTIES = {"agreement", "no stuck state", "recovery", "no dead end"}
"""Properties that are violated or vacuous if no node follows the leader."""

_EDGE_SAMPLES = 12
"""Number of first and of last states searched for self-loops. Few suffice: an unguarded rule is always enabled."""

_SPREAD_SAMPLES = 200
"""Approximate number of evenly spaced states searched for steps of crashed nodes."""


def lint_model(exploration: Exploration, rule_stats: Sequence[RuleStatistics]) -> Iterator[str]:
    """Yield one sentence for each suspicious construct in the explored model."""
    rules = {rule.name: rule for rule in exploration.model.rules if not belongs_to_environment(rule)}
    states = exploration.search.states
    mostly_enabled = [stat.name for stat in rule_stats if stat.name in rules and 2 * stat.enabled > states]
    candidates = [rules[name] for name in mostly_enabled if not any(p.is_random for p in rules[name].parameters)]
    idle = _stuttering_rules(candidates, exploration) if exploration.is_complete else []
    if idle:
        yield (
            f"{' and '.join(idle)} can be taken forever without changing anything: write when(...) for what a step "
            "waits for, not if (see conclave help guards)"
        )
    for rule in rules.values():
        yield from (f"{rule.name} reads {place}" for place in _remote_alive_reads(rule, exploration.model))
    disabled = [rules[s.name] for s in rule_stats if s.name in rules and s.enabled == 0 and exploration.is_complete]
    yield from (f"{rule.name} is never enabled: {why}" for rule in disabled for why in _late_guard(rule))
    yield from _faults_without_super(exploration.model)
    yield from vacuous_invariants(exploration)
    yield from _missing_followers(exploration)
    actorless = [rule for rule in rules.values() if _lacks_actor(rule, type(exploration.model))]
    yield from _steps_of_crashed_nodes(actorless, exploration)


def _stuttering_rules(rules: Sequence[Rule], exploration: Exploration) -> list[str]:
    """Return the names of the user's fair rules that have a self-loop in a sampled state."""
    user_rules = [rule for rule in rules if rule.function and not rule.function.__module__.startswith("conclave.")]
    fair = {rule.name for rule in user_rules if rule.kind is RuleKind.RULE and not rule.is_delivery_optional}
    if not fair or not exploration.has_random_access:
        return []
    search = exploration.search
    interpreter, last = Interpreter(exploration.model), search.representatives or search.states
    names: dict[str, None] = {}
    for number in sorted({*range(min(_EDGE_SAMPLES, last)), *range(max(last - _EDGE_SAMPLES, 0), last)}):
        state = exploration.state(number)
        for outcome in interpreter.outcomes(state):
            if outcome.step.rule in fair and outcome.state == state and not outcome.sent:  # a message may get lost
                names[outcome.step.rule] = None
    return list(names)


def _remote_alive_reads(rule: Rule, model: Model) -> Iterator[str]:
    """Describe the first place at which a node reads ``alive`` of another node, if there is one."""
    if not isinstance(model, Crashes) or not rule.is_node_step or rule.function is None:
        return
    if rule.function.__module__.startswith("conclave."):  # shipped models do so to have fewer states
        return
    source = source_of(rule.function)
    actor = source.parameters[1:2]
    for node in source.nodes:
        if not isinstance(node, ast.Subscript) or ast.unparse(node.value) != f"{source.parameters[0]}.alive":
            continue
        index = ast.unparse(node.slice)
        if (index,) != actor:
            remedy = f"{source.parameters[0]}.suspects({', '.join([*actor, index])})"
            yield f"{ast.unparse(node)}, which no other node can know: ask {remedy}"
            return


def _late_guard(rule: Rule) -> Iterator[str]:
    """Describe the first guard that reads a variable which the rule has already assigned, if there is one."""
    if rule.function is None or rule.function.__module__.startswith("conclave."):
        return
    source = source_of(rule.function)
    changed: set[str] = set()
    for statement in source.body:
        match statement:
            case ast.Expr(value=ast.Call(func=ast.Name("when"))):
                if read := sorted(changed & _self_attributes(statement, source.parameters[0])):
                    line = source.position(statement).line
                    yield f"when(...) in line {line} reads self.{read[0]} after the step has changed it; write it first"
                    return
            case ast.Assign(targets=targets):
                changed.update(name for target in targets for name in _self_attributes(target, source.parameters[0]))
            case ast.AugAssign(target=target):
                changed |= _self_attributes(target, source.parameters[0])


def _self_attributes(tree: ast.AST, self_name: str) -> set[str]:
    attributes = (node for node in ast.walk(tree) if isinstance(node, ast.Attribute))
    return {node.attr for node in attributes if isinstance(node.value, ast.Name) and node.value.id == self_name}


def _faults_without_super(model: Model) -> Iterator[str]:
    """Describe overrides of built-in faults that do not call ``super()`` and so lose the fault's effect."""
    for rule in model.rules if isinstance(model, Crashes) else ():
        function = rule.function
        if rule.kind is not RuleKind.FAULT or function is None or function.__module__.startswith("conclave."):
            continue
        is_builtin = any(rule.name in vars(base) for base in type(model).__mro__ if _is_language_class(base))
        if is_builtin and "super" not in function.__code__.co_names:
            hint = "; what a node loses is said in forget(i)" if rule.name == "crash" else ""
            yield (
                f"{rule.name} does not call super().{rule.name}(...), and so no longer does what it does in all "
                f"other models{hint}"
            )


def _is_language_class(cls: type) -> bool:
    return cls.__module__.startswith("conclave.language.")


def _lacks_actor(rule: Rule, model_class: type[Model]) -> bool:
    """Return whether a user's rule belongs to no node and does not declare that with ``by=None``."""
    if rule.kind is not RuleKind.RULE or rule.actor is not None or rule.function is None:
        return False
    mark = mark_of(model_class, rule.name)
    return mark is not None and mark.value.by is not None and not rule.function.__module__.startswith("conclave.")


def _steps_of_crashed_nodes(rules: Sequence[Rule], exploration: Exploration) -> Iterator[str]:
    """Describe those of ``rules`` that change the variables of a crashed node or send messages in its name."""
    model, search = exploration.model, exploration.search
    if not rules or not isinstance(model, Crashes) or model.crashes == 0 or not exploration.has_random_access:
        return
    interpreter, last = Interpreter(model), search.representatives or search.states
    maps = [(k, name, typ) for k, (name, typ) in enumerate(model.variables.items()) if isinstance(typ, MapType)]
    local = [(k, name) for k, name, typ in maps if typ.keys == tuple(model.Node) and name not in model.networks]
    reported = set()
    for number in range(0, last, max(last // _SPREAD_SAMPLES, 1)):
        state = exploration.state(number)
        model.load(state)
        down = [i for i in model.Node if not model.is_alive(i)]
        for step in interpreter.steps(state, rules) if down else ():
            outcome = interpreter.perform(state, step)
            if outcome is None or outcome.state is None or step.rule in reported:
                continue
            changed = [f"changes {name}[{i}]" for k, name in local for i in down if outcome.state[k][i] != state[k][i]]
            sent = [f"sends a message from {message.source}" for message in outcome.sent if message.source in down]
            if changed or sent:
                reported.add(step.rule)
                yield (
                    f"{step.rule} is no node's step, and {[*changed, *sent][0]} while that node is down: name the node "
                    'that takes the step, as in @rule(i=Range(1), by="i"), or write by=None if this is meant'
                )


def _missing_followers(exploration: Exploration) -> Iterator[str]:
    """Warn if ``leader_of`` never names another node although the model says that leaders announce themselves."""
    model, chosen = exploration.model, exploration.request.selection
    checked = {prop.name for prop in chosen.states} | {prop.name for prop, _ in chosen.temporal}
    is_asked = bool(checked & _FOLLOWER_PROPERTIES)
    if not (is_asked and isinstance(model, Election) and len(model.Node) > 1 and model.announces()):
        return
    source = source_of(type(model).leader_of)
    returned = [node.value for node in source.nodes if isinstance(node, ast.Return)]
    texts = {ast.unparse(value) for expr in returned for value in _alternatives(expr)}
    if texts == {source.parameters[1], "None"}:
        yield (
            f"no node ever follows another one: leader_of({source.parameters[1]}) is only "
            f"{source.parameters[1]} or None. If leaders do not announce themselves, let announces() return False"
        )


def _alternatives(returned: ast.expr | None) -> Iterator[ast.expr]:
    if isinstance(returned, ast.IfExp):
        yield from (*_alternatives(returned.body), *_alternatives(returned.orelse))
    else:
        yield returned or ast.Constant(None)
