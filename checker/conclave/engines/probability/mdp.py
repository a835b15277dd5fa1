"""Converts a state graph to a Markov decision process: a scheduler picks a step, and chance picks its outcome."""

import math
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int32Array, Int64Array, UInt32Array
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.stuttering import idle_states
from conclave.engines.liveness.run_graph import RunGraph
from conclave.language.classes.bound_rules import Rule
from conclave.semantics.traces.random_loops import PartialDraw, count_outcomes

MDP_BYTES_PER_TRANSITION = 96
"""Memory for the MDP, including its analysis."""

MAX_TOTAL_ODDS = 1 << 20
"""Limit on the sum of a choice's odds, so that their products with values fit into a machine word."""


@dataclass(frozen=True)
class Mdp:
    """An MDP in nested compressed sparse rows: states have choices, and choices have random branches.

    choices: the choices of state s are ``range(choices[s], choices[s + 1])``.
    branches: likewise, the offsets of the branches of each choice.
    targets: the target state of each branch.
    odds: positive integers proportional to the probabilities within each choice; None if uniform.
    """

    choices: Int64Array
    branches: Int64Array
    targets: UInt32Array
    odds: NDArray[Any] | None = field(default=None, kw_only=True)

    @property
    def totals(self) -> NDArray[Any]:
        """The sum of the odds of each choice."""
        if self.odds is None or not self.odds.size:
            return np.diff(self.branches)
        return np.asarray(np.add.reduceat(self.odds, self.branches[:-1]))

    @cached_property
    def fits_kernels(self) -> bool:
        return bool(self.totals.max(initial=1) <= MAX_TOTAL_ODDS)

    @property
    def arrays(self) -> tuple[Any, ...]:
        """The arguments that describe this MDP to a kernel. Requires ``fits_kernels``."""
        odds = np.empty(0, np.uint32) if self.odds is None else self.odds.astype(np.uint32)
        return self.choices, self.branches, self.targets, odds, odds.size

    def odds_of(self, branches: Int64Array) -> NDArray[Any] | None:
        return None if self.odds is None else self.odds[branches]

    @property
    def states(self) -> int:
        return int(self.choices.size) - 1

    @property
    def sources(self) -> Int64Array:
        """The state of each choice."""
        return np.repeat(np.arange(self.states), np.diff(self.choices))

    @property
    def is_probabilistic(self) -> bool:
        """Whether some choice has more than one branch."""
        return self.branches.size <= self.targets.size

    def all_branches(self, mask: BoolArray) -> BoolArray:
        """Return, for each choice, whether all its branches are in ``mask``."""
        return np.logical_and.reduceat(mask, self.branches[:-1]) if mask.size else mask

    def enforceable(self, choices: BoolArray) -> BoolArray:
        """Return those of the choices that a scheduler can take, if the run must take no other."""
        return choices


@dataclass(frozen=True)
class ModelMdp(Mdp):
    """The MDP of a model, linked to its state graph.

    labels: for each choice, the label of one of its transitions; -1 for stuttering.
    transitions: for each branch, the index of its transition; -1 for stuttering.
    """

    labels: Int64Array
    transitions: Int64Array

    def groups(self, fairness: FairnessGroups) -> Int32Array:
        """Return the fairness group of each choice, or -1."""
        return np.append(fairness.group_of_label, np.int32(-1))[self.labels]

    def weights(self, costs: NDArray[Any]) -> UInt32Array:
        """Translate costs per transition to weights per branch."""
        return np.append(costs, np.int64(0)).astype(np.uint32)[self.transitions]

    def may_take(self, transitions: BoolArray) -> BoolArray:
        """Return, for each choice, whether one of its branches is in the mask ``transitions``."""
        return ~self.all_branches(self.weights(transitions) == 0)


