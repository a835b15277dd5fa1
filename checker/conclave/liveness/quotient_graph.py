"""The graph of representatives, and what is decided on it of the runs of a model whose nodes are alike.

Branching time knows no fairness, and what holds in a representative holds in all that it stands for. Of linear time,
those formulas are decided whose violations have a common shape, with fairness followed through renamings: see
``symmetric_fairness.py``. Everything else takes the whole graph.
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
"""Names of more nodes are not followed."""


class TakesWholeGraph(Exception):
    """A formula cannot be decided on representatives."""


class QuotientGraph(RunGraph):
    """The graph of representatives. Whatever it is asked may raise ``TakesWholeGraph``."""

    def __init__(self, exploration: Exploration) -> None:
        super().__init__(exploration)
        search, system = exploration.search, exploration.system
        assert isinstance(search, QuotientSearch)
        self.search = search
        self.knows_steps = not self.labels.dense
        """Whether the names of steps can be followed; labels that tell messages apart are not known beforehand."""
        if self.knows_steps:  # those too that no representative has, since they may occur under other names
            self.labels = Labels(system, np.arange(system.labels, dtype=np.uint32), beyond=self._beyond.places)
        self.claims = AlikeClaims(self, search.prover)

    def evaluate(self, atoms: Sequence[Atom]) -> None:
        super().evaluate(atoms)
        if any(self.values(atom).fault >= 0 for atom in atoms):  # under which names, the whole graph tells
            raise TakesWholeGraph

    def decide(self, claim: Formula, valuation: Valuation) -> Result:
        self.claims.know(claim)
        if is_branching(claim):
            if not self.claims.is_decided_by_representatives(claim):
                raise TakesWholeGraph
            return super().decide(claim, valuation)
        is_open = self.exploration.model.counting or self.way_out is not None
        if not self.knows_steps or self.search.symmetry.group.nodes > MOST_NODES or is_open:
            raise TakesWholeGraph  # while endless numbers grow, other things are owed
        problem = _AlikeProblem(self.linear.graph, valuation, self.linear.fairness, self.room, runs=self)
        lasso = problem.counterexample(claim)
        vacuous = empty_antecedent(claim, problem.holds) if lasso is None else None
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
        """For transitions of ``linear``, what the nodes are called after each."""
        return inverted(unpacked(self._names_before[transitions], self.search.symmetry.group.nodes))

    @cached_property
    def _names_before(self) -> NDArray[np.uint32]:
        """For each transition what the nodes were called before it, packed."""
        search, offsets = self.search, self.graph.offsets
        address, threads = search.symmetry.names_step, self.exploration.request.threads
        found = weigh(search.quotient, address, offsets, (1 << 32) - 1, threads)
        if self.linear.graph.transitions > found.size:  # who stays where nothing has to happen keeps the names
            found = np.insert(found, offsets[self.linear.idle + 1], packed(range(search.symmetry.group.nodes)))
        return found

    def images_of_groups(self, to: Order) -> Int64Array:
        """What each fairness group becomes in a symmetry that was proved."""
        system, group_of = self.exploration.system, self.fairness.group_of_label
        becomes = np.arange(system.labels)
        for k, image in enumerate(self.search.prover.proved[to].images):
            one, other = system.instances[k], system.instances[image]
            messages = self._messages(one.rule, to) if one.message_code is not None else np.zeros(1, np.int64)
            becomes[one.label : one.label + messages.size] = other.label + messages
        found = np.arange(self.fairness.groups)
        owed = np.flatnonzero(group_of >= 0)
        found[group_of[owed]] = group_of[becomes[owed]]
        if (found[group_of[owed]] != group_of[becomes[owed]]).any():
            raise TakesWholeGraph
        return found

    def _messages(self, rule: int, to: Order) -> Int64Array:
        """What each message, in its packed form, becomes that steps of a rule take off an unordered link."""
        system = self.exploration.system
        name = system.rules[rule].network
        assert name is not None
        of, declared = system.model.networks[name].carries, system.model.declared_variables[name]
        if not of.is_numbered:
            raise TakesWholeGraph
        renaming = Renaming(Terms(), self.search.prover.node, to)
        found = np.arange(1 << of.bits)
        for k in range(of.size):
            found[of.pack(of.at(k))] = of.pack(of.at(renaming.place(declared.carries, of, k)))  # type: ignore[attr-defined]
        return found


@dataclass
class _AlikeProblem(Problem):
    """A problem on the graph of representatives: fair components are found by threads."""

    runs: QuotientGraph | None = None
    acts: Actions | None = None
    avoided: BoolArray | None = None
    """Labels of steps that are not taken for ever; nothing is owed to them."""
    threads: Threads | None = None

    def holds(self, claim: Formula) -> bool:
        assert self.runs is not None
        self.runs.claims.know(claim)
        if not self.runs.claims.is_kept(claim):
            raise TakesWholeGraph
        return super().holds(claim)

    def is_refuted_by_chance(self, claim: Formula) -> bool:
        return False  # a loop of representatives does not tell whether the run of the model is fair

    def counterexample(self, claim: Formula) -> Lasso | None:
        assert self.runs is not None
        ending, claim = without_endless_steps(claim)
        if ending is not None:
            self.avoided = self.valuation.steps[ending.name]
            if not self.runs.claims.is_kept(ending) or (self.fairness.group_of_label[self.avoided] >= 0).any():
                raise TakesWholeGraph
        for part in conjuncts(claim):
            shape = shape_of(part)
            if shape is None or (ending is not None and shape.trigger is not None):
                raise TakesWholeGraph
            self.acts = self._acts(shape, self.runs)
            found = self.fair_part(shape)
            if found is not None:
                _, fair, stages = found
                assert isinstance(fair, ThreadComponents) and self.threads is not None
                try:
                    return shortest_alike(self.runs.search, self.runs.linear, self.threads, fair, stages)
                except TooLarge:
                    raise TakesWholeGraph from None
        return None

    def components(self, arena: Arena, region: Int32Array, roots: Int64Array) -> FairComponents:
        assert self.runs is not None and self.acts is not None
        runs, tree, names = self.runs, None, self.runs.names
        if self.avoided is not None:  # they may be taken on the way
            tree = search(arena.offsets, arena.targets, region, roots)
            roots = np.flatnonzero(tree.depth >= 0)
            is_kept = ~self.avoided[arena.labels]
            kept = np.flatnonzero(is_kept)
            offsets = np.concatenate([[0], np.cumsum(is_kept)])[arena.offsets]
            arena = replace(arena, offsets=offsets, targets=arena.targets[kept], labels=arena.labels[kept])
            names = lambda transitions: runs.names(kept[transitions])  # noqa: E731
        self.threads = Threads(arena, runs.search.symmetry.group.nodes, names, self.acts)
        return replace(self.threads.fair(region, roots), tree=tree)

    def _acts(self, shape: FormulaShape, runs: QuotientGraph) -> Actions:
        """What renamings do to fairness groups, and to what has to recur."""
        once = (shape.hold, shape.first, *([] if shape.trigger is None else [shape.trigger]))
        recur = runs.claims.images_of(shape.recur)
        if recur is None or not all(map(runs.claims.is_kept, once)):
            raise TakesWholeGraph
        images = {}
        for to, own in zip(runs.search.prover.proved, recur, strict=True):
            groups = runs.images_of_groups(to)
            images[to] = np.concatenate([groups, groups.size + np.array(own, np.int64)])
        return Actions(runs.search.symmetry.group, images)


def without_endless_steps(claim: Formula) -> tuple[StepAtom | None, Formula]:
    """The steps that are assumed to end, if that is all that is assumed, and what is claimed then."""
    match claim:
        case Implies(Eventually(Always(Not(StepAtom() as steps))), rest):
            return steps, rest
        case Or(left, Eventually() as right):
            ending, rest = without_endless_steps(left)
            return ending, Or(rest, right)
    return None, claim
