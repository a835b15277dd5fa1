"""Groups are made of what was proved, and walks visit every order once."""

from __future__ import annotations

from itertools import permutations
from math import factorial

import pytest

from conclave.engines.search.symmetry.group import Permutation, SymmetryGroup, find_group, plain_changes, transposition

pytestmark = pytest.mark.quick


def places(walk: list[Permutation], nodes: int) -> list[Permutation]:
    """Where a walk leads, the start included."""
    at = tuple(range(nodes))
    found = [at]
    for to in walk:
        at = tuple(to[node] for node in at)
        found.append(at)
    return found


@pytest.mark.parametrize("count", range(2, 8))
def test_plain_changes_cycle_through_all_permutations(count: int) -> None:
    found = places([transposition(count, place, place + 1) for place in plain_changes(count)], count)
    assert found[0] == found[-1]
    assert len(found) == factorial(count) + 1
    assert set(found) == set(permutations(range(count)))


def test_the_group_size_is_limited() -> None:
    group = find_group(16, lambda to: True)
    assert group.classes[:2] == (tuple(range(8)), (8, 9, 10, 11))
    assert 10**5 < group.size <= 10**6


@pytest.mark.parametrize("nodes", [3, 5])
def test_a_ring_is_rotated_and_reflected(nodes: int) -> None:
    turn, reflection = tuple((k + 1) % nodes for k in range(nodes)), tuple(-k % nodes for k in range(nodes))
    ring = find_group(nodes, lambda to: to in (turn, reflection) and nodes > 3)
    if nodes > 3:
        assert ring.generators == (turn, reflection)
        found = places(ring.walk, nodes)
        assert len(found) == len(set(found)) == ring.size == 2 * nodes
    assert find_group(nodes, lambda to: to == turn).size == nodes


def test_classes_are_found() -> None:
    alike = [{0, 3, 4}, {1, 2}]

    def is_symmetry(to: Permutation) -> bool:
        moved = {node for node, name in enumerate(to) if node != name}
        return any(moved <= some for some in alike)

    assert find_group(5, is_symmetry).classes == ((0, 3, 4), (1, 2))
    assert find_group(5, lambda to: False).size == 1
    assert transposition(3, 0, 2) == (2, 1, 0)


def test_every_permutation_decomposes_into_generators() -> None:
    ring = SymmetryGroup(((0,), (1,), (2,)), ((1, 2, 0), (0, 2, 1)))
    classes = SymmetryGroup(((0, 2, 3), (1, 4)))
    assert classes.size == 12
    assert classes.next_in_class == [2, 4, 3, -1, -1]
    orders = [(a, b, c, d, e) for a, c, d in permutations((0, 2, 3)) for b, e in permutations((1, 4))]
    for group, wanted in ((classes, orders), (ring, places(ring.walk, 3))):
        assert len(set(wanted)) == group.size
        for to in wanted:
            assert places(group.decompose(to), group.nodes)[-1] == to
