"""What the rules of ``model.py`` know about one configuration of programs."""

from collections.abc import Mapping
from typing import Any

from conclave.language.tables import Table
from conclave.systems.actors.actor import Actor
from conclave.systems.actors.constants import ActorConstants
from conclave.systems.actors.tables import Tables
from conclave.systems.programs.behavior import ProgramBehavior
from conclave.systems.programs.compared import STORE
from conclave.systems.programs.config import leader_within_of, needed_parties_of
from conclave.systems.programs.machine.packets import Datagram
from conclave.systems.programs.machine.peers import has_link_faults, has_silence, keeps_orphans
from conclave.systems.programs.program import Program, SharedDirectory

SPAN, LISTENS, AWAITED, LATE, ENDED, FAILED, LAST_LEADER, PEERS = range(8)
"""Fields of a machine's row. For each process, one more says whether the machine has a connection with it."""
LEADER, TERM = range(2)
"""Fields of a timed view's row."""
_TERM_BITS = 31


class ProgramConstants(ActorConstants):
    """Adds the tables about machines and packets, and which features the programs use."""

    def __init__(self, tables: Tables, parameters: Mapping[str, Any]) -> None:
        super().__init__(tables, parameters)
        behavior = tables.behavior
        assert isinstance(behavior, ProgramBehavior)
        self._behavior = behavior
        self._numbering = tables.numbering
        self._readings = tables.radices.clock
        self.world = behavior.world

        tick_bits = tables.shape.ticks.bit_length()
        member_bits = self.size.bit_length()
        widths = [tick_bits, 1, member_bits, tick_bits, 1, 1, member_bits, *[1] * self.size]
        self.machines = Table(self._machine, widths, is_total=True)
        self.segments = Table(self._is_segment, [1], is_total=True)
        self.timed_views = Table(self._timed_view, [member_bits, _TERM_BITS], "leader or term raises an exception")
        self.spans = [local.machine.span for local in tables.numbering.initial]

        self.is_program = tuple(issubclass(cls, Program) for cls in behavior.config.classes)
        self.is_networked = tuple(cls is not SharedDirectory for cls in behavior.config.classes)
        """The shared directory is a party, but no fault of the network comes between it and a process."""
        self.is_absolute = tuple(map(behavior.config.has_absolute_time, range(self.size)))
        self.has_tcp = "tcp" in self.world.features
        self.has_udp = "udp" in self.world.features
        self.has_link_faults = has_link_faults(parameters)
        self.keeps_orphans = tuple(keeps_orphans(cls, parameters) for cls in behavior.config.classes)
        self.has_silence = has_silence(parameters, self.world)
        self.has_sigterms = self.is_program[0] and behavior.config.setting("sigterms") != 0
        self.has_resets = self.has_tcp and (any(behavior.may_crash) or self.has_sigterms or self.has_link_faults)
        self.has_timed_views = "clock in views" in self.world.features
        tcp_timeout = behavior.config.setting("tcp_timeout") if self.has_link_faults else 0
        self.tcp_timeout_ticks = tcp_timeout * 1000 // self.world.tick
        self.world.compared.note(STORE, tcp_timeout)

        bases = (base for base in behavior.config.classes[0].__mro__ if base is not Actor)
        self.may_be_lock = self.is_program[0] and not any("announces" in vars(base) for base in bases)
        """Whether it is left to the runs to show if nodes learn who leads."""
        self.is_lock = self.may_be_lock and not self.world.rely_on_followers()
        self.leader_within = leader_within_of(behavior.config)
        self.needed_parties = tuple(needed_parties_of(behavior.config).values())
        self.allowed_ticks = (self.leader_within or 0) // self.world.tick
        self.world.compared.note(STORE, (self.leader_within or 0) / 1000)  # the last tick has to lie beyond it

    def _machine(self, number: int) -> list[int]:
        view = self._numbering.states[number].machine
        awaited = 0 if view.awaited is None else view.awaited + 1
        last_leader = 0 if view.last_leader is None else view.last_leader + 1
        peers = (view.peers >> j & 1 for j in range(self.size))
        has_ended = view.exit_status is not None
        return [view.span, view.listens, awaited, view.late, has_ended, bool(view.exit_status), last_leader, *peers]

    def _is_segment(self, number: int) -> list[int]:
        return [not isinstance(self._numbering.messages[number].value, Datagram)]

    def _timed_view(self, key: int) -> list[int]:
        number, reading = divmod(key, self._readings)
        local = self._numbering.states[number]
        leader, term, _ = self._behavior.view_after(local, self._behavior.time_at(local, reading))
        return [0 if leader is None else leader + 1, term]
