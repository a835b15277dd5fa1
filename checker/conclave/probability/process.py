"""A state graph as a Markov decision process: a scheduler chooses a step, then what the step draws is drawn."""

from __future__ import annotations

import math
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.errors import ModelMistake
from conclave.language.bound_rules import Rule
from conclave.liveness.fairness import Fairness
from conclave.liveness.graph import BoolArray, Int32Array, Int64Array, UInt32Array
from conclave.liveness.run_graph import RunGraph
from conclave.liveness.stuttering import idle_states, inserted

PER_TRANSITION = 96
"""Bytes that a process takes, and all that is done with it."""
COARSE = 1 << 20
"""The odds of a choice add up to so much at most, if their products with values are to fit into a word."""


@dataclass(frozen=True)
class Process:
    """States, what can be chosen in each, and what can come of that.

    choices: int64 (states + 1): the choices of state s are those from ``choices[s]`` to ``choices[s + 1]``. branches:
    int64 (choices + 1): in the same way the branches of a choice. targets: uint32: where each branch leads. odds:
    whole numbers above 0, in whose proportion the branches of a choice are drawn; None if all are as likely.
    """

    choices: Int64Array
    branches: Int64Array
    targets: UInt32Array
    odds: NDArray[Any] | None = field(default=None, kw_only=True)

    @property
    def totals(self) -> NDArray[Any]:
        """For each choice the sum of its odds."""
        if self.odds is None or not self.odds.size:
            return np.diff(self.branches)
        return np.asarray(np.add.reduceat(self.odds, self.branches[:-1]))

    @cached_property
    def is_coarse(self) -> bool:
        """Whether its odds are small enough for machine code."""
        return bool(self.totals.max(initial=1) <= COARSE)

    @property
    def arrays(self) -> tuple[Any, ...]:
        """What kernels take of a process that is coarse."""
        odds = np.empty(0, np.uint32) if self.odds is None else self.odds.astype(np.uint32)
        return self.choices, self.branches, self.targets, odds, odds.size

    def odds_of(self, places: Int64Array) -> NDArray[Any] | None:
        """The odds of some branches."""
        return None if self.odds is None else self.odds[places]

    @property
    def states(self) -> int:
        """The number of states."""
        return int(self.choices.size) - 1

    @property
    def sources(self) -> Int64Array:
        """The state of each choice."""
        return np.repeat(np.arange(self.states), np.diff(self.choices))

    @property
    def draws(self) -> bool:
        """Whether anything is drawn, and not only chosen."""
        return self.branches.size <= self.targets.size

    def all_of(self, branches: BoolArray) -> BoolArray:
        """For each choice whether something is true of all its branches."""
        return np.logical_and.reduceat(branches, self.branches[:-1]) if branches.size else branches


@dataclass(frozen=True)
class Steps(Process):
    """The process that a model is.

    labels: for each choice the label of one of its steps in the state graph. transitions: int64, for each branch the
    transition there. Both are -1 where a run stays because nothing has to happen.
    """

    labels: Int64Array
    transitions: Int64Array

    def groups(self, fairness: Fairness) -> Int32Array:
        """For each choice its fairness group, or -1."""
        return np.append(fairness.group_of_label, np.int32(-1))[self.labels]

    def weights(self, of_transitions: NDArray[Any]) -> UInt32Array:
        """For each branch the weight of its transition."""
        return np.append(of_transitions, 0).astype(np.uint32)[self.transitions]


def steps_of(runs: RunGraph) -> Steps:
    """The states and steps of a model as a process, in which a run may stay where nothing has to happen.

    Raises ``ModelMistake`` where a step can draw some of its values and not others, ``MemoryError`` where there is no
    room.
    """
    graph = runs.graph
    if runs.room < PER_TRANSITION * graph.transitions:
        raise MemoryError(f"probabilities take {PER_TRANSITION * graph.transitions >> 20} MB more")
    of_label, rules = runs.labels.choices()
    idle = idle_states(graph.offsets, graph.labels, runs.fairness.group_of_label)
    rests = np.union1d(idle, np.flatnonzero(graph.terminal))
    label = of_label.size
    offsets, targets, labels = inserted(
        graph.offsets, graph.targets, graph.labels, rests, rests.astype(np.uint32), label, graph.states
    )
    transitions = np.insert(np.arange(graph.transitions), graph.offsets[rests + 1], -1)
    chosen = np.append(of_label, np.int32(len(rules)))[labels]
    begins = np.zeros(targets.size, np.bool_)
    begins[offsets[:-1]] = True
    if (~begins[1:] & (chosen[1:] < chosen[:-1])).any():  # what is drawn is not the last parameter of a rule
        order = np.lexsort((chosen, np.repeat(np.arange(graph.states), np.diff(offsets))))
        targets, labels, transitions, chosen = targets[order], labels[order], transitions[order], chosen[order]
    begins[1:] |= chosen[1:] != chosen[:-1]
    first = np.flatnonzero(begins)
    branches = np.append(first, targets.size)
    _demand_whole(rules, chosen[first], np.diff(branches))
    labels_or_none = np.where(labels[first] == label, -1, labels[first].astype(np.int64))
    steps = Steps(np.searchsorted(branches, offsets), branches, targets, labels_or_none, transitions)
    is_weighted = any(parameter.probabilities for rule in rules for parameter in rule.parameters)
    return replace(steps, odds=_odds(runs, labels, label)) if is_weighted else steps


def _odds(runs: RunGraph, labels: UInt32Array, staying: int) -> NDArray[Any]:
    """For each of some labels, the odds of what its step draws."""
    system, (used, places) = runs.exploration.system, np.unique(labels, return_inverse=True)
    odds = [1] * used.size
    for k, label in enumerate(used[used != staying].tolist()):
        block = system.block_of(runs.labels.original(label))
        values = {argument.name: argument.value for argument in block.arguments}
        for one in system.rules[block.rule].parameters:
            if one.probabilities:
                common = math.lcm(*(part.denominator for _, part in one.probabilities))
                odds[k] *= int(dict(one.probabilities)[values[one.name]] * common)
    return np.asarray(np.array(odds, np.int64 if max(odds) <= COARSE else object)[places])


def _demand_whole(rules: list[Rule], chosen: Int32Array, sizes: Int64Array) -> None:
    """Raise ``ModelMistake`` unless each choice has a branch for all that may be drawn."""
    wanted = np.ones(len(rules) + 1, np.int64)
    for k, rule in enumerate(rules):
        for parameter in rule.parameters:
            if parameter.drawn:
                wanted[k] *= len(parameter.probabilities) or parameter.type.size
    lacking = np.flatnonzero(sizes != wanted[chosen])
    if lacking.size:
        rule = rules[chosen[lacking[0]]]
        raise ModelMistake(
            f"{rule.name} is enabled for some of the values that it chooses at random, but not for others",
            "its when(...) must not depend on the random value; if a value does not fit, let the step do nothing",
            rule.position,
        )
