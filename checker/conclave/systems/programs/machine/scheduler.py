"""The virtual machine of one process, and its scheduler. Threads are greenlets, which wait or are preempted.

``Machine.run`` is one step: it switches to ready threads until all of them wait, and which of several goes next is a
choice. Every call that blocks ends in ``Machine.suspend``, which notes a condition and a deadline, and switches back.
No time passes within a step. A thread runs until it waits, unless the fault ``preemption`` ends the step at a lock, a
socket or a file. The frames of a waiting thread are part of the state, those of this package included.

The virtual modules find their machine through ``current``. The functions after the classes serve them and the rewritten
code of programs.
"""

import math
import os
import re
import sys
from bisect import insort
from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import dataclass, field
from functools import cache
from inspect import CO_OPTIMIZED
from itertools import chain, count
from operator import attrgetter
from threading import get_ident
from traceback import walk_tb
from types import FrameType
from typing import Any, NoReturn

from greenlet import GreenletExit, getcurrent, greenlet
from greenlet import error as GreenletError

from conclave.base.errors import ModelMistake, Position
from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.systems.actors.checked_code import is_users
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.actors.sandbox import StepAborted
from conclave.systems.programs import departures
from conclave.systems.programs.world import World

MAIN_THREAD = 1
_MAX_SWITCHES = 10_000
_MAX_PREEMPTION_POINTS = 100
_FINALIZERS = ("__del__", "weakref_cb")
_BUSY_FINALIZERS = "finalizers that wait or read a clock"
"""A feature of the world."""
_FIRST_DESCRIPTOR = 3
"""The lower ones are the standard streams."""
OVERSHOOT = 500
"""Nanoseconds by which a real sleep is longer at least, so that ``now > deadline`` holds after it."""
_SLACK = 0.05
"""Milliseconds. They cover ``NOISE``, and the microseconds by which the clocks of processes differ."""
_LITERAL_ERROR = 1e-10
"""Milliseconds by which a number such as 0.099 may be off. A difference of readings has far fewer exact digits."""
NOISE = 1e-5
"""Seconds that count as none, since clocks show a little more than their tick."""
_REJECTED_TIME = re.compile(r"\b(Instant|Age|Seconds)\b|unmarshallable")
"""How an exception says that some code has not taken a value of ``clock.py`` for a float."""


class Impure(StepAborted):
    """A library uses the machine while it is imported, so that each process has to import it for itself."""


@dataclass(slots=True)
class Spin:
    """What a thread has done since it last waited, by which ``spinning.py`` recognizes a busy loop. It is no state.

    states: those in which the thread was seen, each with the count of its readings of a clock by then.
    has_polled: whether it has asked the network for something that can change without an event.
    is_news: whether it has done anything that another spinning thread has not seen.
    last_state: the one in which it has fallen asleep, as long as only time has passed since.
    choices: how many the step had made when the thread woke.
    """

    rounds: int = 0
    looks: int = 0
    readings: int = 0
    failures: int = 0
    states: dict[Hashable, int] = field(default_factory=dict)
    has_read_clock: bool = False
    has_polled: bool = False
    is_asleep: bool = False
    is_news: bool = True
    last_state: Hashable = None
    choices: int = 0


class Thread:
    """A thread that runs, or waits until ``is_ready()`` or the ``deadline``."""

    def __init__(self, ident: int, is_daemon: bool, run: Callable[[], None]) -> None:
        self.ident = ident
        self.is_daemon = is_daemon
        self.greenlet = greenlet(run)
        self.is_ready: Callable[[], object] | None = None
        self.deadline: int | None = None
        self.signals: list[int] = []
        """Those that have arrived, and whose handlers have yet to run. Only the main thread has any."""
        self.is_interruptible = False
        self.interrupted_deadlines: list[int | None] = []
        """Those of the waits within which a handler runs."""
        self.spin = Spin()
        self.generator_hooks: tuple[Any, Any] = (None, None)
        """Python keeps the hooks of asynchronous generators for each thread of the system, which greenlets share."""

    @property
    def is_preempted(self) -> bool:
        return self.is_ready is _has_processor


def _has_processor() -> bool:
    """The condition for which a preempted thread waits. Its deadline, which is now, ends the wait."""
    return False


def _is_ready(thread: Thread) -> bool:
    return thread.is_ready is None or bool(thread.is_ready() or (thread.signals and thread.is_interruptible))


