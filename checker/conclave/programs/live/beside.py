"""Live runs in a process of their own, so that the search can go on beside them.

The process is forked: it has the libraries that the programs' starts have imported, and begins at once.
"""

from __future__ import annotations

import mmap
import os
import pickle
import signal
import threading
import time
import warnings
from contextlib import suppress
from typing import BinaryIO, NoReturn

from conclave.base.cores import usable_cores
from conclave.base.deadline import without_deadlines
from conclave.base.errors import ModelMistake
from conclave.base.parent import end_with_parent
from conclave.programs.live.behavior import LiveWorld
from conclave.programs.live.binding import LiveSystem
from conclave.programs.live.simulation import MAX_LENGTH, Finding, LiveSimulation, Tally
from conclave.runs.request import Request

SEED = 0
_NICENESS = 5
"""If others need the core, the search gets three quarters of the time."""
_REPORT_SECONDS = 0.2


class RunsBeside:
    """What the runs have found so far. A thread keeps the attributes up to date."""

    def __init__(self, model: LiveSystem, request: Request, is_awaited: bool = False) -> None:
        self.findings: list[Finding] = []
        self.tally = Tally()
        self.mistake: ModelMistake | None = None
        """What has ended the runs: something that the virtual machine refuses."""
        self._is_awaited = mmap.mmap(-1, 1)
        """A flag that the child shares: the search is over, and only the long runs are needed."""
        self._is_awaited[0] = is_awaited

        reading, writing = os.pipe()
        parent = os.getpid()
        with warnings.catch_warnings():
            # Other threads only watch steps or show progress. If the child misses a lock of theirs, the search remains.
            warnings.simplefilter("ignore", DeprecationWarning)
            self._child = os.fork()
        if self._child == 0:
            os.close(reading)
            _work(model, request, os.fdopen(writing, "wb"), parent=parent, is_awaited=self._is_awaited)

        os.close(writing)
        self._listener = threading.Thread(target=self._listen, args=(os.fdopen(reading, "rb"),), daemon=True)
        self._listener.start()

    @property
    def is_running(self) -> bool:
        return self._listener.is_alive()

    def prefer_long_runs(self) -> None:
        self._is_awaited[0] = True

    def stop(self) -> None:
        if self._child:
            os.kill(self._child, signal.SIGKILL)
            with suppress(ChildProcessError):  # the caller ignores SIGCHLD
                os.waitpid(self._child, 0)
            self._child = 0
            self._listener.join()

    def _listen(self, pipe: BinaryIO) -> None:
        with pipe, suppress(EOFError, pickle.UnpicklingError):
            while True:
                message = pickle.load(pipe)
                if isinstance(message, Finding):
                    self.findings.append(message)
                elif isinstance(message, Tally):
                    self.tally = message
                else:
                    self.mistake = ModelMistake(*message)


def _work(model: LiveSystem, request: Request, pipe: BinaryIO, *, parent: int, is_awaited: mmap.mmap) -> NoReturn:
    is_sending = threading.Lock()

    def send(message: object) -> None:
        with is_sending:
            pickle.dump(message, pipe)
            pipe.flush()

    def report(simulation: LiveSimulation) -> None:
        while True:  # in a thread, since one run of a large program may take minutes
            time.sleep(_REPORT_SECONDS)
            send(simulation.progress())

    try:
        signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent handles Ctrl-C
        end_with_parent(parent, request.memory // 2)
        if usable_cores() > 1 and not is_awaited[0]:
            os.nice(_NICENESS)
        world = model._constants.world
        assert isinstance(world, LiveWorld)
        if not request.is_bounded:
            world.drop_last_tick()
        with without_deadlines():
            simulation = LiveSimulation(model, request.selection.states, SEED, MAX_LENGTH)
            simulation.is_awaited = lambda: bool(is_awaited[0])
            threading.Thread(target=report, args=(simulation,), daemon=True).start()
            for finding in simulation.findings():
                if finding is not None:
                    send(finding)
                elif is_awaited[0] and simulation.tally.longest is not None:
                    break
            is_sending.acquire()  # permanently, so that no older report follows this one
            pickle.dump(simulation.progress(), pipe)
            pipe.flush()
    except ModelMistake as mistake:
        send((mistake.problem, mistake.remedy, mistake.position))
    finally:
        os._exit(0)  # without the parent's handlers and buffers
