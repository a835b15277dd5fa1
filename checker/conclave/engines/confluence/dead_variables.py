"""Dead-variable reduction: finds the local states in which a variable is never read again, so that it can be reset.

Examples are all variables of a node that is permanently down, and the votes of a candidate that has won. States that
differ only in a dead variable are bisimilar: they enable the same steps, which lead to such states again, and no
property tells them apart (K. Yorav, O. Grumberg, *Static Analysis for State-Space Reductions Preserving Temporal
Logics*, FMSD 25, 2004).
"""

from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.engines.bdd.diagrams import AND
from conclave.engines.confluence.abstract_steps import AbstractStep
from conclave.engines.confluence.variables import Variables
from conclave.language.data.initial_values import InitialKind
from conclave.language.data.types import MapType
from conclave.semantics.transitions.system import SHARED


class DeadCell(NamedTuple):
    """The states of its process in which a cell is dead, and the value that it is then given."""

    states: Bdd
    value: int


def dead_cells(
    variables: Variables,
    steps: Sequence[AbstractStep],
    observed: Sequence[tuple[Bdd, Collection[int]]],
    excluded: Collection[int],
    unread: Collection[int] = (),
) -> dict[int, DeadCell]:
    """Return the cells that are dead in some state.

    observed: everything besides steps that is asked of a state, each with the cells that it reads.
    excluded: cells that count as read in every state.
    unread: cells on which no condition may depend.
    """
    dead = {}
    for cell, value in _resettable(variables):
        if cell in excluded:
            continue
        states = _dead_states(variables, cell, steps, observed, unread)
        if states.satisfiable():
            dead[cell] = DeadCell(states, value)
    return dead


def _resettable(variables: Variables) -> Iterator[tuple[int, int]]:
    """Yield the cells that are a whole value and no counter, with their only initial value, which respects symmetry."""
    model = variables.system.model
    counters = {variable.name for variable in model.counting}
    for name, (value_type, cells) in variables.system.places.items():
        initial = model.initial_values[name]
        element = value_type
        while isinstance(element, MapType):
            element = element.element_type

        has_one_start = initial.kind is InitialKind.LISTED and initial.count == 1
        if name not in counters and len(element.leaves) == 1 and has_one_start:
            pairs = zip(cells, value_type.split(initial.listed[0]), strict=True)
            yield from (pair for pair in pairs if pair[0] in variables.bits and pair[0] not in variables.links)


def _dead_states(
    variables: Variables,
    cell: int,
    steps: Sequence[AbstractStep],
    observed: Sequence[tuple[Bdd, Collection[int]]],
    unread: Collection[int],
) -> Bdd:
    """Return the greatest set of local states in which the cell affects nothing but itself, and that only if dead."""
    key = {*variables.scalars[variables.owner[cell]], *variables.scalars[SHARED]} - {cell, *unread}
    hidden = variables.all_but(bit for other in key for bit in variables.of(other))
    own_bits = variables.conjunction(variables.of(cell))
    dead = variables.true

    def affected(function: Bdd, care: Bdd) -> Bdd:
        """Return the states of ``care``, which ignores the cell, in which ``function`` depends on the cell."""
        return function.apply_exists(AND, care, own_bits) & (~function).apply_exists(AND, care, own_bits)

    for function, cells in observed:
        if cell in cells and dead.satisfiable():
            dead &= ~affected(function, dead).exists(hidden)

    must_stay = []
    for step in steps:
        variables.check_effort()
        if cell in step.frozen:
            dead &= ~step.succeeds.exists(hidden)
        if cell in step.reads:
            dead &= ~(affected(step.succeeds, dead) | affected(step.fails, dead)).exists(hidden)
            for result in _results(step, cell):
                care = dead & step.succeeds
                if care.satisfiable():
                    dead &= ~affected(result, care).exists(hidden)
        if not dead.satisfiable():
            return dead

        # Where the value of the cell survives a step, the cell must be dead after it, too.
        if not key.isdisjoint(step.scalars):
            survives = variables.false
            for bit in step.scalars.get(cell) or variables.of(cell):
                survives |= affected(bit, dead & step.succeeds)
            must_stay.append((survives, variables.assignment(step.scalars)))
    return variables.greatest_stable(dead, must_stay, hidden)


def _results(step: AbstractStep, cell: int) -> Iterator[Bdd]:
    """Yield all that a step computes, except for the new value of one cell."""
    for other, bits in step.scalars.items():
        if other != cell:
            yield from bits
    for clears, pops, appends in step.links.values():
        yield clears
        yield pops
        for is_used, bits in appends:
            yield is_used
            yield from bits


def reset_step(variables: Variables, cell: int, dead: DeadCell) -> AbstractStep:
    """Return the reset of a cell as a step."""
    offset = dead.value - variables.number(cell).low
    bits = [variables.true if (offset >> k) & 1 else variables.false for k in range(len(variables.bits[cell]))]
    return AbstractStep(
        succeeds=dead.states,
        fails=variables.false,
        scalars={cell: bits},
        links={},
        reads=frozenset(variables.scalars[SHARED]),
        writes=frozenset(),
    )
