"""Checks whether a temporal formula is invariant under the symmetries of a model."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from conclave.compiler.system import Predicate
from conclave.language.formula import And, Atom, CtlFormula, Formula, Or, StepAtom
from conclave.liveness.run_graph import RunGraph
from conclave.search.symmetry.proof import SymmetryProver

AnyAtom = Atom | StepAtom


class FormulaSymmetry:
    """The action of the proved symmetries on formulas. Call ``register`` on a formula before querying it."""

    def __init__(self, runs: RunGraph, prover: SymmetryProver) -> None:
        self._runs, self._prover = runs, prover
        self._predicates: dict[Atom, Predicate] = {}
        self._images: list[dict[AnyAtom, AnyAtom]] = [{} for _ in prover.proved]

    def register(self, formula: Formula) -> None:
        """Compute the image of each atom of ``formula`` under each symmetry."""
        atoms = dict.fromkeys(part for part in formula.walk() if isinstance(part, Atom | StepAtom))
        for perm, images in zip(self._prover.proved, self._images, strict=True):
            for atom in atoms:
                if atom not in images:
                    image = next((option for option in [atom, *atoms] if self._maps_to(atom, option, perm)), None)
                    if image is not None:
                        images[atom] = image

    def is_invariant(self, formula: Formula) -> bool:
        """Return whether every symmetry maps ``formula`` to itself, up to the order of operands."""
        return all(_canonical_key(formula, images) == _canonical_key(formula, None) for images in self._images)

    def images_of(self, formulas: Sequence[Formula]) -> list[list[int]] | None:
        """Return how each symmetry permutes ``formulas``, as indices, or None if an image is not among them."""
        originals = [_canonical_key(formula, None) for formula in formulas]
        permutations = []
        for images in self._images:
            renamed = [_canonical_key(formula, images) for formula in formulas]
            if not all(key in originals for key in renamed):
                return None
            permutations.append([originals.index(key) for key in renamed])
        return permutations

    def is_decided_by_representatives(self, formula: Formula) -> bool:
        """Return whether a CTL formula has the same value in a state and in its representative.

        Every operand of a temporal operator must be invariant as well, since it is evaluated in further states.
        """
        operands = (part for outer in formula.walk() if isinstance(outer, CtlFormula) for part in outer.parts)
        return self.is_invariant(formula) and all(map(self.is_invariant, operands))

    def _maps_to(self, atom: AnyAtom, image: AnyAtom, permutation: Sequence[int]) -> bool:
        if isinstance(atom, StepAtom):
            images = self._prover.proved[tuple(permutation)].images
            instances, image_instances = self._instances(atom), isinstance(image, StepAtom) and self._instances(image)
            return instances is not None and {images[k] for k in instances} == image_instances
        if isinstance(image, StepAtom) or atom.predicate is not image.predicate:
            return False
        return self._prover.maps_to(self._compile(atom), self._compile(image), permutation)

    def _compile(self, atom: Atom) -> Predicate:
        if atom not in self._predicates:
            compile_predicate: Callable[..., Predicate] = self._runs.exploration.system.compile_predicate
            self._predicates[atom] = compile_predicate(atom.name, atom.predicate, atom.arguments)
        return self._predicates[atom]

    def _instances(self, atom: StepAtom) -> set[int] | None:
        """Return the instances that a step atom matches, or None if the labels or the atom distinguish messages."""
        if self._runs.labels.dense:
            return None
        system, is_named = self._runs.exploration.system, self._runs.step_mask(atom.name)
        matches = {block.first: set(is_named[block.first : block.first + block.count]) for block in system.blocks}
        if any(len(values) > 1 for values in matches.values()):
            return None
        return {k for k, instance in enumerate(system.instances) if matches[instance.label] == {True}}


def _canonical_key(expr: Formula, images: Mapping[AnyAtom, AnyAtom] | None) -> Any:
    """Return a key that ignores operand order, with atoms mapped by ``images``. An unmapped atom equals nothing."""
    if isinstance(expr, Atom | StepAtom):
        return expr if images is None else images.get(expr, object())
    if isinstance(expr, And | Or):
        return type(expr), frozenset(_canonical_key(part, images) for part in _operands(expr, type(expr)))
    head = (expr.path, expr.operator) if isinstance(expr, CtlFormula) else str(expr) if not expr.parts else None
    return type(expr), head, tuple(_canonical_key(part, images) for part in expr.parts)


def _operands(formula: Formula, operator: type[Formula]) -> Iterator[Formula]:
    if isinstance(formula, operator):
        for part in formula.parts:
            yield from _operands(part, operator)
    else:
        yield formula
