"""Who is up and who leads in the states of a counterexample."""

from collections.abc import Sequence
from typing import Any

from conclave.language.data.types import Plain
from conclave.language.model import State
from conclave.semantics.traces.trace import Trace


def view(trace: Trace, state: State, method: str, *arguments: Plain) -> Any:
    try:
        return trace.view(state, method, *arguments)
    except Exception:  # a model need not define the method, or define it for every state
        return None


def live_nodes(trace: Trace, state: State) -> list[Plain]:
    return [i for i in trace.nodes if view(trace, state, "is_alive", i)]


def leaders_in(trace: Trace, state: State) -> list[Plain]:
    return [i for i in live_nodes(trace, state) if view(trace, state, "is_leader", i)]


def lasting_states(trace: Trace) -> Sequence[State]:
    return trace.states[-1 if trace.loop_start is None else trace.loop_start :]


def most_lasting_leaders(trace: Trace) -> int:
    return max(len(leaders_in(trace, state)) for state in lasting_states(trace))
