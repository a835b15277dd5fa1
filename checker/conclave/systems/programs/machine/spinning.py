"""Busy loops. A thread that comes back to the same state can only wait: for another thread, an event or the clock."""

import sys
from collections.abc import Hashable

from greenlet import greenlet

from conclave.systems.actors.frames import UnreadableState
from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import Machine, Spin, Thread, current, is_suspendable

_FIRST_LOOK = 64
"""The rounds after which the state is read. For a loop that makes progress, the next look comes ever later."""
_BACKOFF = 8
_LONGEST_CYCLE = 4
_READINGS_PER_TICK = 20_000
"""A thread that reads the clock so often without a wait is polling it, even if it counts its rounds."""
_FAILURES_PER_TICK = 300
"""A thread that tries a socket so often in vain, without a wait, is polling it."""


def next_round() -> None:
    """Called in each round of a ``while`` loop in the program's own code."""
    machine = Machine.current
    if machine is None or machine.running is None or machine.process is None:
        return

    spin = machine.running.spin
    spin.rounds += 1
    is_due = spin.rounds >= _FIRST_LOOK * _BACKOFF**spin.looks
    if is_due and is_suspendable(sys._getframe(1)) and _has_come_back(machine, machine.running):
        _wait_for_change(machine)


def yield_processor() -> None:
    """``sleep(0)``. It is a sign of a busy loop, and each one is a choice among threads, so the look comes at once."""
    machine = current()
    if machine.running is not None:
        machine.running.spin.rounds += _FIRST_LOOK // 2
    machine.suspend(None)


def note_reading(machine: Machine) -> None:
    """Called before a clock is read."""
    if machine.running is None:
        return

    machine.running.spin.readings += 1
    if machine.running.spin.readings > _READINGS_PER_TICK and is_suspendable(sys._getframe(1)):
        machine.world.assumptions.add(departures.READINGS_TAKE_TIME.format(count=_READINGS_PER_TICK))
        machine.suspend(bool, _tick(machine))


def note_polling() -> None:
    """Called when a result can change without an event: a peer restarts or begins to listen, or TIME_WAIT ends."""
    if (thread := current().running) is not None:
        thread.spin.readings += 1
        thread.spin.has_polled = True


def note_failure() -> None:
    """Called when a connection is refused, or a socket that does not wait has nothing to read."""
    machine = current()
    if machine.running is None:
        return

    machine.running.spin.failures += 1
    if machine.running.spin.failures > _FAILURES_PER_TICK and is_suspendable(sys._getframe(1)):
        machine.world.assumptions.add(departures.FAILURES_TAKE_TIME.format(count=_FAILURES_PER_TICK))
        machine.suspend(bool, _tick(machine))
        # A request through a library takes about a millisecond, so a short tick has room for only a few.
        machine.running.spin.failures = max(_FAILURES_PER_TICK - machine.world.tick, 0)


def _tick(machine: Machine) -> float:
    """Return the seconds until the clocks show a later time."""
    return 0 if machine.is_early else machine.world.tick / 1000


def _has_come_back(machine: Machine, thread: Thread) -> bool:
    spin = thread.spin
    # Only from another greenlet can the frames of this one be read.
    state = greenlet(_state).switch(machine)

    # A first round that has changed nothing, and made no choice, would only be repeated: that saves a second look.
    if state == spin.last_state and spin.choices == len(machine.process.chosen):
        spin.states[state] = 0
    spin.last_state = None

    if state is not None and state in spin.states:
        spin.has_read_clock = spin.readings > spin.states[state]
        spin.is_news = state not in machine.spun
        machine.spun.add(state)
        spin.last_state = state if machine.world.is_absolute else None  # otherwise, time changes the state
        return True

    spin.states[state] = spin.readings
    if state is None or len(spin.states) > _LONGEST_CYCLE:
        spin.states.clear()
        spin.looks += 1
    return False


def _state(machine: Machine) -> Hashable:
    try:
        state: Hashable = machine.process.state_in_step()
    except UnreadableState, RecursionError:
        return None
    return state


def _is_stirred() -> bool:
    """The condition for which a spinning thread waits. ``Machine.run`` ends the wait."""
    return False


def _wait_for_change(machine: Machine) -> None:
    thread = machine.running
    assert thread is not None

    if thread.spin.has_polled and machine.process.enables_peers():
        machine.end_step()
        thread.spin = Spin(rounds=_FIRST_LOOK)
        return

    before = thread.spin
    before.is_asleep = True
    machine.suspend(_is_stirred, _tick(machine) if before.has_read_clock else None)
    thread.spin.rounds = _FIRST_LOOK  # most likely, it goes on spinning
    thread.spin.last_state = before.last_state
    thread.spin.choices = len(machine.process.chosen)
