"""Decides temporal formulas on the quotient graph, whose states are the representatives of symmetry orbits.

A symmetric CTL formula has the same value throughout an orbit, and needs no fairness. An LTL formula is decided if its
violations have a common shape, with fairness tracked through permutations (``symmetric_fairness.py``). All other
formulas need the full graph.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import TYPE_CHECKING

import numpy as np
from numpy.typing import NDArray

from conclave.compiler.expr import Terms
from conclave.language.formula import Always, Atom, Eventually, Formula, Implies, Not, Or, StepAtom, is_branching
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.liveness.alike_claims import AlikeClaims
from conclave.liveness.decide import Problem, Result
from conclave.liveness.emptiness import Arena, FairComponents
from conclave.liveness.graph import BoolArray, Int32Array, Int64Array
from conclave.liveness.labels import Labels
from conclave.liveness.lasso import Lasso, Steps
from conclave.liveness.quotient_lasso import QuotientLasso, TooLarge, shortest_alike
from conclave.liveness.run_graph import RunGraph
from conclave.liveness.shapes import FormulaShape, conjuncts, shape_of
from conclave.liveness.shortest_paths import search
from conclave.liveness.symmetric_fairness import Names, ThreadComponents, Threads, inverted
from conclave.liveness.vacuity import empty_antecedent
from conclave.liveness.valuation import Valuation
from conclave.search.memory.state_graph import weigh
from conclave.search.symmetry.group import Actions, Order
from conclave.search.symmetry.native_symmetry import packed, unpacked
from conclave.search.symmetry.quotient_search import QuotientSearch
from conclave.search.symmetry.renaming import Renaming

if TYPE_CHECKING:
    from conclave.search.exploration import Exploration

MOST_NODES = 8
"""Permutations of more nodes are not tracked."""


class TakesWholeGraph(Exception):
    """A formula cannot be decided on the quotient graph."""


class QuotientGraph(RunGraph):
    """The run graph of a symmetry-reduced search. Any query may raise ``NeedsFullGraph``."""

    def __init__(self, exploration: Exploration) -> None:
        super().__init__(exploration)
        search, system = exploration.search, exploration.system
        assert isinstance(search, QuotientSearch)
        self.search = search
        self.knows_steps = not self.labels.dense
        """False if the labels are renumbered, since then only those that occur are known."""
        if self.knows_steps:  # include labels that occur only in permuted states
            self.labels = Labels(system, np.arange(system.labels, dtype=np.uint32), beyond=self._beyond.places)
        self.claims = AlikeClaims(self, search.prover)

    def evaluate(self, atoms: Sequence[Atom]) -> None:
        super().evaluate(atoms)
        if any(self.values(atom).fault >= 0 for atom in atoms):  # only the full graph shows which state fails
            raise TakesWholeGraph

    def decide(self, claim: Formula, valuation: Valuation) -> Result:
        self.claims.know(claim)
        if is_branching(claim):
            if not self.claims.is_decided_by_representatives(claim):
                raise TakesWholeGraph
            return super().decide(claim, valuation)
        is_open = self.exploration.model.counting or self.way_out is not None
        if not self.knows_steps or self.search.symmetry.group.nodes > MOST_NODES or is_open:
            raise TakesWholeGraph  # growing counters change the fairness constraints
        checker = _AlikeProblem(self.linear.graph, valuation, self.linear.fairness, self.room, runs=self)
        lasso = checker.counterexample(claim)
        vacuous = empty_antecedent(claim, checker.holds) if lasso is None else None
        return Result(lasso is None, lasso, vacuous=vacuous)

    @cached_property
    def all_end_at_horizon(self) -> bool:
        if self.way_out is not None:
            raise TakesWholeGraph
        return False

    def has_moment(self, claim: Formula, valuation: Valuation) -> bool:
        self.claims.know(claim)
        if not self.claims.is_kept(claim):
            raise TakesWholeGraph
        return super().has_moment(claim, valuation)

    def run(self, initial: int, steps: Steps) -> tuple[State, list[Step]]:
        numbers = [initial, *(self.linear.original(target) for _, target in steps)]
        states, labels = self.search.runs.through(np.stack([self.search.quotient.state(number) for number in numbers]))
        return self.exploration.told(states, labels)

    def lasso(self, lasso: Lasso) -> tuple[State, list[Step], int]:
        assert isinstance(lasso, QuotientLasso)
        initial, steps = self.exploration.told(lasso.states_of_model, lasso.labels_of_model)
        return initial, steps, lasso.before

    def names(self, transitions: Int64Array) -> Names:
        """Return the permutation that each of these transitions of ``ltl_graph`` applies to the nodes."""
        return inverted(unpacked(self._names_before[transitions], self.search.symmetry.group.nodes))

    @cached_property
    def _names_before(self) -> NDArray[np.uint32]:
        """The inverse permutation of each transition, packed into an integer."""
        search, offsets = self.search, self.graph.offsets
        address, threads = search.symmetry.names_step, self.exploration.request.threads
        inverses = weigh(search.quotient, address, offsets, (1 << 32) - 1, threads)
        if self.linear.graph.transitions > inverses.size:  # stuttering edges get the identity
            inverses = np.insert(inverses, offsets[self.linear.idle + 1], packed(range(search.symmetry.group.nodes)))
        return inverses

    def images_of_groups(self, perm: Order) -> Int64Array:
        """Return the image of each fairness group under a proved symmetry."""
        system, group_of = self.exploration.system, self.fairness.group_of_label
        label_image = np.arange(system.labels)
        for k, image in enumerate(self.search.prover.proved[perm].images):
            source, target = system.instances[k], system.instances[image]
            messages = self._messages(source.rule, perm) if source.message_code is not None else np.zeros(1, np.int64)
            label_image[source.label : source.label + messages.size] = target.label + messages
        group_image = np.arange(self.fairness.groups)
        fair_labels = np.flatnonzero(group_of >= 0)
        group_image[group_of[fair_labels]] = group_of[label_image[fair_labels]]
        if (group_image[group_of[fair_labels]] != group_of[label_image[fair_labels]]).any():
            raise TakesWholeGraph
        return group_image

    def _messages(self, rule: int, permutation: Order) -> Int64Array:
        """Return the image of each packed message that ``rule`` can take from an unordered link."""
        system = self.exploration.system
        name = system.rules[rule].network
        assert name is not None
        carried, declared = system.model.networks[name].carries, system.model.declared_variables[name]
        if not carried.is_numbered:
            raise TakesWholeGraph
        renaming = Renaming(Terms(), self.search.prover.node, permutation)
        images = np.arange(1 << carried.bits)
        for k in range(carried.size):
            images[carried.pack(carried.at(k))] = carried.pack(carried.at(renaming.place(declared.carries, carried, k)))  # type: ignore[attr-defined]
        return images


@dataclass
class _AlikeProblem(Problem):
    """A checker that finds the fair SCCs of the quotient graph by thread analysis."""

    runs: QuotientGraph | None = None
    acts: Actions | None = None
    avoided: BoolArray | None = None
    """The labels that are assumed to be taken only finitely often. None of them is fair."""
    threads: Threads | None = None

    def holds(self, claim: Formula) -> bool:
        assert self.runs is not None
        self.runs.claims.know(claim)
        if not self.runs.claims.is_kept(claim):
            raise TakesWholeGraph
        return super().holds(claim)

    def is_refuted_by_chance(self, claim: Formula) -> bool:
        return False  # a loop of representatives does not show whether the concrete run is fair

    def counterexample(self, claim: Formula) -> Lasso | None:
        assert self.runs is not None
        finite_steps, claim = without_endless_steps(claim)
        if finite_steps is not None:
            self.avoided = self.valuation.steps[finite_steps.name]
            if not self.runs.claims.is_kept(finite_steps) or (self.fairness.group_of_label[self.avoided] >= 0).any():
                raise TakesWholeGraph
        for part in conjuncts(claim):
            shape = shape_of(part)
            if shape is None or (finite_steps is not None and shape.trigger is not None):
                raise TakesWholeGraph
            self.acts = self._acts(shape, self.runs)
            violation = self.fair_part(shape)
            if violation is not None:
                _, fair, stages = violation
                assert isinstance(fair, ThreadComponents) and self.threads is not None
                try:
                    return shortest_alike(self.runs.search, self.runs.linear, self.threads, fair, stages)
                except TooLarge:
                    raise TakesWholeGraph from None
        return None

    def components(self, arena: Arena, region: Int32Array, roots: Int64Array) -> FairComponents:
        assert self.runs is not None and self.acts is not None
        runs, tree, permutations = self.runs, None, self.runs.names
        if self.avoided is not None:  # the prefix may still take these steps
            tree = search(arena.offsets, arena.targets, region, roots)
            roots = np.flatnonzero(tree.depth >= 0)
            is_kept = ~self.avoided[arena.labels]
            kept = np.flatnonzero(is_kept)
            offsets = np.concatenate([[0], np.cumsum(is_kept)])[arena.offsets]
            arena = replace(arena, offsets=offsets, targets=arena.targets[kept], labels=arena.labels[kept])
            permutations = lambda transitions: runs.names(kept[transitions])  # noqa: E731
        self.threads = Threads(arena, runs.search.symmetry.group.nodes, permutations, self.acts)
        return replace(self.threads.fair(region, roots), tree=tree)

    def _acts(self, shape: FormulaShape, runs: QuotientGraph) -> Actions:
        """Return the action of the symmetries on the fairness groups and acceptance sets."""
        invariants = (shape.hold, shape.first, *([] if shape.trigger is None else [shape.trigger]))
        recur = runs.claims.images_of(shape.recur)
        if recur is None or not all(map(runs.claims.is_kept, invariants)):
            raise TakesWholeGraph
        images = {}
        for permutation, recur_image in zip(runs.search.prover.proved, recur, strict=True):
            groups = runs.images_of_groups(permutation)
            images[permutation] = np.concatenate([groups, groups.size + np.array(recur_image, np.int64)])
        return Actions(runs.search.symmetry.group, images)


def without_endless_steps(formula: Formula) -> tuple[StepAtom | None, Formula]:
    """Split ``FG !step -> rest`` into the step atom and ``rest``. Without such a premise, the atom is None."""
    match formula:
        case Implies(Eventually(Always(Not(StepAtom() as steps))), rest):
            return steps, rest
        case Or(left, Eventually() as right):
            finite_steps, rest = without_endless_steps(left)
            return finite_steps, Or(rest, right)
    return None, formula
