"""The rules of a model as first-order transitions, each with a guard and symbolic writes.

Start with ``translate_rules``. It executes each rule symbolically, on an arbitrary state and with arbitrary arguments,
and returns ``TranslatedRules``: the steps, the initialization as one more step, and the axioms. There is no second copy
of the state. ``GuardedTransition.after`` substitutes a step's writes into a formula instead.

The transitions over-approximate the model: any message in transit may arrive next, and a value that the formulas cannot
express is arbitrary. That is sound for showing that all steps preserve a formula. Showing that a step is *enabled*
needs the opposite, for which there is ``narrow_guard``.
"""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from typing import Any

import z3

from conclave import language
from conclave.base.errors import ConclaveError, ModelMistake, Position
from conclave.engines.every_n.translation import formulas, majorities, signature
from conclave.engines.every_n.translation.calls import any_timer_runs, call_hook, decrement_timers, is_up
from conclave.engines.every_n.translation.declarations import (
    UNKNOWN_START,
    depends_on_n,
    initial_value_of,
    vocabulary_of,
)
from conclave.engines.every_n.translation.evidence import Branch, TermWitness
from conclave.engines.every_n.translation.formulas import (
    DETERMINED_PREFIX,
    conjuncts,
    has_quantifier,
    is_havoc,
    is_unsat,
    subterms,
    symbols_in,
)
from conclave.engines.every_n.translation.history import History, history_of
from conclave.engines.every_n.translation.kinds import declared_value, exact_kind_of
from conclave.engines.every_n.translation.records import constants_of
from conclave.engines.every_n.translation.signature import (
    COPIES,
    FALSE,
    TRUE,
    Leaf,
    N,
    ScalarKind,
    Term,
    as_bool,
    as_term,
    is_term,
)
from conclave.engines.every_n.translation.symbolic_state import Bound
from conclave.engines.every_n.translation.symbolic_values import REMEDY, SELF, ForEach, Untranslatable
from conclave.engines.every_n.translation.term_views import view_of
from conclave.engines.every_n.translation.translator import RuleTranslator
from conclave.engines.every_n.translation.vocabulary import Detail, StateVariable, Vocabulary
from conclave.engines.every_n.translation.writes import LoopVariable, Write, mentions, value_after
from conclave.engines.smt.connectives import and_
from conclave.language.classes.bound_rules import RuleParameter
from conclave.language.classes.marks import mark_of
from conclave.language.data.domains import Permutations, Uniform
from conclave.language.data.variant import copy_model
from conclave.language.data.weighted import Weighted
from conclave.language.faults.fault_bounds import budget_counter, budget_parameter
from conclave.language.faults.party_cuts import cut_from_party, reconnect_party
from conclave.language.faults.upgrades import Upgrades
from conclave.language.model import Model, Rule, RuleAction
from conclave.language.network import Order
from conclave.language.rules import Pace, RuleKind
from conclave.language.timers import tick

_LANGUAGE = Path(language.__file__).parent
_SATISFIABILITY_EFFORT = 1_000_000
"""Z3's resource limit for the test whether a guard can hold. If it runs out, the guard counts as satisfiable."""


