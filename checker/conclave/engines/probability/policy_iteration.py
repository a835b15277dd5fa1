"""Solves an MDP exactly, in time that is independent of how rare its events are.

The SCCs are solved in reverse topological order, each by policy iteration (R. Howard, *Dynamic programming and Markov
processes*, 1960). A policy is evaluated by state elimination over FLINT's rationals.
"""

import heapq
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Any

import numpy as np
from flint import fmpq, fmpq_mat

from conclave.base.deadline import check_deadlines
from conclave.base.numerals import plural
from conclave.engines.liveness.graph.csr import UInt32Array
from conclave.engines.liveness.graph.scc import find_sccs
from conclave.engines.probability.mdp import Mdp

Rational = Any
"""FLINT's ``fmpq``."""
Row = tuple[Rational, dict[int, Rational]]
"""The value of a choice as a linear form: a constant, and a coefficient for each state."""

MAX_FILL_IN = 150
MAX_DENSE_STATES = 250
"""A dense solver takes over if one elimination exceeds this fill-in and at most this many states remain."""

ZERO = fmpq(0)


def merged_choices(mdp: Mdp, weights: UInt32Array, state: int) -> list[dict[tuple[int, int], Rational]]:
    """Return each choice of ``state`` as a map from (target, weight) to probability."""
    choices = []
    for first, end in pairwise(mdp.branches[mdp.choices[state] : mdp.choices[state + 1] + 1].tolist()):
        odds = [1] * (end - first) if mdp.odds is None else mdp.odds[first:end].tolist()
        sums: dict[tuple[int, int], int] = defaultdict(int)
        branches = zip(mdp.targets[first:end].tolist(), weights[first:end].tolist(), odds, strict=True)
        for target, weight, share in branches:
            sums[target, weight] += share
        total = sum(odds)
        choices.append({key: fmpq(share, total) for key, share in sums.items()})
    return choices


def mdp_sccs(mdp: Mdp, kept: Any = None) -> Iterator[list[int]]:
    """Return the SCCs in reverse topological order, using only the branches in the mask ``kept``, if given."""
    offsets = mdp.branches[mdp.choices]
    targets = mdp.targets
    if kept is not None:
        offsets = np.concatenate([[0], np.cumsum(kept)])[offsets]
        targets = targets[kept]
    roots = np.arange(mdp.states)
    _, order, bounds = find_sccs(offsets, targets, np.zeros(mdp.states, np.int32), roots)
    return (order[first:end].tolist() for first, end in pairwise(bounds.tolist()))


def exact_values(
    mdp: Mdp, weights: UInt32Array, maximize: bool, terminals: Mapping[int, int], report: Callable[[str], None]
) -> list[Rational]:
    """Return the maximum or minimum expected total weight from each state."""
    values = [fmpq(terminals.get(state, 0)) for state in range(mdp.states)]
    solved = 0

    for component in mdp_sccs(mdp):
        inside = set(component)

        def row_of(choice: Mapping[tuple[int, int], Rational], inside: set[int] = inside) -> Row:
            constant = ZERO
            factors = dict[int, Rational]()
            for (target, weight), p in choice.items():
                if target in inside:
                    constant += p * weight
                    factors[target] = factors.get(target, ZERO) + p
                else:  # Its SCC is already solved.
                    constant += p * (weight + values[target])
            return constant, factors

        def poll(solved: int = solved, size: int = len(component)) -> None:
            check_deadlines()
            report(f"exact values of {solved} of {plural(mdp.states, 'state')}, next a component of {size}")

        rows = {}
        for state in component:
            poll()
            rows[state] = [row_of(choice) for choice in merged_choices(mdp, weights, state)]

        if rows[component[0]]:
            for state, value in solve_scc(rows, maximize, poll).items():
                values[state] = value
        solved += len(component)
    return values


