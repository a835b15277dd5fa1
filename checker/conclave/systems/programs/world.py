"""What all processes of a check agree on and Conclave finds out as they run: the tick, the ports, the kind of clock.

Nobody declares these. A ``World`` begins with the cheapest guess: no tick, no features, and clocks that show only
differences. The machine reports what a step needs. The tick is the greatest common divisor of all durations, unless the
user gives one. If a need invalidates the steps so far, ``version`` rises and ``Retuned`` is raised, and the run or the
search begins again. Knowledge only grows, so a search that ends has had all that its steps needed.
"""

import math
import os
import sys
from collections import defaultdict
from collections.abc import Mapping
from copy import deepcopy
from enum import Enum
from traceback import walk_stack
from typing import Any, ClassVar, NoReturn

from conclave.base.errors import Position
from conclave.systems.actors.last_tick import MAX_EXTENDED_TICK, Duration, last_tick_for, longest_of
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.actors.sandbox import Retuned, user_position
from conclave.systems.programs import departures
from conclave.systems.programs.compared import ComparedDurations
from conclave.systems.programs.servers.mentions import ZONE
from conclave.systems.programs.swallowed import SwallowedErrors

_HORIZON = range(12, 121)
"""Limits of the default ``last_tick``, as far as it follows from the waits."""
NEIGHBORS = "nodes meet on one machine"
"""A feature of the world."""


class Machines(Enum):
    """Where the nodes run: see ``machine/hosts.py``."""

    AUTO = 0
    ONE = 1
    SEVERAL = 2


