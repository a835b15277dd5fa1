"""What a proof from lemmas has to show, and why that implies the property.

The *invariant* is the conjunction of the types and of those lemmas that hold initially and that every step preserves.

A state property holds if the invariant excludes the states that violate it. An LTL formula holds if

1. no run takes infinitely many steps, unless that satisfies the formula: the run takes an *excused* step infinitely
   often, such as a fault that is assumed to stop, or it visits a state that *fulfills* the formula. Unfair rules and
   other faults are steps like any other. ``ranking.py`` shows this;
2. the invariant excludes the *bad ends*: states in which no fair step is enabled, and in which stuttering forever may
   violate the formula. This is the only use of fairness: a finite run that leaves a fair step enabled is unfair.

``AG(p -> EF q)`` holds if the same is true of the fair steps from states with p and without q, and no such step leads
to a state with neither. Then any fair steps from p lead to q.

A step that ``within`` cuts off does not prevent an end, since the bound may be all that stops an endless loop.

Nor does a step beyond the limit of the counters (``counters.py``) if a rule, lemma or property uses their distances,
which can tie a signal to that limit. If they use only the order, such a step prevents an end: no lemma could exclude
it. In both cases the proof covers every run within the model's spread.

A step with a model error has no successor, and prevents an end. So the invariant must exclude model errors as well, or
the verdict must say which it leaves open. The overflow of an open size is no model error, and must be excluded.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property

import z3

from conclave.base.errors import ModelMistake
from conclave.engines.smt.encoding import Encoding
from conclave.engines.smt.lasso_search import StepMatcher
from conclave.engines.smt.lemmas.counters import AbsoluteCounters, CounterTerms, counter_limit, narrow_limit
from conclave.engines.smt.numbers import Term
from conclave.language.data.counters import counter_types
from conclave.language.data.sizes import open_sizes
from conclave.language.formulas.final_conditions import excusing_steps, final_condition, witness_condition
from conclave.language.formulas.formula import Formula, atoms_of
from conclave.language.formulas.negation_normal_form import Literal, to_nnf
from conclave.language.lemmas import lemmas_for, needs_history
from conclave.language.model import Model
from conclave.language.properties import Property, Scope
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.conversion import describe_spread
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.model_properties import state_properties
from conclave.semantics.traces.absolute_counters import absolute_model
from conclave.semantics.transitions.expr import Expr
from conclave.semantics.transitions.state_formulas import StateFormulas
from conclave.semantics.transitions.system import Instance, Predicate


@dataclass(frozen=True, eq=False)
class Claim:
    """A property holds if no reachable state is ``bad``, and the steps in ``finite`` cannot go on forever.

    finite: the indices of these steps in the encoding. None for a state property.
    fulfilled: the states after which they may.
    """

    name: str
    bad: Term
    finite: frozenset[int] | None = None
    fulfilled: Term | None = None


class ProofSystem:
    """A model as Z3 terms, with absolute counters, and with the state ``properties`` compiled.

    targets: the names of all properties that are to be proved.
    is_narrow: cover only runs in which all counters stay close together, as certificates of version 0.6.0 do.
    """

    def __init__(
        self, model: Model, properties: Sequence[Property], targets: Sequence[str], is_narrow: bool = False
    ) -> None:
        self.model = model
        self._targets = targets
        self._is_narrow = is_narrow
        limit = 0
        if model.counting:
            limit = narrow_limit(model) if is_narrow else counter_limit(model)
        self._terms = CounterTerms(limit)
        self.system = compile_model(absolute_model(model, limit) if limit else model, list(properties), self._terms)
        self._counters = AbsoluteCounters(model, self.system)
        self.predicates = dict(zip((prop.name for prop in properties), self.system.predicates, strict=True))

    @cached_property
    def encoding(self) -> Encoding:
        return Encoding(self.system if self._is_narrow else self._counters.with_catching_up())

    @cached_property
    def steps(self) -> dict[int, Instance]:
        """The instances of the model that have a successor, by index."""
        rules = self.system.rules
        return {k: step for k, step in enumerate(self.system.instances) if rules[step.rule] not in HORIZONS}

    @property
    def horizon(self) -> tuple[Limit, ...]:
        """The bounds up to which a proof holds."""
        bounds = [limit for limit in self.system.horizon if limit.kind is not LimitKind.SPREAD]
        if self._is_narrow:
            text = f"counters are at most {narrow_limit(self.model)} apart"
            return (*bounds, Limit(LimitKind.SPREAD, text, is_of_engine=True))
        bounds += [Limit(LimitKind.SPREAD, describe_spread(kind)) for kind in counter_types(self.model)]
        return tuple(bounds)

    @cached_property
    def lemmas(self) -> dict[str, Term]:
        """The candidates for the invariant by name: the model's invariants, and its lemmas that need no history."""
        model = self.model
        invariants = (prop for prop in state_properties(model) if prop.scope is Scope.ALWAYS and prop.is_plain)
        functions = {prop.name: prop.function for prop in invariants}
        names = model.lemma_names  # all other properties are about the ends of runs, and so share their lemmas
        if functions.keys() >= {*self._targets}:
            names = tuple(name for target in functions for name in lemmas_for(model, target))
        functions |= {name: getattr(type(model), name) for name in names if not needs_history(model, name)}

        predicates: dict[str, Predicate] = {}
        for name, function in functions.items():
            with suppress(ModelMistake):
                predicates[name] = self.system.compile_predicate(name, function)
        return {name: self._holds(predicate) for name, predicate in predicates.items() if not predicate.is_always_true}

    def state_claim(self, prop: Property) -> Claim:
        own = self.encoding.instances[: len(self.system.instances)]
        blocking = [step.instance for step in own if prop.scope not in step.checked_scopes]
        is_asked = z3.Not(self._any([part for step in blocking for part in (step.guard, step.error)]))
        is_violated = z3.And(is_asked, z3.Not(self._holds(self.predicates[prop.name])))
        return Claim(prop.name, z3.Or(is_violated, self._is_uncovered))

    def temporal_claim(self, name: str, formula: Formula, matches: StepMatcher) -> Claim:
        """Return the claim of an LTL formula with resolved atoms."""
        nnf = to_nnf(formula)
        formulas = StateFormulas(self.system)
        truth = self.encoding.translator.truth
        ends_well = truth(formulas.value(final_condition(nnf)))
        fulfilled = truth(formulas.value(witness_condition(nnf)))
        for atom in atoms_of(formula).values():  # each of them may have a model error
            formulas.value(Literal(atom, True))

        excused = list(excusing_steps(nnf))
        finite = frozenset(
            index
            for index, step in self.steps.items()
            if not any(matches(text, self.system.rules[step.rule].name, step.arguments) for text in excused)
        )
        bad = z3.Or(z3.And(self._may_end(), z3.Not(ends_well)), truth(formulas.error))
        return Claim(name, z3.Or(bad, self._is_uncovered), finite=finite, fulfilled=fulfilled)

    def reachability_claim(self, name: str, premise: Formula, goal: Formula) -> Claim:
        """Return the claim of ``AG(premise -> EF goal)``, for propositional formulas with resolved atoms."""
        encoding = self.encoding
        formulas = StateFormulas(self.system)
        applies, is_reached = (encoding.translator.truth(formulas.value(to_nnf(part))) for part in (premise, goal))
        is_owed = z3.And(applies, z3.Not(is_reached))
        is_lost = z3.Not(z3.Or(applies, is_reached))

        fair = {k: encoding.instances[k] for k, step in self.steps.items() if self.system.rules[step.rule].is_fair}
        strays = [z3.And(step.enabled, encoding.after(is_lost, step)) for step in fair.values()]
        bad = z3.Or(z3.And(is_owed, z3.Or(self._may_end(), *strays)), encoding.translator.truth(formulas.error))
        return Claim(name, z3.Or(bad, self._is_uncovered), finite=frozenset(fair), fulfilled=z3.Not(is_owed))

    @property
    def has_open_capacity(self) -> bool:
        """Whether a size other than that of ``int`` is open. Any link or queue may be full just because of it."""
        return any(not size.is_int for size in open_sizes(self.model))

    @cached_property
    def grave_error(self) -> Term:
        """A step has a model error other than a full link or queue. The value of an open size must decide nothing."""
        if self.has_open_capacity:
            return self.encoding.error

        terms = self.system.terms
        errors = []
        for step in self.steps.values():
            failures = {check: terms.and_(check.path, check.guard, terms.not_(check.holds)) for check in step.checks}
            is_full = terms.or_(*(fails for check, fails in failures.items() if check.capacity_of is not None))
            errors.append(terms.and_(step.error, terms.not_(is_full)))
            if open_sizes(self.model):  # a step may get to a full queue only because an int has overflowed
                errors += [fails for check, fails in failures.items() if check.capacity_of is None]
        return self._any(errors)

    @cached_property
    def _is_uncovered(self) -> Term:
        return self._any([] if self._is_narrow else [self._counters.cannot_catch_up])

    def _may_end(self) -> Term:
        """Return the condition that a run may end. The atoms of the property must have been compiled."""
        system = self.system
        fair = [step for step in self.steps.values() if system.rules[step.rule].is_fair]
        reasons = [part for step in fair for part in (step.guard, step.error)]

        _ = self.lemmas  # compiling them shows how they use counters
        sees_limit = self._terms.uses_distances and not self._is_narrow
        if sees_limit or any(limit.kind is not LimitKind.SPREAD for limit in system.horizon):
            reasons.append(self._counters.is_shifted)
        else:
            reasons += [step.condition for step in system.cut_off if system.rules[step.block.rule].is_fair]
        return z3.Not(self._any(reasons))

    def _holds(self, predicate: Predicate) -> Term:
        value, error = self.encoding.translator.values([predicate.value, predicate.error])
        return z3.And(value, z3.Not(error))

    def _any(self, conditions: Sequence[Expr]) -> Term:
        return z3.Or(z3.BoolVal(False), *self.encoding.translator.values(conditions))
