"""Verification conditions stating that every run ends, and ends in the right state, for every number of nodes.

Each step decreases the ranking function, so no run is infinite; faults are either counted or assumed to stop. A run may
end only if no fair step is enabled, so one must be enabled in every state in which ending would violate the property.
The only fairness assumed is that an enabled step is eventually taken if nothing else happens.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import product

import z3

from conclave.every_n.invariants.goals import claim_of
from conclave.every_n.invariants.patterns import patterned
from conclave.every_n.termination.measures import Measure, made_up
from conclave.every_n.translation.arguments import constants_of
from conclave.every_n.translation.evidence import Claim
from conclave.every_n.translation.execution import Execution
from conclave.every_n.translation.signature import FALSE, TRUE, Term
from conclave.every_n.translation.steps import Rules, Step
from conclave.every_n.validation.refinement import Ends
from conclave.language.endings import ending, fulfilled, steps_that_end
from conclave.language.formula import Atom, Formula, atom, eventually_always
from conclave.language.model import Model, Rule
from conclave.language.negation_normal_form import All, Literal, Normal, Some, Truth, normal
from conclave.language.network import Order
from conclave.language.properties import Property, is_asked_beside
from conclave.language.rules import RuleKind
from conclave.language.timers import tick
from conclave.smt.solvers import check

EFFORT = 1_000_000
"""Z3's resource limit for showing that delivery does not depend on the content of a message."""


@dataclass(frozen=True, eq=False)
class Question:
    """Formulas that must be unsatisfiable together with the lemmas. ``problem`` describes what may happen if not."""

    name: str
    problem: str
    formulas: Sequence[Term]
    easier: Question | None = None
    """A variant with fewer formulas. Refuting it suffices."""


