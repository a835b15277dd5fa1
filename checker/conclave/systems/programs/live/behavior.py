"""The local states of a live run: a tree of histories, with one living process for each node and party.

The search digests each state to recognize it, which is slow. Here no state is read: each new step makes a new
``LocalState``, and the process that took it stays alive for the next step. So a run that only goes forward executes
each move once. If a run needs another state of the tree, ``LiveBehavior.live`` repeats the moves that lead there, on a
new process if it has to. The seed of an event stands for its choices; ``_move_for`` decodes it.
"""

import gc
import math
import sys
from collections.abc import Hashable, Iterator, Sequence
from contextlib import contextmanager, suppress
from io import StringIO
from typing import Any

from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.local import EventOutcomes, HiddenState, LocalState
from conclave.systems.actors.process import (
    MAX_EFFECTS,
    ActorEvent,
    ActorMove,
    CheckedProcess,
    EventKind,
    InternedMessage,
)
from conclave.systems.actors.sandbox import StepAborted, capture_output
from conclave.systems.programs.behavior import ProgramBehavior, new_modules
from conclave.systems.programs.config import ProgramConfig
from conclave.systems.programs.live.interface import RunBehavior
from conclave.systems.programs.live.known_steps import KnownSteps
from conclave.systems.programs.loading.modules import Modules
from conclave.systems.programs.machine.packets import Datagram, Segment
from conclave.systems.programs.process import ProgramProcess
from conclave.systems.programs.program import Program
from conclave.systems.programs.world import World

MAX_TICKS = 1 << 30
"""More than any run needs: twelve days, even if a tick is a millisecond."""
SEEDS = 1 << 30
DEVIATION = SEEDS - MAX_EFFECTS
"""With the seed ``DEVIATION + k``, choice number k of a step takes its last option, and all others take their first."""
SPARING = DEVIATION - MAX_EFFECTS
"""With the seed ``SPARING + k``, the first k choices take their last option. It is the first that loses a segment."""
_STEPS_PER_IMPORT = 800
"""In so many steps, taking turns on shared libraries costs about as much as importing them once more."""
_COLLECTION_THRESHOLD = 200_000
"""After so many new objects, the garbage of earlier runs is collected."""


class OverBudget(StepAborted):
    """A block has taken more steps of programs than it may."""


class LiveWorld(World):
    """A world that forgets nothing, since its states need not repeat: clocks are exact, and ids are never reused."""

    max_overshoots = math.inf
    odds_against_preemption = 3
    follows_gaps = False

    def __init__(self, values: dict[str, Any]) -> None:
        super().__init__(values)
        self.is_absolute = True
        self.fresh_values = MAX_TICKS

    def note_import(self) -> None:
        """A run goes on, since it compares no states."""

    def rely_on_followers(self) -> bool:
        return self.has_followers  # a live model asks each time

    def drop_last_tick(self) -> None:
        """Let the runs of models that are bound from here on pass a last tick that is given."""
        self._last_tick = 0

    @property
    def horizon(self) -> int:
        return 1 + int(self._last_tick or MAX_TICKS)