class World:
    """Knowledge that only grows. All durations are milliseconds."""

    max_overshoots: ClassVar[float] = 800
    """An absolute clock is late by a little more with each tick, up to this one. The sum stays below 0.5 ms."""

    odds_against_preemption: ClassVar[int] = 1
    """How many options of a choice let a thread go on. With more, a random step is preempted later."""

    follows_gaps: ClassVar[bool] = True
    """Whether to follow the comparisons of ages whose unit is unknown, to find when time will decide them."""

    def __init__(self, values: Mapping[str, Any]) -> None:
        self._last_tick = values["last_tick"]
        self._given_tick = values["tick_ms"]
        self._divisor: int = self._given_tick
        self._longest = 0
        self.durations: set[int] = set()
        """The lengths of all waits so far."""
        self.compared = ComparedDurations()
        self.swallowed = SwallowedErrors()
        self._extended_tick = 0
        self.fresh_values: int = values["fresh_values"]
        machines = values.get("machines")
        self.machines = machines if isinstance(machines, Machines) else Machines.AUTO  # or the program has the name
        self.memory = 0
        """The age up to which points in time are told apart."""
        self.is_absolute = False
        """Whether a program depends on the time of day, and not only on differences."""
        self.absolute_at: Position | None = None
        self.features: set[str] = set()
        """What the programs use of that which costs rules and variables in the model."""
        self._binders: defaultdict[tuple[str, int], set[tuple[int, str]]] = defaultdict(set)
        self._looked_up: set[tuple[str, int]] = set()
        self.assumptions: set[departures.NamedDeparture] = set()
        """What a verdict assumes of the features in use."""
        self.doubts: set[str] = set()
        """The departures in use under which nothing holds, each with its remedy."""
        self.has_plain_times = False
        """Whether clocks return exact floats, which cannot tell with what they are compared."""
        self.has_rounded_durations = False
        """Whether a duration of a program was no whole number of milliseconds."""
        self.has_used_all_ids = False
        """Whether a line has drawn so many random values that they repeat."""
        self.private_paths: defaultdict[str, set[int]] = defaultdict(set)
        """The processes that create or lock each path outside of the shared directory."""
        self.notes: set[str] = set()
        """What the user should know, whatever the verdict."""
        self.has_followers = False
        """Whether the ``leader`` of some node has named another one."""
        self._is_relied_on = False
        self.places: dict[int, list[Position]] = {}
        """The stack, from the inside, at which each duration that the tick has to divide has first occurred."""
        self.version = 0

    def learn_from(self, other: World) -> None:
        """Take over what the same programs have shown in runs that are possible here, too."""
        vars(self).update(deepcopy(vars(other)))

    @property
    def tick(self) -> int:
        return self._divisor or 1000

    @property
    def has_one_machine(self) -> bool:
        return NEIGHBORS in self.features if self.machines is Machines.AUTO else self.machines is Machines.ONE

    @property
    def horizon(self) -> int:
        """The number of ticks that an absolute clock shows."""
        default = min(max(4 * self._longest // self.tick, _HORIZON[0]), _HORIZON[-1])
        return 1 + int(self._last_tick or max(default, self._extended_tick))

    def longest_duration(self) -> Duration:
        """Return the longest duration that a process has waited for, or has compared with in absolute time."""
        return longest_of(self.compared.longest(), Duration(self._longest))

    def needed_last_tick(self, duration: Duration) -> int:
        return last_tick_for(math.ceil(duration.length / self.tick))

    def retune_if_too_short(self) -> None:
        """Raise ``Retuned`` if runs end too early, unless the last tick is given or would be too late for a search."""
        needed = self.needed_last_tick(self.longest_duration())
        if self.is_absolute and not self._last_tick and self.horizon <= needed <= MAX_EXTENDED_TICK:
            self._extended_tick = needed
            self._retune()

    def departures_in_use(self) -> list[departures.NamedDeparture]:
        used = self.assumptions | ({departures.UTC} if ZONE in self.features else set())
        parts = sorted(used, key=lambda departure: departure.line)
        if self.is_absolute:
            place = ""
            if self.absolute_at:
                place = f" ({os.path.basename(self.absolute_at.file)}:{self.absolute_at.line})"
            parts.append(departures.LAST_TICK.format(place=place, tick=self.horizon - 1))
        if self._divisor:
            parts.append(departures.TICKS.format(seconds=f"{self.tick / 1000:g}"))
        return parts

    def rely_on_followers(self) -> bool:
        """Return ``has_followers`` for a model that is compiled, and so has to be bound again if that changes."""
        self._is_relied_on = True
        return self.has_followers

    def note_follower(self) -> None:
        if not self.has_followers:
            self.has_followers = True
            if self._is_relied_on:
                self._retune()

    def note_place(self, milliseconds: int) -> None:
        if milliseconds not in self.places:
            stack = (entry for entry in walk_stack(sys._getframe()) if f"{HIDDEN}rewritten" in entry[0].f_globals)
            self.places[milliseconds] = [place for entry in stack if (place := user_position([entry]))]

    def note_import(self) -> None:
        """Earlier states are differences from another first state of the libraries, so the search begins again."""
        self.version += 1

    def _retune(self) -> NoReturn:
        self.version += 1
        raise Retuned

    def duration(self, milliseconds: int) -> int:
        """Return a duration as a multiple of the tick, which becomes finer unless it is given."""
        if self._given_tick:
            milliseconds += -milliseconds % self.tick  # rounds up

        divisor = self._divisor
        if milliseconds in self.durations and milliseconds <= self._longest and divisor and not milliseconds % divisor:
            return milliseconds

        horizon = self.horizon
        self._divisor = math.gcd(divisor, milliseconds)
        self.durations.add(milliseconds)
        self.note_place(milliseconds)
        self._longest = max(self._longest, milliseconds)
        if divisor != self._divisor or (self.is_absolute and horizon != self.horizon):
            self._retune()
        return milliseconds

    def refine(self, milliseconds: int) -> None:
        """Let the tick divide a duration that a program only compares, unless the tick is given."""
        divisor = math.gcd(self._divisor, milliseconds)
        if divisor != self._divisor and not self._given_tick:
            self.note_place(milliseconds)
            self._divisor = divisor
            self._retune()

    def remember(self, more: float | None, position: Position | None) -> NoReturn:
        """Tell ``more`` of the past apart. None stands for an exact age, which only absolute time always has."""
        if more is None and self.memory > 2 * max(self._longest, self.tick):
            self.make_absolute(position)
        if more is None:
            self.memory += max(self.memory, self.tick)
        else:
            self.memory += max(math.ceil(more), 1)
        self._retune()

    def make_absolute(self, position: Position | None) -> NoReturn:
        self.is_absolute = True
        self.absolute_at = position
        self._retune()

    def make_plain(self, is_exact: bool, position: Position | None) -> None:
        """Give floats to code that has rejected a time. This does not raise, since a finalizer may be the caller."""
        if not self.is_absolute and not is_exact:
            self.is_absolute = True
            self.absolute_at = position
            self.version += 1
        elif not self.has_plain_times:
            self.has_plain_times = True
            self.assumptions.add(departures.COMPARED_DURATIONS)
            self.version += 1

    def use(self, feature: str) -> None:
        if feature not in self.features:
            self.features.add(feature)
            self._retune()

    def bind(self, protocol: str, port: int, member: int, host: str) -> None:
        if (member, host) not in self._binders[protocol, port]:
            self._binders[protocol, port].add((member, host))
            # Steps that have looked this port up have missed the new binder.
            if (protocol, port) in self._looked_up:
                self._looked_up.clear()
                self.assumptions.discard(departures.FOUND_BY_PORT)
                self._retune()

    def bound_ports(self, protocol: str) -> dict[int, list[tuple[int, str]]]:
        """Return the binders of each port, for a report."""
        return {port: sorted(binders) for (kind, port), binders in sorted(self._binders.items()) if kind == protocol}

    def binders(self, protocol: str, port: int) -> list[tuple[int, str]]:
        """Return each process that ever binds a port, with the host that it names."""
        self._looked_up.add((protocol, port))
        return sorted(self._binders[protocol, port])

    def unanswered_ports(self) -> list[int]:
        return sorted({port for protocol, port in self._looked_up if self.is_unanswered(protocol, port)})

    def is_unanswered(self, protocol: str, port: int) -> bool:
        """Return whether a program has looked for a port that no process ever binds."""
        return (protocol, port) in self._looked_up and not self.is_bound(protocol, port)

    def is_bound(self, protocol: str, port: int) -> bool:
        """Return whether some process has bound a port in some run."""
        return bool(self._binders[protocol, port])

    def tuning(self) -> dict[str, Any]:
        """Return, for JSON, what gives the steps of a run their meaning. Other runs may have shown it."""
        return {
            "tick": self._divisor,
            "last_tick": self.horizon - 1,
            "memory": self.memory,
            "is_absolute": self.is_absolute,
            "has_followers": self.has_followers,
            "features": sorted(self.features),
        }

    def tune(self, tuning: Mapping[str, Any]) -> None:
        """Add the ``tuning`` of another world."""
        self._divisor = self._given_tick or math.gcd(self._divisor, tuning["tick"])
        self._extended_tick = max(self._extended_tick, int(tuning["last_tick"]))
        self.memory = max(self.memory, int(tuning["memory"]))
        self.is_absolute |= bool(tuning["is_absolute"])
        self.has_followers |= bool(tuning["has_followers"])
        self.features.update(tuning["features"])
        self.version += 1
