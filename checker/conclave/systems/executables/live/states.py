"""The local states and messages of live runs, and the numbers that a life draws.

A draw is a hash of the life's seed, the time, and what is drawn. So a step depends only on its state and its event, and
what a shrunk run keeps of a longer one keeps its latencies and timeouts.
"""

import json
import math
from collections.abc import Hashable, Mapping
from dataclasses import dataclass, field
from hashlib import blake2b
from typing import Any, NamedTuple

from conclave.systems.actors.config import ActorConfig
from conclave.systems.actors.local import LocalState
from conclave.systems.actors.process import CheckedProcess
from conclave.systems.executables.config import new_actor
from conclave.systems.executables.live.dialogue import Exchange
from conclave.systems.executables.protocol import Json, Timer

NEVER = 1 << 30
"""Later than any run ends: twelve days."""
UNIFORM_HABITS = 16
"""With a multiple of this as its habits, a life draws all latencies and timeouts uniformly."""
_OPEN_RANGE = 2000
"""A timer without an upper limit expires at most so many milliseconds after its lower one."""


class Envelope(NamedTuple):
    """A message in transit, which arrives from the time ``due`` on. Between two parties, it need not be JSON.

    caller: the life that has sent it, if that has asked for refusals.
    is_refusal: whether it is on its way back to that life, since its target was down.
    """

    message: Any
    label: str
    due: int
    caller: Life | None = None
    is_refusal: bool = False


def draw(*key: object) -> int:
    return int.from_bytes(blake2b(repr(key).encode(), digest_size=8).digest())


class Life(NamedTuple):
    """The time from the start of a process to its crash.

    habits: decides how latencies and timeouts are drawn. The processes of a random run share it.
    is_early: whether its first timeouts are short. In most runs two nodes are, so that their elections meet.
    advance: the longest time between two ``advance`` events; 0 if the node needs none.
    refusals: whether it has asked for the event ``refused``.
    """

    seed: int
    habits: int
    start: int
    is_early: bool = False
    advance: int = 0
    refusals: bool = False

    def next(self, me: int, n: int, habits: int, now: int) -> Life:
        is_early = habits // 4 % 4 > 0 and (me + habits // 16) % n < 2
        return Life(draw(self.seed, me, habits, now) % (1 << 31), habits or self.habits, now, is_early)

    def latency(self, longest: int, now: int, target: int, index: int) -> int:
        """Uniform latencies rarely let one message overtake two others, so half of the runs have only the extremes."""
        if not longest:
            return 0
        style = self.habits % 4
        if style == 1:  # each link is always fast or always slow
            return longest * (draw(self.seed, target) % 2)
        number = draw(self.seed, now, target, index)
        return longest * (number % 2) if style == 2 else number % (longest + 1)

    def timeout(self, timer: Timer, now: int, name: object, latency: int) -> int:
        least, most = timer
        if least == most:
            return least
        number = draw(self.seed, now, name)
        if most is None:
            return least + round(math.pow(_OPEN_RANGE, number % 1000 / 999))
        if now == self.start and self.is_early:
            most = min(most, least + latency)
        return least + number % (most - least + 1)

    def next_advance(self, after: int) -> int:
        return after + self.advance - (after - self.start) % self.advance


@dataclass(eq=False)
class View:
    """What invariants can read of a node. Consecutive states share one if it has not changed."""

    is_running: bool = False
    leader: int | None = None
    term: int = 0
    values: Mapping[str, Any] = field(default_factory=dict)
    disk: Json | None = None
    _process: CheckedProcess | None = None

    def process(self, config: ActorConfig, me: int) -> CheckedProcess:
        if self._process is None:
            process = self._process = CheckedProcess(config, me)
            process.disk = json.loads(self.disk or "null")
            if self.is_running:
                process.actor = new_actor(process)
                vars(process.actor).update(leader=self.leader, term=self.term, values=self.values)
        return self._process


@dataclass(eq=False, kw_only=True)
class TimedState(LocalState):
    """The state of a node or a party after a step at ``time``.

    deadlines: when each timer expires. ``alarm`` is the earliest of these, or ``NEVER``.
    cause: the name of the timer that has expired in the step, if one has.
    last: the node's last exchange; None for a party.
    """

    time: int
    life: Life
    deadlines: Mapping[Hashable, int]
    alarm: int
    cause: Hashable
    view: View
    last: Exchange | None

    silent: Exchange | None = None
    """The last of the ``advance`` events after the step that are known to have no effect, or else ``last``."""
    silent_until: int = 0
    """The time of that event."""
    wakes_at: int = NEVER
    """The time of the first one that has an effect, once it is known."""

    def first_due(self) -> Hashable:
        return min(self.deadlines, key=self.deadlines.__getitem__)
