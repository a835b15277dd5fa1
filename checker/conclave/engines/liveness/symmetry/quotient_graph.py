"""Decides temporal formulas on the quotient graph, whose states are the representatives of symmetry orbits.

A symmetric CTL formula has the same value throughout an orbit, and needs no fairness. An LTL formula is decided if its
violations have a common shape, with fairness tracked through permutations (``symmetric_fairness.py``). All other
formulas need the full graph.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.decide import TemporalChecker, TemporalResult, find_vacuity
from conclave.engines.liveness.graph.csr import BoolArray, Int32Array, Int64Array
from conclave.engines.liveness.graph.labels import Labels
from conclave.engines.liveness.graph.lasso import Lasso, Steps
from conclave.engines.liveness.graph.shortest_paths import breadth_first
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.ltl.emptiness import Arena, FairSccs
from conclave.engines.liveness.ltl.shapes import FormulaShape, conjuncts, shape_of
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.liveness.symmetry.quotient_lasso import NeedsFullGraph, QuotientLasso, lift_lasso
from conclave.engines.liveness.symmetry.symmetric_fairness import (
    AnnotatedFairSccs,
    Permutations,
    ThreadAnalysis,
    invert_rows,
)
from conclave.engines.search.exploration import Exploration
from conclave.engines.search.memory.state_graph import weigh
from conclave.engines.search.symmetry.group import GroupAction, Permutation
from conclave.engines.search.symmetry.native_symmetry import pack_names, unpack_names
from conclave.engines.search.symmetry.proof import SymmetryProver
from conclave.engines.search.symmetry.quotient_search import QuotientSearch
from conclave.engines.search.symmetry.renaming import Renaming
from conclave.language.formulas.formula import (
    Always,
    And,
    Atom,
    CtlFormula,
    Eventually,
    Formula,
    Implies,
    Not,
    Or,
    StepAtom,
    is_ctl,
)
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.semantics.transitions.expr import Terms
from conclave.semantics.transitions.system import Predicate

MAX_PERMUTED_NODES = 8
"""Permutations of more nodes are not tracked."""

AnyAtom = Atom | StepAtom


class QuotientGraph(RunGraph):
    """The run graph of a symmetry-reduced search. Any query may raise ``NeedsFullGraph``."""

    def __init__(self, exploration: Exploration) -> None:
        super().__init__(exploration)
        search = exploration.search
        system = exploration.system
        assert isinstance(search, QuotientSearch)

        self.search = search
        self.can_permute_labels = not self.labels.dense
        """False if the labels are renumbered, since then only those that occur are known."""
        if self.can_permute_labels:  # include labels that occur only in permuted states
            self.labels = Labels(system, np.arange(system.labels, dtype=np.uint32), beyond=self._beyond.steps)
        self.formulas = FormulaSymmetry(self, search.prover)

    def evaluate(self, atoms: Sequence[Atom]) -> None:
        super().evaluate(atoms)
        if any(self.values(atom).error_state >= 0 for atom in atoms):  # only the full graph shows which state fails
            raise NeedsFullGraph

    def decide(self, formula: Formula, valuation: Valuation) -> TemporalResult:
        if is_ctl(formula):
            # The operands of temporal operators are evaluated in further states.
            operands = (part for outer in formula.walk() if isinstance(outer, CtlFormula) for part in outer.parts)
            self.formulas.require_invariant(formula, *operands)
            return super().decide(formula, valuation)

        self.formulas.register(formula)
        is_open = self.exploration.model.counting or self.sink is not None
        has_too_many_nodes = self.search.symmetry.group.nodes > MAX_PERMUTED_NODES
        if not self.can_permute_labels or has_too_many_nodes or is_open:
            raise NeedsFullGraph  # growing counters change the fairness constraints

        variant = self.ltl_graph
        checker = _QuotientChecker(variant.graph, valuation, variant.fairness, self.free_memory, runs=self)
        lasso = checker.counterexample(formula)
        vacuous = find_vacuity(formula, checker.holds) if lasso is None else None
        return TemporalResult(lasso is None, lasso, vacuous=vacuous)

    def holds_somewhere(self, formula: Formula, valuation: Valuation) -> bool:
        self.formulas.require_invariant(formula)
        return super().holds_somewhere(formula, valuation)

    def decode_path(self, initial: int, steps: Steps) -> tuple[State, list[Step]]:
        numbers = [initial, *(self.ltl_graph.original(target) for _, target in steps)]
        states, labels = self.search.runs.lift(np.stack([self.search.quotient.state(number) for number in numbers]))
        return self.exploration.decode_path(states, labels)

    def lasso(self, lasso: Lasso) -> tuple[State, list[Step], int]:
        assert isinstance(lasso, QuotientLasso)
        initial, steps = self.exploration.decode_path(lasso.concrete_states, lasso.concrete_labels)
        return initial, steps, lasso.prefix_length

    def permutations(self, transitions: Int64Array) -> Permutations:
        """Return the permutation that each of these transitions of ``ltl_graph`` applies to the nodes."""
        return invert_rows(unpack_names(self._packed_inverses[transitions], self.search.symmetry.group.nodes))

    @cached_property
    def _packed_inverses(self) -> NDArray[np.uint32]:
        """The inverse permutation of each transition, packed into an integer."""
        search = self.search
        offsets = self.graph.offsets
        address = search.symmetry.names_step
        threads = self.exploration.request.threads

        inverses = weigh(search.quotient, address, offsets, (1 << 32) - 1, threads)
        if self.ltl_graph.graph.transitions > inverses.size:  # stuttering edges get the identity
            identity = pack_names(range(search.symmetry.group.nodes))
            inverses = np.insert(inverses, offsets[self.ltl_graph.idle + 1], identity)
        return inverses

    def permute_groups(self, perm: Permutation) -> Int64Array:
        """Return the image of each fairness group under a proved symmetry."""
        system = self.exploration.system
        group_of = self.fairness.group_of_label
        label_image = np.arange(system.labels)
        for k, image in enumerate(self.search.prover.proved[perm].images):
            source = system.instances[k]
            target = system.instances[image]
            if source.message_code is None:
                messages = np.zeros(1, np.int64)
            else:
                messages = self._permute_messages(source.rule, perm)
            label_image[source.label : source.label + messages.size] = target.label + messages

        group_image = np.arange(self.fairness.groups)
        fair_labels = np.flatnonzero(group_of >= 0)
        group_image[group_of[fair_labels]] = group_of[label_image[fair_labels]]
        # The image is well defined only if all labels of a group go to one group.
        if (group_image[group_of[fair_labels]] != group_of[label_image[fair_labels]]).any():
            raise NeedsFullGraph
        return group_image

    def _permute_messages(self, rule: int, permutation: Permutation) -> Int64Array:
        """Return the image of each packed message that ``rule`` can take from an unordered link."""
        system = self.exploration.system
        name = system.rules[rule].network
        assert name is not None
        carried = system.model.networks[name].carries
        declared = system.model.declared_variables[name]
        if not carried.is_numbered:
            raise NeedsFullGraph
        renaming = Renaming(Terms(), self.search.prover.node, permutation)

        images = np.arange(1 << carried.bits)
        for k in range(carried.size):
            image = renaming.image_index(declared.carries, carried, k)  # type: ignore[attr-defined]
            images[carried.pack(carried.at(k))] = carried.pack(carried.at(image))
        return images


@dataclass(kw_only=True)
class _QuotientChecker(TemporalChecker):
    """A checker that finds the fair SCCs of the quotient graph by thread analysis."""

    runs: QuotientGraph
    action: GroupAction = field(init=False)
    avoided: BoolArray | None = None
    """The labels that are assumed to be taken only finitely often. None of them is fair."""
    threads: ThreadAnalysis = field(init=False)

    def holds(self, formula: Formula) -> bool:
        self.runs.formulas.require_invariant(formula)
        return super().holds(formula)

    def is_refuted_by_sample(self, formula: Formula) -> bool:
        return False  # a loop of representatives does not show whether the concrete run is fair

    def counterexample(self, formula: Formula) -> Lasso | None:
        finite_steps, formula = split_finiteness_premise(formula)
        if finite_steps is not None:
            self.avoided = self.valuation.steps[finite_steps.name]
            is_fair = (self.fairness.group_of_label[self.avoided] >= 0).any()
            if is_fair or not self.runs.formulas.is_invariant(finite_steps):
                raise NeedsFullGraph

        for part in conjuncts(formula):
            shape = shape_of(part)
            if shape is None or (finite_steps is not None and shape.trigger is not None):
                raise NeedsFullGraph
            self.action = self._group_action(shape, self.runs)
            violation = self.find_violating_sccs(shape)
            if violation is not None:
                _, fair, tree = violation
                assert isinstance(fair, AnnotatedFairSccs)
                return lift_lasso(self.runs.search, self.runs.ltl_graph, self.threads, fair, tree)
        return None

    def fair_sccs(self, arena: Arena, region: Int32Array, roots: Int64Array) -> FairSccs:
        runs = self.runs
        tree = None
        permutations = self.runs.permutations
        if self.avoided is not None:  # the prefix may still take these steps
            tree = breadth_first(arena.offsets, arena.targets, region, roots)
            roots = np.flatnonzero(tree.depth >= 0)
            is_kept = ~self.avoided[arena.labels]
            kept = np.flatnonzero(is_kept)
            offsets = np.concatenate([[0], np.cumsum(is_kept)])[arena.offsets]
            arena = replace(arena, offsets=offsets, targets=arena.targets[kept], labels=arena.labels[kept])
            permutations = lambda transitions: runs.permutations(kept[transitions])  # noqa: E731

        self.threads = ThreadAnalysis(arena, runs.search.symmetry.group.nodes, permutations, self.action)
        return replace(self.threads.fair_sccs(region, roots), tree=tree)

    def _group_action(self, shape: FormulaShape, runs: QuotientGraph) -> GroupAction:
        """Return the action of the symmetries on the fairness groups and acceptance sets."""
        invariants = [shape.hold, shape.first]
        if shape.trigger is not None:
            invariants.append(shape.trigger)
        recur = runs.formulas.images_of(shape.recur)
        if recur is None or not all(map(runs.formulas.is_invariant, invariants)):
            raise NeedsFullGraph

        images = {}
        for permutation, recur_image in zip(runs.search.prover.proved, recur, strict=True):
            groups = runs.permute_groups(permutation)
            images[permutation] = np.concatenate([groups, groups.size + np.array(recur_image, np.int64)])
        return GroupAction(runs.search.symmetry.group, images)


def split_finiteness_premise(formula: Formula) -> tuple[StepAtom | None, Formula]:
    """Split ``FG !step -> rest`` into the step atom and ``rest``. Without such a premise, the atom is None."""
    match formula:
        case Implies(Eventually(Always(Not(StepAtom() as steps))), rest):
            return steps, rest
        case Or(left, Eventually() as right):
            finite_steps, rest = split_finiteness_premise(left)
            return finite_steps, Or(rest, right)
    return None, formula


class FormulaSymmetry:
    """The action of the proved symmetries on formulas. Call ``register`` on a formula before querying it."""

    def __init__(self, runs: RunGraph, prover: SymmetryProver) -> None:
        self._runs = runs
        self._prover = prover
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
        renamed = [[_canonical_key(formula, images) for formula in formulas] for images in self._images]
        if not all(key in originals for keys in renamed for key in keys):
            return None
        return [[originals.index(key) for key in keys] for keys in renamed]

    def require_invariant(self, formula: Formula, *parts: Formula) -> None:
        """Register ``formula``, and raise ``NeedsFullGraph`` unless it and its ``parts`` are invariant."""
        self.register(formula)
        if not all(map(self.is_invariant, (formula, *parts))):
            raise NeedsFullGraph

    def _maps_to(self, atom: AnyAtom, image: AnyAtom, permutation: Sequence[int]) -> bool:
        if isinstance(atom, StepAtom):
            images = self._prover.proved[tuple(permutation)].images
            instances = self._instances(atom)
            image_instances = isinstance(image, StepAtom) and self._instances(image)
            return instances is not None and {images[k] for k in instances} == image_instances
        if isinstance(image, StepAtom) or atom.predicate is not image.predicate:
            return False
        return self._prover.maps_to(self._compile(atom), self._compile(image), permutation)

    def _compile(self, atom: Atom) -> Predicate:
        if atom not in self._predicates:
            system = self._runs.exploration.system
            self._predicates[atom] = system.compile_predicate(atom.name, atom.predicate, atom.arguments)
        return self._predicates[atom]

    def _instances(self, atom: StepAtom) -> set[int] | None:
        """Return the instances that a step atom matches, or None if the labels or the atom distinguish messages."""
        if self._runs.labels.dense:
            return None

        system = self._runs.exploration.system
        is_named = self._runs.step_mask(atom.name)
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

    head: tuple[str, str] | str | None
    if isinstance(expr, CtlFormula):
        head = (expr.path, expr.operator)
    elif not expr.parts:
        head = str(expr)
    else:
        head = None
    return type(expr), head, tuple(_canonical_key(part, images) for part in expr.parts)


def _operands(formula: Formula, operator: type[Formula]) -> Iterator[Formula]:
    if isinstance(formula, operator):
        for part in formula.parts:
            yield from _operands(part, operator)
    else:
        yield formula
