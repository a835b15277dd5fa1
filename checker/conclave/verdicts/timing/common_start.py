"""Tells whether a *holds* assumes that all nodes start in the same instant.

It does if a timer runs from the start, or if only urgent steps lead to its start. If a plain rule starts the timers of
a node, any time may pass before that, so the search covers late starts. With ``start_within``, the scope says
when the nodes start.
"""

from itertools import islice

from conclave.base.deadline import GaveUp
from conclave.language.model import Model, State
from conclave.language.rules import RuleKind
from conclave.language.timeouts.parameters import has_start_parameter, start_window
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import bound_timers, has_instants
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.interpreter.parties import parties
from conclave.semantics.results.assumptions import COMMON_START, DEFAULT_START, Assumption

_MAX_STATES = 200
"""If the start has more states than this, the assumption is named: a needless one makes no verdict wrong."""


def assumed_start(model: Model) -> list[Assumption]:
    if not bound_timers(model) or len(parties(model)) < 2 or start_window(model):
        return []
    assumption = DEFAULT_START if has_start_parameter(type(model)) else COMMON_START
    try:
        return [assumption] if _has_timers_from_start(model) else []
    except GaveUp:
        return [assumption]


def _has_timers_from_start(model: Model) -> bool:
    interpreter = Interpreter(model)
    timing = timing_of(model)
    urgent = [rule for rule in model.rules if rule.kind is not RuleKind.FAULT and timing.is_urgent(rule)]
    states = list(islice(model.initial_states(), _MAX_STATES + 1))
    for state in states:  # the list grows during the loop
        if len(states) > _MAX_STATES or _has_running_timer(interpreter, state):
            return True
        for step in interpreter.steps(state, urgent):
            outcome = interpreter.perform(state, step)
            if outcome is not None and outcome.state is not None and outcome.state not in states:
                states.append(outcome.state)
    return False


def _has_running_timer(interpreter: Interpreter, state: State) -> bool:
    """Return whether a ``Timer`` runs, or a timeout with a duration, or whether a clock has been read."""
    model = interpreter.model
    if has_instants(model):
        from conclave.verdicts.timing.stored_readings import stored_readings

        if stored_readings(model, state):
            return True
    values = dict(zip(model.variables, state, strict=True))
    for timer in bound_timers(model):
        if model.variables[timer.variable].split(values[timer.variable])[timer.leaf] > 0:
            return True

    if interpreter.clocked is None:
        return False
    timing = timing_of(model)
    with_duration = (timer for timer in timing.timers.values() if timer.timeout.rule.name in timing.waits)
    return any(map(interpreter.clocked.moment(state).runs, with_duration))
