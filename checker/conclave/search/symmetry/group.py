"""Finds the symmetry group of a model's nodes, from generators that are proved to be symmetries."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from itertools import combinations, pairwise

import numpy as np
from numpy.typing import NDArray

Order = tuple[int, ...]
"""Maps node k to the node at index k."""


MOST_ALIKE = 8
MOST_ORDERS = 1_000_000
"""Nodes beyond these limits are treated as distinct, since canonicalization may try every permutation."""


@dataclass(frozen=True)
class Group:
    """A product of symmetric groups, or the cyclic or dihedral group of a ring.

    classes: a partition of the nodes into ascending classes of interchangeable nodes.
    generators: for a ring, the rotation and possibly the reflection. All classes are then singletons.
    """

    classes: tuple[tuple[int, ...], ...]
    turns: tuple[Order, ...] = ()

    @property
    def nodes(self) -> int:
        return sum(map(len, self.classes))

    @property
    def size(self) -> int:
        """The order of the group."""
        if self.turns:
            return self.nodes * len(self.turns)
        return math.prod(math.factorial(len(members)) for members in self.classes)

    @property
    def exchanges(self) -> dict[tuple[int, int], Order]:
        """The transposition of each pair i < j of interchangeable nodes."""
        return {(i, j): exchange(self.nodes, i, j) for members in self.classes for i, j in combinations(members, 2)}

    @property
    def following(self) -> list[int]:
        """By node, the next node of its class, or -1."""
        successors = [-1] * self.nodes
        for members in self.classes:
            for i, j in pairwise(members):
                successors[i] = j
        return successors

    @property
    def walk(self) -> list[Order]:
        """For a ring: generators whose successive products visit every other element of the group once."""
        if not self.turns:
            return []
        rotation, *reflection = self.turns
        rotations = [rotation] * (self.nodes - 1)
        return [*rotations, *(step for mirror in reflection for step in (mirror, *rotations))]

    def route(self, permutation: Order) -> list[Order]:
        """Return a sequence of generators or transpositions whose product is ``permutation``."""
        if self.turns:
            walk = self.walk
            reached = [tuple(range(self.nodes)), *(inverse(names) for names in names_on(walk, self.nodes))]
            return walk[: reached.index(permutation)]
        steps: list[Order] = []
        names = list(range(self.nodes))
        for node, image in enumerate(permutation):
            if names[node] != image:
                steps.append(exchange(self.nodes, names[node], image))
                holder = names.index(image)
                names[node], names[holder] = image, names[node]
        return steps


def names_on(walk: Sequence[Order], nodes: int) -> Iterator[Order]:
    """Yield, after each step of ``walk``, the original name of each node."""
    names = tuple(range(nodes))
    for permutation in walk:
        names = tuple(names[node] for node in inverse(permutation))
        yield names


def inverse(permutation: Order) -> Order:
    return tuple(sorted(range(len(permutation)), key=permutation.__getitem__))


def then(first: Order, second: Order) -> Order:
    """Return the permutation that applies ``first`` and then ``second``."""
    return tuple(second[name] for name in first)


def find_group(nodes: int, is_symmetry: Callable[[Order], bool]) -> Group:
    """Try transpositions, then the rotation and reflection of a ring, and keep those that ``is_symmetry`` accepts."""
    classes: list[list[int]] = []
    for node in range(nodes):
        max_size = MOST_ORDERS // math.prod(math.factorial(len(members)) for members in classes)
        candidates = (members for members in classes if len(members) < min(MOST_ALIKE, max_size))
        home = next((members for members in candidates if is_symmetry(exchange(nodes, members[0], node))), None)
        if home is None:
            classes.append([node])
        else:
            home.append(node)
    generators: list[Order] = []
    if len(classes) == nodes > 2:
        for generator in (tuple((k + 1) % nodes for k in range(nodes)), tuple(-k % nodes for k in range(nodes))):
            if not is_symmetry(generator):
                break
            generators.append(generator)
    return Group(tuple(map(tuple, classes)), tuple(generators))


def exchange(nodes: int, i: int, j: int) -> Order:
    images = list(range(nodes))
    images[i], images[j] = j, i
    return tuple(images)


@cache
def round_of_exchanges(count: int) -> tuple[int, ...]:
    """Return a cycle of adjacent swaps (p, p + 1) through all permutations: Steinhaus-Johnson-Trotter order.

    The last element sweeps from end to end, and the others take one step after each sweep.
    """
    if count < 3:
        return (0, 0) if count == 2 else ()
    steps: list[int] = []
    is_in_front = False
    for step in round_of_exchanges(count - 1):
        steps += range(count - 1) if is_in_front else reversed(range(count - 1))
        is_in_front = not is_in_front
        steps.append(step + is_in_front)  # with the last element in front, the others are shifted by one
    return tuple(steps)


class Actions:
    """The action of the group on numbered objects, such as rule instances.

    images: for each proved symmetry, the image of each object. All other permutations are composed from these.
    """

    def __init__(self, group: Group, images: Mapping[Order, NDArray[np.int64]]) -> None:
        self._group, self._known = group, dict(images)
        self._known[tuple(range(group.nodes))] = np.arange(next(iter(images.values())).size)

    def __call__(self, permutation: Order) -> NDArray[np.int64]:
        """Return the image of each object under ``permutation``."""
        images = self._known.get(permutation)
        if images is None:
            factors = self._group.route(permutation)
            if factors == [permutation]:  # (i j) = (f i)(f j)(f i), where f is the first node of their class
                i, j = (node for node, name in enumerate(permutation) if node != name)
                first = next(members[0] for members in self._group.classes if i in members)
                factors = [exchange(self._group.nodes, first, node) for node in (i, j, i)]
            images = self(tuple(range(self._group.nodes)))
            for factor in factors:
                images = self(factor)[images]
            self._known[permutation] = images
        return images


def all_made_of(permutations: Iterable[Order], nodes: int) -> Iterator[Order]:
    """Yield the group generated by ``permutations``, starting with the identity."""
    identity, generators = tuple(range(nodes)), list(permutations)
    seen = {identity}
    queue = [identity]
    for element in queue:
        yield element
        for generator in generators:
            product = tuple(generator[name] for name in element)
            if product not in seen:
                seen.add(product)
                queue.append(product)
