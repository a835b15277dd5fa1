"""Withholds "holds" if the ties of random durations cannot stop.

Liveness is asked only of the runs in which ties stop. If the ranges leave too few instants for all timers, no such run
goes on from some state, and a property would hold there for no reason. ``forced_ties.py`` adds the states from which
such a run needs the help of the scheduler.
"""

from dataclasses import replace
from functools import partial
from operator import is_
from weakref import WeakKeyDictionary

import numpy as np

from conclave.base.deadline import Cause
from conclave.base.numerals import plural
from conclave.checking.answers.forced_ties import states_with_forced_ties
from conclave.engines.liveness.ctl import exists_until
from conclave.engines.liveness.graph.csr import BoolArray, region_of
from conclave.engines.liveness.graph.scc import find_sccs, trim
from conclave.engines.liveness.run_graph import RunGraph
from conclave.language.rules import Pace, RuleKind
from conclave.language.timeouts.settling import tying_timeouts
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.results.reasons import detail, with_remedies
from conclave.semantics.results.verdict import Stop, Verdict
from conclave.semantics.traces.trace import Trace, with_waits
from conclave.semantics.traces.trace_text import join_with_and

_RUNS_TO_ENDLESS_TIES: WeakKeyDictionary[RunGraph, Trace | None] = WeakKeyDictionary()
"""All properties of a graph share the result."""


def unless_ties_are_endless(runs: RunGraph, verdict: Verdict) -> Verdict:
    """Return the verdict, or "unknown" with a run to a state after which ties never stop."""
    if runs not in _RUNS_TO_ENDLESS_TIES:
        doomed = np.flatnonzero(~_ties_can_stop(runs) | states_with_forced_ties(runs))
        _RUNS_TO_ENDLESS_TIES[runs] = runs.exploration.trace(int(doomed[0])) if doomed.size else None
    trace = _RUNS_TO_ENDLESS_TIES[runs]
    if trace is None:
        return verdict

    names = join_with_and(tying_timeouts(trace.model.rules))
    trace = with_waits(trace)
    when = f"after {plural(len(trace), 'step')}" if len(trace) else "from the start"
    problem = detail(
        f"no fair run may be left {when}, since the ties of {names} cannot stop by chance alone",
        f"{when}, the random timeouts of {names} may tie forever, whichever durations are drawn",
    )
    reason = with_remedies(problem, "widen the range, give a smaller resolution=", "leave out random=True")
    return replace(verdict.as_unknown(Stop(Cause.INCONCLUSIVE, reason)), trace=trace)


def _ties_can_stop(runs: RunGraph) -> BoolArray:
    """Return the states from which a run without faults ends, meets the horizon, or goes on forever without ties."""
    graph = runs.graph
    rules = runs.exploration.system.rules

    is_regular = runs.labels_of(lambda rule: rule.kind is not RuleKind.FAULT and rule not in HORIZONS)
    is_untied = is_regular & ~runs.labels_of(lambda rule: rule.is_clocked_tie)
    may_end = ~graph.origins(graph.labeled(is_regular & runs.labels_of(lambda rule: rule.is_fair)))
    is_cut_off = graph.origins(runs.transitions_of(lambda rule: rule is HORIZONS[0]))

    core = trim(graph.offsets, graph.targets, region_of(runs.core), (graph.labels, is_untied)).core
    loops = graph.part(core, is_untied)
    component = find_sccs(loops.offsets, loops.targets, region_of(core), np.flatnonzero(core)).component
    component_of_source = np.repeat(component, np.diff(loops.offsets))
    is_in_loop = component_of_source == component[loops.targets]

    def with_step(transitions: BoolArray) -> BoolArray:
        components = np.zeros(graph.states, np.bool_)
        components[component_of_source[is_in_loop & transitions]] = True
        return components

    # A loop in which time passes is fair to timeouts and messages. It must not put off a plain rule either.
    is_lasting = with_step(loops.labeled(runs.labels_of(lambda rule: rule.timing is Pace.TICK)))
    for plain in (rules[k] for k in np.unique(runs.labels.rules())):
        if plain.kind is RuleKind.RULE and plain.is_fair and plain.timing is Pace.LATE and not plain.expiry:
            is_of_rule = loops.labeled(runs.labels_of(partial(is_, plain)))
            is_served = with_step(is_of_rule)
            is_served[component[core & ~loops.origins(is_of_rule)]] = True
            is_lasting &= is_served
    return exists_until(graph, may_end | is_cut_off | (core & is_lasting[component]), labels=is_regular)
