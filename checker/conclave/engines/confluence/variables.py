"""The BDD variables of a confluence proof: all scalar cells, and of each FIFO link only its first two messages.

Each bit has three adjacent variables: itself, and its ``NEXT`` and ``SECOND`` copies. The cells that only faults change
come first in the order, then the flags that several processes read, then each process with its cells and incoming
links. Numbers that are compared or added are interleaved by significance, which keeps arithmetic small.

``Variables`` also has the operations that depend on this layout, above all preimages and their greatest fixpoint.
Effort is counted in BDD nodes: a task that needs too many raises ``MemoryError``.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, reduce
from math import prod
from operator import and_, methodcaller, or_
from typing import cast

from oxidd.bcdd import BCDDFunction as Bdd

from conclave.base.deadline import check_deadlines
from conclave.base.thresholds import threshold
from conclave.engines.bdd.bit_vectors import Arithmetic, BitVector
from conclave.engines.bdd.diagrams import AND, BYTES_PER_NODE, NodeMeter, new_manager
from conclave.engines.bdd.encoding import links_of
from conclave.engines.confluence.timing import due_cells
from conclave.language.data.types import FifoLeaf
from conclave.language.rules import RuleKind
from conclave.semantics.transitions.expr import Op, cell_of, cells_in, subterms
from conclave.semantics.transitions.system import HAS_HEAD, SHARED, Condition, Decision, Instance, TransitionSystem

NEXT = 1
SECOND = 2
"""Offsets from the variable of a bit to its copy for the next state, and to the same bit of a link's second message."""
_COPIES = 3
"""BDD variables per bit: the bit itself, and the two copies."""

NODES_PER_TASK = 3_000_000
"""BDD nodes that may be made for the invariant, and for the condition of each step: a few seconds of work."""
MAX_PRODUCT = 200_000_000
"""Limit on the product of the sizes of two operands. An operation cannot be stopped, and may take that many steps."""

_TIMING = SHARED - 1
"""Owns the flags of ``timing.py``, so that no other condition comes to depend on them."""

_MAX_DECISIONS = 500_000
"""A node may become two decisions, one for its complement; ``semantics/native/confluent.py`` has 20 bits for them."""
_MAX_SUBSTITUTED = 64
"""Nodes of a value that is substituted directly."""
_MAX_RELATION = 300_000
_MAX_PROJECTED = 20_000
"""Nodes of the relation of a step, before and after its projection. A copy between distant cells exceeds them."""
_FLAGS_PER_LINK = 8
"""Variables that are set aside beside each link, for what steps ask about its messages."""
_MAX_FAULT_BITS = 24
"""The invariant has a case for each value of the fault cells, so it tells them apart only if they have so few bits."""
_MAX_GLOBAL_FLAGS = 8
"""Flags that several processes read, such as who is alive, come first in the order if there are at most so many."""


Preimage = Callable[[Bdd], Bdd]
"""Turns a function of the state after a step into one of the state before it."""


@dataclass(frozen=True)
class LinkVariables:
    """The first two messages of a link, and whether it holds them."""

    head: Sequence[Bdd]
    second: Sequence[Bdd]
    has_head: Bdd
    has_second: Bdd


