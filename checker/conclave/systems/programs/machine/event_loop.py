"""The timers of asyncio's event loop.

Timers that are due in the same tick are really microseconds apart. Those that were set one after the other keep their
order; among the others it is a choice. Another choice is whether they fire in the same round of the loop.
"""

import math
from bisect import bisect_right, insort
from types import SimpleNamespace
from typing import Any

from conclave.systems.programs import departures
from conclave.systems.programs.machine.clock import Instant
from conclave.systems.programs.machine.scheduler import Unshown, current

_FEW_TIES = 2
"""Up to this many timers of a tick, the later may fire in any round. Of more, it waits until the loop is idle."""
_SOME_TIES = 4
"""Beyond this many, only the first may fire in a round of its own."""
_MOST_ROUNDS = 12
"""After so many rounds, a timer fires even if the loop is not idle."""


def adjust_timers(base_events: Any) -> None:
    events = base_events.events

    class TimerHandle(events.TimerHandle):  # type: ignore[name-defined,misc]
        # ``follows``: whether it was set just after its predecessor in the list, and for the same time.
        __slots__ = ("follows",)

    set_timer = base_events.BaseEventLoop.call_later

    def call_later(loop: Any, delay: Any, *arguments: Any, **keywords: Any) -> Any:
        """When the loop waits for a timer, the line that has set it is no longer on the stack."""
        if type(delay) in (int, float) and 0 < delay < math.inf:
            current().world.note_place(round(delay * 1000))
        return set_timer(loop, delay, *arguments, **keywords)

    base_events.BaseEventLoop.call_later = call_later
    events.TimerHandle = TimerHandle
    base_events.heapq = SimpleNamespace(heappush=_add, heappop=_take)
    # asyncio only marks a cancelled timer, which would stay in the state until its time.
    base_events.BaseEventLoop._timer_handle_cancelled = lambda loop, timer: _remove(loop._scheduled, timer)


def _are_tied(one: Any, other: Any) -> bool:
    if type(one._when) is Instant or type(other._when) is Instant:
        return bool(one._when == other._when or abs(_nanoseconds(one) - _nanoseconds(other)) < 500_000)
    return bool(abs(float(one._when) - float(other._when)) < 5e-4)


def _nanoseconds(timer: Any) -> float:
    return timer._when.known(current())[0] if type(timer._when) is Instant else float("nan")


def _add(timers: list[Any], timer: Any) -> None:
    place = bisect_right(timers, timer)
    timer.follows = place > 0 and _is_same_reading(timers[place - 1]._when, timer._when)
    timers.insert(place, timer)


def _is_same_reading(one: Any, other: Any) -> bool:
    """Return whether two deadlines are equal, and come from the present tick."""
    if type(one) is Instant and type(other) is Instant:
        return one.value == other.value and one.read == other.read == current().now
    return type(one) is not Instant and type(other) is not Instant and float(one) == float(other)


def _remove(timers: list[Any], timer: Any) -> None:
    place = next((k for k, other in enumerate(timers) if other is timer), None)
    if place is not None:
        del timers[place]
        if place < len(timers):
            timers[place].follows &= timer.follows


def _choose(options: int) -> int:
    return int(current().process.choose([Unshown] * options, False))


def _take(timers: list[Any]) -> Any:
    """Return the last timer that fires in this round, of those of one tick. The earlier ones are made ready."""
    loop = timers[0]._loop
    ties = 1
    while ties < len(timers) and _are_tied(timers[0], timers[ties]):
        ties += 1

    # If the loop is late, as after a pause, all of them are overdue.
    is_late = ties > 1 and loop.time() - timers[0]._when > 5e-4
    sizes = [ties] if is_late else [ties, *range(1, ties if ties <= _SOME_TIES else 2)]
    size = sizes[_choose(len(sizes))]
    if ties > _FEW_TIES:
        current().world.assumptions.add(departures.TIED_TIMERS)

    batch = []
    for taken in range(size):
        heads = [timer for k, timer in enumerate(timers[: ties - taken]) if k == 0 or not timer.follows]
        batch.append(heads[_choose(len(heads))])
        _remove(timers, batch[-1])
        batch[-1]._scheduled = False

    if size < ties:
        # The loop takes whatever is due, so the rest has to be out of its sight.
        loop.call_soon(_put_back, loop, timers[:], 0, ties <= _FEW_TIES)
        timers.clear()
    loop._ready.extend(batch[:-1])
    return batch[-1]


def _put_back(loop: Any, timers: list[Any], rounds: int, is_free: bool) -> None:
    """Runs once in each round, until the timers may fire in the next."""
    is_busy = bool(loop._ready) and rounds < _MOST_ROUNDS
    if is_busy and not (is_free and _choose(2)):
        loop.call_soon(_put_back, loop, timers, rounds + 1, is_free)
        return

    for timer in [timer for timer in timers if timer._cancelled]:
        _remove(timers, timer)
    meanwhile = loop._scheduled[:]
    loop._scheduled[:] = timers
    for timer in meanwhile:
        insort(loop._scheduled, timer)