class Endings:
    """The conditions under which a temporal formula holds on all runs, given the measures."""

    problem = "a run may end although the property does not hold"

    def __init__(self, model: Model, rules: Rules, measures: Sequence[Measure], formula: Formula) -> None:
        self._model, self._rules, self.measures = model, rules, measures
        nnf = normal(formula)
        self.ending, self.fulfilled, self._assumed = ending(nnf), fulfilled(nnf), set(steps_that_end(nnf))
        self._declared = {rule.name: rule for rule in model.rules}
        self._claims: list[Claim] = []

    @cached_property
    def ends_well(self) -> Term:
        """The condition on a state under which every run that ends there satisfies the property."""
        return self._said(self.ending)

    @cached_property
    def is_fulfilled(self) -> Term:
        """The condition on a state under which every run through it satisfies the property, even an infinite one."""
        return self._said(self.fulfilled)

    def stops(self, name: str) -> bool:
        """Return whether a step need not decrease a measure: a bounded network fault, or a fault assumed to stop."""
        rule = self._declared[name]
        is_network_fault = rule.is_bounded and rule.function is None
        return rule.kind is RuleKind.FAULT and (is_network_fault or name in self._assumed)

    @property
    def questions(self) -> Iterator[Question]:
        for measure in self.measures:
            if z3.is_int(measure.value):
                problem = f'"{measure.said}" may be negative'
                yield Question(f"not negative: {measure.said}", problem, [*measure.inside, measure.value < 0])
        for step in self._rules.steps:
            if not self.stops(step.name):
                yield from self._about(step)
        yield self.at_the_end

    @property
    def at_the_end(self) -> Question:
        """The condition that the property holds wherever a run may end."""
        return Question("the end", self.problem, [z3.Not(self.ends_well), *self.ends.formulas])

    @cached_property
    def ends(self) -> Ends:
        """The formulas that hold wherever a run may end."""
        return Ends([self._impossible(step) for step in self._rules.steps if self._is_known(step)], self.goes_on)

    @property
    def claims(self) -> list[Claim]:
        """The model's predicates that were translated for the conditions so far."""
        return self._claims

    def goes_on(self, rule: Rule) -> bool:
        """Return whether a run cannot end while ``rule`` is enabled."""
        return rule.is_fair

    def _about(self, step: Step) -> Iterator[Question]:
        """Yield the conditions that ``step`` decreases some measure and increases no earlier one."""
        taken: list[Term] = [step.guard, z3.Not(self.is_fulfilled)]
        unchanged: list[Term] = []
        for m in self.measures:
            if step.changes(m.value):
                problem = f'step {step.name} may raise "{m.said}" and lower nothing that comes before'
                yield Question(
                    f"{step.name} does not raise: {m.said}", problem, [*taken, *unchanged, *m.rises_in(step)]
                )
                unchanged.append(m.is_left_by(step))
        problem = f"step {step.name} may lower no measure"
        local = [*taken, *self._at_hand(step)]
        easier = Question(f"{step.name} lowers a measure of its own nodes", problem, local)
        yield Question(f"{step.name} lowers a measure", problem, [*local, *unchanged], easier)

    def _at_hand(self, step: Step) -> Iterator[Term]:
        """Yield that no measure decreases at the step's own nodes. This spares the solver these instantiations."""
        arguments = [constants_of(argument) for argument in step.arguments]
        terms = [part for parts in arguments for part in parts]
        kinds = self._rules.vocabulary.kinds
        node = self._rules.vocabulary.kind_of_nodes
        nodes = [term for term in terms if kinds[str(term)] is node]
        for leaf in self._rules.names:
            owner = z3.Function(f"owner of {leaf.name}", z3.IntSort(), z3.IntSort())
            for term in terms:
                if z3.is_int(term) and kinds[str(term)] is not node:
                    is_owned = z3.And(node.holds(owner(term)), leaf(owner(term)) == term)
                    yield z3.Implies(leaf.value.holds(term), is_owned)
                    nodes.append(owner(term))
        for measure in self.measures:
            if step.changes(measure.value):
                sorts = [term.sort() for term in measure.names[measure.arity :]]
                messages = [parts for parts in arguments if [term.sort() for term in parts] == sorts] if sorts else [()]
                for chosen, message in product(product(nodes, repeat=measure.arity), messages):
                    yield measure.of([*chosen, *message]).stays_in(step)

    # Enabledness.

    def _is_known(self, step: Step) -> bool:
        """Return whether ``step`` prevents a run from ending, and its guard is exact."""
        rule = self._declared[step.name]
        if not self.goes_on(rule) or rule.function is None:
            return False
        if rule.function is tick:
            return True
        parameters = {str(part) for argument in step.arguments for part in constants_of(argument)}
        hangs = rule.may_hang and self._model.parameters.get("hangs", 0) != 0
        return {str(term) for term in made_up(step.guard)} <= parameters and not hangs and self._takes_first(rule, step)

    def _takes_first(self, rule: Rule, step: Step) -> bool:
        """Return whether a link's head can be delivered if any message can. The formulas do not know the order."""
        if rule.network is None or self._model.networks[rule.network].order is not Order.FIFO:
            return True
        variable = self._rules.vocabulary.attribute(rule.network)
        target, source, message = step.arguments[:3]
        first, parts = Execution(self._rules.vocabulary).some("first", variable.kind)
        solver = z3.SimpleSolver()
        solver.set("rlimit", EFFORT)
        solver.add(variable.kind.holds(first), variable.leaves[0](source, target, *parts) > 0, step.guard)
        solver.add(z3.Not(z3.substitute(step.guard, *zip(constants_of(message), parts, strict=True))))
        return bool(check(solver) == z3.unsat)

    def _impossible(self, step: Step) -> Term:
        """Return a formula stating that ``step`` is disabled for all values of its parameters.

        While a timer runs, either time passes or a prompt step is enabled, and that step is fair too.
        """
        if self._declared[step.name].function is tick:
            return z3.Not(step.demands[0][0])
        constants = {str(term): term for term in made_up(step.narrow_guard)}
        if not constants:
            return z3.Not(step.narrow_guard)
        return patterned(z3.ForAll([*constants.values()], z3.Not(step.narrow_guard)))

    def _said(self, formula: Normal) -> Term:
        match formula:
            case Truth(value):
                return TRUE if value else FALSE
            case Literal(Atom() as atom, positive):
                assert atom.predicate is not None
                pred = claim_of(self._rules.vocabulary, atom.predicate, atom.arguments)
                self._claims.append(pred if positive else replace(pred, formula=z3.Not(pred.formula), value=False))
                return self._claims[-1].formula
            case All(parts) | Some(parts):
                operands = [self._said(part) for part in sorted(parts, key=str)]
                return z3.And(operands) if isinstance(formula, All) else z3.Or(operands)
        raise AssertionError(formula)


class AtRest(Endings):
    """The conditions for a property of quiescent or terminal states."""

    problem = "the property may be false in a state in which it is asked"

    def __init__(self, model: Model, rules: Rules, prop: Property) -> None:
        super().__init__(model, rules, (), eventually_always(atom(prop.function, prop.name)))
        self._scope = prop.scope

    def stops(self, name: str) -> bool:
        return True  # runs need not end

    def goes_on(self, rule: Rule) -> bool:
        return not is_asked_beside(rule, self._scope)

    @property
    def questions(self) -> Iterator[Question]:
        yield self.at_the_end
