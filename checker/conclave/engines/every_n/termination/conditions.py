"""Verification conditions stating that every run ends, and ends in the right state, for every number of nodes.

Each step decreases the ranking function, so no run is infinite; faults are either counted or assumed to stop. A run may
end only if no fair step is enabled, so one must be enabled in every state in which ending would violate the property.
The only fairness assumed is that an enabled step is eventually taken if nothing else happens.

A measure with ``lowered_by`` also uses the strong fairness of that rule. Once this measure and the earlier ones have
stopped falling, the rule is no longer taken by a node whose measure is true. So it is eventually disabled for them.
"""

from collections.abc import Iterator, Sequence
from copy import copy
from dataclasses import dataclass, replace
from functools import cached_property, partial
from itertools import product
from typing import Self

import z3

from conclave.base.errors import ModelMistake
from conclave.engines.every_n.invariants.goals import translate_predicate
from conclave.engines.every_n.invariants.node_induction import claims_an_extreme, least_violation
from conclave.engines.every_n.invariants.patterns import with_patterns
from conclave.engines.every_n.termination.measures import Measure, fresh_symbols
from conclave.engines.every_n.translation.evidence import ChoiceWitness, PredicateFormula
from conclave.engines.every_n.translation.formulas import DETERMINED_PREFIX, is_unsat, subterms
from conclave.engines.every_n.translation.records import constants_of
from conclave.engines.every_n.translation.signature import FALSE, TRUE, Term
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules
from conclave.engines.every_n.translation.translator import RuleTranslator
from conclave.engines.every_n.translation.writes import mentions
from conclave.engines.every_n.validation.refinement import EndConditions
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.formulas.final_conditions import excusing_steps, final_condition, witness_condition
from conclave.language.formulas.formula import Atom, Formula, atom, eventually_always
from conclave.language.formulas.negation_normal_form import NNF_FALSE, Literal, Nnf, NnfAnd, NnfConstant, NnfOr, to_nnf
from conclave.language.model import Model, Rule
from conclave.language.network import Order
from conclave.language.properties import Property, is_checked_if_enabled
from conclave.language.rules import Fairness, FairnessGroup, RuleKind
from conclave.language.timeouts.budget import has_timeouts
from conclave.language.timers import tick

RLIMIT = 1_000_000
"""Z3's resource limit for showing that delivery does not depend on the content of a message."""

FULFILLED_INITIALLY = "every initial state fulfills the property"


@dataclass(frozen=True, eq=False)
class VerificationCondition:
    """Formulas that must be unsatisfiable together with the lemmas. ``problem`` describes what may happen if not."""

    name: str
    problem: str
    formulas: Sequence[Term]
    easier: VerificationCondition | None = None
    """A variant with fewer formulas. Refuting it suffices."""
    is_about_end: bool = False
    step: GuardedTransition | None = None


@dataclass(frozen=True, eq=False)
class EndLemma:
    """A step of the argument about the states in which a run may end, which is often too long for a solver.

    Its closed ``formula`` needs no validation: a proof assumes just what it has proved.
    """

    name: str
    description: str
    formula: Term


