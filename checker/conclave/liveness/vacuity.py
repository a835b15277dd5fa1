"""Does a formula hold vacuously? An implication does if its antecedent is never true."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from conclave.language.formula import (
    AG,
    Always,
    And,
    Branching,
    Constant,
    Formula,
    Implies,
    LeadsTo,
    is_branching,
)

Decide = Callable[[Formula], bool]
"""Whether a formula holds."""


def empty_antecedent(claim: Formula, decide: Decide) -> str | None:
    """Why a formula that holds says nothing: an antecedent that is never true; None if there is none.

    Looked at are the antecedents of ``leads_to`` and ``implies`` outside of ``eventually`` and the like.
    """
    for implication, antecedent, anywhere in _antecedents(claim, False):
        if isinstance(antecedent, Constant):
            continue
        never: Formula = ~antecedent
        if anywhere:
            never = AG(never) if is_branching(claim) else Always(never)
        if decide(never):
            where = "at any moment of any fair run" if anywhere else "at the start of any fair run"
            if is_branching(claim):
                where = "in any reachable state" if anywhere else "in any initial state"
            return f"{implication} holds only because {antecedent} is never true {where}"
    return None


def _antecedents(claim: Formula, anywhere: bool) -> Iterator[tuple[Formula, Formula, bool]]:
    """Each implication that must hold, its antecedent, and whether it must hold anywhere."""
    match claim:
        case And(left, right):
            yield from _antecedents(left, anywhere)
            yield from _antecedents(right, anywhere)
        case Always(of) | Branching(path="A", operator="G", parts_=(of,)):
            yield from _antecedents(of, True)
        case LeadsTo(left, right):
            yield claim, left, True
        case Implies(left, right):
            yield claim, left, anywhere
            yield from _antecedents(right, anywhere)
