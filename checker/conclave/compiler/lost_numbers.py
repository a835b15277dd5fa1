"""Whether anything depends on the endless numbers of nodes that are down for good.

Where nothing does, states need not tell them, and nobody has to wait for them to catch up: see ``lowest_form``. Where a
step or a property does, they count like all others.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from conclave.base.errors import ConclaveError
from conclave.compiler.context import Cells, Context
from conclave.compiler.environment import never_returns
from conclave.compiler.expr import Expr, Kind, Op, cell_of, descend
from conclave.compiler.rebuild import rebuilt
from conclave.compiler.symbolic_execution import SymbolicExecution
from conclave.compiler.symbolic_values import constant
from conclave.language.formula import Atom, Formula
from conclave.language.model import Model
from conclave.runs.choose import state_properties, temporal_properties

_NOTHING: frozenset[int] = frozenset()


class Dependent(Exception):
    """Something depends on what a variable holds for nodes that are down for good."""

    def __init__(self, variable: str) -> None:
        self.variable = variable


class LostNumbers:
    """The variables in which each node has endless numbers of its own, and what depends on those of lost nodes."""

    def __init__(self, model: Model, cells: Cells) -> None:
        self.model = model
        self._cells, self._terms = cells, cells.terms
        self._by_node: list[dict[int, str]] = []
        """For each node the cells with what it has of its own, each with its variable."""
        for one in model.counting:
            if one.is_by_node:
                row, keys = cells.places[one.name].rows[0], one.type.keys
                self._by_node = self._by_node or [{} for _ in keys]
                self._node = one.type.domain
                for k, own in enumerate(self._by_node):
                    width = len(row) // len(keys)
                    own.update(dict.fromkeys(row[k * width : (k + 1) * width], one.name))
        self._rebuilt: dict[tuple[tuple[int, Expr], ...], dict[Expr, Expr]] = {}
        """By what is known of cells, what was made with that."""
        self._below: dict[Expr, frozenset[int]] = {}

    @property
    def are_possible(self) -> bool:
        """Whether any node with such numbers may be down for good."""
        return any(self._lost(k) is not self._terms.false for k in range(len(self._by_node)))

    def look_at(self, asked: Iterable[Expr], guard: Expr, changes: Mapping[int, Expr]) -> None:
        """Raise ``Dependent`` if such a number matters to what is asked in all states, or to changes under a guard.

        It matters, too, whether a node that is down for good stays so.
        """
        asked = list(asked)
        for k, own in enumerate(self._by_node):
            lost = self._lost(k)
            if lost is self._terms.false:
                continue
            known = dict(self._literals(lost))
            wakes = [cell for cell in self._cells_in(lost) if cell in changes]
            if not wakes and not any(self._reads([one], own) for one in (*asked, guard, *changes.values())):
                continue
            may_happen = self._where(guard, known)
            for one in (*asked, guard):
                self._demand([self._where(one, known)], own)
            if may_happen is self._terms.false:
                continue
            if any(self._where(changes[cell], known) is not known.get(cell) for cell in wakes):
                raise Dependent(next(iter(own.values())))
            for cell, value in changes.items():
                if cell not in own and self._reads([value], own):
                    self._demand([self._where(value, known)], own)

    def _demand(self, values: Iterable[Expr], own: Mapping[int, str]) -> None:
        found = self._reads(values, own)
        if found:
            raise Dependent(own[min(found)])

    def _reads(self, values: Iterable[Expr], own: Mapping[int, str]) -> set[int]:
        """Which of some cells expressions read."""
        return {cell for value in values for cell in self._cells_in(value) if cell in own}

    def _cells_in(self, root: Expr) -> frozenset[int]:
        """The cells that an expression reads."""
        known = self._below
        for expr in () if root in known else descend([root], known):
            cell = cell_of(expr)
            parts = {known[arg] for arg in expr.args} - {_NOTHING}
            known[expr] = frozenset({cell}) if cell is not None else _NOTHING.union(*parts) if parts else _NOTHING
        return known[root]

    def _where(self, expr: Expr, literals: Mapping[int, Expr]) -> Expr:
        """An expression where some cells are known."""
        known = self._rebuilt.setdefault(tuple(sorted(literals.items(), key=lambda one: one[0])), {})
        return rebuilt(self._terms, expr, literals, known)

    def _lost(self, k: int) -> Expr:
        """Whether a node is down for good, before the step."""
        run = SymbolicExecution(self.model, Context(self._cells, writable=False))
        return never_returns(run, constant(self._terms, self._node, self._node.at(k)))

    def _literals(self, condition: Expr) -> Iterable[tuple[int, Expr]]:
        """The cells that a condition tells the values of."""
        for part in condition.args if condition.op is Op.AND else (condition,):
            inside = part.args[0] if part.op in (Op.NOT, Op.EQ) else part
            if inside.op is not Op.CELL:
                continue
            if part.op is Op.EQ and part.args[1].is_const:
                yield inside.data, part.args[1]
            elif inside.kind is Kind.BOOL and part.op is not Op.EQ:
                yield inside.data, self._terms.bool(part.op is not Op.NOT)


def predicates_asked(model: Model) -> Iterator[tuple[str, Callable[..., Any], tuple[Any, ...]]]:
    """All that may be asked of the states of a model: name, function and further arguments of each predicate."""
    for one in state_properties(model):
        yield one.name, one.function, ()
    for claim in temporal_properties(model):
        try:
            said = [claim.formula(model), claim.witness(model)]
        except ConclaveError:  # whoever asks for it is told
            continue
        for atom in (part for formula in said if isinstance(formula, Formula) for part in formula.walk()):
            if isinstance(atom, Atom):
                name = atom.name.replace(" ", "_")
                function = atom.predicate or getattr(type(model), name, None)
                if function is not None:
                    yield atom.name, function, atom.arguments
