"""Ghost sets for numbers that count nodes, as ``count[i] += 1`` does for each vote.

Beside the number, a proof has the set of the nodes that were counted, and the size of this set. The size is right by
construction, so a step may assume what follows from it. That the number equals the size is a lemma like any other, and
it is false if a node can be counted twice.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

import z3

from conclave.engines.every_n.translation.quorums import VoterTest, majority_within, thresholds
from conclave.engines.every_n.translation.signature import BOOL, FALSE, TRUE, Leaf, N, ScalarKind, Term
from conclave.engines.every_n.translation.vocabulary import Vocabulary
from conclave.engines.every_n.translation.writes import LoopVariable, Write, value_after

SIZE = ScalarKind("size", z3.IntSort(), z3.IntVal(0), N + 1)


@dataclass(frozen=True, eq=False)
class Tally:
    """The ghost variables of ``number``, which each node has. ``stride`` is -1 if it counts down."""

    number: Leaf
    stride: int = 1

    @cached_property
    def members(self) -> Leaf:
        return Leaf(f"counted in {self.number.title}", self.number.keys * 2, BOOL, is_set=True)

    @cached_property
    def size(self) -> Leaf:
        return Leaf(f"size of {self.members.name}", self.number.keys, SIZE)


@dataclass(frozen=True, eq=False)
class CountedBy:
    """The membership test of the set that ``owner`` has counted."""

    tally: Tally
    owner: Term

    def __call__(self, node: Term) -> Term:
        return z3.And(self.tally.members.keys[1].contains(node), self.tally.members(self.owner, node))


def strides(number: Leaf, writes: Sequence[Write]) -> Iterator[int | None]:
    """Yield the constant that each write adds to the number, or None if it sets the number."""
    for k, write in enumerate(writes):
        difference = z3.simplify(write.value - value_after(number, writes[:k], write.keys))
        yield difference.as_long() if z3.is_int_value(difference) and not write.loop_vars else None


class TallyUpdate:
    """The writes of one step to the ghost variables of a tally, and the ``facts`` that the sizes imply on the way.

    ``tests``: the step's comparisons of the number with a count of voters. The ``outcomes`` restrict their results.
    """

    def __init__(self, vocabulary: Vocabulary, tally: Tally, tests: Sequence[VoterTest]) -> None:
        self._vocabulary = vocabulary
        self._tally = tally
        self._tests = tests
        self.outcomes: list[Term] = []
        self.members: list[Write] = []
        self.sizes: list[Write] = []
        self.facts: list[Term] = []

    def clear_all(self) -> None:
        owner = self._any_node()
        self._clear(Write(TRUE, (owner.variable,), FALSE, (owner,)))

    def follow(self, writes: Sequence[Write], nodes: Sequence[Term]) -> None:
        """Follow the writes to the number. A step counts the first of its ``nodes`` other than the owner."""
        for write, stride in zip(writes, strides(self._tally.number, writes), strict=True):
            (owner,) = write.keys
            other = next((node for node in nodes if not node.eq(owner)), owner)
            if stride == self._tally.stride:
                self._add(write, other)
            elif self._tally.stride == 1 and z3.simplify(write.value).eq(z3.IntVal(1)):
                self._start_with_owner(write)
            else:
                self._clear(write)
                continue
            if not write.loop_vars:
                self.state_facts(owner)

    def state_facts(self, owner: Term) -> None:
        """Add what the present size of the set of ``owner`` implies."""
        vocabulary = self._vocabulary
        assert vocabulary.detail is not None

        def members(node: Term) -> Term:
            return value_after(self._tally.members, self.members, (owner, node))

        size = value_after(self._tally.size, self.sizes, (owner,))
        self.facts += [z3.Implies(*pair) for pair in thresholds(vocabulary, size, members, [owner])]
        for interval in vocabulary.detail.intervals:
            is_enough = z3.And(size > 0, 2 * size > interval.size)
            self.facts.append(z3.Implies(is_enough, majority_within(vocabulary, members, interval.contains)))
        for test in self._tests:
            is_enough = z3.And(size > 0, test.shows_majority(size))
            self.outcomes.append(z3.Implies(is_enough, majority_within(vocabulary, members, test.voters)))
            self.outcomes.append(z3.Implies(test.outcome, z3.Not(test.shows_majority(z3.IntVal(0)))))

    def _add(self, write: Write, node: Term) -> None:
        keys = (*write.keys, node)
        is_member = value_after(self._tally.members, self.members, keys)
        is_new = z3.And(write.condition, node >= 0, node < N, z3.Not(is_member))
        self.sizes.append(Write(is_new, write.keys, value_after(self._tally.size, self.sizes, write.keys) + 1))
        self.members.append(Write(is_new, keys, TRUE))

    def _start_with_owner(self, write: Write) -> None:
        self._clear(write)
        (owner,) = write.keys
        is_node = z3.And(write.condition, owner >= 0, owner < N)
        self.sizes.append(Write(is_node, write.keys, z3.IntVal(1), write.loop_vars))
        self.members.append(Write(is_node, (owner, owner), TRUE, write.loop_vars))

    def _clear(self, write: Write) -> None:
        node = self._any_node()
        self.sizes.append(replace(write, value=z3.IntVal(0), position=None))
        self.members.append(Write(write.condition, (*write.keys, node.variable), FALSE, (*write.loop_vars, node)))

    def _any_node(self) -> LoopVariable:
        vocabulary = self._vocabulary
        return LoopVariable(vocabulary.variable(f"node!{next(vocabulary.fresh_ids)}", vocabulary.node_kind), TRUE)
