"""Sets of states and transition relations as BDDs, using the OxiDD library, and candidate variable orders.

The order changes the size of BDDs by a factor of ten or more. Cells that only faults write come first, since all steps
read them. The nodes follow one by one. The orders differ in where they put the link between two nodes, and the state
that one node keeps about another.
"""

import os
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from oxidd.bcdd import BCDDFunction as Bdd
from oxidd.bcdd import BCDDManager
from oxidd.util import BooleanOperator

from conclave.base.deadline import check_deadlines
from conclave.base.work import COPIED_NODE, DIAGRAM_NODE, DIAGRAM_STEP, is_metered, spend
from conclave.engines.bdd.bit_vectors import Arithmetic, BitVector
from conclave.engines.bdd.proof import Diagram
from conclave.engines.bdd.variables import EncodedVariable, Role, VariableTable
from conclave.language.data.types import MapType, Type
from conclave.language.rules import RuleKind
from conclave.semantics.requests.memory_limit import free_address_space, require_address_space, share_one_arena
from conclave.semantics.transitions.expr import Expr, Op, Sort, postorder
from conclave.semantics.transitions.system import TransitionSystem

AND = BooleanOperator.AND

BYTES_PER_NODE = 40
"""Memory of an OxiDD node, including its share of the tables."""
STACK_BYTES = 64 << 20
"""Stack of a manager's worker thread. OxiDD's default is 1 GiB, and it aborts if it cannot reserve that much."""
_CACHE_ENTRIES = 1 << 20
MAX_SPARE_NODES = 1 << 21
"""At most this many nodes are made between two garbage collections."""

SortKey = tuple[int, ...]
Order = Mapping[int, SortKey]
"""The sort key of each cell."""

_LINK_KEYS: tuple[Callable[[int, int], SortKey], ...] = (
    lambda i, j: (min(i, j), 1, max(i, j), i),  # both directions side by side, after the earlier node
    lambda i, j: (i, 1, j),  # after the sender
    lambda i, j: (max(i, j), -1, min(i, j), i),  # side by side, before the later node
    lambda i, j: (j, -1, i),  # before the receiver
)
"""Sort keys for the link from i to j, where the cells of node i have the key (i, 0)."""


def candidate_orders(system: TransitionSystem) -> list[Order]:
    """Return the distinct variable orders that result from each placement of links, with the nodes either way round."""
    by_faults: set[int] = set()
    by_others: set[int] = set()
    for instance in system.instances:
        if system.rules[instance.rule].kind is RuleKind.FAULT:
            by_faults |= instance.updates.keys()
        else:
            by_others |= instance.updates.keys()
    only_by_faults = by_faults - by_others

    keys = {cell: key for typ, cells in system.places.values() for cell, key in zip(cells, _keys(typ), strict=True)}

    distinct: dict[tuple[int, ...], Order] = {}
    for sign in (1, -1):
        for link in _LINK_KEYS:
            order: dict[int, SortKey] = {}
            for cell in system.variable_cells:
                nodes = [sign * key for key in keys[cell]]
                if not nodes or cell in only_by_faults:
                    order[cell] = (0, cell)
                elif system.cells[cell].variable in system.model.networks:
                    order[cell] = (1, *link(nodes[0], nodes[1]), 0, cell)
                elif len(set(nodes[:2])) == 2:  # i's state about j follows the link from j to i
                    order[cell] = (1, *link(nodes[1], nodes[0]), 1, cell)
                else:
                    order[cell] = (1, nodes[0], 0, cell)
            distinct.setdefault(tuple(sorted(order, key=order.__getitem__)), order)
    return list(distinct.values())


def sort_key(order: Order, variable: EncodedVariable) -> tuple[SortKey, SortKey]:
    """Return a variable's sort key. Within a cell, inputs come first, then the slots or messages in order."""
    return order[variable.cell], (not variable.is_input, variable.index, variable.role is Role.ITEM, variable.expr.data)


def _keys(value_type: Type) -> Iterator[SortKey]:
    """For each leaf of a type, yield its indices in the enclosing maps."""
    if not isinstance(value_type, MapType):
        return iter([()] * len(value_type.leaves))
    inner = list(_keys(value_type.element_type))
    return ((k, *rest) for k in range(len(value_type.keys)) for rest in inner)