@dataclass(frozen=True, eq=False)
class GuardedTransition:
    """A rule with symbolic parameters. It is enabled only if ``guard`` holds, and has ``writes`` by function name.

    ``arguments``: the values of the parameters, or a mistake for one that cannot be translated.
    ``is_first``: it is the initialization, whose pre-state is arbitrary.
    ``requirements``: the conjuncts of the guard, with their source positions.
    ``narrow_guard``: the guard, restricted to the arguments that the rule really takes.
    ``bounds``, ``second_files``: see ``TranslatorState``.
    """

    name: str
    guard: Term
    writes: Mapping[str, tuple[Write, ...]]
    leaves: Mapping[str, Leaf]
    arguments: Sequence[Any] = ()
    is_first: bool = False
    is_impossible: bool = False
    requirements: Sequence[tuple[Term, Position | None]] = ()
    branches: Sequence[Branch] = ()
    narrow_guard: Term = FALSE
    bounds: Sequence[Bound] = ()
    second_files: Sequence[Term] = ()

    def changes(self, formula: Term) -> bool:
        """Return whether the step writes a function that ``formula`` mentions."""
        return not symbols_in(formula).isdisjoint(self.writes)

    def guard_for(self, formulas: Sequence[Term]) -> Term:
        """Return the guard without the definitions of chosen values that neither it nor ``formulas`` use."""
        parts = []
        known: set[str] = set()
        for part in conjuncts(self.guard):  # the first one to mention such a value defines it
            defined = {name for name in symbols_in(part) if name.startswith(DETERMINED_PREFIX)} - known
            parts.append((part, defined))
            known |= defined
        if not known:
            return self.guard

        kept = []
        used = {name for formula in formulas for name in symbols_in(formula)}
        for part, defined in reversed(parts):
            if not defined or defined & used:
                kept.append(part)
                used |= symbols_in(part)
        return z3.And(kept[::-1])

    def after(self, formula: Term) -> Term:
        """Return the weakest precondition of ``formula`` under the step's writes."""
        key = formula.get_id()
        if key not in self._preconditions:
            self._preconditions[key] = formula, self._precondition(formula)  # without the formula, Z3 reuses its id
        return self._preconditions[key][1]

    @property
    def parameters(self) -> list[Term]:
        """The constants that the arguments consist of."""
        return [constant for argument in self.arguments for constant in constants_of(argument)]

    @cached_property
    def mentioned(self) -> Term:
        """A formula whose only purpose is to contain all terms that the rule evaluates."""
        parts = [condition for condition, _ in self.requirements]
        for writes in self.writes.values():
            for write in writes:
                effect = z3.Function("writes", *(term.sort() for term in (write.value, *write.keys)), z3.BoolSort())
                parts += [
                    write.condition,
                    effect(write.value, *write.keys),
                    *(loop.in_range for loop in write.loop_vars),
                ]
        return z3.And(TRUE, *parts)

    @cached_property
    def cases(self) -> list[Term]:
        """A case for each value of the first enumeration among the arguments, such as the kind of a message."""
        for constant in self.parameters:
            if isinstance(constant, z3.DatatypeRef):
                return [constant == member for member in signature.member_terms(constant.sort())]
        return []

    @cached_property
    def _preconditions(self) -> dict[int, tuple[Term, Term]]:
        return {}

    def _precondition(self, formula: Term) -> Term:
        if z3.is_quantifier(formula):
            names, body = formulas.open_quantifier(formula)
            triggers = (formula.pattern(k).children() for k in range(formula.num_patterns()))
            patterns = [z3.MultiPattern(*(z3.substitute_vars(t, *reversed(names)) for t in ts)) for ts in triggers]
            quantifier = z3.ForAll if formula.is_forall() else z3.Exists
            return quantifier(names, self.after(body), patterns=patterns)

        view = view_of(formula)
        parts = [self.after(part.term) for part in view.parts]
        if view.name in self.writes and view.name in self.leaves:
            return value_after(self.leaves[view.name], self.writes[view.name], tuple(parts))
        if all(new.ast.value == old.term.ast.value for new, old in zip(parts, view.parts, strict=True)):
            return formula
        return formula.decl()(*parts)


