"""Evaluates LTL formulas on timed runs, in order to choose those that are worth a replay.

A run is read as a *word*, whose letters tell the atoms of a location and the names of a step. No formula here counts
steps, so equal neighbors are joined. Few distinct words remain, and each is evaluated once.
"""

from collections.abc import Sequence
from functools import lru_cache

import numpy as np

from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.liveness.graph.labels import Labels
from conclave.engines.liveness.ltl.lasso_check import ObservedRun, Position, evaluate
from conclave.engines.zones.kernels_locations import Edge
from conclave.engines.zones.kernels_matrix import Location
from conclave.engines.zones.space import ZoneSpace
from conclave.language.formulas.formula import Formula, atoms_of, steps_of
from conclave.semantics.native.kernels.structs import PER_CHECK
from conclave.semantics.transitions.system import Predicate, TransitionSystem

_CACHED_WORDS = 4096
"""Drafts with three nodes have some hundreds."""
_WAIT = 0
"""The number of the empty set of names."""


def compile_atoms(system: TransitionSystem, formulas: Sequence[Formula]) -> list[Predicate]:
    """Compile the atoms of resolved formulas. Their errors are left to the replay."""
    atoms = {name: atom for formula in formulas for name, atom in atoms_of(formula).items()}
    values = {name: system.compile_predicate(one.name, one.predicate, one.arguments) for name, one in atoms.items()}
    return [Predicate(name, compiled.value, (), system.terms.false) for name, compiled in values.items()]


class RunFormulas:
    """Resolved formulas, compiled for the runs of one automaton."""

    def __init__(self, space: ZoneSpace, formulas: Sequence[Formula]) -> None:
        self._space = space
        self._formulas = formulas
        atoms = self._atoms = compile_atoms(space.automaton.control, formulas)
        batches = (atoms[first : first + PER_CHECK] for first in range(0, len(atoms), PER_CHECK))
        self._functions = [*map(space.native.predicates_address, batches)]

        moves = len(space.automaton.moves)
        labels = Labels(space.system, np.arange(moves, dtype=np.uint32))
        masks = {name: labels.matching(name) for formula in formulas for name in steps_of(formula)}
        names = [frozenset(name for name, mask in masks.items() if mask[label]) for label in range(moves)]
        self._name_sets = [*dict.fromkeys([frozenset[str](), *names])]
        self._name_set_of = np.array([*map(self._name_sets.index, names)])
        self._violated_by = lru_cache(_CACHED_WORDS)(self._evaluate)

    def violated(self, edges: Int64Array, delays: Int64Array, loop_start: int) -> int:
        """Return the bits of the formulas that a lasso violates."""
        space = self._space
        states = space.column(Location.state, space.column(Edge.source, edges))
        columns = np.empty((len(self._functions) + 1, edges.size), np.int64)
        for function, column in zip(self._functions, columns, strict=False):
            space.kernels.evaluate_locations(function, states, states.size, column)
        columns[-1] = self._name_set_of[space.column(Edge.label, edges)]

        letters = np.repeat(columns.T, 2, axis=0)  # for the wait and the move of each event
        letters[2 * np.flatnonzero(delays), -1] = _WAIT
        return self._violated_by(_joined(letters[: 2 * loop_start]), _joined(letters[2 * loop_start :]))

    def _evaluate(self, prefix: bytes, loop: bytes) -> int:
        before = self._positions(prefix)
        run = ObservedRun((*before, *self._positions(loop)), len(before), None)
        return sum(1 << k for k, formula in enumerate(self._formulas) if not evaluate(run, formula)[0])

    def _positions(self, word: bytes) -> list[Position]:
        positions = []
        for *masks, names in np.frombuffer(word, np.int64).reshape(-1, len(self._functions) + 1).tolist():
            true = (atom.name for k, atom in enumerate(self._atoms) if masks[k // PER_CHECK] >> k % PER_CHECK & 1)
            positions.append(Position(None, frozenset(true), self._name_sets[names], frozenset(), frozenset()))
        return positions


def _joined(letters: Int64Array) -> bytes:
    is_new = np.ones(len(letters), np.bool_)
    is_new[1:] = (letters[1:] != letters[:-1]).any(axis=1)
    return letters[is_new].tobytes()
