"""Maps the transition labels of a state graph to rules, fairness groups and step names.

The search stores only a number on each edge. ``Labels`` decodes each such number once, and answers questions about
steps with arrays that are indexed by label, so that the graph algorithms need not know the model.

A delivery from a FIFO link has one label for all messages. That suffices for weak fairness only if the head of the link
waits for its handler. ``queues_with_unstable_head`` finds the links on which it may not, and their labels are split by
message.
"""

from collections import defaultdict
from collections.abc import Collection, Iterator, Sequence
from itertools import combinations
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.graph.csr import BoolArray, Int32Array
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.step_names import parse_step_names
from conclave.engines.liveness.horizon.sink import CutStep
from conclave.language.classes.bound_rules import Rule
from conclave.language.data.counters import counter_values, counters_in, map_counters
from conclave.language.data.types import CounterType, Plain
from conclave.language.model import RuleAction
from conclave.language.params import UNLIMITED
from conclave.language.properties import Scope, is_checked_if_enabled
from conclave.language.rules import Fairness, Pace, RuleKind
from conclave.language.steps import Argument
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.transitions.expr import Expr, Op, Sort, Terms, cells_in, postorder
from conclave.semantics.transitions.substitution import substitute
from conclave.semantics.transitions.system import LabelBlock, LabeledStep, LabeledSystem

MAX_SPARSE_LABELS = 1 << 22
"""A system with more labels is renumbered densely."""

MAX_UNSCANNED_LABELS = 4096
"""Up to this number, all labels are assumed to occur, which is cheaper than scanning the graph. This does not apply if
labels encode messages, since some codes are invalid.
"""

MAX_KINDS = 64
"""A field with up to this many values is tried as the kind of a message, by which handlers exclude each other."""