@dataclass(frozen=True, eq=False)
class TranslatedRules:
    """The transition system of a model for every number of nodes.

    The functions of the ghost variables (``histories``) come last in ``leaves``. ``impossible`` steps are never
    enabled.
    """

    vocabulary: Vocabulary
    leaves: Mapping[str, Leaf]
    steps: Sequence[GuardedTransition]
    initially: GuardedTransition
    histories: Sequence[History] = ()
    impossible: Sequence[GuardedTransition] = ()

    @cached_property
    def facts(self) -> list[Term]:
        """Axioms that hold in all states and for every n, independently of the steps."""
        facts = self.vocabulary.typing(TRUE)
        variable = self.vocabulary.variable
        for leaf in self.leaves.values():
            keys = [variable(f"key {k} of {leaf.name}", kind) for k, kind in enumerate(leaf.keys)]
            if leaf.value.low is not None:
                is_typed = leaf.value.contains(leaf(*keys))
                facts.append(z3.ForAll(keys, is_typed) if keys else is_typed)

        for leaf in self.identifiers:  # each identifier belongs to exactly one node, its owner
            owner = z3.Function(f"owner of {leaf.name}", z3.IntSort(), z3.IntSort())
            node = variable("node", leaf.keys[0])
            name = variable(f"value of {leaf.name}", leaf.value)
            facts.append(z3.ForAll([node], z3.Implies(leaf.keys[0].contains(node), owner(leaf(node)) == node)))
            is_owned = z3.And(leaf.keys[0].contains(owner(name)), leaf(owner(name)) == name)
            facts.append(z3.ForAll([name], z3.Implies(leaf.value.contains(name), is_owned)))
        return facts

    @property
    def axioms(self) -> list[Term]:
        """The facts, and the axioms of majorities if a rule or property uses them."""
        if self.vocabulary.has_majorities:
            return [*self.facts, *majorities.axioms(), *(voters.axiom for voters in self.vocabulary.electorates)]
        return list(self.facts)

    @cached_property
    def identifiers(self) -> list[Leaf]:
        """The constant variables that give each node a unique identifier."""
        changed = {name for step in self.steps for name in step.writes}
        constant = (leaf for name, leaf in self.leaves.items() if name not in changed)
        return [leaf for leaf in constant if _is_permutation(self.vocabulary, leaf)]


def translate_rules(model: Model, counts_messages: bool = False, detail: Detail | None = None) -> TranslatedRules:
    """Translate the rules of a model. Raises ``ModelMistake`` if one cannot be translated.

    Variables that have one initial value and never change are replaced by that value. They are found as a greatest
    fixpoint: all are assumed constant, and the rules are translated again without those that some step may change. For
    ``counts_messages`` and ``detail``, see ``Vocabulary``.
    """
    if isinstance(model, Upgrades):
        raise ModelMistake("a rolling upgrade cannot be translated for every n", "check n=3 without --engine every-n")
    vocabulary = vocabulary_of(model, counts_messages)
    vocabulary.detail = detail
    vocabulary.min_nodes = _min_nodes(model)
    _check_fault_budgets(vocabulary, model)

    leaves = vocabulary.leaves
    starts = {name: initial_value_of(vocabulary, leaf) for name, leaf in leaves.items()}
    constants = {name: v for name, v in starts.items() if v is not UNKNOWN_START and not isinstance(v, ForEach)}

    changed = {""}  # any set that is not empty, for the first round
    while changed:
        vocabulary.constants = constants
        # If links are sets of messages, a duplicate changes nothing.
        rules = [rule for rule in model.rules if counts_messages or rule.action is not RuleAction.DUPLICATE]
        results = []
        refusals = []
        for rule in rules:
            try:
                results.append(translate_or_refuse(vocabulary, rule, leaves))
            except ModelMistake as refusal:  # it may be due to a constant that is none, as in a list that stays empty
                refusals.append(refusal)
        ticks = {rule.name for rule in model.rules if rule.timing is Pace.TICK}
        results = [_with_urgency(step, results, model) if step.name in ticks else step for step in results]
        changed = {name for name in constants if any(_may_change(vocabulary, step, name) for step in results)}
        constants = {name: start for name, start in constants.items() if name not in changed}
    if refusals:
        raise refusals[0]

    steps = [step for step in results if _may_be_satisfiable(vocabulary, step.guard)]
    mutable = {name: leaf for name, leaf in leaves.items() if name not in constants}
    impossible = [replace(t, writes={}, leaves=mutable, is_impossible=True) for t in results if t not in steps]
    return TranslatedRules(vocabulary, mutable, steps, initial_transition(vocabulary, mutable), impossible=impossible)


def _check_fault_budgets(vocabulary: Vocabulary, model: Model) -> None:
    """A variable counts a fault if it starts at the fault's bound. Check that this does not depend on n."""
    for rule in (rule for rule in model.rules if rule.kind is RuleKind.FAULT):
        bound = budget_parameter(rule.name, model.declared_parameters)
        variable = vocabulary.variables.get(budget_counter(bound, model.declared_parameters))
        if isinstance(variable, StateVariable) and not is_built_in(variable.declared.position):
            start = initial_value_of(vocabulary, variable.leaves[0])
            if (start is UNKNOWN_START and rule.counter is not None) or (is_term(start) and mentions(start, N)):
                problem = f"a bound on {rule.name} that depends on n cannot be translated for every n"
                raise ModelMistake(problem, REMEDY, variable.declared.position)


