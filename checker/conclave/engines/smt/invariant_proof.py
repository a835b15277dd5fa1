"""Proves a property with the strongest inductive invariant, the set of reachable states, for use in a certificate.

If the states can be enumerated, they are encoded as a multi-valued decision diagram, which is far smaller than their
list (R. Bryant, *Graph-Based Algorithms for Boolean Function Manipulation*, IEEE Trans. Computers 35(8), 1986). The
enumeration is not trusted: the proof obligations show that it is complete.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Any

import numpy as np
import z3
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.base.numerals import agreeing, plural
from conclave.base.work import ENCODED_EDGE, spend
from conclave.engines.smt.certificate import verify_inductive
from conclave.engines.smt.encoding import Encoding
from conclave.engines.smt.enumeration import StateEnumerator
from conclave.engines.smt.goal import SafetyGoal, SymbolicResult, failure_result
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Number, Term
from conclave.engines.smt.queue_slots import SlotQueue
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.transitions.batch import BatchEvaluator, Rows


def prove_by_enumeration(
    goal: SafetyGoal, limits: Limits, levels: StateEnumerator, states: int, depth: int
) -> SymbolicResult | None:
    """Decide the goal by resuming the enumeration of ``levels``. May raise ``GaveUp``.

    Return None if there are more than ``states`` states, or any beyond ``depth``.
    """
    while not levels.is_complete:
        if levels.is_full or len(levels) > states or levels.safe_depth >= depth:
            return None
        if failure := levels.advance():
            result = failure_result(goal.encoding, failure, levels.safe_depth, is_shortest=True)
            return result.with_method("a list of the nearest states")

    parts = encode_state_set(goal.encoding, levels.batches, levels.rows)
    verify_inductive(goal, parts, limits)

    reachable = agreeing(len(levels), "only reachable state", plural(len(levels), "reachable state"))
    reason = f"inductive invariant: the {reachable}"
    return SymbolicResult(Outcome.HOLDS, reason, levels.safe_depth, invariant=tuple(parts), listed=len(levels))


# The decision diagram.

MddNode = tuple[tuple[int, int], ...]
"""The edges of a diagram node: ascending values, each with the index of a child in the level below."""

Mdd = list[list[MddNode]]
"""The levels of a diagram, bottom up. Level 0 points to the terminal *true*; the last level is the root."""


def build_mdd(table: NDArray[np.int64]) -> Mdd:
    """Build the diagram of a table's rows, with one variable per column."""
    rows = np.unique(table, axis=0)
    children = [0] * len(rows)
    levels = []
    for column in reversed(range(table.shape[1])):
        check_deadlines()
        # The rows are sorted, so those that agree before this column are adjacent. Each such group is a node.
        starts_group = np.ones(len(rows), bool)
        starts_group[1:] = (rows[1:, :column] != rows[:-1, :column]).any(axis=1)
        starts = np.flatnonzero(starts_group)

        edges = list(zip(rows[:, column].tolist(), children, strict=True))
        numbers = dict[MddNode, int]()
        nodes = (tuple(edges[start:end]) for start, end in pairwise([*starts.tolist(), len(edges)]))
        rows = rows[starts]
        # Equal nodes share one number, which is what makes the diagram small.
        children = [numbers.setdefault(node, len(numbers)) for node in nodes]
        levels.append(list(numbers))
    return levels


def encode_state_set(encoding: Encoding, batches: BatchEvaluator, rows: Rows) -> list[Term]:
    """Return conditions over ``now`` that hold in exactly these states."""
    if not batches.columns:
        return []
    constants, columns = zip(*_columns(encoding, batches, rows), strict=True)
    # A column with one value becomes a plain equation, and needs no level in the diagram.
    varying = [k for k, column in enumerate(columns) if (column != column[0]).any()]
    fixed = [_equals(constants[k], int(columns[k][0])) for k in range(len(columns)) if k not in set(varying)]
    if not varying:
        return fixed

    mdd = build_mdd(np.stack([columns[k] for k in varying], axis=1))
    return [*fixed, _mdd_term(mdd, [constants[k] for k in varying])]


def _columns(encoding: Encoding, batches: BatchEvaluator, rows: Rows) -> Iterator[tuple[Term, NDArray[np.int64]]]:
    """Yield each Z3 constant with its value in each row, grouped by process to keep the diagram small."""
    cells = encoding.system.cells
    for number in sorted(batches.columns, key=lambda number: _first_index(cells[number].name)):
        columns = batches.columns[number]
        value: Any = encoding.now.values[number]
        first = rows[:, columns.start]
        if isinstance(value, SlotQueue):
            for k, used in enumerate(value.used):
                yield used, (first > k).astype(np.int64)
                if value.items:
                    yield value.items[k], rows[:, columns.start + 1 + k]
        elif isinstance(value, Number):
            if value.term is not None:
                yield value.term, first - value.low
        else:
            yield value, first


def _first_index(name: str) -> str:
    """Return ``0`` for ``net[0][1]``, and the empty string for a name without an index."""
    match = re.search(r"\[([^]]*)\]", name)
    return match[1] if match else ""


def _equals(constant: Term, value: int) -> Term:
    if z3.is_bool(constant):
        return constant if value else z3.Not(constant)
    return constant == value


def _mdd_term(mdd: Mdd, constants: Sequence[Term]) -> Term:
    below = [z3.BoolVal(True)]
    for constant, level in zip(reversed(constants), mdd, strict=True):
        terms = []
        for node in level:
            spend(ENCODED_EDGE, len(node))
            check_deadlines()
            by_target: dict[int, list[Term]] = {}
            for value, target in node:
                by_target.setdefault(target, []).append(_equals(constant, value))
            terms.append(z3.Or([z3.And(z3.Or(values), below[target]) for target, values in by_target.items()]))
        below = terms
    return below[0]
