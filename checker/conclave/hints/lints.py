"""Lints for models: constructs that are legal but almost certainly unintended.

These are suspicious rules, invariants that hold only because their premise is never true, and declarations that
Conclave may interpret differently than their author expects.
"""

import ast
from collections.abc import Iterator, Mapping, Sequence

from conclave.base.errors import ModelFault
from conclave.engines.search.exploration import Exploration
from conclave.language.classes.bytecode import functions_of, is_user_class, uses_in
from conclave.language.classes.marks import mark_of, mark_value
from conclave.language.data.domains import Among, Map
from conclave.language.data.expressions import evaluate
from conclave.language.data.types import MapType
from conclave.language.diagnostics.remedies import node_type_in
from conclave.language.faults.crashes import Crashes
from conclave.language.faults.partial_sends import last_sent_variables
from conclave.language.model import Model, Rule, State
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.semantics.frontend.source import source_of
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.scope_text import belongs_to_environment, early_timeouts_suffix
from conclave.semantics.results.verdict import RuleStatistics

_EDGE_SAMPLES = 12
"""Number of first and of last states searched for self-loops. Few suffice: an unguarded rule is always enabled."""

_SPREAD_SAMPLES = 200
"""Approximate number of evenly spaced states searched for steps of crashed nodes."""

_MAX_VACUITY_STATES = 5000
"""The interpreter evaluates the premises, which is too slow for a mere hint on larger models."""


def lint_model(exploration: Exploration, rule_stats: Sequence[RuleStatistics]) -> Iterator[str]:
    """Yield one sentence for each suspicious construct in the explored model."""
    rules = {rule.name: rule for rule in exploration.model.rules if not belongs_to_environment(rule)}
    rules = {name: rule for name, rule in rules.items() if name == rule.method}  # a timeout once
    states = exploration.search.states

    mostly_enabled = [stat.name for stat in rule_stats if stat.name in rules and 2 * stat.enabled > states]
    candidates = [rules[name] for name in mostly_enabled if not any(p.is_random for p in rules[name].parameters)]
    if exploration.is_complete and (idle := _stuttering_steps(candidates, exploration)):
        is_by_if = all(_is_skipped_by_if(exploration.model, state, step) for state, step in idle.values())
        remedy = "for what a step waits for, not if" if is_by_if else "to disable a step that has nothing to do"
        yield (
            f"{' and '.join(idle)} can be taken forever without changing anything: write when(...) {remedy} "
            "(see conclave help guards)"
        )

    if exploration.is_complete:
        disabled = [rules[stat.name] for stat in rule_stats if stat.name in rules and stat.enabled == 0]
        for rule in disabled:
            yield from (f"{rule.name} is never enabled: {why}" for why in _late_guard(rule))

    yield from vacuous_invariants(exploration)
    actorless = [rule for rule in rules.values() if _lacks_actor(rule, type(exploration.model))]
    yield from _steps_of_crashed_nodes(actorless, exploration)


def _stuttering_steps(rules: Sequence[Rule], exploration: Exploration) -> dict[str, tuple[State, Step]]:
    """Return a self-loop for each of the user's fair rules that has one in a sampled state."""
    user_rules = [rule for rule in rules if rule.function and not rule.function.__module__.startswith("conclave.")]
    fair = {rule.name for rule in user_rules if rule.kind is RuleKind.RULE and not rule.is_delivery_optional}
    if not fair or not exploration.has_random_access:
        return {}

    search = exploration.search
    interpreter = Interpreter(exploration.model)
    last = search.representatives or search.states
    loops: dict[str, tuple[State, Step]] = {}
    first_states = range(min(_EDGE_SAMPLES, last))
    last_states = range(max(last - _EDGE_SAMPLES, 0), last)
    for number in sorted({*first_states, *last_states}):
        state = exploration.state(number)
        for outcome in interpreter.outcomes(state, fair):
            if outcome.state == state and not outcome.sent:  # a message may get lost
                loops.setdefault(outcome.step.rule, (state, outcome.step))
    return {rule.name: loops[rule.name] for rule in rules if rule.name in loops}


def _is_skipped_by_if(model: Model, state: State, step: Step) -> bool:
    """Return whether a step tests a condition, and then writes nothing."""
    from conclave.hints.recording.events import BranchKind
    from conclave.hints.recording.recorder import Recorder

    recording = Recorder(model).step(state, step)
    return not recording.effects and any(branch.kind is BranchKind.IF for branch in recording.branches)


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


