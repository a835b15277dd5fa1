"""Counts how often a run has met each *place*, which is a kind of step at which a fault may strike."""

from collections import Counter
from collections.abc import Hashable

from conclave.systems.executables.runs.plans import ELECTED, Places


class PlaceCounter:
    """Counts since the last fault, and keeps the highest counts of all runs in ``known``, by the rule of that fault.

    new: the places that no earlier run has reached without a fault, with their times.
    """

    def __init__(self, known: Places) -> None:
        self._known = known
        self._last_fault = ""
        self._counts = Counter[Hashable]()
        self._recent: set[Hashable] = set()
        self.new: dict[Hashable, int] = {}
        known.setdefault("", {})

    def count(self, place: Hashable) -> int:
        return self._counts[place]

    def is_recent(self, place: Hashable) -> bool:
        """Return whether the run has met a place since the last change of a leader or a fault."""
        return place in self._recent

    @property
    def has_election(self) -> bool:
        return ELECTED in self._counts

    def reach(self, place: Hashable, now: int) -> None:
        highest = self._known[self._last_fault]
        self._counts[place] += 1
        self._recent.add(place)
        if place not in highest and not self._last_fault:
            self.new[place] = now
        highest[place] = max(highest.get(place, 0), self._counts[place])

    def note_change(self) -> None:
        self._recent.clear()

    def note_election(self) -> None:
        self._counts[ELECTED] = 0

    def note_fault(self, rule: str) -> None:
        self._counts.clear()
        self._recent.clear()
        self._last_fault = rule
        self._known.setdefault(rule, {})
