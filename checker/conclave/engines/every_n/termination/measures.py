"""The components of the ranking function as formulas: the remaining faults first, then the model's measures."""

import inspect
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import reduce
from operator import getitem
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.engines.every_n.translation.formulas import subterms
from conclave.engines.every_n.translation.signature import ScalarKind, Term, as_bool, as_term, is_term
from conclave.engines.every_n.translation.symbolic_values import SELF
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules, is_built_in
from conclave.engines.every_n.translation.translator import RuleTranslator
from conclave.engines.every_n.translation.vocabulary import StateVariable
from conclave.language.classes.marks import MEASURE, mark_of, marked_names
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.faults.fault_bounds import budget_counter, budget_parameter
from conclave.language.lemmas import MeasureOptions
from conclave.language.model import Model
from conclave.language.rules import RuleKind

TRANSIENT_FAULT_FLAGS = ("paused", "hung", "suspected")
"""Variables that a fault sets for a node, and that a later step of the environment clears."""

_PLAIN = MeasureOptions()


@dataclass(frozen=True, eq=False)
class Measure:
    """A Boolean or integer for each tuple of nodes, which steps decrease or leave unchanged.

    ``variables``: the nodes; for a number of messages also the parts of a message, as each one is counted separately.
    ``arity``: the number of nodes among them.
    ``function``: the method that defines the measure. A guessed one has none.
    """

    description: str
    variables: Sequence[tuple[Term, ScalarKind]]
    value: Term
    arity: int
    function: Callable[..., Any] | None = None
    options: MeasureOptions = _PLAIN

    @property
    def names(self) -> list[Term]:
        return [var for var, _ in self.variables]

    @property
    def type_guards(self) -> list[Term]:
        return [kind.contains(var) for var, kind in self.variables]

    def instantiate(self, values: Sequence[Term]) -> Measure:
        variables = [(value, kind) for value, (_, kind) in zip(values, self.variables, strict=True)]
        pairs = zip(self.names, values, strict=True)
        value = z3.substitute(self.value, *pairs) if values else self.value
        return replace(self, variables=variables, value=value)

    def unchanged_by(self, step: GuardedTransition, before: Term | None = None) -> Term:
        """State that ``step`` changes no entry, or none whose first node comes ``before`` that one."""
        guards = self.type_guards
        if before is not None:
            guards.append(self.names[0] > before if self.options.reverse else self.names[0] < before)
        same = self.value == step.after(self.value)
        if not self.variables:
            return same
        return z3.ForAll(self.names, z3.Implies(z3.And(guards), same))

    def increased_by(self, step: GuardedTransition) -> list[Term]:
        """State that ``step`` increases the entry at the variables, and changes no entry of higher priority."""
        new = step.after(self.value)
        increases = z3.And(z3.Not(self.value), new) if z3.is_bool(new) else new > self.value
        if not self.options.in_order:
            return [*self.type_guards, increases]
        earlier = self.instantiate([z3.Const(primed_name(var), var.sort()) for var in self.names])
        return [*self.type_guards, increases, earlier.unchanged_by(step, before=self.names[0])]

    def not_decreased_by(self, step: GuardedTransition) -> Term:
        """State that ``step`` does not decrease the entry at the variables."""
        new = step.after(self.value)
        stays = z3.Implies(self.value, new) if z3.is_bool(new) else self.value <= new
        if not self.variables:
            return stays
        return z3.Implies(z3.And(self.type_guards), stays)


def measures_of(model: Model, rules: TranslatedRules) -> list[Measure]:
    """Return all measures, most significant first. Raises ``ModelMistake`` if one cannot be translated."""
    declared = (_translate_measure(type(model), name, rules) for name in marked_names(type(model), MEASURE))
    return [*_fault_measures(model, rules), *declared]


