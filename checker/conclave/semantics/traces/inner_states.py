"""The states within a wait, which matter if a ``Timer`` changes a guard or a predicate there."""

from collections.abc import Sequence
from dataclasses import replace

from conclave.language.classes.bound_rules import Rule
from conclave.language.model import Model, State
from conclave.language.steps import Step
from conclave.language.timeouts.waits import has_phases, is_wait, join_ticks, ticks_of, wait
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.trace import StatePredicate, Trace


def replay_in_waits(
    model: Model,
    initial: State,
    steps: Sequence[Step],
    loop_start: int | None = None,
    predicates: Sequence[StatePredicate] = (),
) -> Trace:
    """Replay a run of single ticks as waits. These end where a leader, a predicate or a fair step may change."""
    prefix = join_ticks(model, steps[:loop_start])
    loop = [] if loop_start is None else join_ticks(model, steps[loop_start:])
    trace = replay(model, initial, [*prefix, *loop], None if loop_start is None else len(prefix))
    if len(trace) == len(steps) or not has_phases(model):
        return trace
    from conclave.semantics.interpreter.timer_waits import leadership

    return with_inner_states(trace, [leadership, *predicates], [rule for rule in model.rules if loop and rule.is_fair])


def with_inner_states(trace: Trace, predicates: Sequence[StatePredicate], rules: Sequence[Rule] = ()) -> Trace:
    """Split each wait where one of the predicates or the guard of one of the rules may change."""
    model = trace.model
    if not has_phases(model) or not any(is_wait(taken.step) for taken in trace):
        return trace
    interpreter = Interpreter(model)
    steps = []
    loop_start = trace.loop_start
    for taken in trace:
        state = taken.before
        rest = taken.step
        while is_wait(rest):
            ticks = interpreter.stretches.until_change(state, rules, predicates)
            if ticks is None or ticks >= ticks_of(rest):
                break
            outcome = interpreter.perform(state, wait(model, ticks))
            assert outcome is not None and outcome.state is not None, "the whole wait has been replayed"
            steps.append(outcome.step)
            state = outcome.state
            rest = wait(model, ticks_of(rest) - ticks)
        steps.append(rest)
        if taken.number == trace.loop_start:
            loop_start = len(steps)
    if len(steps) == len(trace):
        return trace
    return replace(trace, steps=replay(model, trace.initial, steps).steps, loop_start=loop_start)
