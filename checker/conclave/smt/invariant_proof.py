"""Proofs by an inductive invariant, which a certificate can hold: the set of all reachable states.

Where there are few enough to be listed, it is written as a decision diagram. Equal continuations are shared, so that
the formula is far smaller than the list (R. Bryant, *Graph-Based Algorithms for Boolean Function Manipulation*, IEEE
Trans. Computers 35(8), 1986; here a variable has many values). That no reachable state was left out is not taken on
trust: it is what the obligations say.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np
import z3
from numpy.typing import NDArray

from conclave.base.deadline import keep_going
from conclave.base.numerals import grouped
from conclave.runs.verdict import Outcome
from conclave.smt.batch import Batches, Rows
from conclave.smt.encoding import Encoding
from conclave.smt.goal import Goal
from conclave.smt.levels import Levels, can_be_listed
from conclave.smt.limits import Limits
from conclave.smt.numbers import Number, Term
from conclave.smt.obligations import demand_inductive
from conclave.smt.queue_slots import Queue
from conclave.smt.result import SymbolicResult, run_to

MOST_LISTED = 300_000
"""So many states may be listed."""


def prove_by_listing(
    goal: Goal, limits: Limits, levels: Levels | None = None, states: int = MOST_LISTED, depth: int = MOST_LISTED
) -> SymbolicResult | None:
    """What all reachable states show; None where there are more ``states``, or some beyond ``depth``.

    levels: a list to go on with. Raises ``GaveUp``.
    """
    if not can_be_listed(goal):
        return None
    if levels is None:
        levels = Levels(goal, limits, MOST_LISTED)
    while not levels.is_complete:
        if levels.is_full or len(levels) > states or levels.clean >= depth:
            return None
        mistake = levels.advance()
        if mistake is not None:
            return run_to(goal.encoding, mistake, levels.clean, is_shortest=True).by("a list of the nearest states")
    parts, size = closed_set(goal.encoding, levels.batches, levels.rows)
    demand_inductive(goal, parts, limits)
    words = f"every step keeps the set of all {grouped(len(levels))} reachable states"
    return SymbolicResult(
        Outcome.HOLDS,
        f"{words}, in a diagram of {grouped(size)} nodes",
        levels.clean,
        invariant=tuple(parts),
        listed=len(levels),
    )


# The decision diagram.

Node = tuple[tuple[int, int], ...]
"""Values of a variable, ascending, each with the number of the node of the next variable that it leads to."""


@dataclass(frozen=True)
class Diagram:
    """Levels from the last variable to the first, each with its nodes; the first level's nodes lead to node 0, true.

    The last level has a single node: where to begin.
    """

    levels: tuple[tuple[Node, ...], ...]

    @property
    def size(self) -> int:
        """How many nodes there are."""
        return sum(len(level) for level in self.levels)


def diagram(table: NDArray[np.int64]) -> Diagram:
    """The diagram of the rows of a table, a variable for each column."""
    rows = np.unique(table, axis=0)
    leads_to = np.zeros(len(rows), np.int64)
    levels = []
    for column in reversed(range(table.shape[1])):
        keep_going()
        fresh = np.ones(len(rows), bool)
        fresh[1:] = (rows[1:, :column] != rows[:-1, :column]).any(axis=1)
        starts = np.flatnonzero(fresh)
        level, leads_to = _merged(rows[:, column], leads_to, starts)
        rows = rows[starts]
        levels.append(level)
    return Diagram(tuple(levels))


def _merged(
    values: NDArray[np.int64], leads_to: NDArray[np.int64], starts: NDArray[np.int64]
) -> tuple[tuple[Node, ...], NDArray[np.int64]]:
    """The different nodes among those that begin at ``starts``, and the number of each."""
    pairs = list(zip(values.tolist(), leads_to.tolist(), strict=True))
    numbers: dict[Node, int] = {}
    found = []
    for start, end in zip(starts.tolist(), [*starts[1:].tolist(), len(pairs)], strict=True):
        found.append(numbers.setdefault(tuple(pairs[start:end]), len(numbers)))
    return tuple(numbers), np.array(found, np.int64)


def closed_set(encoding: Encoding, batches: Batches, rows: Rows) -> tuple[list[Term], int]:
    """Conditions over ``now`` that hold in the states of the rows alone, and the size of their diagram."""
    if not batches.columns:
        return [], 0
    constants, columns = zip(*_columns(encoding, batches, rows), strict=True)
    varying = [k for k, column in enumerate(columns) if (column != column[0]).any()]
    fixed = [_is(constants[k], int(columns[k][0])) for k in range(len(columns)) if k not in set(varying)]
    if not varying:
        return fixed, 0
    found = diagram(np.stack([columns[k] for k in varying], axis=1))
    return [*fixed, _term(found, [constants[k] for k in varying])], found.size


def _columns(encoding: Encoding, batches: Batches, rows: Rows) -> Iterator[tuple[Term, NDArray[np.int64]]]:
    """Each Z3 constant of a state, with its value in each row (for truth values 0 or 1).

    What belongs to one node stands together, which makes the diagram a good deal smaller.
    """
    cells = encoding.system.cells
    for number in sorted(batches.columns, key=lambda number: _first_index(cells[number].name)):
        place = batches.columns[number]
        value: Any = encoding.now.values[number]
        first = rows[:, place.start]
        if isinstance(value, Queue):
            for k, used in enumerate(value.used):
                yield used, (first > k).astype(np.int64)
                if value.items:
                    yield value.items[k], rows[:, place.start + 1 + k]
        elif isinstance(value, Number):
            if value.term is not None:
                yield value.term, first - value.low
        else:
            yield value, first


def _first_index(name: str) -> str:
    """``0`` of ``net[0][1]``; nothing of a name without an index."""
    found = re.search(r"\[([^]]*)\]", name)
    return found[1] if found else ""


def _is(constant: Term, value: int) -> Term:
    if z3.is_bool(constant):
        return constant if value else z3.Not(constant)
    return constant == value


def _term(found: Diagram, constants: Sequence[Term]) -> Term:
    below = [z3.BoolVal(True)]
    for constant, level in zip(reversed(constants), found.levels, strict=True):
        below = [_node(constant, node, below) for node in level]
    return below[0]


def _node(constant: Term, node: Node, below: Sequence[Term]) -> Term:
    keep_going()
    by_target: dict[int, list[Term]] = {}
    for value, target in node:
        by_target.setdefault(target, []).append(_is(constant, value))
    return z3.Or([z3.And(z3.Or(values), below[target]) for target, values in by_target.items()])
