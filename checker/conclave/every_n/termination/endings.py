"""That every run ends, and how, for every number of nodes.

Each step lowers a measure, so that no run goes on forever; faults are counted, or taken to stop. A run ends only where
no step is possible that fairness owes: wherever the property does not follow from such an end, some step is. So nothing
is asked of fairness but that a possible step is taken in the end, if nothing else happens.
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
"""What Z3 may do to see that a message arrives whatever it says."""


@dataclass(frozen=True, eq=False)
class Question:
    """Formulas that cannot all be true together with the lemmas. Otherwise ``problem`` says what may happen."""

    name: str
    problem: str
    formulas: Sequence[Term]
    easier: Question | None = None
    """With fewer formulas: to answer it is enough."""


class Endings:
    """What has to be shown of a model so that a formula holds of its runs, given what runs out."""

    problem = "a run may end although the property does not hold"

    def __init__(self, model: Model, rules: Rules, measures: Sequence[Measure], claim: Formula) -> None:
        self._model, self._rules, self.measures = model, rules, measures
        of = normal(claim)
        self.ending, self.fulfilled, self._assumed = ending(of), fulfilled(of), set(steps_that_end(of))
        self._declared = {rule.name: rule for rule in model.rules}
        self._claims: list[Claim] = []

    @cached_property
    def ends_well(self) -> Term:
        """That the claim holds of each run that ends in a state."""
        return self._said(self.ending)

    @cached_property
    def is_fulfilled(self) -> Term:
        """That the claim holds of each run that comes by a state: what happens there need not end."""
        return self._said(self.fulfilled)

    def stops(self, name: str) -> bool:
        """Whether a step is taken so often only that no measure has to fall: it is a fault of a network, or assumed."""
        rule = self._declared[name]
        is_of_network = rule.is_bounded and rule.function is None
        return rule.kind is RuleKind.FAULT and (is_of_network or name in self._assumed)

    @property
    def questions(self) -> Iterator[Question]:
        """All that has to be shown besides the lemmas."""
        for one in self.measures:
            if z3.is_int(one.value):
                problem = f'"{one.said}" may be negative'
                yield Question(f"not negative: {one.said}", problem, [*one.inside, one.value < 0])
        for step in self._rules.steps:
            if not self.stops(step.name):
                yield from self._about(step)
        yield self.at_the_end

    @property
    def at_the_end(self) -> Question:
        """That the claim holds wherever a run may end."""
        return Question("the end", self.problem, [z3.Not(self.ends_well), *self.ends.formulas])

    @cached_property
    def ends(self) -> Ends:
        """What is true wherever a run may end."""
        return Ends([self._impossible(step) for step in self._rules.steps if self._is_known(step)], self.goes_on)

    @property
    def claims(self) -> list[Claim]:
        """What the questions made so far say of the predicates of the model."""
        return self._claims

    def goes_on(self, rule: Rule) -> bool:
        """Whether no run ends where a rule has a step."""
        return rule.is_fair

    def _about(self, step: Step) -> Iterator[Question]:
        """That a step lowers something, and raises nothing before."""
        taken: list[Term] = [step.guard, z3.Not(self.is_fulfilled)]
        before: list[Term] = []
        for one in self.measures:
            if step.changes(one.value):
                problem = f'step {step.name} may raise "{one.said}" and lower nothing that comes before'
                yield Question(
                    f"{step.name} does not raise: {one.said}", problem, [*taken, *before, *one.rises_in(step)]
                )
                before.append(one.is_left_by(step))
        problem = f"step {step.name} may lower no measure"
        at_hand = [*taken, *self._at_hand(step)]
        easier = Question(f"{step.name} lowers a measure of its own nodes", problem, at_hand)
        yield Question(f"{step.name} lowers a measure", problem, [*at_hand, *before], easier)

    def _at_hand(self, step: Step) -> Iterator[Term]:
        """That no measure falls for the nodes which a step speaks of: solvers need not look for these."""
        arguments = [constants_of(one) for one in step.arguments]
        terms = [part for parts in arguments for part in parts]
        kinds = self._rules.vocabulary.kinds
        node = self._rules.vocabulary.kind_of_nodes
        nodes = [one for one in terms if kinds[str(one)] is node]
        for leaf in self._rules.names:
            owner = z3.Function(f"owner of {leaf.name}", z3.IntSort(), z3.IntSort())
            for one in terms:
                if z3.is_int(one) and kinds[str(one)] is not node:
                    is_owned = z3.And(node.holds(owner(one)), leaf(owner(one)) == one)
                    yield z3.Implies(leaf.value.holds(one), is_owned)
                    nodes.append(owner(one))
        for measure in self.measures:
            if step.changes(measure.value):
                sorts = [one.sort() for one in measure.names[measure.arity :]]
                messages = [parts for parts in arguments if [one.sort() for one in parts] == sorts] if sorts else [()]
                for some, message in product(product(nodes, repeat=measure.arity), messages):
                    yield measure.of([*some, *message]).stays_in(step)

    # When runs go on.

    def _is_known(self, step: Step) -> bool:
        """Whether no run ends where a step is possible, and it is known exactly when it is."""
        rule = self._declared[step.name]
        if not self.goes_on(rule) or rule.function is None:
            return False
        if rule.function is tick:
            return True
        known = {str(part) for one in step.arguments for part in constants_of(one)}
        hangs = rule.may_hang and self._model.parameters.get("hangs", 0) != 0
        return {str(one) for one in made_up(step.guard)} <= known and not hangs and self._takes_first(rule, step)

    def _takes_first(self, rule: Rule, step: Step) -> bool:
        """Whether the first message of a link can arrive if any can: formulas do not know which one is the first."""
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
        """That a step is not possible, whatever the values of its parameters.

        While timers run, time passes, or a prompt step is possible: that one is owed, too.
        """
        if self._declared[step.name].function is tick:
            return z3.Not(step.demands[0][0])
        constants = {str(one): one for one in made_up(step.narrow_guard)}
        if not constants:
            return z3.Not(step.narrow_guard)
        return patterned(z3.ForAll([*constants.values()], z3.Not(step.narrow_guard)))

    def _said(self, of: Normal) -> Term:
        """What a formula about one state says."""
        match of:
            case Truth(value):
                return TRUE if value else FALSE
            case Literal(Atom() as atom, positive):
                assert atom.predicate is not None
                found = claim_of(self._rules.vocabulary, atom.predicate, atom.arguments)
                self._claims.append(found if positive else replace(found, formula=z3.Not(found.formula), value=False))
                return self._claims[-1].formula
            case All(parts) | Some(parts):
                told = [self._said(one) for one in sorted(parts, key=str)]
                return z3.And(told) if isinstance(of, All) else z3.Or(told)
        raise AssertionError(of)


class AtRest(Endings):
    """What has to be shown of a property of those states in which only faults are possible, or nothing at all."""

    problem = "the property may be false in a state in which it is asked"

    def __init__(self, model: Model, rules: Rules, one: Property) -> None:
        super().__init__(model, rules, (), eventually_always(atom(one.function, one.name)))
        self._scope = one.scope

    def stops(self, name: str) -> bool:
        return True  # runs need not end

    def goes_on(self, rule: Rule) -> bool:
        return not is_asked_beside(rule, self._scope)

    @property
    def questions(self) -> Iterator[Question]:
        yield self.at_the_end