def _lacks_actor(rule: Rule, model_class: type[Model]) -> bool:
    """Return whether a user's rule belongs to no node and does not declare that with ``by=None``."""
    if rule.kind is not RuleKind.RULE or rule.actor is not None or rule.function is None:
        return False
    mark = mark_of(model_class, rule.name)
    return mark is not None and mark.value.by is not None and not rule.function.__module__.startswith("conclave.")


def _steps_of_crashed_nodes(rules: Sequence[Rule], exploration: Exploration) -> Iterator[str]:
    """Describe those of ``rules`` that change the variables of a crashed node or send messages in its name."""
    model = exploration.model
    search = exploration.search
    if not rules or not isinstance(model, Crashes) or model.crashes == 0 or not exploration.has_random_access:
        return

    interpreter = Interpreter(model)
    last = search.representatives or search.states
    maps = [(k, name, typ) for k, (name, typ) in enumerate(model.variables.items()) if isinstance(typ, MapType)]
    links = {*model.networks, *last_sent_variables(model)}
    local = [(k, name) for k, name, typ in maps if typ.keys == tuple(model.Node) and name not in links]

    reported = set()
    for number in range(0, last, max(last // _SPREAD_SAMPLES, 1)):
        state = exploration.state(number)
        model.load(state)
        down = [i for i in model.Node if not model.is_alive(i)]
        if not down:
            continue

        for step in interpreter.steps(state, rules):
            outcome = interpreter.perform(state, step)
            if outcome is None or outcome.state is None or step.rule in reported:
                continue
            changed = [f"changes {name}[{i}]" for k, name in local for i in down if outcome.state[k][i] != state[k][i]]
            sent = [f"sends a message from {message.source}" for message in outcome.sent if message.source in down]
            if changed or sent:
                reported.add(step.rule)
                yield (
                    f"{step.rule} is no node's step, and {[*changed, *sent][0]} while that node is down: name the node "
                    f"that takes the step, as in {_with_actor(step.rule, model)}, or write by=None if this is meant"
                )


def _with_actor(name: str, model: Model) -> str:
    """Return the decorator of a rule with one more parameter, for its node, as the rule's class can spell it."""
    rule = next(rule for rule in model.rules if rule.name == name)
    taken = [parameter.name for parameter in rule.parameters]
    actor = next(letter for letter in ("i", "node", "actor", "acting_node") if letter not in taken)

    author = next((cls for cls in type(model).__mro__ if name in vars(cls)), type(model))
    node = node_type_in(author) if hasattr(author, "Node") else "Crashes.Node"
    parameters = [f"{actor}={node}", *(f"{other}=..." for other in taken)]
    return f"@rule({', '.join(parameters)})"


def vacuous_invariants(exploration: Exploration) -> Iterator[str]:
    """Yield a message for each of the user's invariants whose premise is false in all reachable states."""
    states = exploration.search.states
    model = exploration.model
    has_all_states = exploration.is_complete and exploration.has_random_access and not exploration.is_reduced
    if states > _MAX_VACUITY_STATES or not has_all_states:
        return

    checked = {prop.name for prop in exploration.request.selection.states}
    interpreter = Interpreter(model)
    for name in model.invariant_names:
        function = getattr(type(model), name)
        if name.replace("_", " ") not in checked or function.__module__.startswith("conclave."):
            continue

        source = source_of(function)
        # A docstring does not count as a statement.
        body = [s for s in source.body if not (isinstance(s, ast.Expr) and isinstance(s.value, ast.Constant))]
        if len(body) != 1 or not isinstance(body[0], ast.Return):
            continue

        premise = _premise(body[0].value)
        # The premise is evaluated in the function's globals, where the variables of a closure are missing.
        if premise is None or function.__code__.co_freevars:
            continue

        holds = eval(f"lambda {', '.join(source.parameters)}: {ast.unparse(premise)}", source.function.__globals__)
        try:
            if any(interpreter.evaluate(holds, exploration.state(k)) for k in range(states)):
                continue
        except ModelFault:  # the premise may rely on an earlier condition
            continue
        reason = f"no state is reachable with {_describe(premise)}{early_timeouts_suffix(model)}"
        yield f"{name.replace('_', ' ')} holds vacuously: {reason}"


def _premise(formula: ast.expr | None) -> ast.expr | None:
    """Return the premise ``p`` of an invariant of the form ``not p or q`` or ``all(q for i in ... if p)``."""
    match formula:
        case ast.BoolOp(op=ast.Or(), values=values):
            premises = [v.operand for v in values if isinstance(v, ast.UnaryOp) and isinstance(v.op, ast.Not)]
            # If all operands are negated, the last one is the conclusion.
            premises = premises[: max(len(values) - 1, 1)]
            if premises:
                if len(premises) == 1:
                    return premises[0]
                return ast.BoolOp(ast.And(), premises)
        case ast.Call(func=ast.Name("all"), args=[ast.GeneratorExp(elt=elt, generators=generators)]):
            inner = _premise(elt)
            if inner is not None or any(clause.ifs for clause in generators):
                generator = ast.GeneratorExp(inner or ast.Constant(True), generators)
                return ast.Call(ast.Name("any", ast.Load()), [generator], [])
    return None


def _describe(condition: ast.expr) -> str:
    """Format a premise, such as ``self.leads(i) for some i in self.Node``."""
    match condition:
        case ast.Call(args=[ast.GeneratorExp(elt=elt, generators=generators)]):
            parts = [test for generator in generators for test in generator.ifs]
            if not isinstance(elt, ast.Constant):
                parts.append(elt)
            bindings = (f"{ast.unparse(g.target)} in {ast.unparse(g.iter)}" for g in generators)
            return f"{' and '.join(map(_describe, parts))} for some {', '.join(bindings)}"
    return ast.unparse(condition)


def reading_notes(model: Model) -> list[str]:
    """Return a note for each declaration that may not mean what its author expects."""
    return [*_one_value_for_all_keys(model), *_accidental_fault_bounds(model), *_undrawn_parameters(model)]


def _one_value_for_all_keys(model: Model) -> Iterator[str]:
    """Note an ``Among`` as the initial value of a map: unlike ``Anything``, it chooses once for all keys."""
    for name, declaration in model.declared_variables.items():
        map_type = model.variables[name]
        if not isinstance(declaration, Map) or not isinstance(map_type, MapType) or len(map_type.keys) < 2:
            continue
        starts = model.initial_values[name].listed
        if len(starts) < 2 or any(len(set(start)) > 1 for start in starts):
            continue

        initial = evaluate(declaration.initial, model.parameters, model)
        if isinstance(initial, Among) and not all(isinstance(v, Mapping | list | tuple) for v in initial.values):
            yield (
                f"all keys of {name} start with the same value, since Among chooses once for the whole Map; to choose "
                "for each key, write Map(keys, Var(values, initial=Among([...])))"
            )


def _undrawn_parameters(model: Model) -> Iterator[str]:
    """Note a parameter of a timeout with ``random=True`` that looks like a draw: it is no node, and indexes nothing."""
    for rule in model.rules:
        if rule.function is None or rule.name != rule.method:
            continue
        if rule.actor is None or not getattr(mark_value(type(model), rule.method), "is_random", False):
            continue
        node_type = rule.parameters[rule.actor].type
        keys = [one for one in rule.parameters if not one.is_random and one.type != node_type]
        parts = (part for statement in source_of(rule.function).body for part in ast.walk(statement))
        indices = (index for part in parts if isinstance(part, ast.Subscript) for index in ast.walk(part.slice))
        indexing = {index.id for index in indices if isinstance(index, ast.Name)}
        for name in (key.name for key in keys if key.name not in indexing):
            yield (
                f"{rule.method} has a timer for each value of {name}, and random=True draws only their durations; "
                f"to draw {name}, write {name}=Uniform(...)"
            )


def _accidental_fault_bounds(model: Model) -> Iterator[str]:
    """Note a parameter that bounds a fault because of its name, while the model uses it for something else."""
    user_classes = [base for base in type(model).__mro__ if is_user_class(base)]
    for rule in model.rules:
        if rule.counter is None or not any(rule.bound in vars(base) for base in user_classes):
            continue

        uses = [use for function in functions_of(user_classes) for use in uses_in(function)]
        uses_counter = any(use.name == rule.counter for use in uses)
        if not uses_counter and any(use.name == rule.bound and not use.is_switch for use in uses):
            yield (
                f"the parameter {rule.bound} also bounds how often the fault {rule.name} happens in a run; "
                "rename one of them if it should not"
            )
