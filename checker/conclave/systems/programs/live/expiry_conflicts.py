"""Collects the moments at which a party's timeout is due while a request to that party is in transit.

Plain runs take the timeout first. If it comes a few requests later, a lease expires between a client's check and its
write. Random runs rarely hit that order together with the fault that leads to such a moment.
"""

from collections import deque
from collections.abc import Hashable
from typing import NamedTuple

from conclave.systems.programs.live.places import stacks_of
from conclave.systems.programs.live.run import Choice, LiveRun

_MAX_CONFLICTS = 24
_MAX_PREFIX = 1000
"""The limits keep conflicts a small part of a sweep."""


class ExpiryConflict(NamedTuple):
    """After the steps of ``prefix``, both the timeout and the arrival of the request are pending."""

    place: Hashable
    prefix: tuple[Choice, ...]
    timeout: Choice
    party: int
    client: int


class ExpiryConflicts:
    """Conflicts differ in the party, in the calls and the role of the client, and in whether a fault still lasts."""

    def __init__(self) -> None:
        self.untried: deque[ExpiryConflict] = deque()
        self._seen: set[Hashable] = set()

    def look(self, run: LiveRun) -> None:
        model = run.rules.model
        pending = run.queue.pending()
        if len(pending) < 2 or len(self._seen) >= _MAX_CONFLICTS or len(run.steps) > _MAX_PREFIX:
            return

        timeouts = {values[0]: Choice(rule, values) for rule, values in pending if rule == "on_timeout"}
        for party, client in filter(None, map(run.rules.link_of, run.urgent_steps())):
            if party in timeouts and party >= model.n and model._constants.is_program[client]:
                place = party, stacks_of(run, client), client in run.leaders(), run.queue.system._does_fault_last()
                if place not in self._seen:
                    self._seen.add(place)
                    self.untried.append(ExpiryConflict(place, tuple(run.choices), timeouts[party], party, client))

    def forget_untried(self) -> None:
        """Their steps count in ticks, so they have to be found again if the tick changes."""
        self._seen -= {conflict.place for conflict in self.untried}
        self.untried.clear()
