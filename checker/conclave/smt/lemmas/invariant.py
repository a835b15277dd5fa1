"""Finds the largest inductive set of lemmas, as Houdini does (C. Flanagan and K. R. M. Leino, FME 2001)."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.smt.bit_blasting import CircuitStep, SystemCircuit
from conclave.smt.circuit import Literal
from conclave.smt.lemmas.queries import conjuncts, step_solver
from conclave.smt.limits import Limits


class Dropped(NamedTuple):
    """A lemma that ``step`` may violate. None stands for an initial state."""

    lemma: str
    step: CircuitStep | None


def drop_lemmas(system: SystemCircuit, lemmas: Mapping[str, Literal], limits: Limits) -> Iterator[Dropped]:
    """Yield lemmas until the others are an inductive invariant of the well-typed states."""
    kept = {name: conjuncts(system.circuit, literal) for name, literal in lemmas.items()}
    for name in _false_initially(system, lemmas, limits):
        del kept[name]
        yield Dropped(name, None)

    # Each lemma is proved assuming the others, so dropping one puts the rest in doubt again.
    while kept:
        count = len(kept)
        for step in system.steps:
            for name in _violated_by(step, system, kept, limits):
                del kept[name]
                yield Dropped(name, step)
        if len(kept) == count:
            return


def _false_initially(system: SystemCircuit, lemmas: Mapping[str, Literal], limits: Limits) -> list[str]:
    with step_solver(system, limits) as solver:
        solver.assume([system.literal(system.encoding.initial)])
        values = solver.now([*lemmas.values()])
        return [name for name, holds in zip(lemmas, values, strict=True) if solver.clauses.is_sat(holds ^ 1)]


def _violated_by(
    step: CircuitStep, system: SystemCircuit, lemmas: Mapping[str, Sequence[Literal]], limits: Limits
) -> list[str]:
    check_deadlines()
    changed = [(name, part) for name, parts in lemmas.items() for part in parts if system.may_change(step, part)]
    if not changed:
        return []

    # With a solver for each step, the step's guard simplifies all clauses.
    with step_solver(system, limits) as solver:
        solver.assume([*system.types, *(part for parts in lemmas.values() for part in parts)])
        enabled, values = solver.after(step, [part for _, part in changed])
        solver.clauses.add_clause(enabled)

        violations: dict[str, list[Literal]] = {}
        for (name, _), holds in zip(changed, values, strict=True):
            violations.setdefault(name, []).append(holds ^ 1)
        return [name for name, parts in violations.items() if solver.is_any_possible(parts)]
