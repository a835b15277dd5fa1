"""Encodes a transition system in Z3: the type invariant, the initial states, and each rule instance.

All terms range over one state vector, ``now``. Next-state values are functions of it: a query either substitutes them
or equates them with a second vector.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any

import z3
from z3 import z3core

from conclave.base.deadline import check_deadlines
from conclave.compiler.evaluate_expr import evaluate
from conclave.compiler.system import Instance, Predicate, TransitionSystem
from conclave.language.properties import Scope, is_checked_if_enabled
from conclave.language.steps import Step
from conclave.smt.numbers import Term, simplified
from conclave.smt.state_conditions import initial_conditions, well_typed
from conclave.smt.translate import Translator
from conclave.smt.variables import StateVector, flatten, state_vector


@dataclass(frozen=True)
class EncodedInstance:
    """A rule instance as terms over the current state.

    enabled: the guard holds and there is no model error.
    error: the step has a model error.
    updates: the next value of each Z3 constant that the step may change, by index.
    checked_scopes: the scopes whose properties are checked even while the step is enabled.
    """

    instance: Instance
    enabled: Term
    error: Term
    updates: dict[int, Term]
    checked_scopes: frozenset[Scope]


class Encoding:
    """The Z3 terms of a transition system, over the state vector ``now``."""

    def __init__(self, system: TransitionSystem) -> None:
        self.system = system
        self.now: StateVector = state_vector(system)
        self.translator = Translator(self.now.values)
        self.well_typed: Term = z3.And(well_typed(self.now))
        self.initial: Term = z3.And(*initial_conditions(self.now), *self._start_condition())
        self._state_substitutions: dict[int, tuple[StateVector, Substitution]] = {}
        self._step_substitutions: dict[int, tuple[EncodedInstance, Substitution]] = {}
        self.instances: tuple[EncodedInstance, ...] = tuple(self._encode(i) for i in system.instances)

    def _start_condition(self) -> list[Term]:
        """Encode the model's condition on initial states. States in which it fails are kept, for replay to report."""
        start, truth = self.system.start, self.translator.truth
        return [] if start is None else [simplified(z3.Or(truth(start.value), truth(start.error)))]

    def _encode(self, instance: Instance) -> EncodedInstance:
        truth = self.translator.truth
        error = simplified(truth(instance.error))
        enabled = simplified(z3.And(truth(instance.guard), z3.Not(error)))
        updates: dict[int, Term] = {}
        for number, expr in instance.updates.items():
            check_deadlines()
            cell = self.system.cells[number]
            terms = [simplified(term) for term in flatten(cell, self.translator.value(expr))]
            for index, term in zip(self._indices[number], terms, strict=True):
                if not term.eq(self.now.terms[index]):
                    updates[index] = term
        rule = self.system.rules[instance.rule]
        scopes = frozenset(scope for scope in Scope if is_checked_if_enabled(rule, scope))
        return EncodedInstance(instance, enabled, error, updates, scopes)

    @cached_property
    def _indices(self) -> dict[int, range]:
        """The indices of the Z3 constants of each cell."""
        indices, offset = {}, 0
        for number, terms in self.now.cell_terms.items():
            indices[number] = range(offset, offset + len(terms))
            offset += len(terms)
        return indices

    def vector(self, suffix: str) -> StateVector:
        """Create a state vector whose constants carry ``suffix``."""
        return state_vector(self.system, suffix)

    def at(self, term: Term, state: StateVector) -> Term:
        """Substitute ``state`` for ``now`` in ``term``."""
        return self.at_all([term], state)[0]

    def at_all(self, terms: Sequence[Term], state: StateVector) -> list[Term]:
        if state is self.now or not self.now.terms:
            return list(terms)
        cached = self._state_substitutions.get(id(state))
        if cached is None or cached[0] is not state:
            cached = self._state_substitutions[id(state)] = (state, Substitution(self.now.terms, state.terms))
        return [cached[1](term) for term in terms]

    def after(self, term: Term, instance: EncodedInstance) -> Term:
        """Return the value of ``term`` after a step of ``instance``, as a term over ``now``."""
        cached = self._step_substitutions.get(id(instance))
        if cached is None or cached[0] is not instance:
            changed = [self.now.terms[index] for index in instance.updates]
            substitution = Substitution(changed, list(instance.updates.values()))
            cached = self._step_substitutions[id(instance)] = (instance, substitution)
        return cached[1](term)

    def step(self, index: int, cells: Sequence[Any]) -> Step:
        """Decode the step that instance ``index`` takes from a concrete state."""
        instance = self.instances[index].instance
        code = instance.message_code
        label = instance.label + (evaluate([code], cells)[0] if code is not None else 0)
        return self.system.step(label, cells)

    def relation(self, instance: EncodedInstance, after: StateVector) -> Term:
        """Return the transition relation of ``instance`` between ``now`` and ``after``."""
        equations = [var == instance.updates.get(index, self.now.terms[index]) for index, var in enumerate(after.terms)]
        return z3.And(instance.enabled, *equations)

    @cached_property
    def error(self) -> Term:
        """The condition that some step from the current state has a model error."""
        return simplified(z3.Or([i.error for i in self.instances]))

    def in_scope(self, scope: Scope) -> Term:
        """Return the condition under which properties of ``scope`` are checked in the current state."""
        if scope is Scope.ALWAYS:
            return z3.BoolVal(True)
        steps = [i.enabled for i in self.instances if scope not in i.checked_scopes]
        return z3.And(z3.Not(self.error), *[z3.Not(step) for step in steps])

    def violated(self, predicate: Predicate, scope: Scope) -> Term:
        """Return the condition that the property is in scope and false."""
        truth = self.translator.truth
        return simplified(z3.And(self.in_scope(scope), z3.Not(truth(predicate.error)), z3.Not(truth(predicate.value))))

    def undefined(self, predicate: Predicate, scope: Scope) -> Term:
        """Return the condition that the property is in scope and has a model error."""
        return simplified(z3.And(self.in_scope(scope), self.translator.truth(predicate.error)))


class Substitution:
    """A reusable ``z3.substitute``, for applying one substitution to many terms. Sorts must match."""

    def __init__(self, old: Sequence[Term], new: Sequence[Term]) -> None:
        if not all(a.sort().eq(b.sort()) for a, b in zip(old, new, strict=True)):
            raise ValueError("a term can be replaced by one of its sort only")
        self._kept = (tuple(old), tuple(new))  # keeps the raw ASTs alive
        self._count = len(old)
        self._from = (z3.Ast * self._count)(*[term.as_ast() for term in old])
        self._to = (z3.Ast * self._count)(*[term.as_ast() for term in new])

    def __call__(self, term: Term) -> Term:
        check_deadlines()
        ast = z3core.Z3_substitute(term.ctx.ref(), term.as_ast(), self._count, self._from, self._to)
        return z3.z3._to_expr_ref(ast, term.ctx)
