"""Runs a generated script on the virtual machine, and looks for the choices with which it has the real results."""

import heapq
import shutil
from contextlib import ExitStack, suppress
from dataclasses import replace
from functools import partial
from itertools import count
from pathlib import Path

from conclave.base.errors import ModelMistake
from conclave.loading.find_model import find_model
from conclave.systems.actors.process import ActorEvent, ActorMove, EventKind, InternedMessage
from conclave.systems.actors.sandbox import Retuned, capture_output, without_collector
from conclave.systems.programs.behavior import new_modules
from conclave.systems.programs.directory import DirectoryProcess
from conclave.systems.programs.machine.packets import Alarm, Reset
from conclave.systems.programs.process import ProgramProcess
from conclave.systems.programs.world import World

SAMPLES = Path(__file__).parent / "samples"
MOST_RUNS = 100
"""A result that so many runs in a row do not give counts as a difference."""

CHECK = """
from conclave import Param, Program
class Private(Program):
    claims = ()
    case = Param(0)
    script = property(lambda self: f"script_{self.case}.py")
class Shared(Private):
    shared = "/var/lock/app"
"""


class VirtualMachine:
    """Each script gets a world of its own, and all share the libraries."""

    def __init__(self, directory):
        shutil.copytree(SAMPLES, directory, dirs_exist_ok=True)
        (directory / "node.py").write_text(CHECK)
        (directory / "script_0.py").write_text("")
        self._directory = directory
        self._numbers = count(1)
        self._configs = {}
        self.modules = new_modules(self._config(1, is_shared=False))

    def _config(self, size, is_shared):
        if (size, is_shared) not in self._configs:
            cls = find_model(f"{self._directory}/node.py:{'Shared' if is_shared else 'Private'}")
            self._configs[size, is_shared] = cls(n=size, crashes=1)._tables.behavior.config
        return self._configs[size, is_shared]

    def closest(self, source, size, is_shared, steps, expected):
        """Return the results of the run that agrees longest with the expected ones, up to the first that does not.

        Also return what a verdict would assume.
        """
        number = next(self._numbers)
        (self._directory / f"script_{number}.py").write_text(source)
        config = self._config(size, is_shared)
        values = {**config.values, "case": number}
        config = replace(config, values=values, world=World(values))
        while True:
            with suppress(Retuned), without_collector(), capture_output():
                return _search(partial(Run, config, self.modules), steps, expected), config.world.assumptions


def _search(new_run, steps, expected):
    """Vary the run that has got furthest, with few choices changed, and the latest of these first."""
    best = []
    untried = [(0, 0, 0, ())]
    runs_left = MOST_RUNS
    while untried and runs_left:
        runs_left -= 1
        _, changes, _, given = heapq.heappop(untried)
        run = new_run(given)
        results = run.results(steps, expected)
        if results == expected:
            return results

        if len(results) > len(best):
            best = results
            changes = 0
            runs_left = MOST_RUNS
        for place in range(len(given), len(run.choices)):
            made = [choice for choice, _ in run.choices[:place]]
            for other in range(1, run.choices[place][1]):
                heapq.heappush(untried, (-len(results), changes + 1, -place, (*made, other)))
    return best


class Run:
    """Live processes. All packets arrive after each step, and time passes only while the step's own call waits."""

    def __init__(self, config, modules, given):
        self.choices = []
        """Each choice that was made, with the number of its options."""
        self._given = given
        self._world = config.world
        self._programs = [ProgramProcess(config, me, modules) for me in range(config.n)]
        self._processes = [*self._programs, *(DirectoryProcess(config, me) for me in range(config.n, config.size))]
        for process in self._processes:
            process.choose = self._choose

    def _choose(self, options, at_random):
        if len(options) == 1:
            return 0
        place = len(self.choices)
        choice = self._given[place] if place < len(self._given) else 0
        self.choices.append((choice, len(options)))
        return choice

    def results(self, steps, expected):
        results = []
        with ExitStack() as stack:
            for process in self._processes:
                stack.callback(process.close)
            for me in reversed(range(len(self._processes))):
                self._take(me, ActorEvent(EventKind.START))

            for number, (me, thread) in enumerate(steps):
                try:
                    results.append(self._crash(me) if thread is None else self._call(me, thread, number))
                except ModelMistake as refusal:
                    results.append(f"refused: {refusal}")
                if results[-1] != expected[number]:
                    break
        return results

    def _crash(self, me):
        self._take(me, ActorEvent(EventKind.CRASH))
        for other in range(len(self._processes)):
            if other != me:
                self._take(other, ActorEvent(EventKind.MESSAGE, InternedMessage(Reset()), me))
        self._take(me, ActorEvent(EventKind.START))
        return ""

    def _call(self, me, thread, number):
        process = self._programs[me]
        desk = process.globals["desk"]
        desk["request"] = thread, number
        desk["turn"].release()
        self._take(me, ActorEvent(EventKind.TIMEOUT, Alarm.wait))
        while "result" not in desk:
            deadlines = [one.deadline for one in process.machine.threads if one.deadline is not None]
            if not deadlines:
                return "waits forever"
            ticks = (min(deadlines) - process.machine.now) // self._world.tick
            self._take(me, ActorEvent(EventKind.TIMEOUT, Alarm.wait, now=ticks))
        return desk.pop("result")

    def _take(self, first, event):
        pending = [(first, event)]
        for me, event in pending:  # the list grows during the loop
            process = self._processes[me]
            now = event.now
            if self._world.is_absolute and process in self._programs:
                now += process.machine.now // self._world.tick
            process.take(ActorMove(event._replace(now=now, unreachable=self._closed(me))))
            for receiver, packet in process.sent:
                pending.append((receiver, ActorEvent(EventKind.MESSAGE, InternedMessage(packet), me)))

    def _closed(self, me):
        """Return the bits of the peers that do not listen, as ``systems/programs/links.py`` does."""
        return sum(1 << other.me for other in self._programs if other.me != me and not other.network.listens())