def new_manager(max_nodes: int) -> BCDDManager:
    """Return a manager with one thread, whose operations raise ``MemoryError`` beyond ``max_nodes`` nodes."""
    stack = STACK_BYTES if free_address_space() is None else STACK_BYTES // 4
    stack = int(os.environ.setdefault("OXIDD_STACK_SIZE", str(stack)))
    share_one_arena()
    require_address_space(stack + max_nodes * BYTES_PER_NODE)  # OxiDD aborts if it cannot reserve that
    return BCDDManager(max_nodes, min(max_nodes, _CACHE_ENTRIES), 1)


class NodeMeter:
    """Charges the operations on a manager to the active allowances, by the nodes that they make."""

    def __init__(self, manager: BCDDManager) -> None:
        self._manager = manager
        self._charged = 0

    def charge(self) -> None:
        if is_metered():
            nodes = self._manager.num_inner_nodes()  # the faster estimate depends on the threads
            spend(DIAGRAM_STEP)
            spend(DIAGRAM_NODE, max(nodes - self._charged, 0))
            self._charged = nodes

    @property
    def nodes(self) -> int:
        """The number of nodes in the manager, right after ``charge``. It is exact if the work is counted."""
        return self._charged if is_metered() else self._manager.approx_num_inner_nodes()

    def free_unused_nodes(self) -> None:
        self._charged -= self._manager.gc()


@dataclass(frozen=True)
class TransitionRelation:
    """The transition relation of one step, over only the bits that it writes.

    ``pairs``: relates the state and the inputs to the next values of the written bits.
    ``quantified``: the cube of the written bits and the inputs.
    ``before``, ``after``: the cubes of the current and the next copies of the written bits.
    ``same``: equates the two copies, and serves to rename one to the other.
    """

    pairs: Bdd
    quantified: Bdd
    before: Bdd
    after: Bdd
    same: Bdd
    written: frozenset[int]

    def image(self, states: Bdd) -> Bdd:
        return states.apply_exists(AND, self.pairs, self.quantified).apply_exists(AND, self.same, self.after)

    def preimage(self, states: Bdd) -> Bdd:
        """Return the states and inputs from which the step leads into ``states``."""
        return states.apply_exists(AND, self.same, self.before).apply_exists(AND, self.pairs, self.after)


