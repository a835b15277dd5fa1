"""Finds the strongly fair rules that a proof needs to be only weakly fair. A result names the others."""

from collections.abc import Callable
from contextlib import suppress

from conclave.base.budgets import IN_PASSING_STATES
from conclave.base.work import is_metered
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.liveness.symmetry.quotient_lasso import NeedsFullGraph
from conclave.language.rules import FairnessGroup
from conclave.semantics.results.fairness import strongly_fair_rules


def rules_that_may_be_weak(runs: RunGraph, holds: Callable[[RunGraph], bool]) -> frozenset[str]:
    """Weaken one rule after the other, as long as the property ``holds``.

    A graph with a horizon cannot tell: with less fairness, a run may only fail by going there.
    """
    if runs.sink is not None or runs.exploration.system.ignored:
        return frozenset()
    strong = strongly_fair_rules(runs.model)
    if runs.is_acyclic:
        return frozenset(rule.name for rule in strong)
    if runs.graph.states > IN_PASSING_STATES or is_metered():
        return frozenset()

    shared = frozenset(rule.name for rule in strong if rule.per is FairnessGroup.NODE)  # they have one constraint
    weak: frozenset[str] = frozenset()
    for names in dict.fromkeys(shared if rule.name in shared else frozenset([rule.name]) for rule in strong):
        with suppress(NeedsFullGraph, MemoryError):
            if holds(runs.with_weak_fairness(weak | names)):
                weak |= names
    return weak
