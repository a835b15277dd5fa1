"""Sleep sets: finds the steps that commute, so that the search need not follow both orders.

A step x *left-commutes* with y if, whenever y and then x can be taken, x and then y can be taken too, and lead to the
same state. Two steps left-commute with each other if neither writes a cell that the other reads or writes. They may
also share a queue if x only appends to it and y only removes its head, which must exist: x neither enables y nor
changes the message that y receives. The converse fails, since x might receive the message that y sent. (Whether the
queue has space for x may depend on y. But an overflow is a model error, which would have ended the search earlier.)

Fix an order on the steps. Suppose that x < y, x left-commutes with y, and y leads from a state of level k - 1 to a
state u of level k. If x is enabled in u, then y leads to its target from another state of level k. The search therefore
*skips* that edge: it counts the edge, but does not look up its target.

No state is lost. Let t be a state of level k + 1, and among the edges from level k to t take one with the greatest step
x. If it were skipped, an edge with a greater step would lead from level k to t. So every state is found at its own
level, which is all that breadth-first search requires. (These are the sleep sets of P. Godefroid, *Partial-Order
Methods for the Verification of Concurrent Systems*, LNCS 1032, 1996, in a form for breadth-first search that visits no
state twice.)

Normalizing unbounded counters rewrites nearly every cell, so that no two steps would commute. But the steps before
normalization may, and a shift changes nothing that they can observe, except that it moves the horizon away. So x still
left-commutes with y wherever y shifts nothing: x is as far from the horizon before y as after it, and y no nearer to it
after x. Where y does shift, the step function marks its label, and no edge is skipped on its account.

Any order is sound. A good one has many pairs x < y in which x left-commutes with y.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import reduce
from itertools import chain
from math import inf
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.semantics.native.kernels.structs import GROUP_BITS, MAX_GROUPS
from conclave.semantics.transitions.expr import Expr, Op, Sort, cell_of, subterms
from conclave.semantics.transitions.system import Instance, TransitionSystem

MAX_FOOTPRINTS = 256
"""Beyond this number, adjacent footprints are merged, since grouping takes quadratic time."""
_CONCURRENCY_SAMPLE = 64
MAX_SKIP_BYTES = MAX_GROUPS // 8
"""Maximum size of a sleep set."""
MAX_MARKED_LABELS = 1 << 20
"""Marks double the table of kinds, so a system with more labels does without."""


@dataclass(frozen=True)
class Footprint:
    """Masks of the cells that the steps with ``count`` labels from ``first`` on may read and write.

    pushes: the queues that they only append to.
    pops: the queues from which they only remove the head, which must exist.
    is_raw: the masks leave out normalization, and so apply only to the steps that shift no counters.
    """

    first: int
    count: int
    reads: int
    writes: int
    pushes: int = 0
    pops: int = 0
    is_raw: bool = False

    def left_commutes(self, other: Footprint) -> bool:
        """Return whether these steps left-commute with those of ``other``."""
        shared = self.writes & (other.reads | other.writes) | other.writes & (self.reads | self.writes)
        return not shared & ~(self.pushes & other.pops)

    def merge(self, other: Footprint) -> Footprint:
        """Return a footprint that covers these labels and those of ``other``, which are the same or follow them."""
        # A queue stays in ``pushes`` only if neither side uses it in another way; likewise for ``pops``.
        no_push = (self.reads | self.writes) & ~self.pushes | (other.reads | other.writes) & ~other.pushes
        no_pop = (self.reads | self.writes) & ~self.pops | (other.reads | other.writes) & ~other.pops

        reads = self.reads | other.reads
        writes = self.writes | other.writes
        pushes = (self.pushes | other.pushes) & ~no_push
        pops = (self.pops | other.pops) & ~no_pop

        count = other.first + other.count - self.first
        return Footprint(self.first, count, reads, writes, pushes, pops, self.is_raw or other.is_raw)


@dataclass(frozen=True)
class SleepSetGroups:
    """An ordered grouping of footprints. Groups that occur in some sleep set have the lowest numbers.

    group: the group of each footprint.
    sleep_sets: by group, a mask of the earlier groups that left-commute with it.
    """

    group: tuple[int, ...]
    sleep_sets: tuple[int, ...]


def footprints_of(system: TransitionSystem, may_be_raw: bool = False) -> list[Footprint]:
    """Return a footprint for each block of labels. Only a ``MemorySearch`` of its own can use raw ones."""
    may_be_raw &= system.labels <= MAX_MARKED_LABELS
    by_first: defaultdict[int, list[Footprint]] = defaultdict(list)
    for instance in system.instances:  # a block has one for each slot of a bag, and none if it is never enabled
        block = system.block_of(instance.label)
        by_first[block.first].append(_footprint(instance, block.first, block.count, may_be_raw))
    return [reduce(Footprint.merge, by_first[first]) for first in sorted(by_first)]


def concurrency_of(footprints: Sequence[Footprint]) -> float:
    """Estimate the share of the pairs of steps that commute."""
    sample = footprints[:: 1 + len(footprints) // _CONCURRENCY_SAMPLE]
    commuting = sum(a.left_commutes(b) or b.left_commutes(a) for a in sample for b in sample)
    return commuting / max(1, len(sample) ** 2)


def _footprint(instance: Instance, first: int, count: int, may_be_raw: bool) -> Footprint:
    check_deadlines()
    if may_be_raw and instance.raw_updates is not None:
        raw = replace(instance, updates=instance.raw_updates)
        return replace(_footprint(raw, first, count, may_be_raw=False), is_raw=True)

    conditions = [instance.guard]
    if instance.message_code is not None:
        conditions.append(instance.message_code)
    all_terms = subterms([*conditions, instance.error, *instance.updates.values()])
    queues = {cell: update for cell, update in instance.updates.items() if update.kind is Sort.FIFO}

    popped = {cell for cell, update in queues.items() if update.op is Op.POP and cell_of(update.args[0]) == cell}
    pops = 0
    if popped:
        other_exprs = [*conditions, instance.error, *(u for cell, u in instance.updates.items() if cell not in popped)]
        pops = _mask(popped & _required_nonempty(instance.guard) - _inspected_queues(other_exprs, all_terms))

    # The error condition is left out: it reads whether the queue is full, which the module's docstring allows.
    pushes = _only_pushed(queues, [*conditions, *(u for cell, u in instance.updates.items() if cell not in queues)])
    return Footprint(
        first, count, reads=_cell_mask(all_terms), writes=_mask(instance.updates), pushes=pushes, pops=pops
    )


def _cell_mask(expressions: Iterable[Expr]) -> int:
    cells = {cell_of(expr) for expr in expressions if not expr.args}
    return _mask(cell for cell in cells if cell is not None)


def _mask(cells: Iterable[int]) -> int:
    return sum(1 << cell for cell in cells)


def _only_pushed(queues: Mapping[int, Expr], other_exprs: Sequence[Expr]) -> int:
    """Return a mask of the queues that a step only appends to. ``other_exprs`` are its guard and other updates."""
    appended = {cell: _pushed_terms(cell, update) for cell, update in queues.items()}
    pushed = _mask(cell for cell, exprs in appended.items() if exprs is not None)

    if not pushed:
        return 0

    inspected = list(other_exprs)
    for cell, exprs in appended.items():
        if exprs is None:
            inspected.append(queues[cell])
        else:
            inspected += exprs
    return pushed & ~_cell_mask(subterms(inspected))


def _pushed_terms(cell: int, update: Expr) -> list[Expr] | None:
    """Return the messages that ``update`` appends and their conditions, or None if it does more than append."""
    terms: list[Expr] = []
    seen: set[Expr] = set()
    stack = [update]
    while stack:
        queue = stack.pop()
        if queue in seen:
            continue
        seen.add(queue)
        if queue.op is Op.PUSH:
            stack.append(queue.args[0])
            terms.append(queue.args[1])
        elif queue.op is Op.ITE:
            terms.append(queue.args[0])
            stack += queue.args[1:]
        elif cell_of(queue) != cell:
            return None
    return terms


def _required_nonempty(guard: Expr) -> set[int]:
    conditions = guard.args if guard.op is Op.AND else (guard,)
    return {queue for queue in map(_nonempty_queue, conditions) if queue is not None}


def _nonempty_queue(condition: Expr) -> int | None:
    """Return the cell q if ``condition`` has the form ``0 < length(q)``."""
    if condition.op is Op.LT and _is_zero(condition.args[0]) and condition.args[1].op is Op.LENGTH:
        return cell_of(condition.args[1].args[0])
    return None


def _is_zero(expr: Expr) -> bool:
    return expr.is_const and expr.data == 0


def _inspected_queues(roots: Iterable[Expr], subterms: Iterable[Expr]) -> set[int]:
    """Return the queues of which ``roots`` use more than the head and whether they are empty.

    subterms: all subterms of ``roots``, and the new values of the popped queues.
    """
    about_queues = (Op.FIFO_CELL, Op.LENGTH, Op.POP)  # outside of the loop, since enum lookups are slow
    uses = [(expr, k) for expr in subterms for k, arg in enumerate(expr.args) if arg.op in about_queues]
    cells = {_queue_in(root) for root in roots}
    cells.update(_queue_in(expr.args[k]) for expr, k in uses if not _is_harmless(expr, k))
    return {cell for cell in cells if cell is not None}


def _is_harmless(expr: Expr, k: int) -> bool:
    """Return whether ``expr`` reads only the head or the emptiness of argument ``k``, or is judged by its parent."""
    if expr.op is Op.LENGTH or expr.op is Op.POP:
        return expr.args[0].op is Op.FIFO_CELL
    is_head = k == 0 and expr.op is Op.ITEM and expr.args[0].op is Op.FIFO_CELL and _is_zero(expr.args[1])
    return is_head or _nonempty_queue(expr) is not None


def _queue_in(expr: Expr) -> int | None:
    """Return the cell q if ``expr`` is q, its length, or q without its head."""
    queue = expr.args[0] if expr.op is Op.LENGTH or expr.op is Op.POP else expr
    return cell_of(queue) if queue.op is Op.FIFO_CELL else None


def group_footprints(footprints: Sequence[Footprint], most: int = MAX_GROUPS) -> SleepSetGroups:
    """Form at most ``most`` groups, in an order that lets many edges be skipped.

    Sleep sets are stored for many states, so groups are numbered to keep the masks short.
    """
    size = max(1, -(-len(footprints) // MAX_FOOTPRINTS))
    merged = [reduce(Footprint.merge, footprints[k : k + size]) for k in range(0, len(footprints), size)]

    before = [
        _mask(j for j, earlier in enumerate(merged) if j != k and earlier.left_commutes(footprint))
        for k, footprint in enumerate(merged)
    ]
    groups = _order(_cluster(before, _transpose(before), most))

    sleep_sets = [[j for j in range(k) if groups[j].left_commutes(later)] for k, later in enumerate(groups)]
    in_masks = set(chain.from_iterable(sleep_sets))
    positions = sorted(range(len(groups)), key=lambda k: (k not in in_masks, k))
    number = {position: k for k, position in enumerate(positions)}

    # Translate from positions in the order to group numbers, and from merged footprints to the given ones.
    group = [0] * len(merged)
    for position, chosen in enumerate(groups):
        for member in _bits(chosen.members):
            group[member] = number[position]
    by_footprint = tuple(group[k // size] for k in range(len(footprints)))
    return SleepSetGroups(by_footprint, tuple(_mask(number[j] for j in sleep_sets[position]) for position in positions))


def _transpose(masks: Sequence[int]) -> list[int]:
    """Transpose a square bit matrix."""
    return [_mask(j for j, mask in enumerate(masks) if mask >> k & 1) for k in range(len(masks))]


def _bits(mask: int) -> Iterator[int]:
    """Yield the positions of the set bits in ascending order."""
    while mask:
        yield (mask & -mask).bit_length() - 1
        mask &= mask - 1


@dataclass(frozen=True)
class _Group:
    """Masks of footprints: the members, those that left-commute with all members, and those that all members
    left-commute with.
    """

    members: int
    before: int
    after: int

    def left_commutes(self, other: _Group) -> bool:
        return not other.members & ~self.after

    def merge(self, other: _Group) -> _Group:
        return _Group(self.members | other.members, self.before & other.before, self.after & other.after)

    def loss(self, other: _Group) -> int:
        """Return how many commutation facts a merge with ``other`` would lose."""
        return (self.before ^ other.before).bit_count() + (self.after ^ other.after).bit_count()


def _cluster(before: Sequence[int], after: Sequence[int], most: int) -> list[_Group]:
    """Greedily merge the two groups with the smallest loss until at most ``most`` remain."""
    groups = [_Group(1 << k, *masks) for k, masks in enumerate(zip(before, after, strict=True))]
    if len(groups) <= most:
        return groups

    losses = np.array([_losses(groups, k) for k in range(len(groups))])
    while len(groups) > most:
        j, k = divmod(int(losses.argmin()), len(groups))
        groups[k] = groups[k].merge(groups[j])
        losses[k] = losses[:, k] = _losses(groups, k)
        losses = np.delete(np.delete(losses, j, 0), j, 1)
        del groups[j]
    return groups


def _losses(groups: Sequence[_Group], k: int) -> list[float]:
    """Return the loss of merging group ``k`` with each group; infinite for itself."""
    check_deadlines()
    return [inf if j == k else groups[k].loss(group) for j, group in enumerate(groups)]


def _order(groups: Sequence[_Group]) -> list[_Group]:
    """Order the groups so that many left-commute with later ones.

    A greedy pass builds the order backward from chains in which each group left-commutes with all that follow. Local
    search then moves each group to its best position until nothing improves.
    """
    before = [_mask(j for j, earlier in enumerate(groups) if earlier.left_commutes(group)) for group in groups]
    after = _transpose(before)

    remaining = (1 << len(groups)) - 1
    order: list[int] = []
    while remaining:
        candidates = remaining
        while candidates:
            best = max(_bits(candidates), key=lambda k: (before[k] & candidates).bit_count())
            order.insert(0, best)
            remaining &= ~(1 << best)
            candidates &= before[best] & ~(1 << best)

    moved = True
    while moved:
        moved = False
        for position in range(len(order)):
            k = order.pop(position)
            better = _best_position(order, position, before[k], after[k])
            order.insert(better, k)
            moved |= better != position
    return [groups[k] for k in order]


def _best_position(order: Sequence[int], current: int, before: int, after: int) -> int:
    """Return the position that follows most of ``before`` and precedes most of ``after``. Ties favor ``current``."""
    gains = [0]
    for group in order:
        gains.append(gains[-1] + (before >> group & 1) - (after >> group & 1))
    best = max(gains)
    return current if gains[current] == best else gains.index(best)


class LabelKinds:
    """The kind of each label, which is its rule and its group, and the sleep set after a step of each group.

    Until ``learn`` is called, all labels are in one group, whose sleep set is empty.
    """

    def __init__(self, rule_start: NDArray[np.uint32]) -> None:
        rules = len(rule_start) - 1
        rule_of = np.repeat(np.arange(rules, dtype=np.uint32), np.diff(rule_start).astype(np.int64))
        self.by_label = rule_of << np.uint32(GROUP_BITS)
        self.sleep_sets = np.zeros(MAX_GROUPS, np.uint64)
        self.has_groups = False
        self.has_marks = False

    @property
    def skip_bytes(self) -> int:
        """Bytes per stored sleep set."""
        return -(-int(self.sleep_sets.max()).bit_length() // 8)

    def learn(self, footprints: Sequence[Footprint]) -> None:
        """Group the labels by which steps commute. Raw footprints replace ``by_label`` by a longer array."""
        self.has_marks = any(footprint.is_raw for footprint in footprints)
        grouping = group_footprints(footprints, MAX_GROUPS - self.has_marks)
        group_of = np.zeros(len(self.by_label), np.uint32)
        for footprint, group in zip(footprints, grouping.group, strict=True):
            group_of[footprint.first : footprint.first + footprint.count] = group
        self._set(group_of, grouping.sleep_sets)

        # The marked labels follow the others. They have the last group, which commutes with none.
        if self.has_marks:
            self.by_label = np.concatenate([self.by_label, self.by_label | np.uint32(MAX_GROUPS - 1)])

    def as_dict(self) -> dict[str, Any] | None:
        """Serialize the groups. Saved sleep sets refer to them, and another process might group differently."""
        if not self.has_groups:
            return None
        return {"groups": (self.by_label & np.uint32(MAX_GROUPS - 1)).tolist(), "below": self.sleep_sets.tolist()}

    def restore(self, content: dict[str, Any] | None) -> None:
        if content is not None:
            self._set(np.array(content["groups"], np.uint32), content["below"])

    def _set(self, group_of: NDArray[np.uint32], sleep_sets: Sequence[int]) -> None:
        self.by_label |= group_of
        self.sleep_sets[: len(sleep_sets)] = sleep_sets
        self.has_groups = True
