"""Replays a run of single ticks as waits, which end at the inner states that matter."""

from collections.abc import Sequence

from conclave.language.model import Model, State
from conclave.language.steps import Step
from conclave.language.timeouts.waits import has_phases, join_ticks
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.trace import StatePredicate, Trace, with_inner_states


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
