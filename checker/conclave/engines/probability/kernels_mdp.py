"""Kernels for MDPs: pruning for end components, and one sweep of value iteration.

``choices``, ``branches`` and ``targets`` are the arrays of an ``Mdp``.
"""

from __future__ import annotations

from conclave.semantics.native.kernels.kernel_language import Bytes, Halves, Longs, export
from conclave.semantics.native.kernels.kernel_machine import udiv

TOO_LARGE = -1


@export
def prune_leaving_states(choices: Longs, branches: Longs, targets: Halves, states: int, inside: Bytes) -> int:
    """Repeatedly unmark the states that have no choice that stays ``inside``. Return how many remain."""
    changed = True
    remaining = 0
    while changed:
        changed = False
        remaining = 0
        for i in range(states):
            state = states - 1 - i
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
                remaining += 1
            else:
                inside[state] = 0
                changed = True
    return remaining


@export
def bellman_sweep(
    choices: Longs,
    branches: Longs,
    targets: Halves,
    odds: Halves,
    has_odds: int,
    weights: Halves,
    states: int,
    maximize: int,
    scale: int,
    stride: int,
    row: int,
    limit: int,
    values: Longs,
) -> int:
    """Apply one Bellman update in place, rounding down. Return how many values grew, or ``TOO_LARGE``.

    A branch is worth its target's value plus ``weight * scale``, and a choice the mean of its branches by their odds.
    The current values start at index ``row``. A branch reads its target's value ``weight * stride`` entries earlier,
    which supports cost-bounded reachability.
    """
    grown = 0
    for i in range(states):
        # Backwards, since values flow from successors, which mostly have higher numbers.
        state = states - 1 - i
        best = TOO_LARGE
        for choice in range(choices[state], choices[state + 1]):
            first = branches[choice]
            end = branches[choice + 1]
            total = 0
            total_odds = 0
            for branch in range(first, end):
                weight = weights[branch]
                share = 1
                if has_odds != 0:
                    share = odds[branch]
                total += share * (values[row + targets[branch] - weight * stride] + weight * scale)
                total_odds += share

            if total_odds > 1:
                total = udiv(total, total_odds)
            if best < 0 or (total > best if maximize != 0 else total < best):
                best = total

        if best > values[row + state]:
            if best > limit:
                return TOO_LARGE
            values[row + state] = best
            grown += 1
    return grown