def tick_transition(vocabulary: Vocabulary, rule: Rule) -> GuardedTransition:
    """Return the step that decrements all running timers. It is enabled if any timer runs."""
    translator = RuleTranslator(vocabulary)
    translator.require(any_timer_runs(translator))
    decrement_timers(translator)
    step = GuardedTransition(rule.name, translator.enabled, translator.writes, vocabulary.leaves)
    return replace(step, requirements=tuple(translator.requirements))


def _with_urgency(step: GuardedTransition, steps: Sequence[GuardedTransition], model: Model) -> GuardedTransition:
    """Disable a tick while a prompt step is enabled. Only prompt steps with an exact guard are considered."""
    urgent = {rule.name for rule in model.rules if rule.timing is Pace.PROMPT and not _is_fifo_delivery(model, rule)}
    conditions = []
    for guard in (other.narrow_guard for other in steps if other.name in urgent):
        if not any(map(is_havoc, subterms(guard))):
            # The fresh constants are the parameters of the rule, which must be disabled for all their values.
            free = {term.get_id(): term for term in subterms(guard) if z3.is_const(term) and "!" in term.decl().name()}
            conditions.append(z3.ForAll([*free.values()], z3.Not(guard)) if free else z3.Not(guard))
    demands = (*step.requirements, *((term, None) for term in conditions))
    return replace(step, guard=z3.And(step.guard, *conditions), requirements=demands)


def _is_fifo_delivery(model: Model, rule: Rule) -> bool:
    """Return whether delivery depends on the order of messages, which the formulas do not track."""
    return rule.network is not None and model.networks[rule.network].order is Order.FIFO


def _min_nodes(model: Model) -> int:
    """Return the least number of nodes that the model accepts with its other parameters."""
    for n in range(1, model.parameters["n"]):
        with suppress(ConclaveError):
            return int(copy_model(model, parameters={"n": n}).parameters["n"])
    return int(model.parameters["n"])


def translate_or_refuse(vocabulary: Vocabulary, rule: Rule, leaves: Mapping[str, Leaf]) -> GuardedTransition:
    """Translate a rule. If a built-in rule fails, name the rule rather than a line of Conclave."""
    try:
        if rule.function is tick:
            return tick_transition(vocabulary, rule)
        return translate_rule(vocabulary, rule, leaves)
    except Untranslatable, z3.Z3Exception:  # outside of its method, such as an untranslatable actor
        raise ModelMistake(f"the step {rule.name} cannot be translated for every n", REMEDY, rule.position) from None
    except ModelMistake as mistake:
        if not is_built_in(mistake.position):
            raise
        raise ModelMistake(f"the step {rule.name} cannot be translated for every n", REMEDY) from None


def is_built_in(position: Position | None) -> bool:
    return position is not None and Path(position.file).is_relative_to(_LANGUAGE)


def translate_rule(vocabulary: Vocabulary, rule: Rule, leaves: Mapping[str, Leaf]) -> GuardedTransition:
    """Translate a rule. The free constants of the result stand for its parameters and for havoc values."""
    translator = RuleTranslator(vocabulary)
    translator.is_rule = True
    arguments: list[Any] = []
    choices: list[tuple[RuleParameter, Any, Any]] = []
    if rule.network is not None:
        arguments = _take_message(translator, rule, rule.network)
    if rule.receivers is not None:
        translator.require(_receives(translator, rule.name, arguments[0]))

    if rule.action is RuleAction.METHOD:
        assert rule.function is not None
        mark = mark_of(vocabulary.cls, rule.name)
        for arg in rule.parameters:
            declared = _process_type(vocabulary, rule, arg.name) if mark is None else mark.value.parameters[arg.name]
            domain = declared.of if isinstance(declared, Uniform) else declared
            arguments.append(_argument(translator, arg.name, domain))
            choices.append((arg, declared, arguments[-1]))
        _require_able_actor(translator, rule, arguments)
        if not translator.is_disabled:
            _perform(translator, rule, arguments)

    step = GuardedTransition(rule.name, translator.enabled, dict(translator.writes), leaves, arguments)
    step = replace(step, bounds=translator.bounds, second_files=translator.second_files)
    branches = (*translator.branches, Branch(translator.enabled, rule.position, rule.name))
    narrow_guard = step.guard
    for choice in choices:
        narrow_guard = narrow_parameter(translator, narrow_guard, *choice)
    return replace(step, requirements=tuple(translator.requirements), branches=branches, narrow_guard=narrow_guard)