class TerminationConditions:
    """The conditions under which a temporal formula holds on all runs, given the measures."""

    problem = "a run may end although the property does not hold"

    def __init__(self, model: Model, rules: TranslatedRules, measures: Sequence[Measure], formula: Formula) -> None:
        self._model = model
        self._rules = rules
        self.measures = measures

        nnf = to_nnf(formula)
        self.ending = final_condition(nnf)
        self.fulfilled = witness_condition(nnf)
        self._assumed = set(excusing_steps(nnf))
        self._declared = {rule.name: rule for rule in model.rules}
        self.predicates: list[PredicateFormula] = []  # the model's predicates that were translated so far

        for measure in measures:
            if measure.function is not None and not self.may_use_fairness(measure):
                problem = f'a proof cannot use that {measure.options.lowered_by} lowers "{measure.description}"'
                rule = 'name a rule of one node with fair="strong" and no bound'
                remedy = f"return a truth value for one node, {rule}, and use no @timeout"
                raise ModelMistake(problem, remedy, position_of(measure.function))

    def with_measures(self, measures: Sequence[Measure]) -> Self:
        """Return the conditions with these guessed measures, which come last."""
        extended = copy(self)
        extended.measures = [*(stated for stated in self.measures if stated.function is not None), *measures]
        return extended

    @cached_property
    def holds_at_end(self) -> Term:
        """The condition on a state under which every run that ends there satisfies the property."""
        return self._translate(self.ending)

    @cached_property
    def is_fulfilled(self) -> Term:
        """The condition on a state under which every run through it satisfies the property, even an infinite one."""
        return self._translate(self.fulfilled)

    def initial_condition(self) -> VerificationCondition | None:
        """Return that every initial state fulfills the property, which then needs no measure. None if no state can."""
        if self.fulfilled == NNF_FALSE:
            return None
        initially = self._rules.initially
        is_open = [initially.guard, z3.Not(initially.after(self.is_fulfilled))]
        return VerificationCondition(FULFILLED_INITIALLY, "an initial state may not fulfill the property", is_open)

    def is_assumed_finite(self, name: str) -> bool:
        """Return whether a step need not decrease a measure: a bounded network fault, or a fault assumed to stop."""
        rule = self._declared[name]
        is_network_fault = rule.is_bounded and rule.function is None
        return rule.kind is RuleKind.FAULT and (is_network_fault or name in self._assumed)

    def conditions(self, end_lemmas: Sequence[EndLemma] = ()) -> Iterator[VerificationCondition]:
        for measure in self.measures:
            if z3.is_int(measure.value):
                problem = f'"{measure.description}" may be negative'
                is_negative = [*measure.type_guards, measure.value < 0]
                yield VerificationCondition(f"not negative: {measure.description}", problem, is_negative)
        for step in self._rules.steps:
            if not self.is_assumed_finite(step.name):
                yield from self._decrease_conditions(step)

        yield from self._end_conditions(end_lemmas)

    def _end_conditions(self, end_lemmas: Sequence[EndLemma]) -> Iterator[VerificationCondition]:
        """Yield that each lemma, and then the property, follows from the disabled steps and the earlier lemmas."""
        is_wrong = z3.Not(self.holds_at_end)
        known = list(self.ends.formulas)
        for lemma in end_lemmas:
            problem = f'the lemma "{lemma.description}" may be false where a run may end'
            violation = [z3.Not(lemma.formula)]
            easier = None
            if claims_an_extreme(lemma.formula):
                violation = least_violation(lemma.formula)
                easier = VerificationCondition(f"in any state: {lemma.name}", problem, violation, is_about_end=True)

            name = f"at the end: {lemma.name}"
            yield VerificationCondition(name, problem, [*violation, *known], easier, is_about_end=True)
            known.append(lemma.formula)
        yield VerificationCondition("the end", self.problem, [is_wrong, *known], is_about_end=True)

    @cached_property
    def ends(self) -> EndConditions:
        """The formulas that hold wherever a run may end."""
        disabled = [self._disabled(step) for step in self._rules.steps if self._has_exact_guard(step)]
        return EndConditions(disabled, self.prevents_end)

    def horizon_conditions(self) -> Iterator[VerificationCondition]:
        """Yield that no run ends in a wrong state because a bound cuts off the steps that prevent an end."""
        steps = [step for step in self._rules.steps if self.prevents_end(self._declared[step.name])]
        # A prompt step stops time even if it is cut off, so a running timer prevents no end.
        free = [step for step in steps if not step.bounds and self._declared[step.name].function is not tick]
        disabled = [self._disabled(step) for step in free if self._has_exact_guard(step)]

        for step in steps:
            for bound in step.bounds:
                problem = f"within({bound.source.text}) may cut off step {step.name} before the property holds"
                is_cut_off = [step.guard, bound.is_exceeded, z3.Not(self.holds_at_end), *disabled]
                yield VerificationCondition(f"{step.name} at the horizon", problem, is_cut_off)

    def prevents_end(self, rule: Rule) -> bool:
        """Return whether a run cannot end while ``rule`` is enabled."""
        return rule.is_fair

    def _decrease_conditions(self, step: GuardedTransition) -> Iterator[VerificationCondition]:
        """Yield the conditions that ``step`` decreases some measure and increases no earlier one."""
        taken: list[Term] = [with_patterns(step.guard), z3.Not(self.is_fulfilled)]
        taken += [fact for _, fact in self._owners(step)]
        unchanged: list[Term] = []
        condition = partial(VerificationCondition, step=step)
        for measure in self.measures:
            if step.name == measure.options.lowered_by:
                problem = f'step {step.name} may not lower "{measure.description}"'
                own = measure.instantiate(step.arguments).value
                stays = [*taken, *unchanged, own, step.after(own)]
                yield condition(f"{step.name} lowers: {measure.description}", problem, stays)
            if step.changes(measure.value):
                problem = f'step {step.name} may raise "{measure.description}" and lower nothing that comes before'
                is_raised = [*taken, *unchanged, *measure.increased_by(step)]
                yield condition(f"{step.name} does not raise: {measure.description}", problem, is_raised)
                unchanged.append(measure.unchanged_by(step))
            if measure.options.lowered_by is not None:
                helpful = self.helpful_steps[measure.options.lowered_by]
                taken.append(self._disabled(helpful, measure.instantiate(helpful.arguments).value))

        problem = f"step {step.name} may lower no measure"
        local = [*taken, *self._no_local_decrease(step)]
        easier = condition(f"{step.name} lowers a measure of its own nodes", problem, local)
        yield condition(f"{step.name} lowers a measure", problem, [*local, *unchanged], easier)

    @cached_property
    def helpful_steps(self) -> dict[str, GuardedTransition]:
        """The steps that ``lowered_by`` may name: they are strongly fair for each node, and no bound cuts them off."""
        if has_timeouts(type(self._model)):
            return {}  # a proof ignores their timing, and a fair run with timing need not be fair without it

        helpful = {}
        for step in self._rules.steps:
            rule = self._declared[step.name]
            is_strong = rule.fairness is Fairness.STRONG and rule.per is FairnessGroup.STEP and rule.expiry is None
            kinds = [self._rules.vocabulary.kind_of(argument) for argument in step.arguments]
            is_of_node = kinds == [self._rules.vocabulary.node_kind] and not rule.parameters[0].is_random
            if is_strong and is_of_node and not step.bounds and self._has_exact_guard(step):
                helpful[step.name] = step
        return helpful

    def may_use_fairness(self, measure: Measure) -> bool:
        """Return whether the ``lowered_by`` of a measure is valid, if it has one."""
        is_flag = len(measure.variables) == measure.arity == 1 and z3.is_bool(measure.value)
        return measure.options.lowered_by is None or (is_flag and measure.options.lowered_by in self.helpful_steps)

    def _owners(self, step: GuardedTransition) -> Iterator[tuple[Term, Term]]:
        """Yield the owner of each argument that may be an identifier, with the instance of the axiom that defines it.

        No rule mentions an owner, so no pattern leads Z3 to this instance. Whether it finds it even so depends on the
        order of its terms, and that depends on all that the process has done before.
        """
        vocabulary = self._rules.vocabulary
        node = vocabulary.node_kind
        for leaf, term in product(self._rules.identifiers, step.parameters):
            if z3.is_int(term) and vocabulary.kinds[str(term)] is not node:
                owner = z3.Function(f"owner of {leaf.name}", z3.IntSort(), z3.IntSort())(term)
                yield owner, z3.Implies(leaf.value.contains(term), z3.And(node.contains(owner), leaf(owner) == term))

    def _no_local_decrease(self, step: GuardedTransition) -> Iterator[Term]:
        """Yield that no measure decreases at the step's own nodes. This spares the solver these instantiations."""
        arguments = [constants_of(argument) for argument in step.arguments]
        kinds = self._rules.vocabulary.kinds
        node = self._rules.vocabulary.node_kind
        nodes = [term for term in step.parameters if kinds[str(term)] is node]
        nodes += [owner for owner, _ in self._owners(step)]

        for measure in self.measures:
            if step.changes(measure.value):
                sorts = [term.sort() for term in measure.names[measure.arity :]]
                messages: list[Sequence[Term]] = [()]
                if sorts:
                    messages = [parts for parts in arguments if [term.sort() for term in parts] == sorts]
                for chosen, message in product(product(nodes, repeat=measure.arity), messages):
                    yield measure.instantiate([*chosen, *message]).not_decreased_by(step)

    # Enabledness.

    def _has_exact_guard(self, step: GuardedTransition) -> bool:
        """Return whether ``step`` prevents a run from ending, and its guard is exact."""
        rule = self._declared[step.name]
        if not self.prevents_end(rule) or rule.function is None:
            return False
        if rule.function is tick:
            return True

        parameters = {*map(str, step.parameters)}
        hangs = rule.may_hang and self._model.parameters.get("hangs", 0) != 0
        has_no_havoc = all(str(term) in parameters or _is_choice(term) for term in fresh_symbols(step.guard))
        return has_no_havoc and not hangs and self._accepts_head(rule, step)

    def _accepts_head(self, rule: Rule, step: GuardedTransition) -> bool:
        """Return whether a link's head can be delivered if any message can. The formulas do not know the order."""
        if rule.network is None or self._model.networks[rule.network].order is not Order.FIFO:
            return True

        # Ask whether some message in transit is refused while another is accepted.
        variable = self._rules.vocabulary.attribute(rule.network)
        target, source, message = step.arguments[:3]
        first, parts = RuleTranslator(self._rules.vocabulary).fresh_value("first", variable.kind)
        guard = self._without_counter_limits(_without_choices(step, step.guard))
        if any(map(_is_choice, fresh_symbols(guard))):
            return False  # another message may lead to another choice
        is_refused = z3.Not(z3.substitute(guard, *zip(constants_of(message), parts, strict=True)))
        is_in_transit = variable.leaves[0](source, target, *parts) > 0
        return is_unsat(RLIMIT, variable.kind.contains(first), is_in_transit, guard, is_refused)

    def _disabled(self, step: GuardedTransition, *premises: Term) -> Term:
        """Return a formula stating that ``step`` is disabled for all values of its parameters that meet ``premises``.

        While a timer runs, either time passes or a prompt step is enabled, and that step is fair too.
        """
        if self._declared[step.name].function is tick:
            some_timer_runs, _ = step.requirements[0]
            return z3.Not(some_timer_runs)

        guard = self.enabling(step)
        if premises:
            guard = z3.And(*premises, guard)
        constants = {str(term): term for term in fresh_symbols(guard)}
        is_disabled = z3.Not(guard)
        if not constants:
            return is_disabled
        return with_patterns(z3.ForAll([*constants.values()], is_disabled))

    def enabling(self, step: GuardedTransition) -> Term:
        """Return the condition under which a step with an exact guard is enabled in the model."""
        guard = _without_choices(step, step.narrow_guard)
        for choice in filter(_is_choice, fresh_symbols(guard)):  # a quantifier needs a variable that has a type
            witness = self._rules.vocabulary.witnesses[str(choice)].meaning
            assert isinstance(witness, ChoiceWitness)
            guard = z3.substitute(guard, (choice, witness.variable))
        return self._without_counter_limits(guard)

    def _without_counter_limits(self, guard: Term) -> Term:
        """Drop the demands that a computed value is below the end of its counter or of ``int``.

        That end stands for a number above all that one run uses, and stops no step. The ranges of parameters stay.
        """
        ends = [kind.high for kind in self._rules.vocabulary.unbounded]
        comparisons = (term for term in subterms(guard, is_deep=False) if z3.is_lt(term))
        limits = [term for term in comparisons if any(map(term.arg(1).eq, ends)) and not z3.is_const(term.arg(0))]
        return z3.substitute(guard, *((limit, TRUE) for limit in limits))

    def _translate(self, formula: Nnf) -> Term:
        match formula:
            case NnfConstant(value):
                return TRUE if value else FALSE
            case Literal(Atom() as atom, positive):
                assert atom.predicate is not None
                pred = translate_predicate(self._rules.vocabulary, atom.predicate, atom.arguments)
                literal = pred if positive else replace(pred, formula=z3.Not(pred.formula), value=False)
                self.predicates.append(literal)
                return literal.formula
            case NnfAnd(parts) | NnfOr(parts):
                # The parts are sorted, so that the formula is the same in every run.
                operands = [self._translate(part) for part in sorted(parts, key=str)]
                return z3.And(operands) if isinstance(formula, NnfAnd) else z3.Or(operands)
        raise AssertionError(formula)


