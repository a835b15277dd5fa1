"""A model compiled for one number of nodes, with Z3 queries over all of its well-typed states.

This is the side of the comparison that the ordinary compiler produces. It is compiled as if the variables that the
formulas may change could start with any value, so that none of them is folded into a constant.

``refinement.py`` builds conditions as expressions over the ``cells`` and over fresh unknowns, such as an arbitrary key.
``find_state`` translates a condition to bit-vectors and asks Z3 for a solution. Its budget counts Z3's resource units
rather than seconds, and a query that exceeds it raises ``Inconclusive``.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import count, product
from math import prod
from typing import Any

import z3

from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.validation.errors import Inconclusive
from conclave.engines.smt.connectives import and_
from conclave.engines.smt.numbers import Number, Term, width_of
from conclave.engines.smt.solvers import check, steps_of
from conclave.engines.smt.state_conditions import initial_conditions, type_constraints
from conclave.engines.smt.translate import Translator
from conclave.engines.smt.variables import state_vector
from conclave.language.data.sizes import INT_SIZE, NEGATIVE_INT_SIZE, Size, open_sizes, size_overrides
from conclave.language.data.types import FifoLeaf, MapType, ScalarLeaf, Type
from conclave.language.data.variant import copy_model
from conclave.language.model import InitialKind, InitialValues, Model
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.packing import queue_of
from conclave.semantics.compiler.typed_values import bool_leaves
from conclave.semantics.transitions.expr import Expr, Sort, Terms, cells_in
from conclave.semantics.transitions.substitution import substitute
from conclave.semantics.transitions.system import TransitionSystem

MAX_INSTANCE_SIZE = 2_000_000
"""An instance is compiled only if its number of steps times its number of cells is at most this."""


@dataclass(frozen=True, order=True)
class InstanceSize:
    """The number of ``nodes`` of an instance, and the number of values (``numbers``) of its unbounded counters.

    Links of open size have a capacity of ``numbers - 2``, and ``int`` has ``numbers`` values on each side of 0.
    """

    nodes: int
    numbers: int = 4


def with_size(model: Model, size: InstanceSize) -> Model:
    """Return the same configuration with another size. Raises ``ConclaveError`` if the model rejects it."""
    capacities = {link.name: size.numbers - 2 for link in open_sizes(model) if link.keyword}
    if Size(INT_SIZE) in open_sizes(model):
        needed = [size_overrides(model).get(name, 0) for name in (INT_SIZE, NEGATIVE_INT_SIZE)]
        capacities |= dict.fromkeys((INT_SIZE, NEGATIVE_INT_SIZE), max(size.numbers, *needed))

    return copy_model(model, parameters={"n": size.nodes}, sizes=capacities, keeps_sizes=not capacities)


@dataclass
class SolverBudget:
    """Z3 resource units shared by several queries. About five million take a second."""

    remaining: int

    def solve(self, solver: Any) -> Any:
        """Run ``solver`` and charge its work. The result is unknown if the budget is exhausted."""
        if self.remaining <= 0:
            return z3.unknown
        solver.set("rlimit", self.remaining)
        before = steps_of(solver)
        result = check(solver)
        # Z3's counter has 32 bits, and may wrap around.
        self.remaining -= (steps_of(solver) - before) % 2**32
        return result


class CompiledInstance:
    """A compiled model with symbolic ``cells``. Raises ``Inconclusive`` if it is too large, and compiler errors."""

    def __init__(self, model: Model, rules: TranslatedRules, size: InstanceSize) -> None:
        self.model = model
        self.rules = rules
        self.size = size
        if _estimate_steps(model) * sum(typ.width for typ in model.variables.values()) > MAX_INSTANCE_SIZE:
            raise Inconclusive

        self.system = _compile_for_any_state(model, {leaf.variable for leaf in rules.leaves.values()})
        self.terms = Terms()
        self._state = state_vector(self.system)
        self._values = dict(self._state.values)
        self._translator = Translator(self._values)
        self._typing: dict[int, Term] = {}
        self._unknowns = count(len(self.system.cells))

        self.cells = [self._cell(cell.number) for cell in self.system.cells]
        self._by_number = dict(enumerate(self.cells))
        self._imported: dict[Expr, Expr] = {}

        # The entries of a map are typed one by one, so that a query needs only those that it reads.
        for typ, numbers in self.system.places.values():
            while isinstance(typ, MapType):
                typ = typ.element_type
            for start in range(0, len(numbers), typ.width):
                self._record_typing(typ, [self.cells[number] for number in numbers[start : start + typ.width]])

    def _record_typing(self, typ: Type, leaves: Sequence[Expr]) -> None:
        """Record a type invariant per cell. A query includes only those of its own cells; others take defaults."""
        if conditions := type_constraints(typ, self._translator.values(leaves)):
            self._typing |= dict.fromkeys(cells_in(leaves), z3.And(conditions))

    def import_expr(self, expr: Expr) -> Expr:
        """Rebuild an expression of the transition system over ``cells``."""
        return substitute(self.terms, expr, self._by_number, self._imported)

    def _cell(self, number: int) -> Expr:
        cell = self.system.cells[number]
        terms = self.terms
        if number in self.system.constants:
            return self.literal(cell.leaf, self.system.constants[number], cell.is_bool)
        if isinstance(cell.leaf, FifoLeaf):
            return terms.fifo_cell(number, cell.leaf.bits, cell.leaf.capacity)
        return terms.cell(number, cell.leaf.low, cell.leaf.high, cell.kind)

    def literal(self, leaf: ScalarLeaf | FifoLeaf, value: Any, is_bool: bool) -> Expr:
        if isinstance(leaf, ScalarLeaf):
            return self.terms.bool(bool(value)) if is_bool else self.terms.int(value)

        queue = self.terms.fifo_empty(leaf.bits, leaf.capacity)
        for packed in value:
            queue = self.terms.push(queue, self.terms.int(packed))
        return queue

    # Auxiliary unknowns.

    def fresh_bool(self) -> Expr:
        number = next(self._unknowns)
        self._values[number] = z3.Bool(f"unknown {number}")
        return self.terms.cell(number, 0, 1, Sort.BOOL)

    def fresh_int(self, low: int, high: int) -> Expr:
        """Return an arbitrary integer from ``low`` to ``high``, inclusive."""
        if high <= low:
            return self.terms.int(low)
        number = next(self._unknowns)
        term = z3.BitVec(f"unknown {number}", width_of(low, high))
        self._values[number] = Number(term, low, high)
        size = high - low + 1
        if size & (size - 1):  # no power of two, so some bit patterns are no values
            self._typing[number] = z3.ULE(term, high - low)
        return self.terms.cell(number, low, high, Sort.INT)

    def fresh_leaves(self, typ: Type) -> list[Expr]:
        leaves = [self._fresh_leaf(*pair) for pair in zip(typ.leaves, bool_leaves(typ), strict=True)]
        if not typ.is_scalar:
            self._record_typing(typ, leaves)
        return leaves

    def _fresh_leaf(self, leaf: ScalarLeaf | FifoLeaf, is_bool: bool) -> Expr:
        if isinstance(leaf, ScalarLeaf):
            return self.fresh_bool() if is_bool else self.fresh_int(leaf.low, leaf.high)
        slots = ((self.fresh_int(0, 2**leaf.bits - 1), self.fresh_bool()) for _ in range(leaf.capacity))
        return queue_of(self.terms, leaf.bits, leaf.capacity, slots)

    # Queries.

    @cached_property
    def is_initial(self) -> Expr:
        """The condition that every variable has one of its initial values."""
        flag = self.fresh_bool()
        self._values[flag.data] = z3.And(initial_conditions(self._state))
        return flag

    def find_state(self, condition: Expr, budget: SolverBudget) -> Sequence[Any] | None:
        """Return the cells and unknowns of a well-typed state that satisfies ``condition``, or None.

        Raises ``Inconclusive`` if Z3 exhausts the budget.
        """
        query = self.terms.and_(self._links_exist, condition)
        if query is self.terms.false:
            return None

        typing = {id(inv): inv for cell in sorted(cells_in([query])) if (inv := self._typing.get(cell)) is not None}
        solver = z3.SolverFor("QF_FD")
        solver.add(and_(*typing.values(), self._translator.truth(query)))
        result = budget.solve(solver)
        if result == z3.unknown:
            raise Inconclusive
        if result == z3.unsat:
            return None
        model = solver.model()
        return _Assignment(self._state.read(model), self._values, model)

    @cached_property
    def _links_exist(self) -> Expr:
        """The condition that no message is in transit where there is no link."""
        terms = self.terms
        empty = []
        for name, links in self.model.networks.items():
            cells = self.system.places[name][1]
            width = links.link.width
            for k, ends in enumerate(product(links.node, repeat=2)):
                if links.has_link(*ends):
                    continue
                for cell in cells[k * width : (k + 1) * width]:
                    link = self.cells[cell]
                    content = terms.length(link) if link.kind is Sort.FIFO else link
                    empty.append(terms.not_(terms.truth(content)))
        return terms.and_(*empty)


class _Assignment(Sequence[Any]):
    """The cells of a state, followed by the auxiliary unknowns, which are read from Z3's model on demand."""

    def __init__(self, state: Sequence[Any], values: dict[int, Any], model: Any) -> None:
        self._state = state
        self._values = values
        self._model = model

    def __len__(self) -> int:
        return len(self._state)

    def __getitem__(self, number: Any) -> Any:
        if number < len(self._state):
            return self._state[number]
        if number not in self._values:
            raise IndexError(number)

        value = self._values[number]
        if isinstance(value, Number):
            return value.low + self._model.eval(value.term, model_completion=True).as_long()
        return z3.is_true(self._model.eval(value, model_completion=True))

    def __iter__(self) -> Any:
        return iter(self._state)


def _compile_for_any_state(model: Model, changing: set[str]) -> TransitionSystem:
    """Compile the model without folding the ``changing`` variables, even if this instance never changes them."""
    declared = dict(model.initial_values)
    free = {name: InitialValues(InitialKind.ANYTHING, typ) for name, typ in model.variables.items() if name in changing}
    model.initial_values.update(free)
    try:
        return compile_model(model, [])
    finally:
        model.initial_values.update(declared)


def _estimate_steps(model: Model) -> int:
    links = {name: network.node.size**2 for name, network in model.networks.items()}
    choices = [(rule, prod(param.type.size for param in rule.parameters)) for rule in model.rules]
    return sum(links.get(rule.network or "", 1) * number for rule, number in choices)