def _take_message(translator: RuleTranslator, rule: Rule, network: str) -> list[Any]:
    """Receive, lose or duplicate an arbitrary message in transit. Return its target, its source and itself."""
    variable = translator.vocabulary.attribute(network)
    (net,) = variable.leaves
    end_kind = net.keys[0]
    kinds = (end_kind, end_kind, variable.kind)
    fresh = [translator.fresh_value(name, kind) for name, kind in zip(rule.message_names, kinds, strict=True)]
    arguments = [value for value, _ in fresh]
    for kind, value in zip(kinds, arguments, strict=True):
        translator.require(kind.contains(value))

    (_, (target,)), (_, (source,)), (_, message) = fresh
    keys = (source, target, *message)
    if variable.ends:  # no message is in transit where there is no link
        translator.require(variable.has_link(source, target))
    translator.require(as_term(translator.read(net, keys)))

    # A set of messages does not know whether another copy is left, so either outcome is possible.
    left = translator.witness(translator.havoc(z3.BoolSort()), TermWitness(net.copies(*keys) > 1))
    if net.value is COPIES:
        left = net(*keys) + (1 if rule.action is RuleAction.DUPLICATE else -1)
    translator.write(net, Write(TRUE, keys, left))
    return arguments


def _require_able_actor(translator: RuleTranslator, rule: Rule, arguments: Sequence[Any]) -> None:
    """Require that the node that takes the step is up, and neither paused nor hung."""
    if not translator.is_disabled and rule.actor is not None and (rule.is_node_step or rule.network is not None):
        translator.require(is_up(translator, arguments[rule.actor]))
    for hook, applies in (("is_paused", rule.is_node_step), ("is_hung", rule.may_hang)):
        if not translator.is_disabled and applies and translator.vocabulary.attribute(hook) is not None:
            translator.require(z3.Not(call_hook(translator, hook, arguments[rule.actor or 0])))


def _receives(translator: RuleTranslator, name: str, target: Term) -> Term:
    """State that ``target`` receives by this rule: its ``at`` includes the target, or no other rule's ``at`` does."""
    cls = translator.vocabulary.cls
    marks = {rule: mark_of(cls, rule) for rule in cls.rule_names}
    mark = marks.pop(name)
    assert mark is not None
    if mark.value.at is not None:
        return as_term(translator.kind(mark.value.at).contains(target))
    domains = [other[1].at for other in marks.values() if other is not None and other[1].network is mark.value.network]
    return z3.And([z3.Not(translator.kind(domain).contains(target)) for domain in domains if domain is not None])


def _process_type(vocabulary: Vocabulary, rule: Rule, parameter: str) -> Any:
    """Return the type of a parameter of a rule that binding has added for external processes."""
    if rule.function in (cut_from_party, reconnect_party):
        return vocabulary.all_parties if parameter == "party" else vocabulary.nodes
    parties = vocabulary.cls.declared_parties.values()
    return next(p for p in parties if rule.name in (f"{verb}_{p.name}".lower() for verb in ("crash", "restart")))


