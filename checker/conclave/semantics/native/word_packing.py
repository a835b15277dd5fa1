"""Assigns cells to machine words, keeping together the cells that change together.

A step rewrites each word in which it changes a cell, and the search must look up every changed word. Groups of cells
are therefore merged greedily, by the Jaccard similarity of the sets of steps that write them, while they fit into a
word. First-fit packing then fills the gaps.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from heapq import heappop, heappush
from itertools import combinations

from conclave.semantics.native.queues import WORD

MAX_ALL_PAIRS = 200
"""With more groups, only nearby ones are compared, to avoid quadratic time."""


@dataclass(frozen=True)
class CellPart:
    """A part of a cell: ``width`` bits that must not straddle a word boundary."""

    cell: int
    part: int
    width: int


@dataclass(frozen=True)
class _Group:
    """Cell parts that share a word, and the bit mask of the steps that write any of them."""

    items: tuple[CellPart, ...]
    writers: int

    @cached_property
    def width(self) -> int:
        return sum(item.width for item in self.items)

    def merge(self, group: _Group) -> _Group:
        return _Group(self.items + group.items, self.writers | group.writers)


def pack_into_words(items: Sequence[CellPart], changes: Sequence[Sequence[int]]) -> list[list[CellPart]]:
    """Return the parts in each word, from the low bits up. ``changes`` lists the cells that each step writes."""
    writers: dict[int, int] = {}
    for number, cells in enumerate(changes):
        for cell in cells:
            writers[cell] = writers.get(cell, 0) | 1 << number

    groups = _merge_identical([_Group((item,), writers.get(item.cell, 0)) for item in items])
    words = _first_fit(_merge_similar(groups))

    # A smaller state is worth more than keeping together what changes together.
    first_fit = _first_fit([_Group((item,), 0) for group in words for item in sorted(group.items, key=_order)])
    if len(first_fit) < len(words):
        words = first_fit

    ordered = [sorted(group.items, key=_order) for group in words]
    return sorted(ordered, key=lambda word: min((item.cell, item.part) for item in word))


def _order(item: CellPart) -> tuple[int, int, int]:
    """Sort wide parts into the top bits, where they can be read without a mask."""
    is_wide = item.width > WORD // 8
    return (item.width if is_wide else 0, item.cell, item.part)


def _merge_identical(groups: Sequence[_Group]) -> list[_Group]:
    """Merge, in order, the groups that have the same writers, as far as they fit into a word."""
    by_writers: dict[int, list[_Group]] = {}
    for group in groups:
        bucket = by_writers.setdefault(group.writers, [])
        if bucket and bucket[-1].width + group.width <= WORD:
            bucket[-1] = bucket[-1].merge(group)
        else:
            bucket.append(group)
    return [group for bucket in by_writers.values() for group in bucket]


def _merge_similar(groups: Sequence[_Group]) -> list[_Group]:
    """Merge pairs of groups in order of decreasing similarity."""
    alive = dict(enumerate(groups))
    heap: list[tuple[float, int, int]] = []
    for a, b in combinations(alive, 2):
        if len(alive) <= MAX_ALL_PAIRS or b - a <= MAX_ALL_PAIRS // 8:
            _push_pair(heap, alive, a, b)

    next_id = len(alive)
    while heap:
        _, a, b = heappop(heap)
        # The pairs of a group that has been merged stay in the heap, and are passed over here.
        if a in alive and b in alive:
            alive[next_id] = alive.pop(a).merge(alive.pop(b))
            for candidate in list(alive):
                if candidate != next_id:
                    _push_pair(heap, alive, candidate, next_id)
            next_id += 1
    return list(alive.values())


def _push_pair(heap: list[tuple[float, int, int]], alive: dict[int, _Group], a: int, b: int) -> None:
    first = alive[a]
    second = alive[b]
    if first.width + second.width > WORD:
        return
    common = (first.writers & second.writers).bit_count()
    if common:
        heappush(heap, (-common / (first.writers | second.writers).bit_count(), a, b))


def _first_fit(groups: Sequence[_Group]) -> list[_Group]:
    words: list[_Group] = []
    full = 0  # Length of the prefix of full words.
    for group in groups:
        while full < len(words) and words[full].width == WORD:
            full += 1
        for number in range(full, len(words)):
            if words[number].width + group.width <= WORD:
                words[number] = words[number].merge(group)
                break
        else:
            words.append(group)
    return words
