"""Encodes a transition system in Z3: the type invariant, the initial states, and each rule instance.

All terms range over one state vector, ``now``. Next-state values are functions of it: a query either substitutes them
or equates them with a second vector.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import accumulate
from typing import Any

import z3
from z3 import z3core

from conclave.base.deadline import check_deadlines
from conclave.engines.smt.numbers import Term
from conclave.engines.smt.state_conditions import initial_conditions, well_typed
from conclave.engines.smt.translate import Translator
from conclave.engines.smt.variables import StateVector, flatten, state_vector
from conclave.language.properties import Scope, is_checked_if_enabled
from conclave.language.steps import Step
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.system import Instance, TransitionSystem


@dataclass(frozen=True, eq=False)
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

        initial = initial_conditions(self.now)
        start = system.start
        truth = self.translator.truth
        if start is not None:  # states in which the model's condition is an error are kept, for replay to report
            initial.append(z3.simplify(z3.Or(truth(start.value), truth(start.error))))
        self.initial: Term = z3.And(*initial)

        cells = self.now.cell_terms
        self._first_index = dict(zip(cells, accumulate(map(len, cells.values()), initial=0), strict=False))
        self._substitutions: dict[StateVector | EncodedInstance, Substitution] = {}
        self.instances: tuple[EncodedInstance, ...] = tuple(self._encode(i) for i in system.instances)

    def _encode(self, instance: Instance) -> EncodedInstance:
        truth = self.translator.truth
        error = z3.simplify(truth(instance.error))
        enabled = z3.simplify(z3.And(truth(instance.guard), z3.Not(error)))

        updates: dict[int, Term] = {}
        for number, expr in instance.updates.items():
            check_deadlines()
            cell = self.system.cells[number]
            terms = [z3.simplify(term) for term in flatten(cell, self.translator.value(expr))]
            for index, term in enumerate(terms, self._first_index[number]):
                if not term.eq(self.now.terms[index]):
                    updates[index] = term

        rule = self.system.rules[instance.rule]
        scopes = frozenset(scope for scope in Scope if is_checked_if_enabled(rule, scope))
        return EncodedInstance(instance, enabled, error, updates, scopes)

    def vector(self, suffix: str) -> StateVector:
        """Create a state vector whose constants carry ``suffix``."""
        return state_vector(self.system, suffix)

    def at(self, term: Term, state: StateVector) -> Term:
        """Substitute ``state`` for ``now`` in ``term``."""
        if state not in self._substitutions:
            self._substitutions[state] = Substitution(self.now.terms, state.terms)
        return self._substitutions[state](term)

    def after(self, term: Term, instance: EncodedInstance) -> Term:
        """Return the value of ``term`` after a step of ``instance``, as a term over ``now``."""
        if instance not in self._substitutions:
            changed = [self.now.terms[index] for index in instance.updates]
            self._substitutions[instance] = Substitution(changed, list(instance.updates.values()))
        return self._substitutions[instance](term)

    def step(self, index: int, cells: Sequence[Any]) -> Step:
        """Decode the step that instance ``index`` takes from a concrete state."""
        instance = self.instances[index].instance
        code = instance.message_code
        label = instance.label
        if code is not None:  # Each message of an unordered link has a label of its own.
            label += evaluate([code], cells)[0]
        return self.system.step(label, cells)

    def relation(self, instance: EncodedInstance, after: StateVector) -> Term:
        """Return the transition relation of ``instance`` between ``now`` and ``after``."""
        equations = [var == instance.updates.get(index, self.now.terms[index]) for index, var in enumerate(after.terms)]
        return z3.And(instance.enabled, *equations)

    @cached_property
    def error(self) -> Term:
        """The condition that some step from the current state has a model error."""
        return z3.simplify(z3.Or([i.error for i in self.instances]))

    def in_scope(self, scope: Scope) -> Term:
        """Return the condition under which properties of ``scope`` are checked in the current state."""
        if scope is Scope.ALWAYS:
            return z3.BoolVal(True)
        steps = [i.enabled for i in self.instances if scope not in i.checked_scopes]
        return z3.And(z3.Not(self.error), *map(z3.Not, steps))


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
