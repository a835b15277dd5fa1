"""A shortest run to a bad state of an exact encoding: breadth first there, and back through the layers."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import reduce
from itertools import pairwise
from operator import or_
from typing import Any

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.bdd.reachable import Reachable
from conclave.bdd.variables import Role
from conclave.compiler.evaluate_expr import Evaluation
from conclave.compiler.expr import Expr, Kind
from conclave.compiler.system import CellState
from conclave.language.model import State
from conclave.language.steps import Step


def shortest_run(
    search: Reachable, bad: Sequence[Expr] | None, tell: Callable[[], None]
) -> tuple[State, list[Step], bool]:
    """An initial state and steps to a state that is bad, or that has a model error: there must be one.

    The run ends with the step that goes wrong if that comes first; the third result says so.
    """
    diagrams, encoding, system = search.diagrams, search.encoding, search.encoding.system
    relations = [search.relation(step) for step in encoding.steps if step.updates]
    layers = [seen := search.initial()]
    while True:
        found = diagrams.false if bad is None else diagrams.where(layers[-1], bad)
        faults = (diagrams.where(layers[-1], [step.fault]) for step in encoding.steps)
        wrong = next((states for states in faults if states.satisfiable()), None)
        if found.satisfiable() or wrong is not None:
            break
        following = diagrams.false
        for relation in relations:
            diagrams.tidy()
            tell()
            following |= relation.image(layers[-1])
        layers.append(following & ~seen)
        assert layers[-1].satisfiable()
        seen |= following
    run = [_one_of(search, found if wrong is None else wrong)]
    for layer in layers[-2::-1]:
        diagrams.tidy()
        run.append(_one_of(search, reduce(or_, (layer & relation.leads_into(run[-1][1]) for relation in relations))))
    states, successors = [cells for cells, _ in reversed(run)], Evaluation(system).successors
    moves: list[tuple[CellState, CellState | None]] = [
        *pairwise(states),
        *([] if wrong is None else [(states[-1], None)]),
    ]
    steps = [system.step(next(k for _, k, to in successors(before) if to == after), before) for before, after in moves]
    return system.decode(states[0]), steps, wrong is not None


def _one_of(search: Reachable, states: Bdd) -> tuple[CellState, Bdd]:
    """One state of a set: its cells, and the set of it alone."""
    diagrams, encoding, system = search.diagrams, search.encoding, search.encoding.system
    bits = states.pick_cube()
    assert bits is not None
    values = {
        one: one.expr.low + sum(bool(bits[bit]) << k for k, bit in enumerate(diagrams.bits[one]))
        for one in encoding.state
    }
    cells: dict[int, Any] = dict(system.constants)
    for cell in system.variable_cells:
        own = encoding.variables_of(cell)
        items = {one.index: values[one] for one in own if one.role is Role.ITEM}
        queue = tuple(items.get(one.index, 0) for one in own if one.role is Role.USED and values[one])
        cells[cell] = queue if system.cells[cell].kind is Kind.FIFO else values[own[0]]
    alone = diagrams.where(diagrams.true, [encoding.equals(*pair) for pair in values.items()])
    return tuple(cells[cell.number] for cell in system.cells), alone
