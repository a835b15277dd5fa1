"""Finds the properties that hold vacuously, as far as an invariant shows it."""

from typing import NamedTuple

from conclave.base.errors import ModelMistake
from conclave.engines.bdd.prover import ProofAttempt, Proved
from conclave.engines.bdd.subject import ProofSubject
from conclave.engines.bdd.variables import Unsupported
from conclave.engines.liveness.decide import find_vacuity
from conclave.engines.liveness.graph.valuation import met_goal
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.formulas.formula import Always, CtlFormula, Formula, is_propositional, steps_of
from conclave.language.formulas.negation_normal_form import to_nnf
from conclave.language.model import Model
from conclave.language.properties import NO_MODEL_ERROR, Property, Scope, TemporalProperty
from conclave.semantics.transitions.state_formulas import StateFormulas
from conclave.verdicts.violations import formula_errors


class Vacuity(NamedTuple):
    """Why a property holds vacuously, if it does: a ``reason``, or a goal that is true in every initial state."""

    reason: str | None = None
    met_goal: Formula | None = None


def state_vacuity(proved: Proved, prop: Property | TemporalProperty) -> str | None:
    """Return why a state property holds vacuously, if it does. ``VacuityCheck`` has the temporal ones."""
    if not isinstance(prop, Property) or prop is NO_MODEL_ERROR:
        return None
    if prop.name in proved.vacuous and prop.needs_end_state:
        kind = "quiescent" if prop.scope is Scope.QUIESCENT else "terminal"
        return f"no {kind} state is reachable"

    is_trivial = next(p for p in proved.subject.system.predicates if p.name == prop.name).is_always_true
    if is_trivial and prop.lacking is not None:
        return prop.lacking.missing
    return None


class VacuityCheck:
    """Asks the states of a complete attempt. It misses a premise that is temporal, or true in abstract states alone."""

    def __init__(self, model: Model, subject: ProofSubject, attempt: ProofAttempt) -> None:
        self._model = model
        self._subject = subject
        self._attempt = attempt
        self._formulas = StateFormulas(subject.system)

    def vacuity(self, prop: TemporalProperty, formula: Formula) -> Vacuity:
        model = self._model
        with formula_errors(prop):
            formula = resolve_atoms(model, formula)
            witness = prop.witness(model)
            if witness is not None:
                witness = resolve_atoms(model, witness)

        if reason := find_vacuity(formula, self._holds):
            return Vacuity(reason)
        if witness is not None and self._is_true(~witness, is_initial=False):
            return Vacuity(prop.hints.vacuity(model) or f"no run has a moment with {witness}")
        return Vacuity(met_goal=met_goal(formula, self._holds))

    def _holds(self, formula: Formula) -> bool:
        """Return whether a formula is known to hold: one about the initial states, or one about all states."""
        match formula:
            case Always(body) | CtlFormula(path="A", operator="G", operands=(body,)):
                return self._is_true(body, is_initial=False)
        return self._is_true(formula, is_initial=True)

    def _is_true(self, formula: Formula, is_initial: bool) -> bool:
        if not is_propositional(formula) or steps_of(formula):
            return False
        attempt = self._attempt
        try:
            is_false = attempt.encoding.condition(self._formulas.value(to_nnf(formula, positive=False)))
            self._subject.require_capacity_independence(attempt.encoding)
            return not attempt.has_state([is_false], attempt.search.initial() if is_initial else None)
        except ModelMistake, Unsupported, MemoryError:  # the proof does not need this predicate, and stays valid
            return False
