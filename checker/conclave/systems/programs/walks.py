"""Random runs of programs: those of actors, with a stopwatch for each process, and with connections."""

from collections.abc import Sequence
from itertools import permutations
from random import Random

from conclave.language.party import party_argument
from conclave.systems.actors.local import Behavior, LocalState, MoveOutcome
from conclave.systems.actors.process import ActorEvent, EventKind, InternedMessage
from conclave.systems.actors.walks import ActorWalk
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.machine.packets import Alarm, FileCall, FileResult, Reset, Segment
from conclave.systems.programs.program import Program, SharedDirectory

_OF_LINKS = ("partitions", "broken_links", "cut_links")
_PROBABILITY = 0.1
_STOPWATCH = object()
"""Stands among the timers of a process for the time since its last step."""


class ProgramWalk(ActorWalk):
    def __init__(self, behavior: Behavior, initial: Sequence[LocalState], random: Random) -> None:
        super().__init__(behavior, initial, random)
        config = behavior.config
        assert isinstance(config, ProgramConfig)
        self._has_absolute_time = config.has_absolute_time
        self._ticks |= {(local.me, _STOPWATCH): local.machine.span for local in initial}

        for fault in ("crashes", "restarts"):  # a store's crash brings its clients into new code
            limits = (party_argument(party, fault, config.as_model) for party in config.parties.values())
            self._budgets[f"party {fault}"] = int(any(limits))

        self._budgets["sigterms"] = config.setting("sigterms") if issubclass(config.classes[0], Program) else 0
        self._networked = [i for i, cls in enumerate(config.classes) if cls is not SharedDirectory]
        self._loses_segments = False
        self._broken: set[tuple[int, int]] = set()

    def allow_all_faults(self) -> None:
        config = self._config
        assert isinstance(config, ProgramConfig)
        self._budgets |= {name: int(bool(config.values[name])) for name in _OF_LINKS}
        self._budgets["preemptions"] = config.setting("preemptions")
        self._loses_segments = "tcp" in config.world.features

    def _fault(self) -> tuple[int, ActorEvent] | None:
        """Links fail at most once, and do not heal before the run ends."""
        for fault in _OF_LINKS:
            if len(self._networked) > 1 and not self._broken and self._try_fault(fault, _PROBABILITY):
                i, j = self._random.sample(self._networked, 2)
                around = {link for link in permutations(self._networked, 2) if i in link}
                self._broken = around if fault == "partitions" else {(i, j)}
        for link in self._broken:
            self._links.pop(link, None)

        nodes = self._states[: self._config.n]
        running = [one.me for one in nodes if one.is_running and one.machine.exit_status is None]
        if running and self._try_fault("sigterms"):
            me = self._random.choice(running)
            return me, ActorEvent(EventKind.MESSAGE, self._behavior.no_message, me)
        return super()._fault()

    def _environment(self, me: int) -> int:
        """Return the bits that ``machine/peers.py`` reads."""
        upper = self._config.size
        bits = 0
        for peer in self._states:
            if (me, peer.me) in self._broken or (peer.me, me) in self._broken:
                bits |= 1 << upper + peer.me
            elif not peer.machine.listens and peer.me != me:
                bits |= 1 << peer.me

        if issubclass(self._config.classes[me], Program):
            if self._loses_segments and self._try_fault("losses", _PROBABILITY):
                bits |= 1 << me
            if self._try_fault("preemptions", _PROBABILITY):
                bits |= 1 << upper + me
        return bits

    def _with_environment(self, local: LocalState, event: ActorEvent) -> ActorEvent | None:
        now = local.machine.span - self._ticks[local.me, _STOPWATCH]
        if self._has_absolute_time(local.me) and now == local.machine.span:
            return None
        return event._replace(unreachable=self._environment(local.me), now=now)

    def _ticks_to_skip(self) -> int:
        """Programs may wait for hundreds of ticks."""
        return min((left for (_, timer), left in self._ticks.items() if left and timer is Alarm.wait), default=1)

    def _is_reliable(self, message: InternedMessage) -> bool:
        return isinstance(message.value, Segment | Reset | FileCall | FileResult)

    def _set_timers(self, after: LocalState, outcome: MoveOutcome) -> None:
        super()._set_timers(after, outcome)
        if not self._has_absolute_time(after.me):
            self._ticks[after.me, _STOPWATCH] = after.machine.span

    def _go_down(self, me: int) -> None:
        # A crash drops the timers of a process, and the stopwatch is only kept among them.
        stopwatch = self._ticks[me, _STOPWATCH]
        super()._go_down(me)
        self._ticks[me, _STOPWATCH] = stopwatch

        for peer in self._states:
            link = self._links[me, peer.me]
            is_connected = peer.machine.peers >> me & 1 or any(map(self._is_reliable, link))
            if peer.is_running and is_connected:
                link.append(self._behavior.no_message)  # for programs, that is a reset
