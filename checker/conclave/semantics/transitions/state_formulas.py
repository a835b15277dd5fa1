"""Boolean combinations of a model's predicates, compiled to expressions."""

from conclave.language.formulas.formula import Atom
from conclave.language.formulas.negation_normal_form import Literal, Nnf, NnfAnd, NnfConstant, NnfOr, sorted_operands
from conclave.semantics.transitions.expr import Expr, Terms
from conclave.semantics.transitions.system import Predicate, TransitionSystem


class StateFormulas:
    """Compiles state formulas, and collects the ``predicates`` that they use."""

    def __init__(self, system: TransitionSystem, terms: Terms | None = None) -> None:
        self.system = system
        self.terms = Terms() if terms is None else terms
        self.predicates: dict[Atom, Predicate] = {}

    def value(self, formula: Nnf) -> Expr:
        """Return the expression that is true in the states that satisfy ``formula``."""
        match formula:
            case Literal(Atom() as atom, positive):
                if atom not in self.predicates:
                    self.predicates[atom] = self.system.compile_predicate(atom.name, atom.predicate, atom.arguments)
                holds = self.predicates[atom].value
                return holds if positive else self.terms.not_(holds)
            case NnfAnd(parts):
                return self.terms.and_(*map(self.value, sorted_operands(parts)))
            case NnfOr(parts):
                return self.terms.or_(*map(self.value, sorted_operands(parts)))

        assert isinstance(formula, NnfConstant)
        return self.terms.bool(formula.value)

    @property
    def error(self) -> Expr:
        """The condition that evaluating one of the predicates so far is a model error."""
        return self.terms.or_(*(predicate.error for predicate in self.predicates.values()))
