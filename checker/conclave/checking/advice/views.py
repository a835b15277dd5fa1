"""Who is up and who leads in the states of a counterexample, and in runs near it."""

from collections.abc import Iterator, Sequence
from itertools import islice
from random import Random
from typing import Any

from conclave.base.errors import InternalError
from conclave.language.data.types import Plain
from conclave.language.model import State
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.interpreter.swarm import run_without_faults
from conclave.semantics.traces.trace import Trace

_SAMPLED_STEPS = 60
"""Enough for an election among a few nodes, and a heartbeat after it."""


def view(trace: Trace, state: State, method: str, *arguments: Plain) -> Any:
    try:
        return trace.view(state, method, *arguments)
    except InternalError:
        raise
    except Exception:  # a model need not define the method for every state, and may raise what it likes
        return None


def live_nodes(trace: Trace, state: State) -> list[Plain]:
    return [i for i in trace.nodes if view(trace, state, "is_alive", i)]


def leaders_in(trace: Trace, state: State) -> list[Plain]:
    return [i for i in live_nodes(trace, state) if view(trace, state, "is_leader", i)]


def lasting_states(trace: Trace) -> Sequence[State]:
    return trace.states[-1 if trace.loop_start is None else trace.loop_start :]


def most_lasting_leaders(trace: Trace) -> int:
    return max(len(leaders_in(trace, state)) for state in lasting_states(trace))


def faultless_run(trace: Trace, start: State) -> Iterator[tuple[State, StepOutcome, State]]:
    """Yield the steps of a short random run, each between its two states."""
    interpreter = Interpreter(trace.model)
    for state, outcome in islice(run_without_faults(interpreter, start, Random(0)), _SAMPLED_STEPS):
        if outcome is not None and outcome.state is not None:
            yield state, outcome, outcome.state


def misses_majority(trace: Trace) -> bool:
    """Return whether a run ends without a majority, unless the same nodes elect a leader if the faults come first."""
    if view(trace, trace.states[-1], "majority_is_up") is not False:
        return False
    interpreter = Interpreter(trace.model)
    start = trace.initial
    for step in trace:
        outcome = interpreter.perform(start, step.step) if step.is_fault_of_environment else None
        if outcome is not None and outcome.state is not None:
            start = outcome.state
    if leaders_in(trace, start) or view(trace, start, "majority_is_up"):
        return True
    return not any(leaders_in(trace, state) for _, _, state in faultless_run(trace, start))
