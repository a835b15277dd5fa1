"""What the numbers of steps in a state graph stand for: fairness groups, and names."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.compiler.expr import Expr, Op, cell_of
from conclave.compiler.system import Block, TransitionSystem
from conclave.language.bound_rules import Rule
from conclave.language.counters import counters_in, moved, numbers_in
from conclave.language.model import Action
from conclave.language.params import UNLIMITED
from conclave.language.properties import Scope, is_asked_beside
from conclave.language.rules import Fairness as Owed
from conclave.language.rules import RuleKind
from conclave.language.steps import Argument
from conclave.language.types import CounterType, Plain
from conclave.liveness.fairness import STRONG, WEAK, Fairness, Kind
from conclave.liveness.graph import BoolArray, Int32Array
from conclave.liveness.step_names import step_names
from conclave.liveness.way_out import Place
from conclave.runs.horizon import HORIZONS

FEW = 1 << 22
"""Up to so many labels, those of the system are used as they are."""


HANDFUL = 4096
"""Up to so many labels, all count as occurring, if each stands for a step: to look which do would take longer than to
do a little for nothing. Where a label tells a message, some tell none that there is."""


class Labels:
    """The labels of a state graph.

    Fairness is owed to each instance of a rule that is not a fault: a rule with values for those of its parameters that
    are chosen, not drawn. For a rule on messages an instance is a link and a message. On a FIFO link it makes no
    difference for weak fairness to take the link alone, if what is at its head stays there until it is taken. A rule
    may join instances to larger groups: see ``Rule.group``.

    of_transitions: the label of every transition. They are those of the system, or, where these are too many, or the
    message matters that they do not tell, numbers from 0.
    """

    def __init__(
        self,
        system: TransitionSystem,
        used: NDArray[np.uint32],
        messages: NDArray[np.uint32] | None = None,
        beyond: Sequence[Place] = (),
    ) -> None:
        """used: the system's label of every transition. messages: a number for what each delivers, if that matters.

        beyond: further steps, which lead out of the model; their labels come after all others, from ``steps`` on.
        """
        self.system = system
        self._span = 1 if messages is None else int(messages.max(initial=0)) + 1
        self.dense = messages is not None or system.labels > FEW
        if self.dense:
            self._keys, self.of_transitions = _numbered(used, messages, system.labels, self._span)
            self.count = self._keys.size
        else:
            every = system.labels <= HANDFUL and all(block.count == 1 for block in system.blocks)
            self._keys = np.arange(system.labels) if every else _seen(used, system.labels)
            self.of_transitions = used
            self.count = system.labels
        self.steps, self._beyond = self.count, beyond
        self.count += len(beyond)
        firsts = np.array([block.first for block in system.blocks], np.int64)
        self._block: NDArray[np.int64] = np.searchsorted(firsts, self._keys // self._span, side="right") - 1

    def original(self, label: int) -> int:
        """The label of the system."""
        return int(self._keys[label]) // self._span if self.dense else label

    def fairness(self, growing: Collection[CounterType] = ()) -> Fairness:
        """What a run owes to each label that occurs.

        growing: in runs in which endless numbers of these kinds grow for ever. There nothing is owed to a message that
        carries one: it is soon gone, or it would be the lowest for good. But where strong fairness promises that what
        is sent again and again arrives, the same message with another number is what is sent again.
        """
        groups: dict[tuple[Any, ...], int] = {}
        kinds: list[Kind] = []
        of_label: Int32Array = np.full(self.count, -1, np.int32)
        for place, label, message, block in self._places():
            rule = self.system.rules[block.rule]
            if not rule.is_fair:
                continue
            key = self._choice(block, label, message)
            if (group := rule.group(block.arguments)) is not None:
                key = (group,)
            elif growing and self._carries(growing, block, label, message):
                if rule.fairness is not Owed.STRONG:
                    continue
                key = (*key[:2], self._without(growing, block, label, message))
            if key not in groups:
                groups[key] = len(kinds)
                kinds.append(STRONG if rule.fairness is Owed.STRONG else WEAK)
            of_label[place] = groups[key]
        return Fairness(of_label, tuple(kinds))

    def choices(self) -> tuple[Int32Array, list[Rule]]:
        """For each label a number for what is chosen, whatever is drawn then; and the rule of each choice."""
        numbers: dict[tuple[Any, ...], int] = {}
        rules: list[Rule] = []
        of_label: Int32Array = np.full(self.count, -1, np.int32)
        for place, label, message, block in self._places():
            of_label[place] = numbers.setdefault(self._choice(block, label, message), len(rules))
            if len(numbers) > len(rules):
                rules.append(self.system.rules[block.rule])
        return of_label, rules

    def _choice(self, block: Block, label: int, message: int) -> tuple[Any, ...]:
        """What tells a step from others, but for what is drawn."""
        drawn = {parameter.name for parameter in self.system.rules[block.rule].parameters if parameter.drawn}
        chosen = tuple(argument for argument in block.arguments if argument.name not in drawn)
        return block.rule, chosen, label - block.first, message

    def _carries(self, kinds: Collection[CounterType], block: Block, label: int, message: int) -> bool:
        """Whether a delivery, told by its label or by a number for the message, is of such an endless number."""
        if block.message is None or not counters_in(block.message[1]):
            return False
        packed = message if block.queue is not None else label - block.first
        return any(kind in kinds for kind, _ in numbers_in(block.message[1], block.message[1].unpack(packed)))

    def _without(self, kinds: Collection[CounterType], block: Block, label: int, message: int) -> Plain:
        """What a delivery takes, but for endless numbers of some kinds."""
        assert block.message is not None
        of = block.message[1]
        packed = message if block.queue is not None else label - block.first
        return moved(of, of.unpack(packed), lambda kind, number: 0 if kind in kinds else number)

    def actors(self) -> tuple[BoolArray, NDArray[np.int64]]:
        """For each label whether the environment takes the step, and a number for the node that takes it, or -1."""
        faults = np.zeros(self.count, np.bool_)
        actors: NDArray[np.int64] = np.full(self.count, -1, np.int64)
        numbers: dict[Plain, int] = {}
        for place, _, _, block in self._places():
            rule = self.system.rules[block.rule]
            faults[place] = rule.kind is RuleKind.FAULT
            if rule.acts and rule.actor is not None:
                actors[place] = numbers.setdefault(block.arguments[rule.actor].value, len(numbers))
        return faults, actors

    def rules(self) -> Int32Array:
        """For each label that occurs the number of its rule in the system."""
        found: Int32Array = np.zeros(self.count, np.int32)
        for place, _, _, block in self._places():
            found[place] = block.rule
        return found

    def horizon(self) -> BoolArray:
        """Which labels are those of steps that lead nowhere, ``HORIZONS``."""
        found = np.zeros(self.count, np.bool_)
        for place, _, _, block in self._places():
            found[place] = self.system.rules[block.rule] in HORIZONS
        return found

    def asked_beside(self, scope: Scope) -> BoolArray:
        """For each label whether properties of a scope are asked also where the step is possible."""
        found = np.zeros(self.count, np.bool_)
        for place, _, _, block in self._places():
            found[place] = is_asked_beside(self.system.rules[block.rule], scope)
        return found

    def named(self, text: str) -> BoolArray:
        """Which labels the name of a step in a formula means; raises ``UsageError`` for no such name."""
        names = step_names(self.system.model, text)
        found = np.zeros(self.count, np.bool_)
        for place, label, _, block in self._places():
            rule = self.system.rules[block.rule].name
            arguments = self._arguments(block, label)
            found[place] = any(name.matches(rule, arguments) for name in names)
        return found

    def _places(self) -> Iterator[tuple[int, int, int, Block]]:
        """Where each label that occurs stands in arrays over labels, that of the system, the message, and its block."""
        blocks = self.system.blocks
        for k, (key, block) in enumerate(zip(self._keys.tolist(), self._block.tolist(), strict=True)):
            label, message = divmod(key, self._span)
            yield (k if self.dense else label), label, message, blocks[block]
        for k, (label, message, way_out) in enumerate(self._beyond, start=self.steps):
            yield k, label, message, way_out

    def _arguments(self, block: Block, label: int) -> tuple[Argument, ...]:
        if block.message is None or block.queue is not None:
            return block.arguments
        name, of = block.message
        return (*block.arguments[:2], Argument(name, of, of.unpack(label - block.first)), *block.arguments[2:])


def _numbered(
    used: NDArray[np.uint32], messages: NDArray[np.uint32] | None, labels: int, span: int
) -> tuple[NDArray[Any], NDArray[np.uint32]]:
    """The pairs of label and message that occur, each as one number, and which of them each transition has."""
    if messages is not None and labels * span <= min(FEW, 8 * used.size):  # a table is quicker than sorting
        small = used * np.uint32(span) + messages.astype(np.uint32, copy=False)
        occurring, places = _seen(small, labels * span), np.zeros(labels * span, np.uint32)
        places[occurring] = np.arange(occurring.size)
        return occurring, places[small]
    keys = used if messages is None else used.astype(np.uint64) * np.uint64(span) + messages
    found = np.unique(keys)
    return found, np.searchsorted(found, keys).astype(np.uint32)


def _seen(used: NDArray[np.uint32], labels: int) -> NDArray[np.int64]:
    """The labels that occur."""
    seen = np.zeros(labels, np.bool_)
    seen[used] = True
    return np.flatnonzero(seen)


def heads_replaced(system: TransitionSystem) -> frozenset[int]:
    """The cells of the queues that some step, again and again, may leave with another head than before.

    Fairness has to tell the messages of these FIFO links apart. Deliveries do not count, nor does what the network does
    a bounded number of times.
    """
    model = system.model
    links = {block.queue for block in system.blocks if block.queue is not None}
    found: set[int] = set()
    for instance in system.instances:
        rule = system.rules[instance.rule]
        own = system.block_of(instance.label).queue if rule.kind is RuleKind.RECEIVE else None
        if rule.action is Action.LOSE:
            assert rule.network is not None
            if model.networks[rule.network].losses != UNLIMITED:
                continue
        if rule.action is Action.DUPLICATE:
            continue  # the copy is put before the message itself
        found.update(
            number
            for number, update in instance.updates.items()
            if number in links and number != own and not _keeps_head(update, number)
        )
    return frozenset(found)


def _keeps_head(queue: Expr, cell: int) -> bool:
    """Whether a queue is the one in the cell with more at its tail, or empty."""
    if queue.op is Op.FIFO_EMPTY:
        return True
    if queue.op is Op.ITE:
        return all(_keeps_head(side, cell) for side in queue.args[1:])
    return _extends(queue, cell)


def _extends(queue: Expr, cell: int) -> bool:
    """Whether a queue is the one in the cell, perhaps with more at its tail."""
    if queue.op is Op.ITE:
        return all(_extends(side, cell) for side in queue.args[1:])
    if queue.op is Op.PUSH:
        return _extends(queue.args[0], cell)
    return cell_of(queue) == cell