def _perform(translator: RuleTranslator, rule: Rule, arguments: Sequence[Any]) -> None:
    """Execute the method of a rule, and decrement its fault budget unless the method does so itself."""
    assert rule.function is not None
    if rule.counter is None:
        translator.call(rule.function, [SELF, *arguments])
        return

    (leaf,) = translator.vocabulary.attribute(rule.counter).leaves
    left = translator.read(leaf, ())
    translator.require(as_term(left > 0))
    translator.call(rule.function, [SELF, *arguments])
    if translator.is_disabled:
        return

    now = as_term(translator.read(leaf, ()))
    less = as_term(left - 1)
    if as_bool(now == less) is not True:
        remaining = z3.If(now < left, now, less) if leaf.name in translator.writes else less
        translator.write(leaf, Write(TRUE, (), remaining))


def _argument(translator: RuleTranslator, name: str, declared: Any) -> Any:
    """Return an arbitrary argument. An untranslatable type yields a mistake, which is raised only on use."""
    try:
        kind = exact_kind_of(translator, declared)
    except ModelMistake as mistake:
        is_bit_mask = name == "apart" and is_built_in(declared.position)  # see ``side_of``
        if is_bit_mask:
            return translator.fresh(name, signature.ScalarKind("number", z3.IntSort()))
        return mistake
    value, _ = translator.fresh_value(name, kind)
    translator.require(kind.contains(value))
    return value


def initial_transition(vocabulary: Vocabulary, leaves: Mapping[str, Leaf]) -> GuardedTransition:
    """Return a step from an arbitrary state to an initial state."""
    starts = {leaf: initial_value_of(vocabulary, leaf) for leaf in leaves.values()}
    writes = {leaf.name: (_initial_write(vocabulary, leaf, v),) for leaf, v in starts.items() if v is not UNKNOWN_START}
    return GuardedTransition("the beginning", TRUE, writes, leaves, is_first=True)


def _initial_write(vocabulary: Vocabulary, leaf: Leaf, start: Any) -> Write:
    translator = RuleTranslator(vocabulary)
    keys = [translator.fresh("key", kind) for kind in leaf.keys]
    value = start.at(keys[0], leaf.keys[0]) if isinstance(start, ForEach) else start
    return Write(TRUE, tuple(keys), as_term(value), tuple(LoopVariable(key, TRUE) for key in keys))


def _is_permutation(vocabulary: Vocabulary, leaf: Leaf) -> bool:
    """Return whether a variable initially holds each value of its type exactly once."""
    declared = vocabulary.declaration(leaf)
    start = None
    with suppress(ModelMistake):
        start = declared_value(RuleTranslator(vocabulary), getattr(declared, "initial", None))
    if start is not Permutations or len(leaf.keys) != 1 or leaf.value.low is None or leaf.value.optional:
        return False
    (key,) = leaf.keys
    return key.low is not None and as_bool(leaf.value.high - leaf.value.low == key.high - key.low) is True


# The formulas over-approximate the values of a rule's parameters. This is sound for all steps, but a proof that some
# step is enabled needs a narrower guard.


def narrow_parameter(
    translator: RuleTranslator, guard: Term, parameter: RuleParameter, declared: Any, argument: Any
) -> Term:
    """Return a guard that holds only if ``guard`` holds for a value that the parameter really takes."""
    for constant in constants_of(argument):
        kind = translator.vocabulary.kinds[str(constant)]
        if not any(
            mentions(required, constant)
            for required, _ in translator.requirements
            if not required.eq(kind.contains(constant))
        ):
            continue  # every parameter has some value
        if kind.element is not None:
            guard = _restrict_to_type(guard, constant, translator.fresh("element", kind.element), kind.element)
        elif isinstance(declared, Weighted):
            guard = _restrict_to_support(translator, guard, parameter, declared, constant)
    return guard


def _restrict_to_type(guard: Term, array: Term, element: Term, kind: ScalarKind) -> Term:
    """Restrict the set ``array`` in ``guard`` to elements of ``kind``. False unless the guard only tests membership."""
    subset = z3.Lambda([element], z3.And(array[element], kind.contains(element)))
    guard = z3.simplify(z3.substitute(guard, (array, subset)))
    has_lambda = any(z3.is_quantifier(part) and part.is_lambda() for part in subterms(guard))
    return FALSE if has_lambda else guard


