"""Recognizes common LTL formulas that need no automaton: a violation is a path to a trigger, then a fair SCC."""

from collections.abc import Sequence
from dataclasses import dataclass, field

from conclave.engines.liveness.ltl.audit import audit_translation
from conclave.language.formulas.formula import TRUE, Always, And, Eventually, Formula, StepAtom
from conclave.language.formulas.negation_normal_form import (
    NNF_FALSE,
    NNF_TRUE,
    Literal,
    Nnf,
    NnfAnd,
    NnfRelease,
    NnfUntil,
    balanced_tree,
    from_nnf,
    sorted_operands,
    to_nnf,
)
from conclave.language.formulas.patterns import is_state_formula

MAX_ACCEPTANCE_SETS = 30
"""Acceptance sets are stored as bits of an int32."""


@dataclass(frozen=True)
class FormulaShape:
    """The violations of a formula, described by state formulas.

    A violating run starts in ``first`` and reaches ``trigger`` (at once, if that is None). From there on, ``hold`` is
    always true, no step in ``forbidden`` is taken, and each formula in ``recur`` is true infinitely often. From some
    later point on, ``lasting`` is always true as well, and no step in ``ceasing`` is taken.
    """

    trigger: Formula | None
    hold: Formula
    recur: tuple[Formula, ...] = ()
    first: Formula = TRUE
    lasting: Formula = TRUE
    forbidden: tuple[StepAtom, ...] = ()
    ceasing: tuple[StepAtom, ...] = ()

    @property
    def is_plain(self) -> bool:
        """Whether a violation may take any step, and its loop is subject to no more than the way to it."""
        return self.lasting == TRUE and not self.forbidden and not self.ceasing

    @property
    def is_safety(self) -> bool:
        """Whether reaching the trigger refutes the formula, however the run continues."""
        return self.trigger is not None and self.hold == TRUE and not self.recur and self.is_plain

    @property
    def violation(self) -> Formula:
        """The formula that holds in exactly the violating runs."""
        settled = Always(balanced_tree(And, [self.lasting, *(~step for step in self.ceasing)]))
        kept = [self.hold, *(~step for step in self.forbidden), *map(Eventually, self.recur)]
        rest = Always(balanced_tree(And, kept)) & Eventually(settled)
        return self.first & (rest if self.trigger is None else Eventually(self.trigger & rest))


def conjuncts(formula: Formula) -> list[Formula]:
    """Split a formula into conjuncts, distributing ``always`` over conjunction."""
    match formula:
        case And(left, right):
            return conjuncts(left) + conjuncts(right)
        case Always(And(left, right)):
            return conjuncts(Always(left)) + conjuncts(Always(right))
        case _:
            return [formula]


def shape_of(formula: Formula) -> FormulaShape | None:
    """Return the audited shape of exactly the runs that violate ``formula``, or None if it needs an automaton."""
    if (shape := _match_shape(formula)) is not None:
        violation = shape.violation
        audit_translation(~formula, "shape", lambda lassos: lassos.evaluate(violation)[0])
    return shape


def _match_shape(formula: Formula) -> FormulaShape | None:
    whole = _Demands.of(to_nnf(formula, positive=False))
    later = [_Demands.of(part) for part in whole.eventually]
    triggered = [part for part in later if part.now]
    settled = [part for part in later if not part.now]
    recur = tuple(from_nnf(goal) for part in (whole, *later) for goal in part.recur)
    if whole.others or any(part.others or part.eventually for part in later) or len(recur) > MAX_ACCEPTANCE_SETS:
        return None

    lasting = conjunction([condition for part in settled for condition in part.always])
    ceasing = tuple(step for part in settled for step in part.forbidden)
    has_free_prefix = not (whole.now or whole.always or whole.forbidden or recur)
    if triggered:
        if len(triggered) > 1 or not has_free_prefix:
            return None
        (rest,) = triggered
        trigger = conjunction(rest.now + rest.always)
        return FormulaShape(trigger, conjunction(rest.always), (), TRUE, lasting, tuple(rest.forbidden), ceasing)
    if settled and has_free_prefix and not ceasing:
        return FormulaShape(lasting, lasting)
    hold = conjunction(whole.always)
    return FormulaShape(None, hold, recur, conjunction(whole.now), lasting, tuple(whole.forbidden), ceasing)


@dataclass
class _Demands:
    """The conjuncts of a formula by their form, with p for a state formula: p, G p, GF p, G !step, F anything."""

    now: list[Nnf] = field(default_factory=list)
    always: list[Nnf] = field(default_factory=list)
    recur: list[Nnf] = field(default_factory=list)
    forbidden: list[StepAtom] = field(default_factory=list)
    eventually: list[Nnf] = field(default_factory=list)
    others: list[Nnf] = field(default_factory=list)

    @staticmethod
    def of(formula: Nnf) -> _Demands:
        demands = _Demands()
        demands._add(formula, is_always=False)
        return demands

    def _add(self, formula: Nnf, is_always: bool) -> None:
        match formula:
            case NnfAnd(parts):
                for part in sorted_operands(parts):
                    self._add(part, is_always)
            case NnfRelease(left, right) if left == NNF_FALSE:
                self._add(right, is_always=True)
            case NnfUntil(left, right) if left == NNF_TRUE and not is_always:
                self.eventually.append(right)
            case NnfUntil(left, right) if left == NNF_TRUE and is_state_formula(right):
                self.recur.append(right)
            case Literal(atom=StepAtom() as step, positive=False) if is_always:
                self.forbidden.append(step)
            case _ if is_state_formula(formula):
                (self.always if is_always else self.now).append(formula)
            case _:
                self.others.append(formula)


def conjunction(parts: Sequence[Nnf]) -> Formula:
    return balanced_tree(And, [*map(from_nnf, parts)]) if parts else TRUE
