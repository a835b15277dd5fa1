"""Runs in which endless numbers grow for ever: what is owed in them is not told by the states of the graph.

A message is known there by how far its number is ahead of the lowest. Where the lowest grows, the same message is soon
another one, and others take its place. So the graph may call a run unfair that is fair: in truth no message with a
number stays on its way for ever in such a run.
"""

from __future__ import annotations

from dataclasses import replace

import numpy as np

from conclave.language.formula import Always, Eventually, Formula, StepAtom
from conclave.liveness.decide import Result, check
from conclave.liveness.fairness import Fairness
from conclave.liveness.graph import Graph
from conclave.liveness.lasso import Lasso
from conclave.liveness.run_graph import RunGraph
from conclave.liveness.stuttering import Resting
from conclave.liveness.valuation import Valuation


def check_growing(runs: RunGraph, resting: Resting, claim: Formula, valuation: Valuation) -> Result | None:
    """A violation of a formula of linear time by such a run, if there is one.

    Steps in which a lowest number grows get labels of their own.
    """
    graph, labels = resting.graph, resting.label + 1
    offsets = (runs.graph if runs.way_out is None else runs.way_out.graph).offsets
    for owed, raising in runs.growing():
        grown, every = np.zeros(graph.transitions, np.uint32), np.arange(labels << len(raising)) // labels
        named = {name: np.tile(values, 1 << len(raising)) for name, values in valuation.steps.items()}
        wanted = runs.read(claim)
        for k, grows in enumerate(raising):
            grown |= np.insert(runs.of_transitions(grows), offsets[resting.idle + 1], False).astype(
                np.uint32
            ) << np.uint32(k)
            step = StepAtom(f"lowest number {k} grows")
            named[step.name] = every >> k & 1 == 1
            wanted |= Eventually(Always(~step))
        told = Graph(graph.offsets, graph.targets, graph.labels + np.uint32(labels) * grown, graph.initial)
        groups = np.tile(np.append(owed.group_of_label, np.int32(-1)), 1 << len(raising))
        result = check(
            told, wanted, valuation.atoms, named, Fairness(groups, owed.kinds), finds_vacuity=False, room=runs.room
        )
        if result.lasso is not None:
            return replace(result, lasso=_plain(result.lasso, labels))
    return None


def _plain(lasso: Lasso, labels: int) -> Lasso:
    """The run with the labels that its steps have otherwise."""
    prefix, loop = (tuple((label % labels, target) for label, target in part) for part in (lasso.prefix, lasso.loop))
    return Lasso(lasso.initial, prefix, loop)
