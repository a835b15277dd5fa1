"""Searches all states, without a reduction, from the halts to which a run may return forever.

A leader that sends heartbeats never lets a run end, and a reduced graph lacks the states in between. But such a run
halts infinitely often, in stored states (``endless_runs.py``), and eventually has only the faults of lasting
transitions, usually none. From there on, few states are reachable. If a formula holds on all fair runs from these
halts, and no prefix can spoil it, it holds on the whole run. Under symmetry, the halts are representatives, so both the
formula and the fairness constraints have to be symmetric.
"""

from collections.abc import Collection
from dataclasses import replace

from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.liveness.symmetry.quotient_lasso import NeedsFullGraph
from conclave.engines.search.exploration import Exploration, explore
from conclave.language.rules import RuleKind

_MAX_HALTS = 100_000
_MAX_STATES = 5_000_000
"""With more, the runs have not settled, and the explorer is as likely to decide."""


def runs_from(exploration: Exploration, halts: Int64Array, rules: Collection[int]) -> RunGraph:
    """Return the runs from some stored states, with no faults but those among ``rules``. Raises ``NeedsFullGraph``."""
    if halts.size > _MAX_HALTS:
        raise NeedsFullGraph

    system = exploration.compiled.system
    ended = {k for k, rule in enumerate(system.rules) if rule.kind is RuleKind.FAULT and k not in rules}
    instances = tuple(instance for instance in system.instances if instance.rule not in ended)
    steady = explore(
        exploration.request.with_tactics(max_states=_MAX_STATES).with_listener(on_progress=None),
        exploration.properties,
        for_graph=True,
        system=replace(system, instances=instances, reduction=None),
        initial=[exploration.native.unpack(exploration.search.state(halt)) for halt in halts.tolist()],
    )
    if not steady.is_complete:
        raise NeedsFullGraph
    return RunGraph(steady)
