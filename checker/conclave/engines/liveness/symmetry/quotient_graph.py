"""Decides temporal formulas on the quotient graph, whose states are the representatives of symmetry orbits.

A symmetric CTL formula has the same value throughout an orbit, and needs no fairness. An LTL formula is decided if its
violations have a common shape, with fairness tracked through permutations (``symmetric_fairness.py``). All other
formulas need the full graph.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property, reduce
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.decide import TemporalChecker, TemporalResult, find_vacuity
from conclave.engines.liveness.graph.csr import Int32Array, Int64Array
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.labels import Labels
from conclave.engines.liveness.graph.lasso import Lasso, Steps
from conclave.engines.liveness.graph.shortest_paths import PathTree
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.horizon.formulas import IN_SINK, TO_SINK
from conclave.engines.liveness.ltl.emptiness import Arena, FairSccs
from conclave.engines.liveness.ltl.shapes import FormulaShape, conjuncts, shape_of
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.liveness.symmetry.quotient_lasso import NeedsFullGraph, QuotientLasso, lift_lasso
from conclave.engines.liveness.symmetry.symmetric_fairness import (
    AnnotatedFairSccs,
    Permutations,
    ThreadAnalysis,
    invert_rows,
    unique_rows,
)
from conclave.engines.search.exploration import Exploration
from conclave.engines.search.memory.state_graph import weigh
from conclave.engines.search.symmetry.group import GroupAction, Permutation
from conclave.engines.search.symmetry.native_symmetry import pack_names, unpack_names
from conclave.engines.search.symmetry.proof import SymmetryProver
from conclave.engines.search.symmetry.quotient_search import QuotientSearch
from conclave.engines.search.symmetry.renaming import Renaming
from conclave.language.formulas.formula import (
    TRUE,
    And,
    Atom,
    CtlFormula,
    Formula,
    Or,
    StepAtom,
    is_ctl,
)
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.semantics.transitions.expr import Expr, Terms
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
        self._inverses = np.empty(self.graph.transitions, np.uint32)
        """The inverse permutation of each transition, packed into an integer, in the states that are ``_named``."""
        self._named = np.zeros(self.graph.states, np.bool_)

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

        checker = self.checker(valuation)
        lasso = checker.counterexample(self.weaken(formula))
        vacuous = find_vacuity(formula, checker.holds, self.weaken) if lasso is None else None
        return TemporalResult(lasso is None, lasso, vacuous=vacuous)

    def checker(self, valuation: Valuation, fairness: FairnessGroups | None = None) -> TemporalChecker:
        has_too_many_nodes = self.search.symmetry.group.nodes > MAX_PERMUTED_NODES
        if not self.can_permute_labels or has_too_many_nodes or not self._has_symmetric_horizon:
            raise NeedsFullGraph
        variant = self.graph_for(TRUE)
        return _QuotientChecker(variant.graph, valuation, fairness or variant.fairness, self.free_memory, runs=self)

    @cached_property
    def _has_symmetric_horizon(self) -> bool:
        """Whether a step is cut off exactly if its image is in the renamed state. Such steps count for fairness."""
        if self.sink is None:
            return True
        if any(block.count > 1 for _, _, block in self._beyond.steps):  # the proof does not tell their messages apart
            return False

        system = self.exploration.system
        terms = system.terms
        steps = [(instance.rule, instance.arguments) for instance in system.instances]
        conditions: defaultdict[object, list[Expr]] = defaultdict(list)
        for cut in system.cut_off:
            conditions[cut.block.rule, cut.block.arguments].append(cut.condition)
        is_cut = [Predicate("", terms.or_(*conditions[step]), (), terms.false) for step in steps]

        prover = self.search.prover
        return conditions.keys() == set(steps) and all(
            prover.maps_to(is_cut[k], is_cut[image], permutation)
            for permutation, proved in prover.proved.items()
            for k, image in enumerate(proved.images)
        )

    def require_symmetric(self, formula: Formula) -> None:
        self.formulas.require_invariant(formula)

    def renumbering(self, formulas: Sequence[Formula], transitions: Int64Array) -> NDArray[Any]:
        action = self.action_on(FairnessGroups.none(self.labels.count), formulas)
        distinct, index = unique_rows(self.permutations(transitions))
        images = np.array([action(tuple(row)) for row in distinct.tolist()], np.uint8)
        return images.reshape(len(distinct), len(formulas))[index]

    def holds_somewhere(self, formula: Formula, valuation: Valuation) -> bool:
        self.formulas.require_invariant(formula)
        return super().holds_somewhere(formula, valuation)

    def decode_path(self, initial: int, steps: Steps) -> tuple[State, list[Step]]:
        numbers = [initial, *(self.graph_for(TRUE).original(target) for _, target in steps)]
        states, labels = self.search.runs.lift(np.stack([self.search.quotient.state(number) for number in numbers]))
        return self.exploration.decode_path(states, labels)

    def lasso(self, lasso: Lasso) -> tuple[State, list[Step], int]:
        assert isinstance(lasso, QuotientLasso)
        initial, steps = self.exploration.decode_path(lasso.concrete_states, lasso.concrete_labels)
        return initial, steps, lasso.prefix_length

    def permutations(self, transitions: Int64Array) -> Permutations:
        """Return the permutation that each of these transitions of the graph for LTL applies to the nodes."""
        nodes = self.search.symmetry.group.nodes
        extended = self.graph_for(TRUE).graph
        is_step = extended.labels[transitions] < self.labels.steps
        sources = np.searchsorted(extended.offsets, transitions[is_step], side="right") - 1
        self._name(sources)

        # In both graphs, the steps of the model come first among the transitions of a state.
        inverses = np.full(transitions.size, pack_names(range(nodes)), np.uint32)
        positions = transitions[is_step] - extended.offsets[sources]
        inverses[is_step] = self._inverses[self.graph.offsets[sources] + positions]
        return invert_rows(unpack_names(inverses, nodes))

    def _name(self, states: Int64Array) -> None:
        """Find the permutations of the transitions of these states. That costs as much as it did in the search."""
        wanted = np.zeros_like(self._named)
        wanted[states] = ~self._named[states]
        if wanted.any():
            search = self.search
            offsets = self.graph.offsets
            threads = self.exploration.request.threads
            inverses = weigh(search.quotient, search.symmetry.names_step, offsets, (1 << 32) - 1, threads, wanted)
            np.copyto(self._inverses, inverses, where=np.repeat(wanted, np.diff(offsets)))
            self._named |= wanted

    def action_on(self, fairness: FairnessGroups, formulas: Sequence[Formula]) -> GroupAction:
        """Return the action of the symmetries on the fairness groups, followed by the formulas."""
        renamed = self.formulas.images_of(formulas)
        if renamed is None:
            raise NeedsFullGraph

        images = {}
        for permutation, indices in zip(self.search.prover.proved, renamed, strict=True):
            groups = self._permute_groups(fairness, permutation)
            images[permutation] = np.concatenate([groups, groups.size + np.array(indices, np.int64)])
        return GroupAction(self.search.symmetry.group, images)

    def _permute_groups(self, fairness: FairnessGroups, perm: Permutation) -> Int64Array:
        """Return the image of each fairness group under a proved symmetry."""
        system = self.exploration.system
        group_of = fairness.group_of_label[: system.labels]  # a step that is cut off has the group of its instance
        label_image = np.arange(system.labels)
        for k, image in enumerate(self.search.prover.proved[perm].images):
            source = system.instances[k]
            target = system.instances[image]
            if source.message_code is None:
                messages = np.zeros(1, np.int64)
            else:
                messages = self._permute_messages(source.rule, perm)
            label_image[source.label : source.label + messages.size] = target.label + messages

        group_image = np.arange(fairness.groups)
        fair_labels = np.flatnonzero(group_of >= 0)
        group_image[group_of[fair_labels]] = group_of[label_image[fair_labels]]
        # The image is well defined only if all labels of a group go to one group.
        if (group_image[group_of[fair_labels]] != group_of[label_image[fair_labels]]).any() or -1 in group_image:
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
    recur: Sequence[Formula] = ()
    """The acceptance sets of the current search."""
    threads: ThreadAnalysis = field(init=False)

    def holds(self, formula: Formula) -> bool:
        self.runs.formulas.require_invariant(formula)
        return super().holds(formula)

    def is_refuted_by_sample(self, formula: Formula) -> bool:
        return False  # a loop of representatives does not show whether the concrete run is fair

    def counterexample(self, formula: Formula) -> Lasso | None:
        runs = self.runs
        for shape in map(shape_of, conjuncts(formula)):
            if shape is None:
                raise NeedsFullGraph
            violation = self.find_violating_sccs(shape)
            if violation is not None:
                if shape.forbidden:  # the lifted prefix may take any step between two orbits
                    raise NeedsFullGraph
                _, fair, tree = violation
                assert isinstance(fair, AnnotatedFairSccs)
                avoided = self.labels_of(shape.ceasing)
                return lift_lasso(runs.search, runs.graph_for(TRUE), self.threads, fair, tree, avoided)
        return None

    def find_violating_sccs(self, shape: FormulaShape) -> tuple[Arena, FairSccs, PathTree] | None:
        trigger = TRUE if shape.trigger is None else shape.trigger
        for part in (shape.first, trigger, shape.hold, shape.lasting, *shape.forbidden, *shape.ceasing):
            self.runs.require_symmetric(part)
        self.recur = shape.recur
        return super().find_violating_sccs(shape)

    def fair_sccs(self, arena: Arena, region: Int32Array, roots: Int64Array) -> FairSccs:
        """The arena must number its edges as the graph does."""
        runs = self.runs
        action = runs.action_on(self.fairness, self.recur)
        self.threads = ThreadAnalysis(arena, runs.search.symmetry.group.nodes, runs.permutations, action)
        return self.threads.fair_sccs(region, roots)


class FormulaSymmetry:
    """The action of the proved symmetries on formulas. Call ``register`` on a formula before querying it."""

    def __init__(self, runs: RunGraph, prover: SymmetryProver) -> None:
        self._runs = runs
        self._prover = prover
        self._predicates: dict[Atom, Predicate] = {}
        self._images: list[dict[AnyAtom, AnyAtom]] = [{IN_SINK: IN_SINK, TO_SINK: TO_SINK} for _ in prover.proved]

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
        self.register(reduce(Or, formulas, TRUE))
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
            image_instances = isinstance(image, StepAtom) and image != TO_SINK and self._instances(image)
            return instances is not None and {images[k] for k in instances} == image_instances
        if isinstance(image, StepAtom) or atom.predicate is None or atom.predicate is not image.predicate:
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
