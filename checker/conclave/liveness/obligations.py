"""What a formula says has to come: the goals without which a run cannot satisfy it, however the run goes on."""

from __future__ import annotations

from dataclasses import dataclass, replace

from conclave.language.formula import (
    TRUE,
    Always,
    And,
    Branching,
    Eventually,
    Formula,
    Implies,
    LeadsTo,
    Not,
    Or,
    StepAtom,
    Until,
    is_propositional,
)


@dataclass(frozen=True)
class Obligation:
    """A run violates the formula if it has a state with ``start``, then none with ``met``, and in the end no goal.

    is_anywhere: whether that start may be any state of the run, or only its first. goals: predicates of states, or
    steps. is_immediate: the goals have to be reachable from the start itself, not from what follows it.
    """

    start: Formula = TRUE
    is_anywhere: bool = False
    met: tuple[Formula, ...] = ()
    goals: tuple[Formula, ...] = ()
    is_immediate: bool = False

    @property
    def is_lasting(self) -> bool:
        """Whether it is owed whatever has happened so far."""
        return self.is_anywhere and self.start == TRUE


def obligations(claim: Formula) -> list[Obligation]:
    """The obligations of a formula, as far as it has one of the common forms."""
    return [one for one in _of(claim, True) if one.goals]


def _of(claim: Formula, holds: bool) -> list[Obligation]:
    """Those of a formula, or of its negation."""
    if is_propositional(claim):
        return [Obligation(start=Not(claim) if holds else claim)]
    match claim:
        case Not(of):
            return _of(of, not holds)
        case Implies(left, right):
            return _of(Or(Not(left), right), holds)
        case LeadsTo(left, right):
            return _of(Always(Implies(left, Eventually(right))), holds)
        case And(left, right) | Or(left, right):
            some, others = _of(left, holds), _of(right, holds)
            if isinstance(claim, And) == holds:
                return [*some, *others]
            return [both for one in some for other in others if (both := _either(one, other)) is not None]
        case Always(of) | Eventually(of):
            return _always(of, holds) if isinstance(claim, Always) == holds else _eventually(of, holds)
        case Until(_, of) | Branching(path="A", operator="F", parts_=(of,)) if holds:
            return _eventually(of, holds)
        case Branching(path="A", operator="G", parts_=(of,)) if holds:
            return _always(of, holds)
        case Branching(path="E", operator="F", parts_=(of,)) if holds and is_propositional(of):
            return [Obligation(goals=(of,), is_immediate=True)]
    return []


def _always(of: Formula, holds: bool) -> list[Obligation]:
    return [replace(one, is_anywhere=True) for one in _of(of, holds) if one.goals]


def _eventually(of: Formula, holds: bool) -> list[Obligation]:
    if (goal := _goal(of, holds)) is not None:
        return [Obligation(met=(goal,), goals=(goal,))]
    if isinstance(of, Always if holds else Eventually) and (goal := _goal(of.parts[0], holds)) is not None:
        return [Obligation(is_anywhere=True, goals=(goal,))]
    return [one for one in _of(of, holds) if one.is_lasting and not one.is_immediate]


def _goal(of: Formula, holds: bool) -> Formula | None:
    """A formula or its negation, if that is about one state or names a step."""
    while isinstance(of, Not):
        of, holds = of.of, not holds
    if is_propositional(of):
        return of if holds else Not(of)
    return of if holds and isinstance(of, StepAtom) else None


def _either(one: Obligation, other: Obligation) -> Obligation | None:
    """What is owed where it is enough to fulfill one of two; None where they begin at different moments."""
    goals = (*one.goals, *other.goals)
    if one.goals and other.goals and one.is_immediate != other.is_immediate:
        return None
    for lasting, rest in ((one, other), (other, one)):
        if lasting.is_lasting and not lasting.is_immediate:
            return replace(rest, goals=goals)
    if one.is_anywhere or other.is_anywhere:
        return None
    start = And(one.start, other.start)
    return Obligation(start, False, (*one.met, *other.met), goals, one.is_immediate or other.is_immediate)