def _is_choice(term: Term) -> bool:
    """Return whether ``term`` is a value that the guard determines, such as the least element of a list."""
    return bool(z3.is_const(term) and str(term).startswith(DETERMINED_PREFIX))


def _without_choices(step: GuardedTransition, guard: Term) -> Term:
    """Drop the definitions of the choices that no other requirement reads. Some value always satisfies them."""
    kept = [required for required, _ in step.requirements]
    for choice in sorted(filter(_is_choice, fresh_symbols(guard)), key=_age):
        readers = [required for required in kept if mentions(required, choice)]
        if len(readers) == 1:
            kept = [required for required in kept if required is not readers[0]]
            guard = z3.substitute(guard, (readers[0], TRUE))
    return guard


def _age(choice: Term) -> int:
    """The definition of a choice may read earlier ones, so the latest comes first."""
    return -int(str(choice).removeprefix(DETERMINED_PREFIX))


class QuiescenceConditions(TerminationConditions):
    """The conditions for a property of quiescent or terminal states."""

    problem = "the property may be false in a state in which it is asked"

    def __init__(self, model: Model, rules: TranslatedRules, prop: Property) -> None:
        super().__init__(model, rules, (), eventually_always(atom(prop.function, prop.name)))
        self._scope = prop.scope

    def is_assumed_finite(self, name: str) -> bool:
        return True  # runs need not end

    def horizon_conditions(self) -> Iterator[VerificationCondition]:
        return iter(())  # a state in which a step is cut off is not asked

    def prevents_end(self, rule: Rule) -> bool:
        return not is_checked_if_enabled(rule, self._scope)
