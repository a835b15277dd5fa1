"""The initial states and the steps of a transition system, as definitions of TLA+."""

import math
from collections.abc import Iterator
from itertools import islice
from pathlib import Path

from conclave.engines.tla.counters import NormalForm
from conclave.engines.tla.expressions import Translator
from conclave.engines.tla.syntax import (
    FALSE,
    TRUE,
    Inexpressible,
    Names,
    Term,
    as_value,
    assignment,
    atom,
    conjunction,
    definition,
    disjunction,
    listed,
    negation,
    relation,
    short_circuited,
    with_sharing,
)
from conclave.engines.tla.values import constant
from conclave.language.steps import Step
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.system import Instance, TransitionSystem

_MAX_INITIAL = 100_000


class Actions:
    """steps: each compiled step, with the name of its action. failures: the conditions of their model errors."""

    def __init__(self, system: TransitionSystem, translator: Translator, names: Names) -> None:
        self.system = system
        self.translator = translator
        self.names = names
        self.steps: list[tuple[Instance, Term]] = []
        self.failures: list[Term] = []
        self.definitions = [definition("Init", self._initial())]
        self._normal_form = NormalForm(system, translator, names) if system.model.counting else None
        if self._normal_form is not None:
            self.definitions.append(self._normal_form.definition())
        for instance in system.instances:
            if system.rules[instance.rule] not in HORIZONS:
                self.definitions += self._action(instance)
        actions = disjunction(*(action for _, action in self.steps))
        self.definitions.append(definition("Next", atom("UNCHANGED vars") if actions is FALSE else actions))

    def condition(self, expr: Expr) -> Term:
        """Return a condition on one state that TLC evaluates as a whole, wherever it stands."""
        term = short_circuited(self.translator.truth(expr), self.names)
        return conjunction(*map(as_value, term.operands)) if term.bullet == "/\\" else as_value(term)

    def _initial(self) -> Term:
        model = self.system.model
        states = [*islice(model.initial_states(), _MAX_INITIAL + 1)]
        if len(states) > _MAX_INITIAL:
            raise Inexpressible(f"there are more than {_MAX_INITIAL} initial states to list; choose smaller parameters")
        columns = {
            atom(self.translator.variables[name]): [constant(typ, state[k]) for state in states]
            for k, (name, (typ, _)) in enumerate(self.system.places.items())
            if name in self.translator.variables
        }
        values = {name: [*dict.fromkeys(column)] for name, column in columns.items()}
        is_product = math.prod(map(len, values.values())) == len(states)
        joint = [name for name in columns if values[name][1:] and not is_product]
        rows = (conjunction(*(_among(name, [columns[name][k]]) for name in joint)) for k in range(len(states)))
        return conjunction(*(_among(name, values[name]) for name in columns if name not in joint), disjunction(*rows))

    def _action(self, instance: Instance) -> Iterator[str]:
        rule = self.system.rules[instance.rule]
        name = self.names.new("_".join([rule.name, *(one.type.show(one.value) for one in instance.arguments)]))
        guard = self.condition(instance.guard)
        if not instance.error.is_const or instance.error.data:
            fails = self.names.new(f"{name}_fails")
            problems = dict.fromkeys(check.problem for check in instance.checks)
            yield definition(
                fails,
                self.condition(instance.error),
                f"When the next action is a model error: {'; or '.join(problems)}",
            )
            self.failures.append(TRUE if instance.error.is_const else atom(fails))
            guard = conjunction(guard, negation(atom(fails)))
        effect = with_sharing(self._effect(instance), self.names)
        place = f", {Path(rule.position.file).name}:{rule.position.line}" if rule.position else ""
        summary = rule.doc.partition("\n")[0]
        yield definition(name, conjunction(guard, effect), f"{Step(rule.name, instance.arguments)}{place}\n{summary}")
        self.steps.append((instance, atom(name)))

    def _effect(self, instance: Instance) -> Term:
        if self._normal_form is not None and instance.raw_updates is not None:
            return self._normal_form.after(instance.raw_updates)
        return self.translator.assignments(self.translator.next_values(instance.updates))


def _among(name: Term, values: list[Term]) -> Term:
    if values[1:]:
        return relation(name, r"\in", listed("{", values, "}"))
    return assignment(name, values[0])
