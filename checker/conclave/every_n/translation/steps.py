"""The rules of a model as formulas: when a step is possible, and what it changes."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import Any

import z3

from conclave import language
from conclave.base.errors import ConclaveError, ModelMistake, Position
from conclave.every_n.translation import majorities
from conclave.every_n.translation.arguments import narrowed
from conclave.every_n.translation.calls import is_up, of_model
from conclave.every_n.translation.changes import Round, Write, mentions, value_after
from conclave.every_n.translation.declarations import UNTOLD, start_of, vocabulary_of
from conclave.every_n.translation.evidence import Branch, Exactly
from conclave.every_n.translation.execution import Execution
from conclave.every_n.translation.history import History
from conclave.every_n.translation.kinds import declared_value
from conclave.every_n.translation.places import REMEDY, SELF, ForEach, Untranslatable
from conclave.every_n.translation.signature import (
    COPIES,
    FALSE,
    TRUE,
    Leaf,
    N,
    Term,
    as_term,
    conjuncts,
    has_quantifier,
    is_any,
    is_term,
    known,
    opened,
    within,
)
from conclave.every_n.translation.timing import run_down, timers_run
from conclave.every_n.translation.vocabulary import Variable, Vocabulary
from conclave.language.bound_rules import RuleParameter
from conclave.language.domains import Permutations, Uniform
from conclave.language.fault_bounds import bound_of
from conclave.language.marks import mark_of
from conclave.language.model import Action, Model, Rule
from conclave.language.network import Order
from conclave.language.rules import RuleKind, Timing
from conclave.language.timers import tick
from conclave.smt.solvers import check

_LANGUAGE = Path(language.__file__).parent


@dataclass(frozen=True, eq=False)
class Step:
    """A rule for any values of its parameters: possible only where ``guard`` is true. What it writes, by variable.

    arguments: what stands for the values of its parameters; a mistake for one that cannot be translated. is_first:
    nothing is known of the state before it. is_impossible: its guard is never true. demands: what the guard
    consists of, and where that is said. narrow_guard: the guard for those arguments alone that the rule really takes.
    """

    name: str
    guard: Term
    writes: Mapping[str, tuple[Write, ...]]
    leaves: Mapping[str, Leaf]
    arguments: Sequence[Any] = ()
    is_first: bool = False
    is_impossible: bool = False
    demands: Sequence[tuple[Term, Position | None]] = ()
    branches: Sequence[Branch] = ()
    narrow_guard: Term = FALSE

    def changes(self, formula: Term) -> bool:
        """Whether the step writes anything that a formula speaks of."""
        return any(z3.is_app(one) and one.decl().name() in self.writes for one in within(formula))

    def after(self, formula: Term) -> Term:
        """What a formula says of the state after the step, as one about the state before."""
        if z3.is_quantifier(formula):
            names, body = opened(formula)
            patterns = [
                z3.MultiPattern(*(z3.substitute_vars(one, *reversed(names)) for one in formula.pattern(k).children()))
                for k in range(formula.num_patterns())
            ]
            return (z3.ForAll if formula.is_forall() else z3.Exists)(names, self.after(body), patterns=patterns)
        parts = [self.after(part) for part in formula.children()]
        name = formula.decl().name()
        if name in self.writes and name in self.leaves:
            return value_after(self.leaves[name], self.writes[name], tuple(parts))
        return formula.decl()(*parts) if parts else formula


@dataclass(frozen=True, eq=False)
class Rules:
    """All that a model may do, for every number of nodes.

    initially: see ``beginning_of``. histories: the last of the ``leaves``, which no model declares. impossible: steps
    that are never possible.
    """

    vocabulary: Vocabulary
    leaves: Mapping[str, Leaf]
    steps: Sequence[Step]
    initially: Step
    histories: Sequence[History] = ()
    impossible: Sequence[Step] = ()

    @cached_property
    def facts(self) -> list[Term]:
        """What is true of all states and all numbers of nodes, whatever the steps do."""
        found, variable = self.vocabulary.typing(TRUE), self.vocabulary.variable
        for leaf in self.leaves.values():
            keys = [variable(f"key {k} of {leaf.name}", kind) for k, kind in enumerate(leaf.keys)]
            if leaf.value.low is not None:
                held = leaf.value.holds(leaf(*keys))
                found.append(z3.ForAll(keys, held) if keys else held)
        for leaf in self.names:  # each name is that of one node, its owner
            owner = z3.Function(f"owner of {leaf.name}", z3.IntSort(), z3.IntSort())
            node, name = variable("node", leaf.keys[0]), variable(f"value of {leaf.name}", leaf.value)
            found.append(z3.ForAll([node], z3.Implies(leaf.keys[0].holds(node), owner(leaf(node)) == node)))
            is_owned = z3.And(leaf.keys[0].holds(owner(name)), leaf(owner(name)) == name)
            found.append(z3.ForAll([name], z3.Implies(leaf.value.holds(name), is_owned)))
        return found

    @property
    def axioms(self) -> list[Term]:
        """The facts, and what is true of majorities where the rules or a property speak of them."""
        return [*self.facts, *(majorities.facts() if self.vocabulary.has_majorities else ())]

    @cached_property
    def names(self) -> list[Leaf]:
        """Variables that give every node a name of its own, for ever."""
        changed = {name for step in self.steps for name in step.writes}
        return [leaf for name, leaf in self.leaves.items() if name not in changed and _is_naming(self.vocabulary, leaf)]


def rules_of(model: Model, counts_messages: bool = False) -> Rules:
    """The rules of a model as formulas. counts_messages: see ``Vocabulary``.

    A variable that starts with one value and never changes is taken for this value. Which those are is found out by
    taking all of them for constant at first, and then anew without those that some step may change after all.

    Raises ``ModelMistake`` where a rule cannot be translated.
    """
    vocabulary = vocabulary_of(model, counts_messages)
    vocabulary.least = _least(model)
    _check_bounds_of_faults(vocabulary, model)
    leaves = vocabulary.leaves
    starts = {name: start_of(vocabulary, leaf) for name, leaf in leaves.items()}
    constants = {name: one for name, one in starts.items() if one is not UNTOLD and not isinstance(one, ForEach)}
    changed = {""}
    while changed:
        vocabulary.constants = constants
        made = [
            time_passes(vocabulary, rule) if rule.function is tick else _translated(vocabulary, rule, leaves)
            for rule in model.rules
            if counts_messages or rule.action is not Action.DUPLICATE
        ]
        of_time = {rule.name for rule in model.rules if rule.timing is Timing.TICK}
        made = [_held_back(one, made, model) if one.name in of_time else one for one in made]
        steps = [step for step in made if _is_possible(vocabulary, step.guard)]
        changed = {name for step in made for name in constants if _may_change(vocabulary, step, name)}
        constants = {name: one for name, one in constants.items() if name not in changed}
    changing = {name: leaf for name, leaf in leaves.items() if name not in constants}
    impossible = [replace(one, writes={}, leaves=changing, is_impossible=True) for one in made if one not in steps]
    return Rules(vocabulary, changing, steps, beginning_of(vocabulary, changing), impossible=impossible)


def _check_bounds_of_faults(vocabulary: Vocabulary, model: Model) -> None:
    """A variable counts a fault if it starts with the bound; that must be so for every n, or for none."""
    for rule in (one for one in model.rules if one.kind is RuleKind.FAULT):
        variable = vocabulary.variables.get(f"{bound_of(rule.name, model.declared_parameters)}_left")
        if isinstance(variable, Variable) and not _is_of_the_language(variable.declared.position):
            start = start_of(vocabulary, variable.leaves[0])
            if (start is UNTOLD and rule.counter is not None) or (is_term(start) and mentions(start, N)):
                problem = f"a bound on {rule.name} that depends on n cannot be translated for every n"
                raise ModelMistake(problem, REMEDY, variable.declared.position)


def time_passes(vocabulary: Vocabulary, rule: Rule) -> Step:
    """All timers run down by one, if one runs."""
    execution = Execution(vocabulary)
    execution.demand(timers_run(execution))
    run_down(execution)
    return Step(rule.name, execution.enabled, execution.writes, vocabulary.leaves, demands=tuple(execution.demands))


def _held_back(step: Step, steps: Sequence[Step], model: Model) -> Step:
    """A step by which time passes: only while no prompt step is possible.

    Only those prompt steps hold it back of which it is known exactly when they are possible.
    """
    holding = {one.name for one in model.rules if one.timing is Timing.PROMPT and not _takes_turns(model, one)}
    conditions = []
    for guard in (one.narrow_guard for one in steps if one.name in holding):
        if not any(map(is_any, within(guard))):
            free = {one.get_id(): one for one in within(guard) if z3.is_const(one) and "!" in one.decl().name()}
            conditions.append(z3.ForAll([*free.values()], z3.Not(guard)) if free else z3.Not(guard))
    demands = (*step.demands, *((one, None) for one in conditions))
    return replace(step, guard=z3.And(step.guard, *conditions), demands=demands)


def _takes_turns(model: Model, rule: Rule) -> bool:
    """Whether a message has to wait for others, which formulas do not know."""
    return rule.network is not None and model.networks[rule.network].order is Order.FIFO


def _least(model: Model) -> int:
    """The smallest number of nodes that the model takes."""
    for n in range(1, model.parameters["n"]):
        with suppress(ConclaveError):
            return int(type(model)(**{**model.parameters, "n": n}).parameters["n"])
    return int(model.parameters["n"])


def _translated(vocabulary: Vocabulary, rule: Rule, leaves: Mapping[str, Leaf]) -> Step:
    """A rule as a formula; one of the language itself that cannot be translated is named, not a line of Conclave."""
    try:
        return step_of(vocabulary, rule, leaves)
    except (Untranslatable, z3.Z3Exception):  # outside of its method, such as an actor that formulas do not know
        raise ModelMistake(f"the step {rule.name} cannot be translated for every n", REMEDY, rule.position) from None
    except ModelMistake as mistake:
        if not _is_of_the_language(mistake.position):
            raise
        raise ModelMistake(f"the step {rule.name} cannot be translated for every n", REMEDY) from None


def _is_of_the_language(position: Position | None) -> bool:
    return position is not None and Path(position.file).is_relative_to(_LANGUAGE)


def step_of(vocabulary: Vocabulary, rule: Rule, leaves: Mapping[str, Leaf]) -> Step:
    """A rule; the constants in it stand for its parameters, and for all that nobody knows."""
    execution = Execution(vocabulary)
    arguments: list[Any] = []
    choices: list[tuple[RuleParameter, Any, Any]] = []
    if rule.network is not None:
        variable = vocabulary.attribute(rule.network)
        (net,), kinds = variable.leaves, (variable.leaves[0].keys[0],) * 2 + (variable.kind,)
        some = [execution.some(name, kind) for name, kind in zip(rule.message_names, kinds, strict=True)]
        arguments = [value for value, _ in some]
        for kind, value in zip(kinds, arguments, strict=True):
            execution.demand(kind.holds(value))
        (_, (target,)), (_, (source,)), (_, message) = some
        keys = (source, target, *message)
        if variable.ends:  # nothing is on its way where there is no link
            execution.demand(variable.has_link(source, target))
        execution.demand(as_term(execution.read(net, keys)))
        left = execution.witness(execution.anything(z3.BoolSort()), Exactly(net.copies(*keys) > 1))  # another one
        if net.value is COPIES:
            left = net(*keys) + (1 if rule.action is Action.DUPLICATE else -1)
        execution.write(net, Write(TRUE, keys, left))
    if rule.receivers is not None:
        execution.demand(_receives(execution, rule.name, arguments[0]))
    if rule.action is Action.METHOD:
        assert rule.function is not None
        found = mark_of(vocabulary.cls, rule.name)
        for one in rule.parameters:
            declared = _crashing(vocabulary, rule) if found is None else found[1].parameters[one.name]
            arguments.append(_argument(execution, one.name, declared.of if isinstance(declared, Uniform) else declared))
            choices.append((one, declared, arguments[-1]))
        if not execution.is_over and rule.actor is not None and (rule.acts or rule.network is not None):
            execution.demand(is_up(execution, arguments[rule.actor]))
        if not execution.is_over and rule.acts and vocabulary.attribute("is_paused") is not None:
            execution.demand(z3.Not(of_model(execution, "is_paused", arguments[rule.actor or 0])))
        if not execution.is_over and rule.may_hang and vocabulary.attribute("is_hung") is not None:
            execution.demand(z3.Not(of_model(execution, "is_hung", arguments[rule.actor or 0])))
        if not execution.is_over:
            _perform(execution, rule, arguments)
    step = Step(rule.name, execution.enabled, dict(execution.writes), leaves, arguments)
    branches = (*execution.branches, Branch(execution.enabled, rule.position, rule.name))
    narrow_guard = step.guard
    for choice in choices:
        narrow_guard = narrowed(execution, narrow_guard, *choice)
    return replace(step, demands=tuple(execution.demands), branches=branches, narrow_guard=narrow_guard)


def _receives(execution: Execution, name: str, target: Term) -> Term:
    """Whether a node takes messages by a rule: one that ``at`` names, or one that it names in no other rule."""
    cls = execution.vocabulary.cls
    marks = {one: mark_of(cls, one) for one in cls.rule_names}
    own = marks.pop(name)
    assert own is not None
    if own[1].at is not None:
        return as_term(execution.kind(own[1].at).holds(target))
    others = [one[1].at for one in marks.values() if one is not None and one[1].network is own[1].network]
    return z3.And([z3.Not(execution.kind(one).holds(target)) for one in others if one is not None])


def _crashing(vocabulary: Vocabulary, rule: Rule) -> Any:
    """The parties that crash or restart by a rule of the language."""
    parties = vocabulary.cls.declared_parties.values()
    return next(one for one in parties if rule.name in (f"{word}_{one.name}".lower() for word in ("crash", "restart")))


def _perform(execution: Execution, rule: Rule, arguments: Sequence[Any]) -> None:
    """Execute the method of a rule, and count it if the method leaves that to the language."""
    assert rule.function is not None
    if rule.counter is None:
        execution.call(rule.function, [SELF, *arguments])
        return
    (leaf,) = execution.vocabulary.attribute(rule.counter).leaves
    left = execution.read(leaf, ())
    execution.demand(as_term(left > 0))
    execution.call(rule.function, [SELF, *arguments])
    if execution.is_over:
        return
    now, lowered = as_term(execution.read(leaf, ())), as_term(left - 1)
    if known(now == lowered) is not True:
        execution.write(
            leaf, Write(TRUE, (), z3.If(now < left, now, lowered) if leaf.name in execution.writes else lowered)
        )


def _argument(execution: Execution, name: str, declared: Any) -> Any:
    """Any value of a parameter; a mistake where its type cannot be translated, which matters only if it is used."""
    try:
        kind = execution.kind(declared)
    except ModelMistake as mistake:
        return mistake
    found, _ = execution.some(name, kind)
    execution.demand(kind.holds(found))
    return found


def beginning_of(vocabulary: Vocabulary, leaves: Mapping[str, Leaf]) -> Step:
    """A step out of nowhere, after which the state is an initial one."""
    starts = {name: start_of(vocabulary, leaf) for name, leaf in leaves.items()}
    writes = {name: (_everywhere(vocabulary, leaves[name], one),) for name, one in starts.items() if one is not UNTOLD}
    return Step("the beginning", TRUE, writes, leaves, is_first=True)


def _everywhere(vocabulary: Vocabulary, leaf: Leaf, start: Any) -> Write:
    """What a variable starts with, written at once."""
    execution = Execution(vocabulary)
    keys = [execution.fresh("key", kind) for kind in leaf.keys]
    value = start
    if isinstance(start, ForEach):
        value = start.at(keys[0], leaf.keys[0])
    return Write(TRUE, tuple(keys), as_term(value), tuple(Round(key, TRUE) for key in keys))


def _is_naming(vocabulary: Vocabulary, leaf: Leaf) -> bool:
    """Whether a variable starts with each value of its type exactly once."""
    declared, start = vocabulary.declaration(leaf), None
    with suppress(ModelMistake):
        start = declared_value(Execution(vocabulary), getattr(declared, "initial", None))
    if start is not Permutations or len(leaf.keys) != 1 or leaf.value.low is None or leaf.value.optional:
        return False
    (key,) = leaf.keys
    return key.low is not None and known(leaf.value.high - leaf.value.low == key.high - key.low) is True


# Questions that need no lemma.


def _is_possible(vocabulary: Vocabulary, *conditions: Term) -> bool:
    """Whether conditions may all be true, as far as this is seen without what they say of all or some values."""
    solver = z3.SimpleSolver()
    solver.set("rlimit", 1_000_000)
    for part in conjuncts(z3.And(conditions)):
        if not has_quantifier(part):
            solver.add(part, *vocabulary.typing(part))
    return bool(check(solver) != z3.unsat)


def _may_change(vocabulary: Vocabulary, step: Step, name: str) -> bool:
    """Whether a step may write another value than the one that a variable is taken to have for ever.

    What the step demands after the write does not count: it was translated as if the variable had not changed.
    """
    value = as_term(vocabulary.constants[name])
    return any(
        _is_possible(
            vocabulary, write.enabled, write.condition, *(one.inside for one in write.rounds), write.value != value
        )
        for write in step.writes.get(name, ())
    )