def solve_scc(rows: Mapping[int, Sequence[Row]], maximize: bool, poll: Callable[[], None]) -> dict[int, Rational]:
    """Solve one SCC by policy iteration. Staying in it forever must be impossible, or the worst possible outcome."""
    best = max if maximize else min
    if len(rows) == 1:
        # v = constant + p * v has the solution constant / (1 - p), unless the choice never leaves.
        ((state, choices),) = rows.items()
        loops = [(constant, 1 - factors.get(state, ZERO)) for constant, factors in choices]
        return {state: best(constant / p_exit for constant, p_exit in loops if p_exit)}

    policy = _proper_policy(rows)
    while True:
        values = _eliminate(policy, poll)
        is_optimal = True
        for state, choices in rows.items():
            poll()
            if len(choices) > 1:
                q_values = [base + sum(p * values[target] for target, p in terms.items()) for base, terms in choices]
                if best(q_values) != values[state]:
                    policy[state] = choices[q_values.index(best(q_values))]
                    is_optimal = False
        if is_optimal:
            return values


def _proper_policy(rows: Mapping[int, Sequence[Row]]) -> dict[int, Row]:
    """Return a policy that leaves the SCC with probability 1."""
    policy = {}
    predecessors = defaultdict(list)
    for state, choices in rows.items():
        for row in choices:
            if sum(row[1].values()) < 1:
                policy[state] = row
            for target in row[1]:
                predecessors[target].append((state, row))

    # Search backwards from the states with an exit, giving each state a choice that leads closer to one.
    reached = list(policy)
    for target in reached:  # the list grows during the loop
        for state, row in predecessors[target]:
            if state not in policy:
                policy[state] = row
                reached.append(state)
    return policy


def _eliminate(rows: Mapping[int, Row], poll: Callable[[], None]) -> dict[int, Rational]:
    """Solve a sparse linear system, always eliminating the state with the least fill-in (Markowitz's rule)."""
    constants = {state: row[0] for state, row in rows.items()}
    factors = {state: dict(row[1]) for state, row in rows.items()}
    readers: dict[int, set[int]] = {state: set() for state in rows}
    for state, row in factors.items():
        for target in row:
            readers[target].add(state)

    heap = sorted((len(readers[state]) * len(factors[state]), state) for state in rows)
    eliminated: list[tuple[int, dict[int, Rational]]] = []

    while heap:
        poll()
        queued_cost, state = heapq.heappop(heap)
        fill_in = len(readers[state]) * len(factors[state])
        # The heap is updated lazily: an entry whose cost has risen goes back in.
        if fill_in > queued_cost:
            heapq.heappush(heap, (fill_in, state))
            continue
        if fill_in > MAX_FILL_IN and len(factors) <= MAX_DENSE_STATES:
            break

        terms = factors.pop(state)
        if state in terms:
            p_exit = 1 - terms.pop(state)
            terms = {target: p / p_exit for target, p in terms.items()}
            constants[state] = constants[state] / p_exit
        for target in terms:
            readers[target].discard(state)

        for reader in readers.pop(state) - {state}:
            reader_row = factors[reader]
            p = reader_row.pop(state)
            constants[reader] += p * constants[state]
            for target, factor in terms.items():
                reader_row[target] = reader_row.get(target, ZERO) + p * factor
                readers[target].add(reader)
        eliminated.append((state, terms))

    # Solve what is left, then substitute backwards.
    values = _solve_dense(constants, factors) if factors else {}
    for state, terms in reversed(eliminated):
        poll()
        values[state] = constants[state] + sum(p * values[target] for target, p in terms.items())
    return values


def _solve_dense(
    constants: Mapping[int, Rational], factors: Mapping[int, Mapping[int, Rational]]
) -> dict[int, Rational]:
    matrix = [[(state == column) - row.get(column, ZERO) for column in factors] for state, row in factors.items()]
    solution = fmpq_mat(matrix).solve(fmpq_mat([[constants[state]] for state in factors]))
    return dict(zip(factors, solution.entries(), strict=True))
