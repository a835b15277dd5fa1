"""Tells which moves can be races.

A delivery is *pending* if time waits for it, so one from a stalled link is not. Normally a location takes its first
pending delivery, and timeouts wait until none is left. Any other pending delivery, or a timeout before it, is a *race*.
All other moves are always taken: faults, even an early timeout, and the silent moves within a wait, such as crossings.

Stage 0 of a search takes no race. Stage k + 1 takes all races in the locations that stage k has reached. By induction,
each run with at most k races follows a path of the graph of stage k. So do some runs with more.
The moves depend only on the location, so neither subsumption nor the order of the search changes what a stage reaches.
With symmetry, the order of the deliveries is that of the representative.
"""

import numpy as np

from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.zones.automaton import Automaton, Kind
from conclave.engines.zones.kernels_search import ANY_TURN, LAST_TURN
from conclave.language.rules import RuleKind


def race_tables(automaton: Automaton) -> dict[str, Int64Array]:
    """Return the fields ``turn`` and ``pending_at`` of a ``ZoneSet``."""
    clocks = automaton.clocks
    links = {link.queue: slot for link, slot in clocks.links.items()}
    turn = np.full(len(automaton.moves), ANY_TURN, np.int64)
    pending_at = np.zeros_like(turn)
    messages: dict[tuple[int, int | None], int] = {}
    for label, move in enumerate(automaton.moves):
        queue = move.block.queue
        if move.kind is Kind.STEP and move.rule.expiry is not None and not move.is_fault:
            turn[label] = LAST_TURN
        elif move.kind is Kind.STEP and move.rule.kind is RuleKind.RECEIVE and queue is not None:
            # All ways to handle one message share a turn.
            turn[label] = messages.setdefault((queue, move.block.place), len(messages) + 1)
            if (slot := links.get(queue)) is not None:  # its description ends with ``stops_time``
                pending_at[label] = (clocks.slots.index(slot) + 1) * len(slot.description) - 1
    return {"turn": turn, "pending_at": pending_at}