class Diagrams:
    """A BDD manager in which each bit has an even index, and its next-state copy the following one.

    Operations raise ``MemoryError`` beyond ``max_nodes`` nodes.
    """

    def __init__(self, variables: VariableTable, order: Order, max_nodes: int) -> None:
        self.manager = new_manager(max_nodes)
        self._meter = NodeMeter(self.manager)
        self.true = self.manager.true()
        self.false = self.manager.false()
        self.arithmetic = Arithmetic(self.true)
        self.variables = variables
        self.order = order
        self.bits: dict[EncodedVariable, range] = {}
        self._cache: dict[Expr, Any] = {}
        self._relations: dict[object, TransitionRelation] = {}
        self._spare = min(max_nodes // 4, MAX_SPARE_NODES)
        self._collect_at = self._spare

    def declare(self, variables: Iterable[EncodedVariable]) -> None:
        """Allocate bits for new variables, and update the variable order."""
        new = [var for var in variables if var not in self.bits]
        for var in new:
            self.bits[var] = self.manager.add_vars(2 * var.width)[::2]
        if new:
            ordered = sorted(self.bits, key=lambda var: sort_key(self.order, var))
            # Within a variable the most significant bit comes first, and each bit is followed by its copy.
            levels = []
            for var in ordered:
                for bit in reversed(self.bits[var]):
                    levels += [bit, bit + 1]
            self.manager.set_var_order(levels)

    @property
    def node_count(self) -> int:
        """The number of nodes in the manager, garbage included."""
        return self.manager.approx_num_inner_nodes()

    def collect_garbage(self) -> None:
        """Charge the work so far, check the deadline, and free unused nodes if there may be many."""
        self._meter.charge()
        check_deadlines()
        if self.node_count > self._collect_at:
            self._meter.free_unused_nodes()
            self._collect_at = self.node_count + self._spare

    # Expressions.

    def truth(self, expr: Expr) -> Bdd:
        value: Bdd = self._value(expr)
        return value

    def number(self, expr: Expr) -> BitVector:
        value: BitVector = self._value(expr)
        return value

    def restrict(self, states: Bdd, parts: Iterable[Expr]) -> Bdd:
        """Intersect ``states`` with each condition in turn, since their conjunction alone may be far larger."""
        for expr in parts:
            conjuncts = expr.args if expr.op is Op.AND else (expr,)
            for part in conjuncts:
                if states.satisfiable():
                    states &= self.truth(part)
        return states

    def _value(self, root: Expr) -> Any:
        cache = self._cache
        for expr in postorder([root], cache):
            if expr.op is Op.CELL:
                variable = self.variables[expr.data]
                self.declare([variable])
                bits = tuple(map(self.manager.var, self.bits[variable]))
                cache[expr] = bits[0] if expr.kind is Sort.BOOL else BitVector(bits, expr.low)
            else:
                self.collect_garbage()
                cache[expr] = self.arithmetic.apply(expr, [cache[arg] for arg in expr.args])
        return cache[root]

    # Steps.

    def relation(
        self, guard: Expr, updates: Mapping[EncodedVariable, Expr], is_lossy: bool = False
    ) -> TransitionRelation:
        """Return the relation of a step. If ``is_lossy``, a message that it sends or leaves on a link may be lost."""
        key = (guard, is_lossy, *updates.items())
        if key not in self._relations:
            self._relations[key] = self._relation(guard, updates, is_lossy)
        return self._relations[key]

    def _relation(self, guard: Expr, updates: Mapping[EncodedVariable, Expr], is_lossy: bool) -> TransitionRelation:
        var = self.manager.var
        read = self.variables.read_by([guard, *updates.values()])
        self.declare([*read, *updates])

        taken = self.truth(guard)
        same = self.true
        written = []

        # Build one part per cell first: the whole relation is far too large to rebuild for each bit.
        by_cell = dict.fromkeys((var.cell for var in updates), taken)
        for target in sorted(updates, key=lambda target: sort_key(self.order, target), reverse=True):
            new = self._value(updates[target])
            values = [new] if isinstance(new, Bdd) else self.arithmetic.rebased(new, target.expr.low, target.width)
            for bit, value in zip(self.bits[target], values, strict=True):
                self.collect_garbage()
                if (taken & (var(bit) ^ value)).satisfiable():  # a bit that never changes is left out
                    if is_lossy and target.role is Role.HAS:
                        by_cell[target.cell] &= var(bit + 1).imp(value)
                    else:
                        by_cell[target.cell] &= var(bit + 1).equiv(value)
                    same &= var(bit).equiv(var(bit + 1))
                    written.append(bit)

        pairs = taken
        for part in by_cell.values():
            self.collect_garbage()
            pairs &= part

        before = self.cube(written)
        after = self.cube(bit + 1 for bit in written)
        return TransitionRelation(pairs, before & self.inputs(read), before, after, same, frozenset(written))

    def cube(self, bits: Iterable[int]) -> Bdd:
        """Return the conjunction of ``bits``, which OxiDD needs for quantification."""
        cube = self.true
        for bit in sorted(bits, key=self.manager.var_to_level, reverse=True):
            cube &= self.manager.var(bit)
        return cube

    def inputs(self, among: Iterable[EncodedVariable] | None = None) -> Bdd:
        """Return the cube of all input bits, or of those in ``among``."""
        variables = self.bits if among is None else among
        return self.cube(bit for var in variables if var.is_input for bit in self.bits[var])

    # Conversion to and from plain data.

    def export_diagram(self, states: Bdd) -> Diagram:
        """Return a BDD as plain data, in which children come before their parents."""
        names = {bit: (var.name, k) for var, bits in self.bits.items() for k, bit in enumerate(bits)}
        numbers = {self.false: 0, self.true: 1}
        nodes = []

        stack = [states]
        while stack:
            node = stack.pop()
            if node in numbers:
                continue
            children = node.cofactors()
            bit = node.node_var()
            assert children is not None and bit is not None
            if missing := [child for child in children if child not in numbers]:
                stack += [node, *missing]
            else:
                spend(COPIED_NODE)
                check_deadlines()
                nodes.append((*names[bit], numbers[children[0]], numbers[children[1]]))
                numbers[node] = len(numbers)
        return Diagram(tuple(nodes), numbers[states])

    def import_diagram(self, diagram: Diagram) -> Bdd:
        """Rebuild a BDD from plain data. Its variables must be declared."""
        bits = {var.name: bits for var, bits in self.bits.items()}
        nodes = [self.false, self.true]
        for name, k, high, low in diagram.nodes:
            spend(COPIED_NODE)
            check_deadlines()
            nodes.append(self.manager.var(bits[name][k]).ite(nodes[high], nodes[low]))
        return nodes[diagram.root]
