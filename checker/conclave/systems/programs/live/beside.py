"""Live runs in a worker, so that the search can go on beside them.

The process is forked: it has the libraries that the programs' starts have imported, and begins at once.
"""

import threading
import time
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from conclave.base.channel import Channel
from conclave.base.deadline import POLL_SECONDS, GaveUp, uninterrupted, without_deadlines
from conclave.base.errors import ConclaveError, InternalError
from conclave.base.scheduler import Contender
from conclave.base.worker import Worker
from conclave.semantics.requests.request import Request
from conclave.systems.programs.live.behavior import LiveWorld
from conclave.systems.programs.live.binding import LiveSystem
from conclave.systems.programs.live.driving import Driving
from conclave.systems.programs.live.replay import Leaderless, LiveViolation
from conclave.systems.programs.live.simulation import MAX_LENGTH, Tally

SEED = 0


class _Unshrunk(NamedTuple):
    finding: LiveViolation


class RunsBeside(Contender):
    """What the runs had found at the last call of ``listen``.

    is_alone: the search is over. The runs take no turns, and pause with this process if it is a worker itself.
    """

    def __init__(self, model: LiveSystem, request: Request, is_alone: bool) -> None:
        super().__init__("live runs")
        self.findings: list[LiveViolation] = []
        self.unshrunk: LiveViolation | None = None
        """The run that is being shrunk."""
        self.leaderless: Leaderless | None = None
        self.tally = Tally()
        self.problem: Exception | None = None
        """What has ended the runs; see ``Worker.messages``."""

        work = partial(_take_runs, model, request, is_alone)
        self.process = Worker("the live runs", work, memory=request.memory // 2, is_scheduled=not is_alone)
        self.worker = None if is_alone else self.process

    @property
    def found(self) -> set[str]:
        return {finding.name for finding in self.findings}

    def prefer_long_runs(self) -> None:
        """Have the long runs come first."""
        if not self.process.is_finished:
            self.process.send(None)

    @uninterrupted()  # an interrupt would lose the message that is being read
    def listen(self) -> None:
        try:
            for message in self.process.messages():
                if isinstance(message, LiveViolation):
                    self.findings.append(message)
                    self.unshrunk = None
                elif isinstance(message, _Unshrunk):
                    self.unshrunk = message.finding
                else:
                    self.tally, leaderless = message
                    self.leaderless = leaderless or self.leaderless
        except (ConclaveError, GaveUp, InternalError) as problem:  # raised here, it would pass for one of the search
            self.problem = problem


def _take_runs(model: LiveSystem, request: Request, is_alone: bool, channel: Channel) -> None:
    is_reporting = threading.Lock()
    reported: Leaderless | None = None

    def report() -> None:
        nonlocal reported
        with is_reporting:  # so that no older tally follows a newer one
            leaderless = simulation.leaderless
            channel.send((simulation.progress(), None if leaderless is reported else leaderless))
            reported = leaderless

    def keep_reporting() -> None:
        while True:  # in a thread, since one run of a large program may take minutes
            time.sleep(POLL_SECONDS)
            with suppress(RuntimeError):  # the run has changed its world while that was read
                report()

    def is_exhausted() -> bool:
        """With all invariants refuted, more runs would only take a core from the search."""
        asked = request.selection.states
        is_refuted = all(prop.name in simulation.found for prop in asked) and not all(p.is_witness for p in asked)
        return is_refuted and simulation.tally.is_swept

    world = model._constants.world
    assert isinstance(world, LiveWorld)
    if not request.policy.is_bounded:
        world.drop_last_tick()

    with without_deadlines():
        simulation = Driving.of(model).simulation(request.selection, SEED, MAX_LENGTH)
        simulation.needs_plain_run = not request.tactics.has_passed_plain_run
        simulation.is_awaited = lambda: is_alone or channel.has_message()
        simulation.on_violation = lambda finding: channel.send(_Unshrunk(finding))
        threading.Thread(target=keep_reporting, daemon=True).start()
        for finding in simulation.findings():
            if finding is not None:
                report()  # the finding may end the check
                channel.send(finding)
            elif simulation.tally.has_long_runs and (is_alone or is_exhausted()):
                break
    report()
