"""Tells whether a violation of termination or recovery lasts whichever durations chance draws.

The zones are searched from the state in which the loop begins, without faults. Each run from there follows a path of
their graph, so if no path can satisfy the property, the violation has probability 1 under every scheduler.
"""

from contextlib import suppress
from dataclasses import replace

import numpy as np

from conclave.base import budgets
from conclave.base.deadline import GaveUp, under_deadline
from conclave.base.work import Allowance, spending, unmetered
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.zones.audit import search_after
from conclave.engines.zones.automaton import Automaton, Kind
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.loops import LoopQuery
from conclave.engines.zones.search import ZoneSearch
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.symmetry import identity
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.election import Election, has_leaders
from conclave.language.formulas.formula import Formula, atom
from conclave.language.formulas.negation_normal_form import to_nnf
from conclave.language.timeouts.waits import control_copy, has_phases
from conclave.questions.time_method import Drift, time_method
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.requests.request import Request
from conclave.semantics.traces.trace import Trace
from conclave.semantics.transitions.state_formulas import StateFormulas
from conclave.specs.election import CAN_ELECT, elected, goals_of_recovery


def lasts_with_any_durations(trace: Trace, name: str) -> bool:
    """Return True if no run from the loop on satisfies the property without a fault; False if that is not known."""
    if not has_leaders(trace.model) or not Traits.of(trace.model).has_editable_rules or has_phases(trace.model):
        return False
    # A run is shown with absolute counters, whose states would not end.
    model = copy_model(trace.model, variant=replace(variant_of(trace.model), absolute_limit=0))
    request = Request(model)
    method = time_method(request.with_policy(prefers_zones=True))
    if method.obstacles or method.drift is not Drift.AS_MODELED:
        return False

    allowance = Allowance(budgets.LASTING_LOOP_WORK, "the search from the loop")
    with suppress(GaveUp, MemoryError, Undecided), unmetered(), spending(allowance) as end, under_deadline(end):
        automaton = Automaton(compile_for_search(request.about(control_copy(model)), []))
        formulas = StateFormulas(automaton.control, automaton.control.terms)
        goals, must_last = _goals(model, name)
        conditions = [formulas.value(to_nnf(resolve_atoms(model, goal), positive=True)) for goal in goals]

        native = compile_native(automaton.system, optimized=False)
        space = ZoneSpace(automaton, native, budgets.LASTING_LOOP_BYTES, [identity(automaton)])
        labels = space.labels_of(lambda move: not move.is_fault or move.rule.is_clocked_tie)
        steps = [taken.step for taken in trace.steps[: trace.loop_start]]
        search = search_after(ZoneSearch(space, labels, is_further=True), model, trace.initial, steps)
        zones = ZoneGraph(search.finished())

        is_cut_off = zones.enabling(labels & space.labels_of(lambda move: move.kind is Kind.CUT_OFF))
        fails, *reached = zones.values([formulas.error, *conditions])
        if is_cut_off.any() or fails.any() or space.system.may_miss_horizon:
            return False
        if not must_last:
            return not np.any(reached)
        return not any(LoopQuery(labels, is_fair=False).suspects(zones, vertices) for vertices in reached)
    return False


def _goals(model: Election, name: str) -> tuple[list[Formula], bool]:
    """Return conditions of which a run that satisfies the property meets one, and whether it does so permanently."""
    if name == "termination" or model.takes_turns():
        return [atom(elected) | ~CAN_ELECT], False
    goal, _ = goals_of_recovery(model)
    return [atom(goal, arguments=(i,)) | ~CAN_ELECT for i in model.Node], True
