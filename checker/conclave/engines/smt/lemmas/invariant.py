"""Finds the largest inductive set of lemmas, as Houdini does (C. Flanagan and K. R. M. Leino, FME 2001)."""

from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing
from functools import partial
from itertools import chain
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.base.shared_work import shared_map
from conclave.engines.smt.bit_blasting import CircuitStep, SystemCircuit
from conclave.engines.smt.circuit import Literal
from conclave.engines.smt.lemmas.queries import MAX_CONFLICTS, StepSolver, conjuncts
from conclave.engines.smt.limits import Limits

_SMALL_BITS = 20
"""A part of a lemma that reads at most so many bits of the state is assumed in every query."""


class Dropped(NamedTuple):
    """A lemma that ``step`` may violate. None stands for an initial state."""

    lemma: str
    step: CircuitStep | None


def drop_lemmas(
    system: SystemCircuit,
    lemmas: Mapping[str, Literal],
    limits: Limits,
    assumed: Sequence[Literal] = (),
    max_conflicts: int = MAX_CONFLICTS,
) -> Iterator[Dropped]:
    """Yield lemmas until the others are inductive, relative to the types and to ``assumed``."""
    kept = {name: conjuncts(system.circuit, literal) for name, literal in lemmas.items()}
    for name in _false_initially(system, lemmas, limits):
        del kept[name]
        yield Dropped(name, None)

    violated_by = partial(_violated_by, system, kept, limits, assumed, max_conflicts)
    steps = system.steps
    while kept:
        with closing(shared_map(violated_by, steps)) as results:
            index, violated = next(((k, names) for k, names in enumerate(results) if names), (0, []))
        if not violated:
            return

        for name in violated:
            del kept[name]
            yield Dropped(name, steps[index])
        # Each lemma is proved assuming the others, so dropping one puts the rest in doubt again.
        steps = [*steps[index:], *steps[:index]]


def _false_initially(system: SystemCircuit, lemmas: Mapping[str, Literal], limits: Limits) -> list[str]:
    with closing(StepSolver(system, limits)) as solver:
        solver.assume([system.literal(system.encoding.initial)])
        solver.include([*lemmas.values()])
        return [name for name, holds in lemmas.items() if solver.is_possible(holds ^ 1)]


def _violated_by(
    system: SystemCircuit,
    lemmas: Mapping[str, Sequence[Literal]],
    limits: Limits,
    assumed: Sequence[Literal],
    max_conflicts: int,
    step: CircuitStep,
) -> list[str]:
    check_deadlines()
    changed = [(name, part) for name, parts in lemmas.items() for part in parts if system.may_change(step, part)]
    if not changed:
        return []

    # What is assumed of the links that the step leaves alone is rarely needed, and slows every query.
    near: list[Literal] = []
    far = list(assumed)
    for part in chain(system.types, *lemmas.values()):
        is_near = system.may_change(step, part) or system.support(part).bit_count() <= _SMALL_BITS
        (near if is_near else far).append(part)

    violated: list[str] = []
    values = system.after(step, [part for _, part in changed])
    # With a solver for each step, the step's guard simplifies all clauses.
    with closing(StepSolver(system, limits, max_conflicts)) as solver:
        solver.include([*near, step.enabled, *values])
        solver.assume([*near, step.enabled])
        for (name, _), holds in zip(changed, values, strict=True):
            if name in violated:
                continue

            may_fail = solver.is_possible(holds ^ 1)
            if may_fail and far:
                solver.assume(far)
                far = []
                may_fail = solver.is_possible(holds ^ 1)
            if may_fail:
                violated.append(name)
            else:
                solver.assume([holds])
    return violated