class Labels:
    """The labels of a state graph.

    Each instance of a fair rule is a fairness group. An instance fixes the rule's parameters, except those chosen at
    random; for a delivery, it is a link and a message. Under weak fairness, a FIFO link alone suffices if its head
    stays in place until that instance delivers it. ``Rule.group`` can merge instances into larger groups.

    ``of_transitions`` holds the label of each transition. These are the system's labels, unless there are too many or
    they lack a message that matters; then they are renumbered from 0 and ``dense`` is set.
    """

    def __init__(
        self,
        system: LabeledSystem,
        used: NDArray[np.uint32],
        messages: NDArray[np.uint32] | None = None,
        beyond: Sequence[CutStep] = (),
    ) -> None:
        """Index the labels that occur in a graph.

        used: the system's label of each transition.
        messages: the code of the message that each transition delivers, if fairness depends on it.
        beyond: the steps that a bound cuts off. Their labels come last, starting at ``self.steps``.
        """
        self.system = system
        self.weakened: frozenset[str] = frozenset()
        """The strongly fair rules that count as weakly fair."""
        # A key combines a label and a message, as ``label * span + message``.
        self._span = 1 if messages is None else int(messages.max(initial=0)) + 1
        self._tells_heads = messages is not None
        self.dense = messages is not None or system.labels > MAX_SPARSE_LABELS
        if self.dense:
            keys, self.of_transitions = _renumber(used, messages, system.labels, self._span)
            self._keys: NDArray[Any] = keys
            self.count = keys.size
        else:
            assume_all = system.labels <= MAX_UNSCANNED_LABELS and all(block.count == 1 for block in system.blocks)
            if assume_all:
                self._keys = np.arange(system.labels)
            else:
                self._keys = _occurring(used, system.labels)
            self.of_transitions = used
            self.count = system.labels

        self.steps = self.count
        self.beyond = beyond
        self.count += len(beyond)

        firsts = np.array([block.first for block in system.blocks], np.int64)
        self._block: NDArray[np.int64] = np.searchsorted(firsts, self._keys // self._span, side="right") - 1

    def original(self, label: int) -> int:
        """Return the system's label for a label of the graph."""
        return int(self._keys[label]) // self._span if self.dense else label

    def fairness(
        self, growing: Collection[CounterType] = (), unfair: Collection[tuple[str, str]] = ()
    ) -> FairnessGroups:
        """Assign the labels that occur to fairness groups.

        growing: counter types that are assumed to grow forever. A message that carries such a counter needs no weak
            fairness: if it stayed in transit, the minimum could not grow. Under strong fairness, messages that differ
            only in such counters count as retransmissions and share a group.
        unfair: names of a rule and of its parameter. Steps that differ only in these parameters share a group.
        """
        groups: dict[tuple[Any, ...], int] = {}
        kinds: list[Fairness] = []
        group_of_label: Int32Array = np.full(self.count, -1, np.int32)
        not_due = not_due_code(self.system)

        for index, label, message, block in self.entries():
            rule = self.system.rules[block.rule]
            if not rule.is_fair or message == not_due:
                continue
            key = self._choice_key(block, label, message)
            kind = Fairness.WEAK if rule.name in self.weakened else rule.fairness

            group = rule.fairness_group(block.arguments)
            if self.system.ignored and (is_tick(rule) or block.queue is not None):
                key = ()  # see ``engines/confluence/ignored_messages.py``
            elif group is not None:
                key = (group,)
            elif chosen := {parameter for name, parameter in unfair if name == rule.name}:
                chosen |= {parameter.name for parameter in rule.parameters if parameter.is_random}
                key = (block.rule, *(one.value for one in block.arguments if one.name not in chosen), *key[2:])
            elif (
                growing and self._tells_message(block) and (erased := _without_counters(growing, block, label, message))
            ):
                if kind is not Fairness.STRONG:
                    continue
                key = (*key[:2], *erased)  # the rule and its parameters, with the erased message

            if key not in groups:
                groups[key] = len(kinds)
                kinds.append(kind)
            group_of_label[index] = groups[key]
        return FairnessGroups(group_of_label, tuple(kinds))

    def _tells_message(self, block: LabelBlock) -> bool:
        """A label that stands for a whole FIFO link keeps its meaning while counters grow."""
        return block.queue is None or self._tells_heads

    def choices(self) -> tuple[Int32Array, list[Rule]]:
        """Return the nondeterministic choice of each label, ignoring random outcomes, and the rule of each choice."""
        numbers: dict[tuple[Any, ...], int] = {}
        rules: list[Rule] = []
        choice_of_label: Int32Array = np.full(self.count, -1, np.int32)
        for index, label, message, block in self.entries():
            choice_of_label[index] = numbers.setdefault(self._choice_key(block, label, message), len(rules))
            if len(numbers) > len(rules):
                rules.append(self.system.rules[block.rule])
        return choice_of_label, rules

    def _choice_key(self, block: LabelBlock, label: int, message: int) -> tuple[Any, ...]:
        """Return a key that identifies a step up to its random parameters."""
        return *choice_of(self.system, block), label - block.first, message

    def actors(self) -> tuple[BoolArray, NDArray[np.int64]]:
        """Return, for each label, whether it is a fault, and the index of the acting node or -1."""
        faults = np.zeros(self.count, np.bool_)
        actors: NDArray[np.int64] = np.full(self.count, -1, np.int64)
        numbers: dict[Plain, int] = {}
        for index, _, _, block in self.entries():
            rule = self.system.rules[block.rule]
            faults[index] = rule.kind is RuleKind.FAULT
            if rule.is_node_step and rule.actor is not None:
                actors[index] = numbers.setdefault(block.arguments[rule.actor].value, len(numbers))
        return faults, actors

    def rules(self) -> Int32Array:
        """Return the rule index of each label that occurs."""
        return self._of_rules(range(len(self.system.rules)), np.int32)

    def faults(self) -> BoolArray:
        """Return the mask of the labels of faults."""
        return self._of_rules([rule.kind is RuleKind.FAULT for rule in self.system.rules], np.bool_)

    def horizon(self) -> BoolArray:
        """Return the mask of the labels that belong to the ``HORIZONS`` pseudo-rules."""
        return self._of_rules([rule in HORIZONS for rule in self.system.rules], np.bool_)

    def checked_while_enabled(self, scope: Scope) -> BoolArray:
        """Return, for each label, whether properties of ``scope`` are checked even while its step is enabled."""
        return self._of_rules([is_checked_if_enabled(rule, scope) for rule in self.system.rules], np.bool_)

    def _of_rules(self, value_of_rule: Sequence[int], dtype: type) -> NDArray[Any]:
        values: NDArray[Any] = np.zeros(self.count, dtype)
        for index, _, _, block in self.entries():
            values[index] = value_of_rule[block.rule]
        return values

    def matching(self, text: str) -> BoolArray:
        """Return the mask of the labels that a step name matches. Raise ``UsageError`` for an unknown name."""
        names = parse_step_names(self.system.model, text)
        is_match = np.zeros(self.count, np.bool_)
        for index, label, _, block in self.entries():
            rule = self.system.rules[block.rule].name
            arguments = self._arguments(block, label)
            is_match[index] = any(name.matches(rule, arguments) for name in names)
        return is_match

    def entries(self) -> Iterator[tuple[int, int, int, LabelBlock]]:
        """Yield the array index, system label, message code and block of each label that occurs."""
        blocks = self.system.blocks
        for k, (key, block) in enumerate(zip(self._keys.tolist(), self._block.tolist(), strict=True)):
            label, message = divmod(key, self._span)
            index = k if self.dense else label
            yield index, label, message, blocks[block]
        for k, (label, message, cut_block) in enumerate(self.beyond, start=self.steps):
            yield k, label, message, cut_block

    def _arguments(self, block: LabelBlock, label: int) -> tuple[Argument, ...]:
        if block.message is None or block.queue is not None:
            return block.arguments
        return block.with_message(label - block.first)


def choice_of(system: LabeledSystem, block: LabelBlock) -> tuple[int, tuple[Argument, ...]]:
    """Return the rule, and the arguments that are not chosen at random."""
    random_names = {parameter.name for parameter in system.rules[block.rule].parameters if parameter.is_random}
    return block.rule, tuple(argument for argument in block.arguments if argument.name not in random_names)


def _without_counters(kinds: Collection[CounterType], block: LabelBlock, label: int, message: int) -> list[Plain]:
    """Return the delivered message with its unbounded counters of these types set to 0, or nothing if it has none."""
    if block.message is None:
        return []
    _, carried = block.message
    if not counters_in(carried):
        return []

    # The label tells the message of an unordered link, but not the head of a FIFO link.
    code = label - block.first if block.queue is None else message
    value = carried.unpack(code)
    if not any(kind in kinds for kind, _ in counter_values(carried, value)):
        return []
    return [map_counters(carried, value, lambda kind, number: 0 if kind in kinds else number)]


def _renumber(
    used: NDArray[np.uint32], messages: NDArray[np.uint32] | None, labels: int, span: int
) -> tuple[NDArray[Any], NDArray[np.uint32]]:
    """Return the distinct (label, message) pairs as integer keys, and each transition's index among them."""
    fits_table = labels * span <= min(MAX_SPARSE_LABELS, 8 * used.size)
    if messages is not None and fits_table:  # a table is faster than sorting
        packed = used * np.uint32(span) + messages.astype(np.uint32, copy=False)
        occurring = _occurring(packed, labels * span)
        number_of_key = np.zeros(labels * span, np.uint32)
        number_of_key[occurring] = np.arange(occurring.size)
        return occurring, number_of_key[packed]

    keys = used if messages is None else used.astype(np.uint64) * np.uint64(span) + messages
    unique = np.unique(keys)
    return unique, np.searchsorted(unique, keys).astype(np.uint32)


def _occurring(used: NDArray[np.uint32], labels: int) -> NDArray[np.int64]:
    seen = np.zeros(labels, np.bool_)
    seen[used] = True
    return np.flatnonzero(seen)


def is_tick(rule: Rule) -> bool:
    return rule.timing is Pace.TICK and rule.kind is not RuleKind.FAULT


def not_due_code(system: LabeledSystem) -> int:
    """Return the mark of ``early_receipts``: a code that no message has, or the last that fits a weight's 32 bits."""
    bits = max((links.carries.bits for links in system.model.networks.values()), default=0)
    return min(1 << bits, 2**32 - 1)


def early_receipts(system: LabeledSystem) -> dict[int, Expr]:
    """Return, by instance, the condition that its fairness group has only messages that are not due yet.

    A link whose head waits for its only handler is left out, since that message becomes due in the end.
    """
    timing = timing_of(system.model)
    if not timing.latency:
        return {}
    from conclave.semantics.interpreter.clocked_steps import has_stalled_link

    terms = system.terms
    steps = [(system.rules[step.rule], step) for step in system.instances]
    other_guards = defaultdict(list)
    for rule, step in steps:
        if not timing.is_fair_only_if_due(rule) and (group := rule.fairness_group(step.arguments)):
            other_guards[group].append(step.guard)
    can_tick = terms.or_(*(step.guard for rule, step in steps if is_tick(rule)))
    is_stalled = system.compile_predicate("a link stalls", has_stalled_link).value

    unstable = {None, *queues_with_unstable_head(system)}  # an unordered link has no head
    conditions = {}
    for k, (rule, step) in enumerate(steps):
        group = rule.fairness_group(step.arguments)
        if timing.is_fair_only_if_due(rule) and (group or system.block_of(step.label).queue in unstable):
            conditions[k] = terms.and_(can_tick, terms.not_(terms.or_(is_stalled, *other_guards[group])))
    return conditions


def queues_with_unstable_head(system: LabeledSystem) -> frozenset[int]:
    """Return the cells of the FIFO links whose head can be replaced infinitely often, other than by its only handler.

    Fairness must distinguish the messages on these links. Normalizing its counters does not replace a message.
    """
    links = {block.queue for block in system.blocks if block.queue is not None}
    own = {k for k, rule in enumerate(system.rules) if rule.action is RuleAction.METHOD and not rule.at_head}
    methods = [step for step in system.instances if step.rule in own]
    finite_losses = {name for name in system.model.networks if _has_finite_losses(system, name, methods)}
    unstable: set[int] = set()
    for instance in system.instances:
        rule = system.rules[instance.rule]
        delivered_queue = system.block_of(instance.label).queue if rule.kind is RuleKind.RECEIVE else None
        if rule.action is RuleAction.LOSE and rule.network in finite_losses:
            continue  # finitely many losses replace the head only finitely often
        if rule.action is RuleAction.DUPLICATE or rule.at_head:
            continue  # the head stays, or its copy equals it

        unstable.update(filter(instance.may_replace_head, links - {delivered_queue}))
    return frozenset({*unstable, *_contested_queues(system, links - unstable)})


def _has_finite_losses(system: LabeledSystem, network: str, methods: Sequence[LabeledStep]) -> bool:
    """Return whether a network has a limit on its losses, and none of these steps changes what is left of it."""
    budget = [cell.number for cell in system.cells if cell.variable == f"{network}_losses_left"]
    is_assigned = any(step.may_change(cell) for cell in budget for step in methods)
    return system.model.networks[network].losses != UNLIMITED and not is_assigned


def _contested_queues(system: LabeledSystem, queues: Collection[int]) -> Iterator[int]:
    """Yield the queues whose head may enable two deliveries. One can then take each message away from the other."""
    steps = [(system.block_of(instance.label), instance.guard) for instance in system.instances]
    steps += [(step.block, step.condition) for step in system.cut_off]
    deliveries = defaultdict(list)
    for block, guard in steps:
        if block.queue in queues and system.rules[block.rule].kind is RuleKind.RECEIVE:
            deliveries[block.queue].append((choice_of(system, block), guard))

    terms = system.terms
    for queue in queues:
        overlaps = (terms.and_(a, b) for (one, a), (other, b) in combinations(deliveries[queue], 2) if one != other)
        if not all(_fits_no_message(terms, overlap, queue) for overlap in overlaps):
            yield queue


def _fits_no_message(terms: Terms, condition: Expr, queue: int) -> bool:
    """Return whether a condition is false for all values of some field of the messages in ``queue``."""
    parts = condition.args if condition.op is Op.AND else (condition,)
    on_message = terms.and_(*(part for part in parts if {*cells_in([part])} <= {queue}))
    for field in postorder([on_message]):
        if field.op in (Op.ITEM, Op.EXTRACT) and field.kind is Sort.INT and field.high - field.low < MAX_KINDS:
            values = map(terms.int, range(field.low, field.high + 1))
            if all(substitute(terms, on_message, {}, {field: value}) is terms.false for value in values):
                return True
    return on_message is terms.false
