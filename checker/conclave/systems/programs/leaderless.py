"""The model of programs whose class has ``leader_within``: it counts the ticks without a leader and without a fault."""

from typing import TYPE_CHECKING, Any

from conclave.language.classes.overriding import override
from conclave.language.data.domains import Range, Set, Var
from conclave.language.isolation import ends_outage
from conclave.language.params import UNITS
from conclave.language.rules import invariant, when
from conclave.language.timers import count_down, runs
from conclave.systems.actors.model import CRASH, MESSAGE
from conclave.systems.programs.links import RESET
from conclave.systems.programs.model import ProgramSystem

LEADER_WITHIN = "leader within"
"""The name of the property, and of its method. With an underscore, a ``Param`` of the user's class would hide that."""
COUNTERS = ("leaderless_ticks", "datagram_faults_seen")


class LeaderlessSystem(ProgramSystem):
    """Each fault and each leader sets the count back. It ends one tick beyond the limit."""

    leaderless_ticks = Var(Range(lambda m: m._constants.allowed_ticks + 2), initial=0)
    datagram_faults_seen = Var(Range(lambda m: max(m.losses, 0) + max(m.duplicates, 0) + 1), initial=0)

    if TYPE_CHECKING:
        net_duplicates_left: Any

    def _is_counting(self) -> bool:
        return self.leaderless_ticks <= self._constants.allowed_ticks and self._is_leaderless()

    def _count_leaderless(self, ticks: int) -> None:
        """Called before ticks pass, in which the leaders stay the same."""
        # The network loses and duplicates without calling a method, so only its budgets tell of that.
        faults = self.losses - self.net_losses_left if self.losses > 0 else 0
        faults += self.duplicates - self.net_duplicates_left if self.duplicates > 0 else 0
        if faults != self.datagram_faults_seen:
            self.datagram_faults_seen = faults
            self.leaderless_ticks = 0

        if self._is_leaderless():
            last_tick = all(not self._constants.is_absolute[i] or self._reading(i) > 0 for i in self.Member)
            self._end_unless_before(last_tick)
            self.leaderless_ticks = min(self.leaderless_ticks + ticks, self._constants.allowed_ticks + 1)
        else:
            self.leaderless_ticks = 0

    def _pass_ticks(self, count: int) -> None:
        # A leader that reads the clock may change in any tick. A violation has to outlast the jump to be seen.
        stride = 1 if self._constants.has_timed_views else count
        for _ in range(count // stride):
            if leader_within(self):
                self._count_leaderless(stride)
            self._skip_ticks(stride)

    def _take(self, i: int, kind: int, payload: int, sender: int, way: int) -> None:
        is_sigterm = self._constants.has_sigterms and kind == MESSAGE and sender == i and payload == RESET
        is_fault = kind >= CRASH or is_sigterm or (self.tcp_is_lossy[i] and self._constants.is_program[i])
        super()._take(i, kind, payload, sender, way)
        if is_fault or (i < self.n and ends_outage(self, i)):
            self.leaderless_ticks = 0

    @override
    def break_link(self, i: int, j: int) -> None:
        super().break_link(i, j)
        self.leaderless_ticks = 0

    @override
    def __cut_for_good__(self, i: int, j: int) -> None:
        super().__cut_for_good__(i, j)
        self.leaderless_ticks = 0

    @override
    def suspect_wrongly(self, i: int, j: int) -> None:
        super().suspect_wrongly(i, j)
        self.leaderless_ticks = 0

    @override
    def delay(self) -> None:
        super().delay()
        self.leaderless_ticks = 0

    @override
    def gain_tick(self, i: int) -> None:
        super().gain_tick(i)
        self.leaderless_ticks = 0

    @override
    def miss_tick(self, late: Set[int]) -> None:
        super().miss_tick(late)
        self.leaderless_ticks = 0


def leader_within(self: LeaderlessSystem) -> bool:
    """Some node leads at most leader_within seconds after the start, the last leader and the last fault."""
    return self.leaderless_ticks <= self._constants.allowed_ticks


def tick(model: LeaderlessSystem) -> None:
    """Time passes: every running timer gets closer to its expiry."""
    when(runs(model) or model._is_counting())
    model._count_leaderless(1)
    count_down(model)


WITH_PROPERTY: type[LeaderlessSystem] = type(
    "LeaderlessSystem",
    (LeaderlessSystem,),
    {"__module__": __name__, UNITS: {"leader_within": "s"}, LEADER_WITHIN: invariant(leader_within)},
)
