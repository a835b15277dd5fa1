"""Finds a recovery that holds only because no leader can be elected once one is lost, as with a majority of two."""

import numpy as np

from conclave.engines.liveness.ctl import exists_next, exists_until
from conclave.engines.liveness.graph.csr import BoolArray
from conclave.engines.liveness.graph.shortest_paths import paths_from
from conclave.engines.liveness.graph.valuation import Valuation, evaluate_at
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.liveness.run_graph import LabeledGraph
from conclave.language.formulas.formula import Formula, atom, atoms_of, steps_of
from conclave.specs.election import CAN_ELECT, elected

ALWAYS_EXCUSED = "once a leader is lost, none can be elected (see can_elect)"


def is_always_excused(runs: LabeledGraph, witness: Formula, valuation: Valuation) -> bool:
    """Return whether some run loses its leader, and no such run can elect again.

    witness: that of recovery, with its ``valuation``. If it speaks of steps, these are the crashes of leaders.
    """
    return not _values(runs, CAN_ELECT).all() and can_elect_after_loss(runs, witness, valuation) is False


def can_elect_after_loss(runs: LabeledGraph, witness: Formula, valuation: Valuation) -> bool | None:
    """Return whether some run that loses its leader can elect again; None if no run loses its leader."""
    graph = runs.graph
    may_recover = exists_until(graph, _values(runs, CAN_ELECT))

    faults = np.flatnonzero(runs.labels.faults()[graph.labels])
    sources = np.searchsorted(graph.offsets, faults, side="right") - 1
    targets = graph.targets[faults]
    is_crash = evaluate_at(witness, valuation, sources, graph.labels[faults]) & bool(steps_of(witness))
    if may_recover[targets[is_crash]].any():
        return True

    has_leader = _values(runs, atom(elected))
    is_loss = is_crash | (has_leader[sources] & ~has_leader[targets])
    if may_recover[targets[is_loss]].any():
        return True

    # A leader that yields before any fault, as during the first election, shows nothing about faults.
    roots = np.unique(targets).astype(np.int64) if faults.size else graph.initial
    at_risk = has_leader & (paths_from(graph, roots).depth >= 0)
    if (at_risk & exists_next(graph, ~has_leader & may_recover)).any():
        return True
    has_loss = is_loss.any() or (at_risk & exists_next(graph, ~has_leader)).any()
    return False if has_loss else None


def _values(runs: LabeledGraph, predicate: Formula) -> BoolArray:
    (resolved,) = atoms_of(resolve_atoms(runs.model, predicate)).values()
    runs.evaluate([resolved])
    return runs.values(resolved).holds