def _restrict_to_support(
    translator: RuleTranslator, guard: Term, parameter: RuleParameter, declared: Weighted[Any], constant: Term
) -> Term:
    """Require the guard for a value that is possible for every n or, if none is known, for all possible values."""
    uncertain = [value for value, weight in declared.weights if weight is not ... and _may_vary(translator, weight)]
    if uncertain:
        # A weight of ``...`` is what the others leave, so it varies with them.
        uncertain += [value for value, weight in declared.weights if weight is ...]
    certain = [value for value, _ in parameter.probabilities if value not in uncertain]
    if len(certain) == parameter.type.size:
        return guard
    if certain:
        return z3.And(guard, z3.Or([constant == as_term(value) for value in certain]))
    return z3.And([z3.substitute(guard, (constant, as_term(value))) for value in uncertain])


def _may_vary(translator: RuleTranslator, weight: Any) -> bool:
    try:
        return depends_on_n(translator, weight)
    except ModelMistake:
        return True


# Queries that need no lemmas.


def _may_be_satisfiable(vocabulary: Vocabulary, *conditions: Term) -> bool:
    """Return False only if the quantifier-free conjuncts of ``conditions`` are unsatisfiable."""
    plain = and_(*(part for part in conjuncts(z3.And(conditions)) if not has_quantifier(part)))
    return not is_unsat(_SATISFIABILITY_EFFORT, plain, *vocabulary.typing(plain))


def _may_change(vocabulary: Vocabulary, step: GuardedTransition, name: str) -> bool:
    """Return whether ``step`` may write another value to a variable that is assumed constant.

    Guards after the write are ignored, because they were translated as if the variable had not changed.
    """
    value = as_term(vocabulary.constants[name])
    for write in step.writes.get(name, ()):
        ranges = (loop.in_range for loop in write.loop_vars)
        if _may_be_satisfiable(vocabulary, write.enabled, write.condition, *ranges, write.value != value):
            return True
    return False


def with_histories(rules: TranslatedRules) -> TranslatedRules:
    """Add the histories that lemmas mention or, if there are none, those that election proofs usually need."""
    vocabulary = rules.vocabulary
    histories = [*vocabulary.histories.values()] or [*_default_histories(rules)]
    leaves = {**rules.leaves, **{history.leaf.name: history.leaf for history in histories}}

    def instrument(step: GuardedTransition, before: Mapping[str, tuple[Write, ...]]) -> GuardedTransition:
        updates = {history.leaf.name: history.writes(vocabulary, step.writes, step.is_first) for history in histories}
        writes = {name: (*before.get(name, ()), *new) for name, new in {**step.writes, **updates}.items()}
        return replace(step, writes={name: new for name, new in writes.items() if new}, leaves=leaves)

    empty = {history.leaf.name: (history.empty_write(vocabulary),) for history in histories}
    steps = [instrument(step, {}) for step in rules.steps]
    initially = instrument(rules.initially, empty)
    return replace(rules, leaves=leaves, steps=steps, initially=initially, histories=tuple(histories))


def _default_histories(rules: TranslatedRules) -> Iterator[History]:
    """Yield a history for each per-node record with a term, and for each node-valued variable paired with a term.

    Only variables that survive a crash are tracked, since the safety of elections depends on these.
    """
    vocabulary = rules.vocabulary
    node = vocabulary.node_kind
    crash = RuleTranslator(vocabulary)
    forget = vocabulary.attribute("forget")
    with suppress(ModelMistake):
        if forget is not None:
            crash.call(forget, [SELF, crash.fresh("i", node)])

    variables = [parts.leaves for parts in vocabulary.variables.values() if isinstance(parts, StateVariable)]
    stable = [parts for parts in variables if not any(leaf.name in crash.writes for leaf in parts)]
    per_node = [parts for parts in stable if parts[0].name in rules.leaves and parts[0].keys == (node,)]

    for leaves in per_node:
        if len(leaves) > 1 and any(leaf.value.bare in vocabulary.unbounded for leaf in leaves):
            yield history_of([leaves])
        elif leaves[0].value.bare is node:
            for (term,) in (parts for parts in per_node if parts[0].value in vocabulary.unbounded):
                yield history_of([(term,), leaves], f"{leaves[0].variable} in {term.title}")
