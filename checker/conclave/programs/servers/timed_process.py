"""The runtime of a server whose data has timestamps, which age while it is down."""

from collections.abc import Hashable
from typing import Any

from conclave.actors.process import ActorMove, EventKind, MachineView
from conclave.actors.snapshot import Snapshot
from conclave.programs.config import ProgramConfig
from conclave.programs.process import ServerProcess


class TimedServerProcess(ServerProcess):
    """For a class with ``__keeps_time__``. It gets ``on_elapsed`` after a restart, too, and shares absolute time."""

    def __init__(self, config: ProgramConfig, me: int) -> None:
        super().__init__(config, me)
        self.time = 0
        """In absolute time, the milliseconds since the beginning."""
        self.lasting_span = 0
        """The ticks up to which the time since the last step matters without a deadline. The server sets it."""

    def take(self, move: ActorMove, records_disk: bool = False) -> None:
        event = move.event
        span = self.machine_view().span
        elapsed = event.now * self.world.tick
        if self.world.is_absolute:
            self.time = elapsed
            elapsed = 0
        super().take(move._replace(event=event._replace(now=elapsed // self.world.tick)), records_disk)

        server: Any = self.actor
        if event.kind is EventKind.CRASH:
            self.lasting_span = span  # the stopwatch keeps running
        elif event.kind is EventKind.START and server is not None:
            server.on_elapsed(elapsed)

    def capture(self, snapshot: Snapshot, is_full: bool = False) -> Hashable:
        return super().capture(snapshot, is_full), self.machine_view().span

    def machine_view(self) -> MachineView:
        view = super().machine_view()
        return view._replace(span=self.world.horizon if self.world.is_absolute else max(view.span, self.lasting_span))