class LiveBehavior(ProgramBehavior, RunBehavior):
    """The steps of live runs.

    A step is a function of the history, the event and its seed, so the rules can look it up as in a search.

    modules: for each node and party, the libraries that it runs on. Processes that share them take turns through the
        journal, at a cost that grows with the libraries.
    """

    def __init__(self, config: ProgramConfig, may_crash: Sequence[bool], modules: list[Modules]) -> None:
        self.own_modules = modules
        self._living: dict[int, tuple[LocalState, CheckedProcess]] = {}
        self._known = KnownSteps()
        self._stacks: dict[LocalState, frozenset[Hashable]] = {}
        self._timeless: set[LocalState] = set()
        """The states of programs in which ``leader`` and ``term`` read no clock."""
        self.moves = 0
        """The number of moves that processes have taken, including those that restore a state."""
        self.max_moves = math.inf
        self.writers: set[int] = set()
        """The processes that have taken a step within which they could have crashed."""
        self._is_users_server = [
            self.is_sandboxed(cls) and not cls.__module__.startswith("conclave.") for cls in config.classes
        ]
        self._output: StringIO | None = None
        super().__init__(config, may_crash, modules[0])

    @property
    def size(self) -> int:
        return len(self.states)

    def renewed(self) -> LiveBehavior:
        return self if self._version == self.world.version else self.restarted()

    def restarted(self) -> LiveBehavior:
        """Return a behavior without any steps, in the same world and on the same libraries."""
        self.close()
        return LiveBehavior(self.config, self.may_crash, self.own_modules)

    def in_world(self, world: World, has_new_libraries: bool) -> LiveBehavior:
        """Return a behavior without any steps or processes."""
        config = ProgramConfig.of(self.config, world)
        modules = [new_modules(config)] * config.size if has_new_libraries else self.own_modules
        return LiveBehavior(config, self.may_crash, modules)

    def expect_steps(self, steps: int) -> None:
        """Separate the libraries if that pays within so many steps."""
        programs = sum(issubclass(cls, Program) for cls in self.config.classes)
        if steps >= _STEPS_PER_IMPORT * (programs - 1):
            self.separate_libraries()

    def separate_libraries(self) -> None:
        """Give each program its own libraries, here and in all behaviors that share the list. That costs an import."""
        for me, cls in enumerate(self.config.classes):
            if me and issubclass(cls, Program) and self.own_modules[me] is self.modules:
                self.close()
                self.own_modules[me] = new_modules(self.config)

    def close(self) -> None:
        """End all processes. A later step brings them back by their histories."""
        self.end_run()
        self._expect_finalizers()

    def end_run(self) -> None:
        """Like ``close``, if no collection comes before the next run. That spares a comparison of the libraries."""
        with ROW_LOCK, capture_output():
            while self._living:
                _, (_, process) = self._living.popitem()
                self._end(process)
            if gc.get_count()[0] > _COLLECTION_THRESHOLD:
                gc.collect(0)  # the libraries are older, and take long to go through
                self._expect_finalizers()

    def _end(self, process: CheckedProcess) -> None:
        modules = self.own_modules[process.me]
        is_compared = modules.owner is process and modules.has_run
        process.close()
        if is_compared:  # the process is in a cycle, so its objects live until a collection
            modules.was_observed = False

    def _expect_finalizers(self) -> None:
        for modules in self.own_modules:
            modules.was_observed = True

    @contextmanager
    def stepping(self) -> Iterator[None]:
        """Prepare once for all the steps in the block. Nothing can be printed in it."""
        with ROW_LOCK, self.running(), capture_output() as output:
            try:
                self._output = output
                yield
            finally:
                self._output = None

    def new_process(self, me: int) -> CheckedProcess:
        if issubclass(self.config.classes[me], Program):
            process = ProgramProcess(self.config, me, self.own_modules[me])
            process.inspector.is_readable = False
            return process
        return super().new_process(me)

    def key(self, process: CheckedProcess) -> Hashable:
        return object()

    def live(self, local: LocalState) -> CheckedProcess:
        """Return the one process of a node or party, brought into a state. It leaves the state that it was in."""
        present, process = self._living.get(local.me, (None, None))
        if present is local and process is not None and _is_resumable(process):
            return process

        self._living.pop(local.me, None)
        with ROW_LOCK, capture_output(), self.running():
            if process is not None and _is_resumable(process) and (moves := _moves_between(present, local)):
                self._spend(len(moves))
                self.repeat(local, process, moves)
            else:
                if process is not None and self._output is not None:  # no collection comes while it is stepping
                    self._end(process)
                elif process is not None:
                    process.close()
                self._spend(local.depth)
                process = self.replay(local)
        self._living[local.me] = local, process
        return process

    def step(self, local: LocalState, event: ActorEvent) -> EventOutcomes:
        outcomes = local.steps.get(event) or self._known.find(local, _move_for(event))
        if outcomes is not None:
            return outcomes
        if self._output is None:
            with self.stepping():
                return self.step(local, event)

        self._output.seek(0)
        self._output.truncate()
        outcomes = local.steps[event] = self._execute(local, event, self._output)
        return outcomes

    def _is_watched(self, me: int) -> bool:
        return self._is_users_server[me]

    def _note_state(self, local: LocalState, process: CheckedProcess) -> None:
        if self.may_crash[local.me] or not local.is_running:
            super()._note_state(local, process)
        if isinstance(process, ProgramProcess) and not process.viewer.is_timed:
            self._timeless.add(local)

    def view_after(self, local: LocalState, ticks: int) -> tuple[Any, Any, bool]:
        if local in self._timeless:  # it needs no living process
            return local.leader, local.term, local.is_rightful
        return super().view_after(local, ticks)

    def _intern_message(self, value: Any, sender: int) -> InternedMessage:
        if type(value) is Segment or type(value) is Datagram:
            return self._messages.setdefault((type(value).__name__, value), InternedMessage(value))
        return super()._intern_message(value, sender)

    def _spend(self, moves: int) -> None:
        self.moves += moves
        if self.moves > self.max_moves:
            raise OverBudget

    def _execute(self, local: LocalState, event: ActorEvent, output: Any) -> EventOutcomes:
        if event.kind is EventKind.CRASH and local in self._remains:
            return super()._execute(local, event, output)  # only the files matter

        self._spend(1)
        process = self.live(local)
        del self._living[local.me]
        self._cuts = {}
        move = _move_for(event)
        after = None
        try:
            outcome = self.take(local, process, move, output)
            step = EventOutcomes((outcome,), tuple(self._cuts.values()), process.reads_detector, reads_environment=True)
            if outcome.after is not None:
                step = self._known.add(local, move, process, step)
            after = step.outcomes[0].after
        finally:
            if after is None:
                process.close()
            else:
                self._living[local.me] = after, process
        if self._cuts:
            self.writers.add(local.me)
        return step

    def stacks(self, local: LocalState) -> frozenset[Hashable]:
        """Return the calls in which the threads and tasks of a program wait."""
        if local not in self._stacks:
            process = self.live(local)
            assert isinstance(process, ProgramProcess)
            with process.entered():
                stacks = frozenset(
                    tuple((frame.f_code.co_filename, frame.f_code.co_firstlineno, frame.f_lasti) for frame in stack)
                    for stack in process.inspector.whole_stacks()
                )
            self._stacks[local] = stacks or frozenset([local.is_running])
        return self._stacks[local]

    def _next_shown(self, local: LocalState) -> Any:
        return self.live(local)

    def parts(self, local: LocalState) -> dict[str, str]:
        if not issubclass(self.config.classes[local.me], Program) and local not in self._parts:
            self._parts[local] = self._format_state(self.live(local))
        # A program that depends on addresses may not come back into a state. The run is shown without its variables.
        with suppress(HiddenState):
            return super().parts(local)
        return {}


def _move_for(event: ActorEvent) -> ActorMove:
    if event.seed < SPARING:
        return ActorMove(event)
    if event.seed < DEVIATION:
        return ActorMove(event._replace(seed=0), (sys.maxsize,) * (event.seed - SPARING))
    return ActorMove(event._replace(seed=0), (0,) * (event.seed - DEVIATION) + (sys.maxsize,))


def _is_resumable(process: CheckedProcess) -> bool:
    return not isinstance(process, ProgramProcess) or not process.machine.threads or process.machine.is_resumable


def _moves_between(earlier: LocalState | None, later: LocalState) -> list[ActorMove]:
    """Return the moves from one state to another of the same life of a process; none if it does not lead there."""
    moves = []
    local = later
    while local is not earlier:
        if local.parent is None or local.move is None or not local.is_running:
            return []
        moves.append(local.move)
        local = local.parent
    return moves[::-1]