def build_mdp(runs: RunGraph) -> ModelMdp:
    """Build the MDP of a model, with a stuttering choice in each idle or terminal state.

    Raise ``PartialDraw`` if a guard depends on a random value, and ``MemoryError`` if the MDP does not fit.
    """
    mdp = build_unweighted_mdp(runs, runs.graph)
    rules = runs.exploration.system.rules
    if not any(parameter.probabilities for rule in rules for parameter in rule.parameters):
        return mdp

    stutter_label = runs.labels.count
    labels = np.append(runs.graph.labels, np.uint32(stutter_label))[mdp.transitions]
    return replace(mdp, odds=_odds(runs, labels, stutter_label))


def build_unweighted_mdp(runs: RunGraph, graph: Graph) -> ModelMdp:
    """Like ``build_mdp``, but with uniform odds, and for a ``graph`` that may have the sink."""
    if runs.free_memory < MDP_BYTES_PER_TRANSITION * graph.transitions:
        raise MemoryError(f"probabilities take {MDP_BYTES_PER_TRANSITION * graph.transitions >> 20} MB more")

    choice_of_label, rules = runs.labels.choices()
    # Stuttering is a self-loop with a label of its own.
    idle = idle_states(graph.offsets, graph.labels, runs.fairness.group_of_label)
    stuttering = np.union1d(idle, np.flatnonzero(graph.terminal))
    label = choice_of_label.size
    extended = graph.with_edges(stuttering, stuttering, label, graph.states)
    offsets = extended.offsets
    targets = extended.targets
    labels = extended.labels
    transitions = np.insert(np.arange(graph.transitions), graph.offsets[stuttering + 1], -1)

    # The branches of a choice must be adjacent.
    chosen = np.append(choice_of_label, np.int32(len(rules)))[labels]
    starts_choice = np.zeros(targets.size, np.bool_)
    starts_choice[offsets[:-1]] = True
    if (~starts_choice[1:] & (chosen[1:] < chosen[:-1])).any():  # a random parameter is not the rule's last
        order = np.lexsort((chosen, np.repeat(np.arange(graph.states), np.diff(offsets))))
        targets = targets[order]
        labels = labels[order]
        transitions = transitions[order]
        chosen = chosen[order]

    starts_choice[1:] |= chosen[1:] != chosen[:-1]
    first = np.flatnonzero(starts_choice)
    branches = np.append(first, np.int64(targets.size))
    _check_complete(rules, chosen[first], np.diff(branches))

    labels_or_none = np.where(labels[first] == label, -1, labels[first].astype(np.int64))
    return ModelMdp(np.searchsorted(branches, offsets), branches, targets, labels_or_none, transitions)


def _odds(runs: RunGraph, labels: UInt32Array, stutter_label: int) -> NDArray[Any]:
    """Return the odds of the random outcome that each label stands for."""
    system = runs.exploration.system
    used, index_of = np.unique(labels, return_inverse=True)

    odds = [1] * used.size
    for k, label in enumerate(used[used != stutter_label].tolist()):
        block = system.block_of(runs.labels.original(label))
        values = {argument.name: argument.value for argument in block.arguments}
        for parameter in system.rules[block.rule].parameters:
            if parameter.probabilities:
                common = math.lcm(*(p.denominator for _, p in parameter.probabilities))
                odds[k] *= int(dict(parameter.probabilities)[values[parameter.name]] * common)

    dtype = np.int64 if max(odds) <= MAX_TOTAL_ODDS else object  # Python's integers cannot overflow.
    return np.asarray(np.array(odds, dtype)[index_of])


def _check_complete(rules: list[Rule], chosen: Int32Array, sizes: Int64Array) -> None:
    """Raise ``PartialDraw`` unless each choice has a branch for every random outcome."""
    expected = np.array([*map(count_outcomes, rules), 1], np.int64)
    incomplete = np.flatnonzero(sizes != expected[chosen])
    if incomplete.size:
        raise PartialDraw.of(rules[chosen[incomplete[0]]])
