"""What decision processes are asked in machine code: who can stay, and what values come to, in whole numbers.

A process is made of states, the choices of each (``choices``, one more than states, are offsets), the branches of each
choice (``branches``, one more than choices), of which one is drawn, and where each leads (``targets``).
"""

from __future__ import annotations

from conclave.native.kernels.kernel_language import Bytes, Halves, Longs, export
from conclave.native.kernels.kernel_machine import divided

TOO_LARGE = -1


@export
def keep_staying(choices: Longs, branches: Longs, targets: Halves, states: int, inside: Bytes) -> int:
    """Leave those states that have no choice whose branches all stay among them; how many remain."""
    changed = True
    left = 0
    while changed:
        changed = False
        left = 0
        for back in range(states):
            state = states - 1 - back
            if inside[state] == 0:
                continue
            stays = False
            for choice in range(choices[state], choices[state + 1]):
                stays = True
                for branch in range(branches[choice], branches[choice + 1]):
                    if inside[targets[branch]] == 0:
                        stays = False
                        break
                if stays:
                    break
            if stays:
                left += 1
            else:
                inside[state] = 0
                changed = True
    return left


@export
def raise_values(
    choices: Longs,
    branches: Longs,
    targets: Halves,
    odds: Halves,
    has_odds: int,
    weights: Halves,
    states: int,
    most: int,
    one: int,
    earlier: int,
    row: int,
    limit: int,
    values: Longs,
) -> int:
    """Raise the value of each state to what its best choice promises, once; how many grew, or ``TOO_LARGE``.

    A choice promises the mean of its branches by their odds, if there are any, rounded down: the value of where a
    branch leads, and ``one`` for each unit of its weight.

    most: whether the best choice is the one that promises most, or least. The values begin at
    ``row``; those that a branch looks at are, for each unit of its weight, ``earlier`` places before.
    """
    grown = 0
    for back in range(states):
        state = states - 1 - back
        best = TOO_LARGE
        for choice in range(choices[state], choices[state + 1]):
            first = branches[choice]
            end = branches[choice + 1]
            total = 0
            parts = 0
            for branch in range(first, end):
                weight = weights[branch]
                part = 1
                if has_odds != 0:
                    part = odds[branch]
                total += part * (values[row + targets[branch] - weight * earlier] + weight * one)
                parts += part
            if parts > 1:
                total = divided(total, parts)
            if best < 0 or (total > best if most != 0 else total < best):
                best = total
        if best > values[row + state]:
            if best > limit:
                return TOO_LARGE
            values[row + state] = best
            grown += 1
    return grown
