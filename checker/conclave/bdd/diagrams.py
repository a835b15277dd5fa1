"""Sets of states and steps of an encoding as binary decision diagrams of OxiDD."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from oxidd.bcdd import BCDDFunction as Bdd
from oxidd.bcdd import BCDDManager
from oxidd.util import BooleanOperator

from conclave.base.deadline import keep_going
from conclave.bdd.bit_vectors import Arithmetic, Number
from conclave.bdd.order import Order, place_of
from conclave.bdd.proof import Diagram
from conclave.bdd.variables import Role, Variable, Variables
from conclave.compiler.expr import Expr, Kind, Op, descend

AND = BooleanOperator.AND


@dataclass(frozen=True)
class Relation:
    """A step: ``pairs`` relates the state and the inputs to the bits that the step writes, as they are afterwards.

    gone: the written bits and the inputs, as a conjunction; before, after: the written bits, now and afterwards.
    same: that these are equal.
    """

    pairs: Bdd
    gone: Bdd
    before: Bdd
    after: Bdd
    same: Bdd
    written: frozenset[int]

    def image(self, states: Bdd) -> Bdd:
        """Where the step leads."""
        return states.apply_exists(AND, self.pairs, self.gone).apply_exists(AND, self.same, self.after)

    def leads_into(self, states: Bdd) -> Bdd:
        """The states and inputs from which the step leads into a set."""
        return states.apply_exists(AND, self.same, self.before).apply_exists(AND, self.pairs, self.after)


class Diagrams:
    """A manager, in which each bit of a variable has two numbers: an even one, and the next for its value afterwards.

    nodes: the most that it may hold; beyond them, operations raise ``MemoryError``.
    """

    def __init__(self, variables: Variables, order: Order, nodes: int) -> None:
        self.manager = BCDDManager(nodes, min(nodes, 1 << 20), 1)
        self.true, self.false = self.manager.true(), self.manager.false()
        self.arithmetic = Arithmetic(self.true)
        self.variables, self.order = variables, order
        self.bits: dict[Variable, range] = {}
        self._known: dict[Expr, Any] = {}
        self._relations: dict[object, Relation] = {}
        self._collect_at = self._spare = min(nodes // 4, 1 << 21)

    def declare(self, variables: Iterable[Variable]) -> None:
        """Give variables their places in the order."""
        new = [one for one in variables if one not in self.bits]
        for one in new:
            self.bits[one] = self.manager.add_vars(2 * one.width)[::2]
        if new:
            ordered = sorted(self.bits, key=lambda one: place_of(self.order, one))
            self.manager.set_var_order([k for one in ordered for bit in self.bits[one][::-1] for k in (bit, bit + 1)])

    def tidy(self) -> None:
        """Heed the deadline, and free unused nodes if there may be many."""
        keep_going()
        if self.manager.approx_num_inner_nodes() > self._collect_at:
            self.manager.gc()
            self._collect_at = self.manager.approx_num_inner_nodes() + self._spare

    # Expressions.

    def truth(self, expr: Expr) -> Bdd:
        """Where a condition holds."""
        found: Bdd = self._value(expr)
        return found

    def number(self, expr: Expr) -> Number:
        """The value of a number."""
        found: Number = self._value(expr)
        return found

    def where(self, states: Bdd, parts: Iterable[Expr]) -> Bdd:
        """Those of some states in which all conditions hold; their conjunction alone may be far larger."""
        for expr in parts:
            for part in expr.args if expr.op is Op.AND else (expr,):
                if states.satisfiable():
                    states &= self.truth(part)
        return states

    def _value(self, root: Expr) -> Any:
        known = self._known
        for expr in descend([root], known):
            if expr.op is Op.CELL:
                variable = self.variables[expr.data]
                self.declare([variable])
                bits = tuple(map(self.manager.var, self.bits[variable]))
                known[expr] = bits[0] if expr.kind is Kind.BOOL else Number(bits, expr.low)
            else:
                self.tidy()
                known[expr] = self.arithmetic.apply(expr, [known[arg] for arg in expr.args])
        return known[root]

    # Steps.

    def relation(self, guard: Expr, updates: Mapping[Variable, Expr], is_lossy: bool = False) -> Relation:
        """A step. is_lossy: a message that it sends, or leaves on the link that it takes it from, may be gone."""
        key = (guard, is_lossy, *updates.items())
        if key not in self._relations:
            self._relations[key] = self._relation(guard, updates, is_lossy)
        return self._relations[key]

    def _relation(self, guard: Expr, updates: Mapping[Variable, Expr], is_lossy: bool) -> Relation:
        var, read = self.manager.var, self.variables.read_by([guard, *updates.values()])
        self.declare([*read, *updates])
        taken, same, written = self.truth(guard), self.true, []
        # Each cell by itself first: the relation of all cells is far too large to be rebuilt for each bit.
        by_cell = dict.fromkeys((one.cell for one in updates), taken)
        for one in sorted(updates, key=lambda one: place_of(self.order, one), reverse=True):
            new = self._value(updates[one])
            values: Sequence[Bdd] = (
                [new] if isinstance(new, Bdd) else self.arithmetic.rebased(new, one.expr.low, one.width)
            )
            for bit, value in zip(self.bits[one], values, strict=True):
                self.tidy()
                if (taken & (var(bit) ^ value)).satisfiable():
                    may_be_lost = is_lossy and one.role is Role.HAS
                    by_cell[one.cell] &= var(bit + 1).imp(value) if may_be_lost else var(bit + 1).equiv(value)
                    same &= var(bit).equiv(var(bit + 1))
                    written.append(bit)
        pairs = taken
        for part in by_cell.values():
            self.tidy()
            pairs &= part
        before, after = self.cube(written), self.cube(bit + 1 for bit in written)
        return Relation(pairs, before & self.inputs(read), before, after, same, frozenset(written))

    def cube(self, bits: Iterable[int]) -> Bdd:
        """Bits as OxiDD takes them for quantification."""
        found = self.true
        for bit in sorted(bits, key=self.manager.var_to_level, reverse=True):
            found &= self.manager.var(bit)
        return found

    def inputs(self, among: Iterable[Variable] | None = None) -> Bdd:
        """The bits of all inputs, or of those among some variables."""
        return self.cube(
            bit for one in (self.bits if among is None else among) if one.is_input for bit in self.bits[one]
        )

    # Diagrams apart from their manager.

    def exported(self, states: Bdd) -> Diagram:
        """A set of states as plain data."""
        names = {bit: (one.name, k) for one, bits in self.bits.items() for k, bit in enumerate(bits)}
        numbers, nodes, waiting = {self.false: 0, self.true: 1}, [], [states]
        while waiting:
            node = waiting.pop()
            if node in numbers:
                continue
            children, bit = node.cofactors(), node.node_var()
            assert children is not None and bit is not None
            if missing := [child for child in children if child not in numbers]:
                waiting += [node, *missing]
            else:
                nodes.append((*names[bit], numbers[children[0]], numbers[children[1]]))
                numbers[node] = len(numbers)
        return Diagram(tuple(nodes), numbers[states])

    def imported(self, diagram: Diagram) -> Bdd:
        """The set that plain data stand for, whose variables are declared."""
        bits = {one.name: bits for one, bits in self.bits.items()}
        made = [self.false, self.true]
        for name, k, high, low in diagram.nodes:
            keep_going()
            made.append(self.manager.var(bits[name][k]).ite(made[high], made[low]))
        return made[diagram.root]
