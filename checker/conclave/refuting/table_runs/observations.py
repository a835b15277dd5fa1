"""Evaluates the properties on runs. Each predicate is executed once for all states that agree in what it may read."""

from collections.abc import Callable, Hashable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import groupby
from types import FunctionType
from typing import Any

from conclave.base.errors import ModelFault
from conclave.base.work import TABLE_CALL, spend
from conclave.engines.counterexamples.confirm import atom_function
from conclave.engines.liveness.graph.step_names import matches_step_name
from conclave.engines.liveness.ltl.lasso_check import Lassos
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.tables.layout import Unfit
from conclave.engines.tables.tables import Environment, Local, NodeTables
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.election import has_leaders
from conclave.language.formulas.formula import (
    Always,
    And,
    Atom,
    Eventually,
    Formula,
    Implies,
    Or,
    StepAtom,
    atoms_of,
    steps_of,
)
from conclave.language.model import State
from conclave.language.properties import Property
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter

_OBSERVERS = ("is_leader",)
"""Faults aim at a leader, whatever the properties read."""


@dataclass(eq=False, slots=True)
class Observation:
    """Stands for all states that look like ``state``.

    broken: the bit set of the invariants that are false.
    atoms, leaders: are found when they are first asked for.
    """

    state: State
    broken: int
    atoms: frozenset[Hashable] | None = None
    leaders: Sequence[int] | None = None


type Position = tuple[Observation, Step | None]
"""A state of a run, and the step that follows it."""


class Observations:
    """Raise ``Unfit`` if a property reads the messages in transit. ``views`` numbers what it sees of a local state."""

    def __init__(self, tables: NodeTables, invariants: Sequence[Property], formulas: Sequence[Formula]) -> None:
        model = tables.model
        self.watched = (1 << len(invariants)) - 1
        """The bit set of the invariants that are still evaluated."""
        self.has_failed = False
        """Whether some predicate has raised an error, which only a search reports."""
        self._tables = tables
        self._interpreter = Interpreter(model)
        self._invariants = invariants
        self._formulas = [resolve_atoms(model, formula) for formula in formulas]
        self._atoms = [atoms_of(formula) for formula in self._formulas]
        self._step_atoms = [steps_of(formula) for formula in self._formulas]

        predicates = [atom.predicate for atoms in self._atoms for atom in atoms.values()]
        functions = [*(prop.function for prop in invariants), *predicates]
        roots = [function for function in functions if isinstance(function, FunctionType)]
        names = reachable_names(type(model), [*roots, *_OBSERVERS])
        if len(roots) < len(functions) or not names.isdisjoint(model.networks):
            raise Unfit("a property may read the messages in transit")
        self._visible = [[k for k, cell in enumerate(own) if cell.variable in names] for own in tables.layout.cells]

        self.views = _Views(self._visible)
        self._observations: dict[Hashable, Observation] = {}
        self._names: dict[tuple[int, int], frozenset[str]] = {}
        self._verdicts: dict[Hashable, bool] = {}

    def observe(self, locals_: Sequence[Local], environment: Environment) -> Observation:
        key = environment, *map(self.views.__getitem__, locals_)
        observation = self._observations.get(key)
        if observation is None:
            state = self._tables.whole(locals_, environment)
            watched = ((k, prop) for k, prop in enumerate(self._invariants) if self.watched >> k & 1)
            broken = sum(1 << k for k, prop in watched if self._value(prop.function, state) is False)
            observation = self._observations[key] = Observation(state, broken)
        return observation

    def leaders(self, observation: Observation) -> Sequence[int]:
        if observation.leaders is None:
            model = self._tables.model
            nodes = model.Node if has_leaders(model) else ()
            observation.leaders = [i for i in nodes if self._value(_leads(i), observation.state)]
        return observation.leaders

    def violates(self, number: int, prefix: Callable[[], list[Position]], loop: list[Position]) -> bool:
        """Return whether a lasso violates the formula with this number."""
        if _is_eventual(self._formulas[number]) and not self._is_false(number, [], loop):
            return False
        return self._is_false(number, prefix(), loop)

    def _is_false(self, number: int, prefix: list[Position], loop: list[Position]) -> bool:
        before, cycle = (self._letters(number, part) for part in (prefix, loop))
        key = number, before, cycle
        if key not in self._verdicts:
            word = (*before, *cycle)

            def values_of(atom: Atom | StepAtom) -> list[int]:
                if isinstance(atom, Atom):
                    return [(number, atom.name) in atoms for atoms, _ in word]
                return [atom.name in steps for _, steps in word]

            spend(TABLE_CALL, 1 + len(word) // 4)
            self._verdicts[key] = not Lassos(len(word), len(before), values_of).evaluate(self._formulas[number])[0]
        return self._verdicts[key]

    def _letters(self, number: int, positions: list[Position]) -> tuple[tuple[frozenset[Hashable], Any], ...]:
        """No formula here counts steps, so equal letters in a row are one."""
        if self._step_atoms[number]:
            letters = [(self._true_atoms(seen), self._names_of(number, step)) for seen, step in positions]
        else:
            letters = [(self._true_atoms(seen), frozenset()) for seen, _ in groupby(seen for seen, _ in positions)]
        return tuple(letter for letter, _ in groupby(letters))

    def _true_atoms(self, observation: Observation) -> frozenset[Hashable]:
        if observation.atoms is None:
            named = ((number, atom) for number, atoms in enumerate(self._atoms) for atom in atoms.values())
            true = (
                (number, atom.name) for number, atom in named if self._value(atom_function(atom), observation.state)
            )
            observation.atoms = frozenset(true)
        return observation.atoms

    def _names_of(self, number: int, step: Step | None) -> frozenset[str]:
        key = number, id(step)  # the tables keep each step, and its hash is slow
        if key not in self._names:
            model = self._tables.model
            names = self._step_atoms[number] if step else ()
            self._names[key] = frozenset(
                name for name in names if step and matches_step_name(model, name, step.rule, step.arguments)
            )
        return self._names[key]

    def _value(self, predicate: Callable[[Any], Any], state: State) -> bool | None:
        spend(TABLE_CALL)
        with suppress(ModelFault):
            return bool(self._interpreter.evaluate(predicate, state))
        self.has_failed = True
        return None


class _Views(dict[Local, int]):
    def __init__(self, visible: Sequence[Sequence[int]]) -> None:
        super().__init__()
        self._visible = visible
        self._numbers: dict[Hashable, int] = {}

    def __missing__(self, local: Local) -> int:
        seen = tuple([local.values[k] for k in self._visible[local.process]])
        number = self[local] = self._numbers.setdefault(seen, len(self._numbers))
        return number


def _leads(node: int) -> Callable[[Any], Any]:
    return lambda model: model.is_alive(node) and model.is_leader(node)


def _is_eventual(formula: Formula) -> bool:
    """Return whether a run satisfies the formula if some end of it does, so that its loop can acquit it."""
    match formula:
        case Eventually():
            return True
        case Always() | And() | Or():
            return all(map(_is_eventual, formula.parts))
        case Implies(Eventually(Always()), conclusion):
            return _is_eventual(conclusion)
    return False
