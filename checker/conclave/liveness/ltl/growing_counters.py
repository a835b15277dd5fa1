"""Finds counterexamples in which unbounded counters grow forever.

States store counters relative to their minimum. While the minimum grows, the relative value of a message changes, and
other messages take its place. A label can thus look permanently enabled although no single message stays in transit, so
the graph would reject a fair run as unfair. Such runs are checked under weaker fairness constraints.
"""

from __future__ import annotations

from dataclasses import replace

import numpy as np

from conclave.language.formula import Always, Eventually, Formula, StepAtom
from conclave.liveness.decide import TemporalResult, check
from conclave.liveness.graph.csr import Graph
from conclave.liveness.graph.fairness import FairnessGroups
from conclave.liveness.graph.lasso import Lasso
from conclave.liveness.graph.stuttering import StutteringGraph
from conclave.liveness.graph.valuation import Valuation
from conclave.liveness.run_graph import RunGraph


def check_growing(
    runs: RunGraph, variant: StutteringGraph, formula: Formula, valuation: Valuation
) -> TemporalResult | None:
    """Return a violation of an LTL formula by a run whose counters grow forever, or None.

    Each label is split by the set of counter types whose minimum the transition raises.
    """
    graph, labels = variant.graph, variant.label + 1
    offsets = (runs.graph if runs.sink is None else runs.sink.graph).offsets
    for fair, raising in runs.growth_cases():
        growth, growth_of_label = np.zeros(graph.transitions, np.uint32), np.arange(labels << len(raising)) // labels
        steps = {name: np.tile(values, 1 << len(raising)) for name, values in valuation.steps.items()}
        goal = runs.weaken(formula)
        for k, grows in enumerate(raising):
            raises = np.insert(runs.extend_to_sink(grows), offsets[variant.idle + 1], False)
            growth |= raises.astype(np.uint32) << np.uint32(k)
            step = StepAtom(f"minimum {k} grows")
            steps[step.name] = growth_of_label >> k & 1 == 1
            goal |= Eventually(Always(~step))
        split = Graph(graph.offsets, graph.targets, graph.labels + np.uint32(labels) * growth, graph.initial)
        groups = np.tile(np.append(fair.group_of_label, np.int32(-1)), 1 << len(raising))
        fairness = FairnessGroups(groups, fair.kinds)
        result = check(split, goal, valuation.atoms, steps, fairness, finds_vacuity=False, free_memory=runs.free_memory)
        if result.lasso is not None:
            return replace(result, lasso=_restore_labels(result.lasso, labels))
    return None


def _restore_labels(lasso: Lasso, labels: int) -> Lasso:
    prefix, loop = (tuple((label % labels, target) for label, target in part) for part in (lasso.prefix, lasso.loop))
    return Lasso(lasso.initial, prefix, loop)
