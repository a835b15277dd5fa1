"""Finds the nodes that a leader seems to have removed from its cluster, while recovery still waits for them."""

from conclave.explaining.advice.views import leaders_in, live_nodes, view
from conclave.language.data.types import Plain
from conclave.language.election import Election
from conclave.semantics.traces.trace import Trace


def left_out_nodes(trace: Trace) -> list[Plain]:
    """Return the live nodes to which the one leader of a loop sends nothing, if all the others hear and follow it."""
    if trace.loop_start is None or getattr(type(trace.model), "can_hear", None) is not Election.can_hear:
        return []
    states = trace.states[trace.loop_start :]
    leaders = leaders_in(trace, states[0])
    if len(leaders) != 1 or any(leaders_in(trace, state) != leaders for state in states):
        return []

    (leader,) = leaders
    told = {message.target for step in trace[trace.loop_start :] for message in step.sent if message.source == leader}
    others = [i for i in live_nodes(trace, states[0]) if i != leader and view(trace, states[0], "can_hear", i, leader)]
    following = {i for i in others if all(view(trace, state, "leader_of", i) == leader for state in states)}
    apart = [i for i in others if i not in following]
    return apart if following & told and told.isdisjoint(apart) else []
