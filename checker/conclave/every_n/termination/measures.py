"""What runs out in a model, as formulas: its measures, and before them the faults that are left."""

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
"""What is true of nodes after a fault, until a step of the environment ends it."""


@dataclass(frozen=True, eq=False)
class Measure:
    """A truth value or a number for each choice of some nodes. A step lowers it or leaves it.

    variables: these nodes; after them what a message consists of, if it is a number of messages: each is counted for
    itself. function: the method that says so. in_order: see ``measure``.
    """

    said: str
    variables: Sequence[tuple[Term, Kind]]
    value: Term
    function: Callable[..., Any]
    in_order: bool = False

    @property
    def arity(self) -> int:
        """How many nodes it is about."""
        return self.function.__code__.co_argcount - 1

    @property
    def names(self) -> list[Term]:
        """The variables alone."""
        return [one for one, _ in self.variables]

    @property
    def inside(self) -> list[Term]:
        """That the variables have values of their types."""
        return [kind.holds(one) for one, kind in self.variables]

    def of(self, values: Sequence[Term]) -> Measure:
        """The same about other nodes and messages."""
        variables = [(value, kind) for value, (_, kind) in zip(values, self.variables, strict=True)]
        pairs = zip(self.names, values, strict=True)
        return replace(self, variables=variables, value=z3.substitute(self.value, *pairs) if values else self.value)

    def is_left_by(self, step: Step, below: Term | None = None) -> Term:
        """That a step changes it for no nodes; or for none of which the first is below another one."""
        where = [*self.inside, *(() if below is None else (self.names[0] < below,))]
        same = self.value == step.after(self.value)
        return z3.ForAll(self.names, z3.Implies(z3.And(where), same)) if self.variables else same

    def rises_in(self, step: Step) -> list[Term]:
        """That a step raises it for the nodes that its variables stand for, and changes it for none that count more."""
        new = step.after(self.value)
        rises = z3.And(z3.Not(self.value), new) if z3.is_bool(new) else new > self.value
        if not self.in_order:
            return [*self.inside, rises]
        lower = self.of([z3.Const(second(one), one.sort()) for one in self.names])
        return [*self.inside, rises, lower.is_left_by(step, below=self.names[0])]

    def stays_in(self, step: Step) -> Term:
        """That a step does not lower it for the nodes that its variables stand for."""
        new = step.after(self.value)
        stays = z3.Implies(self.value, new) if z3.is_bool(new) else self.value <= new
        return z3.Implies(z3.And(self.inside), stays) if self.variables else stays


def measures_of(model: Model, rules: Rules) -> list[Measure]:
    """All that runs out, the most important first. Raises ``ModelMistake`` where a measure cannot be translated."""
    declared = (_declared(type(model), name, rules) for name in marked_names(type(model), MEASURE))
    return [*_of_environment(model, rules), *declared]


def _of_environment(model: Model, rules: Rules) -> Iterator[Measure]:
    """What bounded faults are counted in, then what they do to nodes for a while."""
    possible = {step.name for step in rules.steps}
    faults = [rule.name for rule in model.rules if rule.is_bounded and rule.function and rule.name in possible]
    left = dict.fromkeys(f"{bound_of(name, model.declared_parameters)}_left" for name in faults)
    for name in (*left, *PASSING):
        variable, node = rules.vocabulary.variables.get(name), rules.vocabulary.kind_of_nodes
        if isinstance(variable, Variable) and variable.leaves[0].name in rules.leaves:
            keys = [rules.vocabulary.variable(f"{name} {k}", node) for k, _ in enumerate(variable.leaves[0].keys)]
            value = variable.leaves[0](*keys)
            yield Measure(name.replace("_", " "), [(key, node) for key in keys], value, _reader(name, len(keys)))


def _reader(name: str, keys: int) -> Callable[..., Any]:
    """A method that returns what a variable holds for some nodes."""
    if keys == 0:
        return lambda m: getattr(m, name)
    return (lambda m, i: getattr(m, name)[i]) if keys == 1 else (lambda m, i, j: getattr(m, name)[i][j])


def _declared(cls: type[Any], name: str, rules: Rules) -> Measure:
    function, mark = getattr(cls, name), mark_of(cls, name)
    assert mark is not None
    vocabulary, node = rules.vocabulary, rules.vocabulary.kind_of_nodes
    arguments = function.__code__.co_varnames[1 : function.__code__.co_argcount]
    variables = [(vocabulary.variable(f"{name} {one}", node), node) for one in arguments]
    execution = Execution(vocabulary)
    with execution.looking():  # to measure changes nothing
        value = execution.call(function, [SELF, *(one for one, _ in variables)])
    place, remedy = position_of(function), "return what one node or one link holds, and take the nodes as arguments"
    if not isinstance(value, int) and not (is_term(value) and (z3.is_bool(value) or z3.is_int(value))):
        raise ModelMistake(f"the measure {name} returns no truth value and no number", remedy, place)
    value = as_term(value)
    if (total := vocabulary.totals.get(str(value))) is not None:
        message = [(f"{name} message {k}", vocabulary.kinds[str(one)]) for k, one in enumerate(total.message)]
        parts = [(vocabulary.variable(*one), one[1]) for one in message]
        value = z3.substitute(total.copies, *zip(total.message, (one for one, _ in parts), strict=True))
        variables += parts
    if made_up(value):
        raise ModelMistake(f"the measure {name} cannot be translated exactly for every n", remedy, place)
    for one, kind in variables:
        vocabulary.variable(second(one), kind)
    said = (inspect.getdoc(function) or name.replace("_", " ")).partition("\n")[0]
    return Measure(said, variables, value, function, mark[1])


def second(variable: Term) -> str:
    """The name of a second variable like one."""
    return f"{variable}'"


def made_up(formula: Term) -> list[Term]:
    """What formulas made up on the way: values of parameters, and all that is left open."""
    return [one for one in within(formula) if z3.is_app(one) and "!" in str(one.decl().name())]