def _fault_measures(model: Model, rules: TranslatedRules) -> Iterator[Measure]:
    """Yield the budgets of bounded faults, then the flags of transient faults."""
    possible = {step.name for step in rules.steps}
    faults = [rule.name for rule in model.rules if rule.is_bounded and rule.function and rule.name in possible]
    declared = model.declared_parameters
    budgets = dict.fromkeys(budget_counter(budget_parameter(name, declared), declared) for name in faults)

    for name in (*budgets, *TRANSIENT_FAULT_FLAGS):
        variable = rules.vocabulary.variables.get(name)
        node = rules.vocabulary.node_kind
        if not isinstance(variable, StateVariable) or variable.leaves[0].name not in rules.leaves:
            continue
        if name not in budgets and not _is_fault_flag(model, rules, variable):
            continue
        keys = [rules.vocabulary.variable(f"{name} {k}", node) for k, _ in enumerate(variable.leaves[0].keys)]
        value = variable.leaves[0](*keys)
        yield Measure(name.replace("_", " "), [(key, node) for key in keys], value, len(keys), _reader(name))


def _is_fault_flag(model: Model, rules: TranslatedRules, variable: StateVariable) -> bool:
    """Return whether a variable is a flag of the environment. One of the model's own may just have such a name."""
    if is_built_in(variable.declared.position):
        return True

    leaf = variable.leaves[0]
    is_per_node = len(leaf.keys) <= 2 and all(key is rules.vocabulary.node_kind for key in leaf.keys)
    is_flag = variable.kind is leaf.value and leaf.value.sort == z3.BoolSort() and not leaf.is_set
    faults = {rule.name for rule in model.rules if rule.kind is RuleKind.FAULT}
    writes = (write for step in rules.steps if step.name not in faults for write in step.writes.get(leaf.name, ()))
    return is_per_node and is_flag and all(as_bool(write.value) is False for write in writes)


def _reader(name: str) -> Callable[..., Any]:
    """Return a function of the model and some nodes that reads the variable ``name``."""
    return lambda m, *nodes: reduce(getitem, nodes, getattr(m, name))


def _translate_measure(cls: type[Any], name: str, rules: TranslatedRules) -> Measure:
    function = getattr(cls, name)
    mark = mark_of(cls, name)
    assert mark is not None

    vocabulary = rules.vocabulary
    node = vocabulary.node_kind
    arguments = function.__code__.co_varnames[1 : function.__code__.co_argcount]
    variables = [(vocabulary.variable(f"{name} {arg}", node), node) for arg in arguments]
    translator = RuleTranslator(vocabulary)
    with translator.read_only():  # a measure must not change the state
        value = translator.call(function, [SELF, *(var for var, _ in variables)])

    position = position_of(function)
    remedy = "return what one node or one link holds, and take the nodes as arguments"
    if not isinstance(value, int) and not (is_term(value) and (z3.is_bool(value) or z3.is_int(value))):
        raise ModelMistake(f"the measure {name} returns no truth value and no number", remedy, position)
    value = as_term(value)

    # A sum over messages has no exact formula, so each message is counted separately.
    total = vocabulary.totals.get(str(value))
    if total is not None:
        message = [(f"{name} message {k}", vocabulary.kinds[str(var)]) for k, var in enumerate(total.message)]
        parts = [(vocabulary.variable(*pair), pair[1]) for pair in message]
        value = z3.substitute(total.copies, *zip(total.message, (var for var, _ in parts), strict=True))
        variables += parts

    if fresh_symbols(value):
        raise ModelMistake(f"the measure {name} cannot be translated exactly for every n", remedy, position)

    for var, kind in variables:
        vocabulary.variable(primed_name(var), kind)
    description = (inspect.getdoc(function) or name.replace("_", " ")).partition("\n")[0]
    return Measure(description, variables, value, len(arguments), function, mark.value)


def primed_name(variable: Term) -> str:
    return f"{variable}'"


def fresh_symbols(formula: Term) -> list[Term]:
    """Return the subterms that the translator introduced: rule parameters and havoc values."""
    return [term for term in subterms(formula) if z3.is_app(term) and "!" in str(term.decl().name())]
