"""The components of the ranking function as formulas: the remaining faults first, then the model's measures."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.translation.execution import Execution
from conclave.every_n.translation.places import SELF
from conclave.every_n.translation.signature import Kind, Term, as_term, is_term, within
from conclave.every_n.translation.steps import Rules, Step
from conclave.every_n.translation.vocabulary import Variable
from conclave.language.fault_bounds import bound_of
from conclave.language.marks import MEASURE, mark_of, marked_names
from conclave.language.model import Model
from conclave.language.source_places import position_of

PASSING = ("paused", "hung", "suspected")
"""Variables that a fault sets for a node, and that a later step of the environment clears."""


@dataclass(frozen=True, eq=False)
class Measure:
    """A Boolean or integer for each tuple of nodes, which steps decrease or leave unchanged.

    ``variables``: the nodes; for a number of messages also the parts of a message, as each one is counted separately.
    ``function``: the method that defines the measure.
    ``in_order``: see ``measure``.
    """

    said: str
    variables: Sequence[tuple[Term, Kind]]
    value: Term
    function: Callable[..., Any]
    in_order: bool = False

    @property
    def arity(self) -> int:
        return self.function.__code__.co_argcount - 1

    @property
    def names(self) -> list[Term]:
        return [var for var, _ in self.variables]

    @property
    def inside(self) -> list[Term]:
        return [kind.holds(var) for var, kind in self.variables]

    def of(self, values: Sequence[Term]) -> Measure:
        """Return the measure with ``values`` in place of its variables."""
        variables = [(value, kind) for value, (_, kind) in zip(values, self.variables, strict=True)]
        pairs = zip(self.names, values, strict=True)
        return replace(self, variables=variables, value=z3.substitute(self.value, *pairs) if values else self.value)

    def is_left_by(self, step: Step, below: Term | None = None) -> Term:
        """State that ``step`` changes no entry, or none whose first node is less than ``below``."""
        guards = [*self.inside, *(() if below is None else (self.names[0] < below,))]
        same = self.value == step.after(self.value)
        return z3.ForAll(self.names, z3.Implies(z3.And(guards), same)) if self.variables else same

    def rises_in(self, step: Step) -> list[Term]:
        """State that ``step`` increases the entry at the variables, and changes no entry of higher priority."""
        new = step.after(self.value)
        increases = z3.And(z3.Not(self.value), new) if z3.is_bool(new) else new > self.value
        if not self.in_order:
            return [*self.inside, increases]
        earlier = self.of([z3.Const(second(var), var.sort()) for var in self.names])
        return [*self.inside, increases, earlier.is_left_by(step, below=self.names[0])]

    def stays_in(self, step: Step) -> Term:
        """State that ``step`` does not decrease the entry at the variables."""
        new = step.after(self.value)
        stays = z3.Implies(self.value, new) if z3.is_bool(new) else self.value <= new
        return z3.Implies(z3.And(self.inside), stays) if self.variables else stays


def measures_of(model: Model, rules: Rules) -> list[Measure]:
    """Return all measures, most significant first. Raises ``ModelMistake`` if one cannot be translated."""
    declared = (_declared(type(model), name, rules) for name in marked_names(type(model), MEASURE))
    return [*_of_environment(model, rules), *declared]


def _of_environment(model: Model, rules: Rules) -> Iterator[Measure]:
    """Yield the budgets of bounded faults, then the flags of transient faults."""
    possible = {step.name for step in rules.steps}
    faults = [rule.name for rule in model.rules if rule.is_bounded and rule.function and rule.name in possible]
    budgets = dict.fromkeys(f"{bound_of(name, model.declared_parameters)}_left" for name in faults)
    for name in (*budgets, *PASSING):
        variable, node = rules.vocabulary.variables.get(name), rules.vocabulary.kind_of_nodes
        if isinstance(variable, Variable) and variable.leaves[0].name in rules.leaves:
            keys = [rules.vocabulary.variable(f"{name} {k}", node) for k, _ in enumerate(variable.leaves[0].keys)]
            value = variable.leaves[0](*keys)
            yield Measure(name.replace("_", " "), [(key, node) for key in keys], value, _reader(name, len(keys)))


def _reader(name: str, keys: int) -> Callable[..., Any]:
    """Return a function of the model and ``keys`` nodes that reads the variable ``name``."""
    if keys == 0:
        return lambda m: getattr(m, name)
    return (lambda m, i: getattr(m, name)[i]) if keys == 1 else (lambda m, i, j: getattr(m, name)[i][j])


def _declared(cls: type[Any], name: str, rules: Rules) -> Measure:
    function, mark = getattr(cls, name), mark_of(cls, name)
    assert mark is not None
    vocabulary, node = rules.vocabulary, rules.vocabulary.kind_of_nodes
    arguments = function.__code__.co_varnames[1 : function.__code__.co_argcount]
    variables = [(vocabulary.variable(f"{name} {arg}", node), node) for arg in arguments]
    translator = Execution(vocabulary)
    with translator.looking():  # a measure must not change the state
        value = translator.call(function, [SELF, *(var for var, _ in variables)])
    position, remedy = position_of(function), "return what one node or one link holds, and take the nodes as arguments"
    if not isinstance(value, int) and not (is_term(value) and (z3.is_bool(value) or z3.is_int(value))):
        raise ModelMistake(f"the measure {name} returns no truth value and no number", remedy, position)
    value = as_term(value)
    if (total := vocabulary.totals.get(str(value))) is not None:
        message = [(f"{name} message {k}", vocabulary.kinds[str(var)]) for k, var in enumerate(total.message)]
        parts = [(vocabulary.variable(*pair), pair[1]) for pair in message]
        value = z3.substitute(total.copies, *zip(total.message, (var for var, _ in parts), strict=True))
        variables += parts
    if made_up(value):
        raise ModelMistake(f"the measure {name} cannot be translated exactly for every n", remedy, position)
    for var, kind in variables:
        vocabulary.variable(second(var), kind)
    description = (inspect.getdoc(function) or name.replace("_", " ")).partition("\n")[0]
    return Measure(description, variables, value, function, mark[1])


def second(variable: Term) -> str:
    return f"{variable}'"


def made_up(formula: Term) -> list[Term]:
    """Return the subterms that the translator introduced: rule parameters and havoc values."""
    return [term for term in within(formula) if z3.is_app(term) and "!" in str(term.decl().name())]
