"""Exact values of a process, in a time that does not depend on how rare anything is.

Strongly connected components are solved one by one, those first that others lead to. In each, a scheduler is improved
until it is the best one (R. Howard, *Dynamic programming and Markov processes*, 1960). The values of a scheduler are
found by eliminating one state after the other, in rational numbers of FLINT.
"""

from __future__ import annotations

import heapq
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import pairwise
from typing import Any

import numpy as np
from flint import fmpq, fmpq_mat

from conclave.base.deadline import keep_going
from conclave.liveness.components import strong_components
from conclave.liveness.graph import UInt32Array
from conclave.probability.process import Process

Rational = Any
"""A fraction of FLINT."""
Row = tuple[Rational, dict[int, Rational]]
"""What a choice promises: a constant, and by state the factor of its value."""

DENSE_FILL, MOST_DENSE = 150, 250
"""If to eliminate a state takes so many products, and no more states than these are left, a matrix is faster."""

ZERO = fmpq(0)


def merged_choices(process: Process, weights: UInt32Array, state: int) -> list[dict[tuple[int, int], Rational]]:
    """The choices of a state: by target and weight, the probability."""
    found = []
    for first, end in pairwise(process.branches[process.choices[state] : process.choices[state + 1] + 1].tolist()):
        odds = [1] * (end - first) if process.odds is None else process.odds[first:end].tolist()
        sums: dict[tuple[int, int], int] = defaultdict(int)
        for *key, part in zip(process.targets[first:end].tolist(), weights[first:end].tolist(), odds, strict=True):
            sums[key[0], key[1]] += part
        total = sum(odds)
        found.append({key: fmpq(part, total) for key, part in sums.items()})
    return found


def components_of(process: Process, kept: Any = None) -> Iterator[list[int]]:
    """The strongly connected components, each after those that it leads to. kept: by branch, whether it counts."""
    offsets, targets = process.branches[process.choices], process.targets
    if kept is not None:
        offsets, targets = np.concatenate([[0], np.cumsum(kept)])[offsets], targets[kept]
    every = np.arange(process.states)
    _, order, bounds = strong_components(offsets, targets, np.zeros(process.states, np.int32), every)
    return (order[first:end].tolist() for first, end in pairwise(bounds.tolist()))


def exact_values(
    process: Process, weights: UInt32Array, most: bool, ends: Mapping[int, int], tell: Callable[[str], None]
) -> list[Rational]:
    """The largest or the smallest mean of the sum of weights, for each state. ends: what is added where runs end."""
    values = [fmpq(ends.get(state, 0)) for state in range(process.states)]
    done = 0
    for component in components_of(process):
        inside = set(component)

        def row_of(choice: Mapping[tuple[int, int], Rational], inside: set[int] = inside) -> Row:
            constant, factors = ZERO, dict[int, Rational]()
            for (target, weight), part in choice.items():
                constant += part * (weight if target in inside else weight + values[target])
                if target in inside:
                    factors[target] = factors.get(target, ZERO) + part
            return constant, factors

        def pause(done: int = done, size: int = len(component)) -> None:
            keep_going()
            tell(f"exact values of {done} of {process.states} states, next a component of {size}")

        rows = {}
        for state in component:
            pause()
            rows[state] = [row_of(choice) for choice in merged_choices(process, weights, state)]
        if rows[component[0]]:
            for state, value in best_values(rows, most, pause).items():
                values[state] = value
        done += len(component)
    return values


def best_values(rows: Mapping[int, Sequence[Row]], most: bool, pause: Callable[[], None]) -> dict[int, Rational]:
    """The values of one component, in which no scheduler can stay for ever unless that is as bad as can be."""
    best = max if most else min
    if len(rows) == 1:
        ((state, choices),) = rows.items()
        ways = [(constant, 1 - factors.get(state, ZERO)) for constant, factors in choices]
        return {state: best(constant / leaves for constant, leaves in ways if leaves)}
    chosen = _ways_out(rows)
    while True:
        values, is_best = _solved(chosen, pause), True
        for state, choices in rows.items():
            pause()
            if len(choices) > 1:
                promised = [
                    constant + sum(p * values[to] for to, p in factors.items()) for constant, factors in choices
                ]
                if best(promised) != values[state]:
                    chosen[state], is_best = choices[promised.index(best(promised))], False
        if is_best:
            return values


def _ways_out(rows: Mapping[int, Sequence[Row]]) -> dict[int, Row]:
    """A scheduler by which every run leaves the component."""
    chosen, leading = {}, defaultdict(list)
    for state, choices in rows.items():
        for row in choices:
            if sum(row[1].values()) < 1:
                chosen[state] = row
            for target in row[1]:
                leading[target].append((state, row))
    reached = list(chosen)
    for target in reached:  # which grows meanwhile
        for state, row in leading[target]:
            if state not in chosen:
                chosen[state] = row
                reached.append(state)
    return chosen


def _solved(rows: Mapping[int, Row], pause: Callable[[], None]) -> dict[int, Rational]:
    """The solution of linear equations. The state is eliminated next that takes the fewest products (Markowitz)."""
    constants = {state: row[0] for state, row in rows.items()}
    factors = {state: dict(row[1]) for state, row in rows.items()}
    readers: dict[int, set[int]] = {state: set() for state in rows}
    for state, row in factors.items():
        for target in row:
            readers[target].add(state)
    waiting = sorted((len(readers[state]) * len(factors[state]), state) for state in rows)
    gone: list[tuple[int, dict[int, Rational]]] = []
    while waiting:
        pause()
        known, state = heapq.heappop(waiting)
        products = len(readers[state]) * len(factors[state])
        if products > known:
            heapq.heappush(waiting, (products, state))
            continue
        if products > DENSE_FILL and len(factors) <= MOST_DENSE:
            break
        own = factors.pop(state)
        if state in own:
            leaves = 1 - own.pop(state)
            own, constants[state] = {target: part / leaves for target, part in own.items()}, constants[state] / leaves
        for target in own:
            readers[target].discard(state)
        for reader in readers.pop(state) - {state}:
            theirs = factors[reader]
            part = theirs.pop(state)
            constants[reader] += part * constants[state]
            for target, factor in own.items():
                theirs[target] = theirs.get(target, ZERO) + part * factor
                readers[target].add(reader)
        gone.append((state, own))
    values = _by_matrix(constants, factors) if factors else {}
    for state, own in reversed(gone):
        pause()
        values[state] = constants[state] + sum(part * values[target] for target, part in own.items())
    return values


def _by_matrix(constants: Mapping[int, Rational], factors: Mapping[int, Mapping[int, Rational]]) -> dict[int, Rational]:
    matrix = fmpq_mat(
        [[(state == other) - row.get(other, ZERO) for other in factors] for state, row in factors.items()]
    )
    solution = matrix.solve(fmpq_mat([[constants[state]] for state in factors]))
    return dict(zip(factors, solution.entries(), strict=True))
