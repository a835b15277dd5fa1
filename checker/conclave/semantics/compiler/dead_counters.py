"""Dependence analysis for dead counters: the unbounded counters of nodes that are permanently down.

If nothing depends on them, states omit them, and they do not hold back normalization (``normal_form.py``). If a step or
a property does, they count like all other counters.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from conclave.base.errors import ConclaveError
from conclave.language.formulas.formula import Atom, Formula
from conclave.language.model import Model
from conclave.semantics.compiler.context import Cells, Context
from conclave.semantics.compiler.environment import never_returns
from conclave.semantics.compiler.symbolic_execution import SymbolicExecution
from conclave.semantics.compiler.typed_values import constant
from conclave.semantics.results.model_properties import state_properties, temporal_properties
from conclave.semantics.transitions.expr import Expr, Op, Sort, cell_of, postorder

_NO_CELLS: frozenset[int] = frozenset()


class DeadCounterRead(Exception):
    """A step or property depends on the entries of ``variable`` for nodes that are permanently down."""

    def __init__(self, variable: str) -> None:
        self.variable = variable


class DeadCounters:
    """Finds dependences on dead counters in the variables that hold counters per node."""

    def __init__(self, model: Model, cells: Cells) -> None:
        self.model = model
        self._cells = cells
        self._terms = cells.terms
        self._by_node: list[dict[int, str]] = []
        """For each node, the cells with its counters, mapped to the names of their variables."""
        for variable in model.counting:
            if variable.ignores_dead:
                row = cells.places[variable.name].rows[0]
                keys = variable.type.keys
                self._by_node = self._by_node or [{} for _ in keys]
                self._node = variable.type.domain
                for k, node_cells in enumerate(self._by_node):
                    width = len(row) // len(keys)
                    node_cells.update(dict.fromkeys(row[k * width : (k + 1) * width], variable.name))

        self._substituted: dict[tuple[tuple[int, Expr], ...], dict[Expr, Expr]] = {}
        """A substitution cache for each assignment of cells."""
        self._support: dict[Expr, frozenset[int]] = {}

    @property
    def are_possible(self) -> bool:
        """Whether a node with such counters can be permanently down."""
        return any(self._is_dead(k) is not self._terms.false for k in range(len(self._by_node)))

    def check(self, observed: Iterable[Expr], guard: Expr, changes: Mapping[int, Expr]) -> None:
        """Raise ``DeadCounterRead`` if a dead counter affects ``observed``, ``guard``, or ``changes`` under the guard.

        It is also raised if the changes may revive a node that is permanently down.
        """
        observed = list(observed)
        for k, node_cells in enumerate(self._by_node):
            is_dead = self._is_dead(k)
            if is_dead is self._terms.false:
                continue

            literals = dict(self._literals(is_dead))
            revived = [cell for cell in self._cells_in(is_dead) if cell in changes]
            expressions = (*observed, guard, *changes.values())
            if not revived and all(self._cells_in(expr).isdisjoint(node_cells) for expr in expressions):
                continue

            # Assume that the node is dead. A read of its counters that this does not simplify away is a dependence.
            dead_guard = self._substitute(guard, literals)
            for expr in (*observed, guard):
                self._reject_reads(self._substitute(expr, literals), node_cells)
            if dead_guard is self._terms.false:
                continue

            if any(self._substitute(changes[cell], literals) is not literals.get(cell) for cell in revived):
                raise DeadCounterRead(next(iter(node_cells.values())))
            for cell, value in changes.items():
                if cell not in node_cells and not self._cells_in(value).isdisjoint(node_cells):
                    self._reject_reads(self._substitute(value, literals), node_cells)

    def _reject_reads(self, value: Expr, node_cells: Mapping[int, str]) -> None:
        if cells := self._cells_in(value).intersection(node_cells):
            raise DeadCounterRead(node_cells[min(cells)])

    def _cells_in(self, root: Expr) -> frozenset[int]:
        cache = self._support
        if root in cache:
            return cache[root]

        for expr in postorder([root], cache):
            cell = cell_of(expr)
            parts = {cache[arg] for arg in expr.args} - {_NO_CELLS}
            if cell is not None:
                cache[expr] = frozenset({cell})
            elif parts:
                cache[expr] = _NO_CELLS.union(*parts)
            else:
                cache[expr] = _NO_CELLS
        return cache[root]

    def _substitute(self, expr: Expr, literals: Mapping[int, Expr]) -> Expr:
        from conclave.semantics.transitions.substitution import substitute

        cache = self._substituted.setdefault(tuple(sorted(literals.items(), key=lambda item: item[0])), {})
        with self._terms.quantifying():  # this rebuilds the model's reads of slots, and adds none
            return substitute(self._terms, expr, literals, cache)

    def _is_dead(self, k: int) -> Expr:
        evaluator = SymbolicExecution(self.model, Context(self._cells, writable=False))
        return never_returns(evaluator, constant(self._terms, self._node, self._node.at(k)))

    def _literals(self, condition: Expr) -> Iterable[tuple[int, Expr]]:
        """Yield the cells whose values a condition fixes, with those values."""
        for part in condition.args if condition.op is Op.AND else (condition,):
            operand = part.args[0] if part.op in (Op.NOT, Op.EQ) else part
            if operand.op is not Op.CELL:
                continue
            if part.op is Op.EQ and part.args[1].is_const:
                yield operand.data, part.args[1]
            elif operand.kind is Sort.BOOL and part.op is not Op.EQ:
                yield operand.data, self._terms.bool(part.op is not Op.NOT)


def all_predicates(model: Model) -> Iterator[tuple[str, Callable[..., Any], tuple[Any, ...]]]:
    """Yield the name, function and extra arguments of every predicate of a state or temporal property."""
    for prop in state_properties(model):
        yield prop.name, prop.function, ()
    yield from temporal_predicates(model)


def temporal_predicates(model: Model) -> Iterator[tuple[str, Callable[..., Any], tuple[Any, ...]]]:
    """Like ``all_predicates``, for the atoms of temporal properties only."""
    for temporal in temporal_properties(model):
        try:
            formulas = [temporal.formula(model), temporal.witness(model)]
        except ConclaveError:  # reported when that property is checked
            continue
        for atom in (part for formula in formulas if isinstance(formula, Formula) for part in formula.walk()):
            if isinstance(atom, Atom):
                name = atom.name.replace(" ", "_")
                function = atom.predicate or getattr(type(model), name, None)
                if function is not None:
                    yield atom.name, function, atom.arguments
