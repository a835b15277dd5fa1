"""Finds the symmetry group of a model's nodes, from generators that are proved to be symmetries."""

import math
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from itertools import combinations, pairwise

import numpy as np
from numpy.typing import NDArray

Permutation = tuple[int, ...]
"""Maps node k to the node at index k."""


MAX_CLASS_SIZE = 8
MAX_GROUP_SIZE = 1_000_000
"""Nodes beyond these limits are treated as distinct, since canonicalization may try every permutation."""


@dataclass(frozen=True)
class SymmetryGroup:
    """A product of symmetric groups, or the cyclic or dihedral group of a ring.

    classes: a partition of the nodes into ascending classes of interchangeable nodes.
    generators: for a ring, the rotation and possibly the reflection. All classes are then singletons.
    """

    classes: tuple[tuple[int, ...], ...]
    generators: tuple[Permutation, ...] = ()

    @property
    def nodes(self) -> int:
        return sum(map(len, self.classes))

    @property
    def size(self) -> int:
        """The order of the group."""
        if self.generators:
            return self.nodes * len(self.generators)
        return math.prod(math.factorial(len(members)) for members in self.classes)

    @property
    def transpositions(self) -> dict[tuple[int, int], Permutation]:
        """The transposition of each pair i < j of interchangeable nodes."""
        pairs = (pair for members in self.classes for pair in combinations(members, 2))
        return {(i, j): transposition(self.nodes, i, j) for i, j in pairs}

    @property
    def next_in_class(self) -> list[int]:
        """By node, the next node of its class, or -1."""
        successors = [-1] * self.nodes
        for members in self.classes:
            for i, j in pairwise(members):
                successors[i] = j
        return successors

    @property
    def walk(self) -> list[Permutation]:
        """For a ring: generators whose successive products visit every other element of the group once."""
        if not self.generators:
            return []
        rotation, *reflection = self.generators
        rotations = [rotation] * (self.nodes - 1)
        steps = list(rotations)
        for mirror in reflection:
            steps += [mirror, *rotations]
        return steps

    def decompose(self, permutation: Permutation) -> list[Permutation]:
        """Return a sequence of generators or transpositions whose product is ``permutation``."""
        if self.generators:
            walk = self.walk
            reached = [tuple(range(self.nodes)), *(inverse(names) for names in names_along(walk, self.nodes))]
            return walk[: reached.index(permutation)]

        steps: list[Permutation] = []
        names = list(range(self.nodes))
        for node, image in enumerate(permutation):
            if names[node] != image:
                steps.append(transposition(self.nodes, names[node], image))
                holder = names.index(image)
                names[node], names[holder] = image, names[node]
        return steps


def names_along(walk: Sequence[Permutation], nodes: int) -> Iterator[Permutation]:
    """Yield, after each step of ``walk``, the original name of each node."""
    names = tuple(range(nodes))
    for permutation in walk:
        names = tuple(names[node] for node in inverse(permutation))
        yield names


def inverse(permutation: Permutation) -> Permutation:
    return tuple(sorted(range(len(permutation)), key=permutation.__getitem__))


def compose(first: Permutation, second: Permutation) -> Permutation:
    """Return the permutation that applies ``first`` and then ``second``."""
    return tuple(second[name] for name in first)


def find_group(nodes: int, is_symmetry: Callable[[Permutation], bool]) -> SymmetryGroup:
    """Try transpositions, then the rotation and reflection of a ring, and keep those that ``is_symmetry`` accepts."""
    classes: list[list[int]] = []
    for node in range(nodes):
        # Adding a node to a class of k nodes multiplies the order of the group by k + 1.
        max_size = MAX_GROUP_SIZE // math.prod(math.factorial(len(members)) for members in classes)
        candidates = (members for members in classes if len(members) < min(MAX_CLASS_SIZE, max_size))
        # Transpositions with one member generate all permutations of a class, so the first member is enough.
        home = next((members for members in candidates if is_symmetry(transposition(nodes, members[0], node))), None)
        if home is None:
            classes.append([node])
        else:
            home.append(node)

    generators: list[Permutation] = []
    if len(classes) == nodes > 2:
        rotation = tuple((k + 1) % nodes for k in range(nodes))
        reflection = tuple(-k % nodes for k in range(nodes))
        for generator in (rotation, reflection):
            if not is_symmetry(generator):
                break
            generators.append(generator)
    return SymmetryGroup(tuple(map(tuple, classes)), tuple(generators))


def transposition(nodes: int, i: int, j: int) -> Permutation:
    images = list(range(nodes))
    images[i] = j
    images[j] = i
    return tuple(images)


@cache
def plain_changes(count: int) -> tuple[int, ...]:
    """Return a cycle of adjacent swaps (p, p + 1) through all permutations: Steinhaus-Johnson-Trotter order.

    The last element sweeps from end to end, and the others take one step after each sweep.
    """
    if count < 2:
        return ()
    if count == 2:
        return (0, 0)

    steps: list[int] = []
    is_in_front = False
    for step in plain_changes(count - 1):
        steps += range(count - 1) if is_in_front else reversed(range(count - 1))
        is_in_front = not is_in_front
        steps.append(step + is_in_front)  # with the last element in front, the others are shifted by one
    return tuple(steps)


class GroupAction:
    """The action of the group on numbered objects, such as rule instances.

    images: for each proved symmetry, the image of each object. All other permutations are composed from these.
    """

    def __init__(self, group: SymmetryGroup, images: Mapping[Permutation, NDArray[np.int64]]) -> None:
        self._group = group
        self._images = dict(images)
        self._images[tuple(range(group.nodes))] = np.arange(next(iter(images.values())).size)

    def __call__(self, permutation: Permutation) -> NDArray[np.int64]:
        """Return the image of each object under ``permutation``."""
        images = self._images.get(permutation)
        if images is None:
            factors = self._group.decompose(permutation)
            if factors == [permutation]:  # (i j) = (f i)(f j)(f i), where f is the first node of their class
                i, j = (node for node, name in enumerate(permutation) if node != name)
                first = next(members[0] for members in self._group.classes if i in members)
                factors = [transposition(self._group.nodes, first, node) for node in (i, j, i)]

            images = self(tuple(range(self._group.nodes)))
            for factor in factors:
                images = self(factor)[images]
            self._images[permutation] = images
        return images


def generated_group(permutations: Iterable[Permutation], nodes: int) -> Iterator[Permutation]:
    """Yield the group generated by ``permutations``, starting with the identity."""
    identity = tuple(range(nodes))
    generators = list(permutations)
    seen = {identity}
    queue = [identity]
    for element in queue:
        yield element
        for generator in generators:
            product = compose(element, generator)
            if product not in seen:
                seen.add(product)
                queue.append(product)
