"""Small decision processes decided by listing all schedulers that remember nothing, and all sets of choices."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from fractions import Fraction
from itertools import chain, combinations, product


@dataclass(frozen=True)
class Choice:
    """What can be chosen: its fairness group (or -1), and where it leads with what weight, each as likely."""

    group: int
    branches: tuple[tuple[int, int], ...]


Table = Sequence[Sequence[Choice]]
"""For each state what can be chosen; nothing where runs are over."""


def mean(rows: Mapping[int, Choice], over: Mapping[int, Fraction], start: int) -> Fraction | None:
    """The mean of the weights up to where a run is over, and of what it gets there; None if it may go on for ever."""
    reached, new = {start}, [start]
    while new:
        state = new.pop()
        for target, _ in rows[state].branches if state not in over else ():
            if target not in reached:
                reached.add(target)
                new.append(target)
    ends = set(over)
    while True:
        more = {s for s in reached - ends if any(target in ends for target, _ in rows[s].branches)}
        if not more:
            break
        ends |= more
    if reached - ends:
        return None
    unknown = sorted(reached - over.keys())
    matrix = []
    for state in unknown:
        row = [Fraction(int(state == other)) for other in unknown] + [Fraction(0)]
        for target, weight in rows[state].branches:
            part = Fraction(1, len(rows[state].branches))
            row[-1] += part * weight
            if target in over:
                row[-1] += part * over[target]
            else:
                row[unknown.index(target)] -= part
        matrix.append(row)
    return over[start] if start in over else solved(matrix)[unknown.index(start)]


def solved(matrix: list[list[Fraction]]) -> list[Fraction]:
    """The solution of linear equations, by elimination."""
    for k in range(len(matrix)):
        pivot = next(row for row in range(k, len(matrix)) if matrix[row][k])
        matrix[k], matrix[pivot] = matrix[pivot], matrix[k]
        matrix[k] = [value / matrix[k][k] for value in matrix[k]]
        for row in range(len(matrix)):
            if row != k and matrix[row][k]:
                factor = matrix[row][k]
                matrix[row] = [a - factor * b for a, b in zip(matrix[row], matrix[k], strict=True)]
    return [row[-1] for row in matrix]


def means(table: Table, over: Mapping[int, Fraction], start: int) -> list[Fraction]:
    """The means of all schedulers that end every run."""
    states = [state for state, choices in enumerate(table) if choices and state not in over]
    found = (
        mean(dict(zip(states, chosen, strict=True)), over, start) for chosen in product(*(table[s] for s in states))
    )
    return [value for value in found if value is not None]


def likeliest(table: Table, wanted: set[int], over: set[int], start: int) -> Fraction:
    """The largest probability of getting to some states before others. To give up is always possible."""
    end = len(table)
    free = [[Choice(c.group, tuple((t, 0) for t, _ in c.branches)) for c in choices] for choices in table]
    free = [[*choices, Choice(-1, ((end, 0),))] for choices in free] + [[]]
    values = {end: Fraction(0)} | dict.fromkeys(over, Fraction(0)) | dict.fromkeys(wanted, Fraction(1))
    return max(means(free, values, start))


def subsets(of: Sequence[int]) -> Iterator[tuple[int, ...]]:
    """All that are not empty."""
    return chain.from_iterable(combinations(of, size) for size in range(1, len(of) + 1))


def end_components(table: Table, before: Sequence[int]) -> Iterator[dict[int, list[Choice]]]:
    """All sets of states and choices in which a run can stay and go from everywhere to everywhere."""
    for states in subsets(before):
        inner = [[c for c in table[s] if all(target in states for target, _ in c.branches)] for s in states]
        for kept in product(*(list(subsets(range(len(choices)))) for choices in inner)):
            chosen = {s: [inner[k][c] for c in kept[k]] for k, s in enumerate(states)}
            if all(_reach(chosen, s) == set(states) for s in states):
                yield chosen


def _reach(chosen: Mapping[int, Sequence[Choice]], start: int) -> set[int]:
    found, new = set(), [start]
    while new:
        for choice in chosen[new.pop()]:
            for target, _ in choice.branches:
                if target not in found:
                    found.add(target)
                    new.append(target)
    return found


def is_fair(table: Table, component: Mapping[int, Sequence[Choice]], strong: Sequence[bool]) -> bool:
    """Whether a run that does all of this again and again gives every group what it is owed."""
    for group, demands_more in enumerate(strong):
        taken = any(choice.group == group for choices in component.values() for choice in choices)
        possible = [any(choice.group == group for choice in table[state]) for state in component]
        if not taken and (any(possible) if demands_more else all(possible)):
            return False
    return True