class Variables:
    """A BDD manager with the variables of a system, ordered by process.

    bits: the variables of each scalar cell and of the head of each link, least significant first.
    owner: the process to which each of these cells belongs. A link belongs to its receiver.
    fault_cells: the scalars that only faults change, such as who is down and how many may still crash.
    """

    def __init__(self, system: TransitionSystem, instances: Sequence[Instance], memory: int) -> None:
        self.system = system
        self.manager = new_manager(min(2 * NODES_PER_TASK, memory // BYTES_PER_NODE))
        self._meter = NodeMeter(self.manager)
        self._node_limit = NODES_PER_TASK
        self.true = self.manager.true()
        self.false = self.manager.false()
        self._cube = self.true
        self._in_cube = 0
        self.arithmetic = Arithmetic(self.true)

        links = links_of(system)
        scalars = [cell for cell in system.variable_cells if not isinstance(system.cells[cell].leaf, FifoLeaf)]
        readers = defaultdict[int, set[int]](set)
        for instance in instances:
            for cell in cells_in([instance.guard, *instance.own_updates.values()]):
                readers[cell].add(system.process_of(instance))

        self.owner = _owners(system, instances, [*scalars, *links], readers) | dict.fromkeys(due_cells(system), _TIMING)
        self.fault_cells = _fault_cells(system, instances, scalars)
        self.bits = {cell: [0] * system.cells[cell].leaf.bits for cell in self.owner}
        self._spare: dict[int | None, list[Bdd]] = {}
        self._add_variables(_bit_order(system, instances, self.owner), scalars, links, readers)

        self._places = {bit: (cell, k) for cell, bits in self.bits.items() for k, bit in enumerate(bits)}
        self._copied = frozenset(self._places)
        self.links = {link: LinkVariables(self.of(link), self.of(link, SECOND), *self.fresh(2, link)) for link in links}
        self._places |= {cast(int, link.has_head.node_var()): (cell, HAS_HEAD) for cell, link in self.links.items()}

        self.scalars: defaultdict[int, list[int]] = defaultdict(list)
        """The scalar cells of each process."""
        for cell in scalars:
            self.scalars[self.owner[cell]].append(cell)

    def _add_variables(
        self,
        order: list[tuple[int, int]],
        scalars: Sequence[int],
        links: Sequence[int],
        readers: Mapping[int, set[int]],
    ) -> None:
        """Fill in ``bits``: fault cells, flags that several processes read, then each process in ``order``."""
        flags = [(cell, 0) for cell in scalars if len(self.bits[cell]) == 1 and len(readers[cell]) > 1]
        first = [place for place in order if place[0] in self.fault_cells]
        if len(flags) <= _MAX_GLOBAL_FLAGS:
            first += [flag for flag in flags if flag not in first]
        for cell, bit in first:
            self.bits[cell][bit] = self.manager.add_vars(_COPIES)[0]
            order.remove((cell, bit))

        for process in sorted(set(self.owner.values())):
            self._spare |= {link: self.fresh(_FLAGS_PER_LINK) for link in links if self.owner[link] == process}
            for cell, bit in order:
                if self.owner[cell] == process:
                    self.bits[cell][bit] = self.manager.add_vars(_COPIES)[0]

    def begin_task(self) -> None:
        """Allow ``NODES_PER_TASK`` more nodes."""
        if self.manager.num_inner_nodes() > NODES_PER_TASK // 4:
            self._meter.free_unused_nodes()
        self._node_limit = self.manager.num_inner_nodes() + NODES_PER_TASK

    def check_effort(self, *operands: Bdd) -> None:
        """Check the deadline. Raise ``MemoryError`` if the task has used up its nodes, or an operation might."""
        self._meter.charge()
        check_deadlines()
        if self._meter.nodes > self._node_limit or prod(map(Bdd.node_count, operands)) > MAX_PRODUCT:
            raise MemoryError("the decision diagrams grow too large")

    def fresh(self, count: int, link: int | None = None) -> list[Bdd]:
        """Return unused variables, if possible near those of a link."""
        spare = self._spare.get(link, [])
        if len(spare) >= count:
            return [spare.pop(0) for _ in range(count)]
        return [self.manager.var(variable) for variable in self.manager.add_vars(count)]

    def of(self, cell: int, copy: int = 0) -> list[Bdd]:
        """Return the bits of a scalar or of a link's head, or their ``NEXT`` or ``SECOND`` copies."""
        return [self.manager.var(variable + copy) for variable in self.bits[cell]]

    def number(self, cell: int) -> BitVector:
        leaf = self.system.cells[cell].leaf
        return BitVector(tuple(self.of(cell)), 0 if isinstance(leaf, FifoLeaf) else leaf.low)

    def conjunction(self, parts: Iterable[Bdd]) -> Bdd:
        return reduce(and_, parts, self.true)

    def all_but(self, kept: Iterable[Bdd]) -> Bdd:
        """Return the cube that quantifies away all variables so far except ``kept``."""
        count = self.manager.num_vars()
        # The cube of all variables is kept, and only extended by those that were added since the last call.
        self._cube &= self.conjunction(map(self.manager.var, reversed(range(self._in_cube, count))))
        self._in_cube = count
        return self._cube.exists(self.conjunction(kept))

    def assignment(self, new_bits: Mapping[int, Sequence[Bdd]]) -> Preimage:
        """Return the effect of giving some scalars or heads new values, in all states."""
        pairs = (pair for cell, bits in new_bits.items() for pair in zip(self.bits[cell], bits, strict=True))
        return methodcaller("substitute", Bdd.make_substitution(pairs))

    def preimage(self, values: Mapping[int, Bdd], care: Bdd) -> Preimage:
        """Return the effect of giving some variables new values. It is right for the states in ``care``.

        Substitution works bottom-up, and makes many times the nodes of its result if the values are large. These are
        therefore replaced by their ``NEXT`` copies, which a relational product eliminates top-down.
        """
        large = [bit for bit, value in values.items() if bit in self._copied and is_large(value)]
        copies = {bit: self.manager.var(bit + NEXT) for bit in sorted(large, reverse=True)}
        substitution = Bdd.make_substitution({**values, **copies}.items())
        if not copies:
            return methodcaller("substitute", substitution)

        relation = reduce(and_, (copy.equiv(values[bit]) for bit, copy in copies.items()), care)
        cube = self.conjunction(copies.values())

        def before(function: Bdd) -> Bdd:
            renamed = function.substitute(substitution)
            return function if renamed == function else renamed.apply_exists(AND, relation, cube)

        return before

    def projected(self, values: Mapping[int, Bdd], care: Bdd, kept: Sequence[Bdd]) -> tuple[Bdd, Preimage] | None:
        """Return a move that gives some of the ``kept`` variables new values, and reads no others.

        It relates them to their ``NEXT`` copies, for any values of the others in ``care``. None: it is too large.
        """
        copies = {bit: self.manager.var(bit + NEXT) for bit in sorted(values, reverse=True)}
        relation = care
        for bit, copy in copies.items():
            self.check_effort()
            relation &= copy.equiv(values[bit])
            if relation.node_count() > _MAX_RELATION:
                return None
        relation = relation.exists(self.all_but([*kept, *copies.values()]))
        if relation.node_count() > _MAX_PROJECTED:
            return None
        return relation, methodcaller("substitute", Bdd.make_substitution(copies.items()))

    def greatest_stable(self, states: Bdd, moves: Sequence[tuple[Bdd, Preimage]], hidden: Bdd) -> Bdd:
        """Return the greatest subset of ``states`` that no move leaves, whatever the ``hidden`` variables are.

        A move consists of the states in which it is possible, and its effect.
        """
        while True:
            previous = states
            for is_possible, effect in moves:
                self.check_effort(states, is_possible)
                states &= ~is_possible.apply_exists(AND, states & ~effect(states), hidden)
            if states == previous:
                return states

    def simplified(self, function: Bdd, care: Bdd) -> Bdd:
        """Return a function that agrees with ``function`` on ``care``, and mostly tests fewer bits.

        This is *restrict* (O. Coudert, J. C. Madre, ICCAD 1990).
        """

        @cache
        def restrict(function: Bdd, care: Bdd) -> Bdd:
            level = function.node_level()
            care_level = care.node_level()
            if level is None or care_level is None:
                return function
            if care_level < level:
                return restrict(function, or_(*_children(care)))
            cares = _children(care) if care_level == level else (care, care)
            # If the care set excludes one branch, a single part is left, and the test of this variable disappears.
            parts = [restrict(*pair) for pair in zip(_children(function), cares, strict=True) if pair[1].satisfiable()]
            return self.manager.var(self.manager.level_to_var(level)).ite(parts[0], parts[-1])

        return restrict(function, care)

    def decisions(self, condition: Bdd) -> Condition:
        """Return a function of scalars and heads as plain data."""
        numbers = {self.false: 0, self.true: 1}
        decisions = []

        def number(node: Bdd) -> int:
            if node not in numbers:
                decisions.append(Decision(*self._places[cast(int, node.node_var())], *map(number, _children(node))))
                numbers[node] = len(numbers)
            return numbers[node]

        if condition.node_count() > _MAX_DECISIONS:
            raise MemoryError("a condition is too large")
        number(condition)
        return tuple(decisions)

    def renamed(self, function: Bdd, cells: Iterable[int], source: int, target: int) -> Bdd:
        """Replace one copy of the variables of some cells by another."""
        pairs = [(bit + source, self.manager.var(bit + target)) for cell in cells for bit in self.bits[cell]]
        return function.substitute(Bdd.make_substitution(pairs))


def is_large(value: Bdd) -> bool:
    """Return whether a new value is too large to be substituted directly."""
    return value.node_count() > threshold(_MAX_SUBSTITUTED, low=4)


def _children(node: Bdd) -> tuple[Bdd, Bdd]:
    return cast("tuple[Bdd, Bdd]", node.cofactors())


def _owners(
    system: TransitionSystem, instances: Sequence[Instance], cells: Sequence[int], readers: Mapping[int, set[int]]
) -> dict[int, int]:
    """Assign each cell to the only process that receives from it, else writes it, else reads it.

    The choice affects only how much a proof finds, and how fast.
    """
    receivers, writers, victims = (defaultdict[int, set[int]](set) for _ in range(3))
    for instance in instances:
        process = system.process_of(instance)
        queue = system.block_of(instance.label).queue
        if queue is not None:
            receivers[queue].add(process)
        is_fault = system.rules[instance.rule].kind is RuleKind.FAULT
        changers = victims if is_fault else writers
        for cell in instance.own_updates:
            changers[cell].add(process)

    evidence = receivers, writers, victims, readers
    users = {cell: next((by_cell[cell] for by_cell in evidence if by_cell[cell]), set[int]()) for cell in cells}
    return {cell: min(processes) if len(processes) == 1 else SHARED for cell, processes in users.items()}


def _fault_cells(system: TransitionSystem, instances: Sequence[Instance], cells: Sequence[int]) -> frozenset[int]:
    """Return the cells that only faults change, unless there are too many. Normalization changes all counters."""
    by_faults = set[int]()
    by_others = {cell for variable in system.model.counting for cell in system.places[variable.name][1]}
    for instance in instances:
        is_fault = system.rules[instance.rule].kind is RuleKind.FAULT
        (by_faults if is_fault else by_others).update(instance.own_updates)
    found = frozenset(cells) & (by_faults - by_others)
    return found if sum(system.cells[cell].leaf.bits for cell in found) <= _MAX_FAULT_BITS else frozenset()


def _bit_order(
    system: TransitionSystem, instances: Sequence[Instance], owner: Mapping[int, int]
) -> list[tuple[int, int]]:
    """Order all pairs (cell, bit): first what selects among cases, then the numbers, interleaved by significance."""
    numbers: dict[tuple[int | None, int], int] = {}
    for expr in subterms(part for step in instances for part in (step.guard, *step.own_updates.values())):
        is_comparison = expr.op in (Op.LT, Op.LE) and not any(arg.is_const for arg in expr.args)
        if not is_comparison and expr.op not in (Op.ADD, Op.SUB):
            continue
        for operand in expr.args:
            if operand.op is Op.NARROW:
                operand = operand.args[0]
            shift = 0
            source = operand
            if operand.op is Op.EXTRACT:  # a field of a packed value
                shift = operand.data[0]
                source = operand.args[0]
            if source.op is Op.ITEM:
                source = source.args[0]
            cell = cell_of(source)
            numbers |= {(cell, shift + k): k for k in range((operand.high - operand.low).bit_length())}

    places = ((cell, bit) for cell in owner for bit in range(system.cells[cell].leaf.bits))
    return sorted(places, key=lambda place: (place in numbers, -numbers.get(place, 0), place[0], -place[1]))
