"""The truth values of a formula's atoms on a state graph."""

from __future__ import annotations

import difflib
from collections.abc import Mapping
from dataclasses import dataclass

import numpy as np

from conclave.base.errors import UsageError
from conclave.language.formula import And, Atom, Constant, Formula, Implies, Not, Or, atoms_of, steps_of
from conclave.liveness.graph.csr import BoolArray, Graph


@dataclass(frozen=True)
class Valuation:
    """A bool per state for each predicate in ``atoms``, and a bool per label for each step name in ``steps``."""

    atoms: Mapping[str, BoolArray]
    steps: Mapping[str, BoolArray]

    def validate(self, graph: Graph, formula: Formula) -> None:
        """Raise ``UsageError`` unless every atom of the formula is known and of the right length."""
        labels = int(graph.labels.max()) + 1 if graph.transitions else 0
        for name in atoms_of(formula):
            _require_name("predicate", name, self.atoms)
            if self.atoms[name].size != graph.states:
                raise UsageError(f"the predicate '{name}' has {self.atoms[name].size} values for {graph.states} states")
        for name in steps_of(formula):
            _require_name("step", name, self.steps)
            if self.steps[name].size < labels:
                raise UsageError(f"the step '{name}' has {self.steps[name].size} values for {labels} labels")

    def states(self, formula: Formula, count: int) -> BoolArray:
        """Evaluate a propositional state formula in each of ``count`` states."""
        match formula:
            case Constant(value):
                return np.full(count, value)
            case Atom(name=name):
                return np.asarray(self.atoms[name], np.bool_)
            case Not(operand):
                return ~self.states(operand, count)
            case And(left, right):
                return self.states(left, count) & self.states(right, count)
            case Or(left, right):
                return self.states(left, count) | self.states(right, count)
            case Implies(left, right):
                return ~self.states(left, count) | self.states(right, count)
            case _:
                raise UsageError(f"{formula} does not speak of one state alone")


def _require_name(kind: str, name: str, defined: Mapping[str, BoolArray]) -> None:
    if name not in defined:
        close = difflib.get_close_matches(name, defined, 1)
        hint = f"did you mean '{close[0]}'?" if close else f"known are: {', '.join(sorted(defined)) or 'none'}"
        raise UsageError(f"there is no {kind} '{name}' here; {hint}")