class Machine:
    """One life of a process. ``now`` counts milliseconds."""

    current: Machine | None = None
    """The machine whose code runs, if any."""

    def __init__(self, process: Any, world: World) -> None:
        self.process = process
        self.world = world
        self.now = 0
        self.threads: list[Thread] = []
        self.running: Thread | None = None
        self.descriptors: dict[int, Any] = {}
        self.default_timeout: float | None = None
        self.caught: list[BaseException] = []
        self.finalizable: dict[int, Callable[[], Any]] = {}
        self.garbage: list[Any] = []
        """Weak references to the objects with a finalizer, and those that await it: see ``programs/collector.py``."""
        self.exit_handlers: list[tuple[Callable[..., object], Any, Any]] = []
        self.signal_handlers: dict[int, Any] = {}
        self.error: BaseException | None = None
        """What has ended the step: an exception of the program, or a refusal."""
        self.is_shut_down = self.is_quiet = False
        """While quiet, the machine formats output, on which nothing depends."""
        self.lazy_import: str | None = None
        """The module that the first use of a name is importing. The code around that name hides its pending values."""
        self.is_early = False
        """Whether a message has come in the tick of a deadline. Clocks then show a moment just before that."""
        self.traits: dict[str, Any] = {}
        """Plain data in which this process differs from others: see ``traits.py``."""
        self.has_hashed_text = False
        self.last_reading: object = None
        """What the program's own code has last read from a clock in this step."""
        self.operands: dict[Hashable, Any] = {}
        self.last_age: Any = None
        """The last operand of each operator, and the last difference of timestamps: see ``arithmetic.py``."""
        self.ties: dict[Hashable, int] = {}
        """For each line that has drawn random numbers in this step, whether they tie with those of others."""
        self.spun: set[Hashable] = set()
        """The states of this step in which a thread was found to spin."""
        self._preemption_points = 0
        """At how many more places of this step a thread may be preempted."""
        self._scheduler: Any = None
        self._last_runner: Thread | None = None
        self._os_thread = get_ident()

    def spawn(self, function: Callable[[], object], is_daemon: bool = True, is_of_program: bool = True) -> Thread:
        def run() -> None:
            _unfinished.add(getcurrent())
            try:
                function()
            except GreenletExit:
                return
            except BaseException as error:
                if not self.is_shut_down:
                    notice_exception()
                    self.error = error
                    self.is_shut_down = True
            finally:
                _unfinished.discard(getcurrent())

        least = MAIN_THREAD if self._scheduler is None else MAIN_THREAD + 1
        thread = Thread(lowest_free((other.ident for other in self.threads), least), is_daemon, run)
        insort(self.threads, thread, key=attrgetter("ident"))
        if len(self.threads) > 1 and is_of_program:
            may_preempt = self.process.setting("preemptions")
            self.world.assumptions.add(departures.PREEMPTION_POINTS if may_preempt else departures.NO_PREEMPTION)
        return thread

    def run(self) -> None:
        """Run the threads until all of them wait. Which of several ready ones goes on is a choice."""
        self._scheduler = getcurrent()
        self._preemption_points = _MAX_PREEMPTION_POINTS if self.process.setting("preemptions") else 0
        self.spun.clear()
        self._stir()

        hooks = sys.get_asyncgen_hooks()
        try:
            self._switch_threads()
        finally:
            sys.set_asyncgen_hooks(*hooks)
            self.last_reading = None

    def _switch_threads(self) -> None:
        for _ in range(_MAX_SWITCHES):
            ready = [*filter(_is_ready, self.threads)]
            if self.is_shut_down or not (ready or self.caught):
                return
            if not ready and _BUSY_FINALIZERS in self.world.features:
                self.spawn(self._drop_tracebacks, is_of_program=False)
                continue
            if not ready:
                self._drop_tracebacks()
                continue

            thread = self.running = ready[self.process.schedule(len(ready)) if len(ready) > 1 else 0]
            if thread is not self._last_runner:
                self.disturb()
                self._last_runner = thread
            # When the thread ends, control goes to its parent.
            thread.greenlet.parent = self._scheduler
            sys.set_asyncgen_hooks(*thread.generator_hooks)
            thread.greenlet.switch()
            self.running = None
            if thread.spin.is_news:
                self._stir(thread)
            if thread.greenlet.dead:
                self.threads.remove(thread)
                self._last_runner = None
            if thread.is_preempted:  # the step ends, so that any event can come before the thread goes on
                self._drop_tracebacks()
                return

        problem = "threads keep waking each other, so that a step does not end"
        raise ModelMistake(problem, "let time pass: time.sleep(0.1)", position_in(frames_of(thread.greenlet.gr_frame)))

    def disturb(self) -> None:
        """Called before a message or another thread can change the state in which a busy loop has fallen asleep."""
        if self._last_runner is not None:
            self._last_runner.spin.last_state = None

    def _stir(self, cause: Thread | None = None) -> None:
        """Let the threads in busy loops look again, since an event or another thread may have changed something."""
        for thread in self.threads:
            if thread.spin.is_asleep and thread is not cause:
                thread.is_ready = None

    def _drop_tracebacks(self) -> None:
        """They are no part of a state, but keep objects alive, often in cycles, and so would delay finalizers."""
        while self.caught:
            self.caught.pop().__traceback__ = None

    def note_lack_of_thread(self) -> None:
        """If the code that needs a thread is a finalizer that a traceback has delayed, it gets one from now on."""
        if any(frame.f_code is Machine._drop_tracebacks.__code__ for frame in frames_of(sys._getframe())):
            self.world.use(_BUSY_FINALIZERS)

    def wait(self, is_ready: Callable[[], object], timeout: Any = None) -> bool:
        """Wait until a condition holds, at most for ``timeout`` seconds, and return whether it holds."""
        if is_ready() or (timeout is not None and self.is_no_time(timeout)):
            return bool(is_ready())
        self.suspend(is_ready, timeout)
        return bool(is_ready())

    def is_no_time(self, seconds: Any) -> bool:
        if self.is_early:  # just before a deadline, the little that is left of it is a real wait
            return bool(seconds <= 0)
        return bool(seconds < NOISE)

    def milliseconds(self, seconds: float) -> int:
        """Round a duration. One computed from clocks includes their lateness, which must not refine the tick."""
        exact = seconds * 1000
        if abs(exact - round(exact)) < _LITERAL_ERROR:
            return round(exact)

        tick = self.world.tick
        whole_ticks = round(exact / tick) * tick
        lateness = min(self.now // tick, self.world.max_overshoots) * OVERSHOOT / 1e6
        if abs(exact - whole_ticks) < lateness + _SLACK:
            return whole_ticks
        self.world.has_rounded_durations |= abs(exact - round(exact)) >= lateness + _SLACK
        return round(exact)

    def suspend(
        self, is_ready: Callable[[], object] | None, timeout: Any = None, is_interruptible: bool = True
    ) -> None:
        thread = self.running
        if thread is None:
            self.note_lack_of_thread()
            refuse("a property or an invariant waits", "let it only read, without taking a lock")
        self._refuse_lazy_wait()
        thread.is_ready = is_ready
        self.is_quiet = False
        if timeout is not None and timeout != math.inf:
            thread.deadline = self.now + self.world.duration(max(self.milliseconds(float(timeout)), not self.is_early))
        thread.is_interruptible = is_interruptible and is_ready is not None
        self._scheduler.switch()
        while thread.signals and thread.is_interruptible:
            self._interrupt(thread)
        thread.is_ready = thread.deadline = None
        if is_ready is not None:
            thread.spin = Spin()

    def _refuse_lazy_wait(self) -> None:
        if self.lazy_import is not None:
            refuse(f"the lazy import of {self.lazy_import} waits", "import that module without lazy")

    def _interrupt(self, thread: Thread) -> None:
        """Run handlers within a wait. Unless one raises, the wait goes on until the same deadline (PEP 475)."""
        is_ready = None if thread.spin.is_asleep else thread.is_ready
        thread.interrupted_deadlines.append(thread.deadline)
        thread.is_ready = thread.deadline = None
        thread.spin = Spin()
        try:
            self.process.run_signal_handlers()
        except BaseException:
            thread.interrupted_deadlines.pop()
            raise

        thread.is_ready = is_ready
        thread.deadline = thread.interrupted_deadlines.pop()
        thread.is_interruptible = True
        self._scheduler.switch()

    def wake_one(self) -> None:
        """End one of the waits whose time is over."""
        due = [thread for thread in self.threads if thread.deadline is not None and thread.deadline <= self.now]
        # After a preemption, other threads may be ready, and may run while the preempted one stays behind.
        is_optional = any(thread.is_preempted for thread in due) and any(map(_is_ready, self.threads))
        if due and (k := self.process.choose([Unshown] * (len(due) + is_optional), False)) < len(due):
            due[k].is_ready = None

    @property
    def is_preemptible(self) -> bool:
        return self._preemption_points > 0 and self.running is not None and not self.is_shut_down

    def may_preempt(self) -> None:
        """Let the running thread lose the processor here, if the fault ``preemption`` has struck this process."""
        thread = self.running
        if not self.is_preemptible or thread is None or not self.process.is_struck_by_preemption():
            return
        if not is_suspendable(sys._getframe()):
            return

        self._preemption_points -= 1
        if not self._preemption_points:
            self.world.assumptions.add(departures.EARLY_PREEMPTION.format(count=_MAX_PREEMPTION_POINTS))

        place = caller()
        where = f" at {os.path.basename(place.file)}:{place.line}" if place else ""
        preemption = Mishap(f"to preempt a thread{where}", f"a thread is preempted{where}", is_last=True)
        options = [*[Unshown] * self.world.odds_against_preemption, preemption]
        if options[self.process.choose(options, False)] is not Unshown:
            del place, where, preemption, options  # this frame is part of the state
            self.end_step()

    def end_step(self) -> None:
        """Let the running thread go on in a later step of this tick."""
        thread = self.running
        assert thread is not None
        self._refuse_lazy_wait()
        thread.is_ready = _has_processor
        thread.is_interruptible = False
        thread.deadline = self.now
        self._scheduler.switch()
        thread.is_ready = thread.deadline = None

    def shut_down(self, error: BaseException | None = None) -> NoReturn:
        """End all threads at once, without running any more of their code."""
        self.error = self.error or error
        self.is_shut_down = True
        raise StepAborted(*filter(None, [error]))

    def discard(self) -> None:
        """Free the threads. Only the thread of the system that has run them can unwind them."""
        self.is_shut_down = True
        _discarded.setdefault(self._os_thread, []).extend(self.threads)
        self.threads = []

        with using(None):
            for thread in _discarded.pop(get_ident(), ()):
                if thread.greenlet:
                    try:
                        thread.greenlet.parent = getcurrent()
                        thread.greenlet.throw()
                    except ValueError, GreenletError:  # the system has reused the number of a thread that ended
                        continue

    @property
    def is_resumable(self) -> bool:
        return self._scheduler is getcurrent()

    def open(self, resource: Any) -> int:
        """Return a new descriptor for a socket or a file."""
        descriptor = lowest_free(self.descriptors, _FIRST_DESCRIPTOR)
        self.descriptors = dict(sorted([*self.descriptors.items(), (descriptor, resource)]))
        return descriptor


class Unshown:
    """An option of the scheduler, which a report does not list."""


class Phrase(str):
    """An option that a report shows without quotes."""

    __repr__ = str.__str__


class Draw(Phrase):
    """A random number or the order of a set. A timeline leaves out those of libraries."""


class RandomNumber(Draw):
    """A result of the module ``random``."""


class Unlisted(Phrase):
    """An option that the timeline of a counterexample does not list among the choices."""


class Mishap(Unlisted):
    """An option that a timeline shows as a fault, with the text ``event``.

    is_last: whether it comes after all else that the move does.
    is_outgoing: the direction of the segment that is lost, if one is.
    """

    event: str
    is_last: bool
    is_outgoing: bool | None

    def __new__(cls, text: str, event: str = "", is_last: bool = False, is_outgoing: bool | None = None) -> Mishap:
        option = super().__new__(cls, text)
        option.event = event
        option.is_last = is_last
        option.is_outgoing = is_outgoing
        return option


_discarded: dict[int, list[Thread]] = {}
_unfinished: set[greenlet] = set()
"""Keeps waiting threads from the garbage collector. On Python 3.15, collecting one can crash the interpreter."""


class using:
    """Makes a machine the current one. Each step does so several times, and a generator would take thrice as long."""

    def __init__(self, machine: Machine | None) -> None:
        self._machine = machine

    def __enter__(self) -> None:
        self._before = Machine.current
        Machine.current = self._machine

    def __exit__(self, *exception: object) -> None:
        Machine.current = self._before


def _report_unraisable(details: Any, report: Callable[[Any], object] = sys.unraisablehook) -> None:
    """A finalizer of any name, as in ``__del__ = close``, is stopped when it runs after the end of its process."""
    is_of_program = any(f"{HIDDEN}rewritten" in frame.f_globals for frame, _ in walk_tb(details.exc_traceback))
    if not isinstance(details.exc_value, StepAborted | GreenletExit) and (is_alive() or not is_of_program):
        report(details)


sys.unraisablehook = _report_unraisable


def is_alive() -> bool:
    """Return whether code runs on behalf of a process, and not because one is thrown away."""
    return Machine.current is not None and not Machine.current.is_shut_down


def may_preempt() -> None:
    """Called before each use of a socket or a file."""
    if Machine.current is not None:
        Machine.current.may_preempt()


def fatal() -> type[BaseException]:
    """Return what no handler of a program may catch."""
    return StepAborted if is_alive() else BaseException


def caught(held: list[Any], depth: int) -> None:
    """Called as a handler or a ``finally`` block begins."""
    error = sys.exception()
    held[depth:] = [error]
    if error is not None and Machine.current is not None:
        # A report names the line of an exit, and only its traceback tells a program's interrupt from the user's.
        if not isinstance(error, SystemExit | KeyboardInterrupt):
            Machine.current.caught.append(error)
        Machine.current.is_quiet = False
        notice_exception()


def note_swallowed(error: BaseException | None, handler: FrameType) -> None:
    if error is not None and Machine.current is not None and Machine.current.process is not None:
        Machine.current.world.swallowed.note(error, handler, is_users(handler.f_code.co_filename))


def notice_exception() -> None:
    """If the present exception rejects a time, have the step taken again with clocks that return plain floats."""
    error = sys.exception()
    if Machine.current is not None and isinstance(error, Exception):
        for part in error.args:
            text = part.__name__ if type(part) is type else part
            if type(text) is str and (rejection := _REJECTED_TIME.search(text)):
                Machine.current.world.make_plain(rejection[0] == "Seconds", caller())
                return


def quiet() -> bool:
    """Called before an argument of ``print`` is evaluated, and ``shown`` after."""
    was_quiet = current().is_quiet
    current().is_quiet = True
    return was_quiet


def shown(was_quiet: bool, text: Any = None) -> Any:
    current().is_quiet = was_quiet
    return text


def current() -> Machine:
    """Return the machine whose code runs."""
    if Machine.current is None or Machine.current.is_shut_down:
        raise StepAborted
    return Machine.current


def of_process() -> Machine:
    """Return the machine for an effect that belongs to one process, which a shared import must not have."""
    machine = current()
    if machine.process is None:
        raise Impure
    return machine


def assume(departure: departures.NamedDeparture) -> None:
    if Machine.current is not None:
        Machine.current.world.assumptions.add(departure)


def refuse(problem: str, remedy: str) -> NoReturn:
    of_process().shut_down(ModelMistake(problem, remedy, caller()))


def caller() -> Position | None:
    return position_in(frames_of(sys._getframe()))


def frames_of(frame: FrameType | None) -> list[FrameType]:
    """Return a frame and its callers."""
    frames = []
    while frame is not None:
        frames.append(frame)
        frame = frame.f_back
    return frames


def is_own_code(frame: FrameType | None) -> bool:
    """Return whether the first frame outside of the machine runs the user's own code."""
    while frame is not None and _is_machines(frame.f_code.co_filename):
        frame = frame.f_back
    return frame is not None and is_users(frame.f_code.co_filename)


def is_suspendable(innermost: FrameType) -> bool:
    """Return whether a thread may be stopped where it does not ask to wait: all its pending values are visible."""
    if current().is_quiet or current().lazy_import is not None:
        return False

    for frame in frames_of(innermost):
        code = frame.f_code
        if _is_machines(code.co_filename):
            continue
        is_rewritten = f"{HIDDEN}rewritten" in frame.f_globals and code.co_filename[0] != "<"
        is_class_body = not code.co_flags & CO_OPTIMIZED and frame.f_locals is not frame.f_globals
        if not is_rewritten or is_class_body or code.co_name in _FINALIZERS:
            return False
    return True


_is_machines = cache(is_checker_file)


def position_in(frames: Sequence[FrameType]) -> Position | None:
    """Return the innermost line of the user's own code; failing that, of an installed package."""
    own = (frame for frame in frames if is_users(frame.f_code.co_filename))
    installed = (frame for frame in frames if "-packages" in frame.f_code.co_filename)
    return next((Position(frame.f_code.co_filename, frame.f_lineno, 1) for frame in chain(own, installed)), None)


def lowest_free(taken: Iterable[int], least: int) -> int:
    numbers = set(taken)
    return next(number for number in count(least) if number not in numbers)
