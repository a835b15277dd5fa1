"""The module ``time`` of a program.

A clock returns an ``Instant``, which is no number: the state holds only its distance from now, and not even that once
it is older than ``World.memory``. Any use that needs more retunes the world: to a longer memory, or to absolute time,
in which clocks return floats and the search has a horizon. So nothing is forgotten on which a step depends.

The tick also divides each duration that the program's own code adds to a time or compares with one. For that, the
floats that this code gets are ``Seconds``.
"""

import math
import operator
import os
import sys
import time
from calendar import timegm
from collections.abc import Callable
from typing import Any, NoReturn

from conclave.systems.programs import departures
from conclave.systems.programs.machine import traits
from conclave.systems.programs.machine.scheduler import (
    OVERSHOOT,
    Machine,
    caller,
    current,
    is_own_code,
    of_process,
    refuse,
)
from conclave.systems.programs.machine.spinning import note_reading, yield_processor
from conclave.systems.programs.machine.timeouts import require_seconds

WALL = 1_700_000_000
UPTIME = 1_000_000
"""What ``time()`` and ``monotonic()`` show at the beginning, in seconds."""
NANOSECONDS = 1_000_000
"""In a millisecond."""
_STAGGER = 1000
"""Nanoseconds by which the wall clock of each process is ahead of the previous one's. ``datetime`` can tell that."""
_MOMENT = 100
"""Nanoseconds by which the last reading of a clock is later than another one of the same tick."""
_FAR = 3000
"""Seconds. A time that is further from what it is compared with belongs to another clock, or stands for "never"."""
_ZONE = "time zone"
"""A trait of a process that has called ``tzset``."""
_EPOCHS = dict.fromkeys((0, 5, 8, 11), WALL) | dict.fromkeys((1, 4, 6, 7, 9), UPTIME)
"""By the numbers of Linux: REALTIME and MONOTONIC with their variants, TAI and BOOTTIME."""

_COMPARISONS = ("lt", "le", "gt", "ge", "eq", "ne")
_OTHER_USES = (
    *("abs", "ceil", "divmod", "floor", "floordiv", "hash", "int", "mod", "mul", "neg", "pos", "pow"),
    *("rdivmod", "reduce_ex", "rpow", "rfloordiv", "rmod", "rmul", "round", "rsub", "rtruediv", "truediv", "trunc"),
)


class _Reading:
    """What is derived from a clock. Each use that a subclass does not define needs the exact number."""

    __slots__ = ()

    def _needs_number(self, *arguments: Any) -> NoReturn:
        raise NotImplementedError

    def _sign(self, other: Any) -> Any:
        """Return a number that compares with 0 as this value does with ``other``."""
        raise NotImplementedError

    def _text(self) -> str:
        raise NotImplementedError

    def _estimate(self) -> float:
        raise NotImplementedError

    def __format__(self, specification: str = "") -> str:
        return self._text() if _is_quiet() else self._needs_number()

    def __float__(self) -> float:
        return self._estimate() if _is_quiet() else self._needs_number()

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_") or not hasattr(float, name):
            raise AttributeError(f"'float' object has no attribute {name!r}")
        return getattr(_Reading.__float__(self), name)

    def __repr__(self) -> str:
        return self.__format__()

    @property  # type: ignore[misc]
    def __class__(self) -> Any:  # ``isinstance(value, float)`` asks for it
        return type(self) if _is_quiet() else float

    def __deepcopy__(self, memo: object = None) -> Any:
        return self

    __copy__ = __deepcopy__


def _is_quiet() -> bool:
    return Machine.current is None or Machine.current.is_quiet


def _is_number(value: Any) -> bool:
    return issubclass(type(value), int | float)


def as_number(value: Any) -> Any:
    """Stands around the argument of ``type``, which has to answer ``float`` for a time."""
    return float(value) if type(value) in (Instant, Age, Seconds) else value


def _lead(one: object, other: object) -> int:
    """Return the nanoseconds by which one of two times with the same value is later: no two readings are equal."""
    last = Machine.current and Machine.current.last_reading
    return _MOMENT * ((one is last) - (other is last)) if type(one) is type(other) else 0


def _refine(seconds: float) -> None:
    """Let a tick fall on the moment that is so far from now, if the program's own code asks for it."""
    machine = Machine.current
    if machine is None or machine.process is None or machine.is_quiet or machine.is_shut_down:
        return
    is_invariant = machine.running is None and not machine.process.viewer.is_open
    if abs(seconds) < _FAR and not is_invariant and is_own_code(sys._getframe()):
        machine.world.refine(machine.milliseconds(float(seconds)))


def _comparison(compare: Callable[[Any, Any], bool]) -> Any:
    def method(self: _Reading, other: Any) -> Any:
        if _is_number(other) or type(other) in (Instant, Age):
            return compare(self._sign(other), 0)
        return NotImplemented

    return method


def _other_use(name: str) -> Any:
    return lambda self, *arguments: getattr(_Reading.__float__(self), name)(*arguments)


for _name in _COMPARISONS:
    setattr(_Reading, f"__{_name}__", _comparison(getattr(operator, _name)))
for _name in _OTHER_USES:
    setattr(_Reading, f"__{_name}__", _other_use(f"__{_name}__"))


class Instant(_Reading):
    """``value`` nanoseconds after ``epoch``, derived from a reading at the time ``read``; if blurred, any earlier."""

    __slots__ = ("epoch", "is_blurred", "read", "value")

    def __init__(self, epoch: int, value: int, read: int, is_blurred: bool = False) -> None:
        self.epoch = epoch
        self.value = value
        self.read = read
        self.is_blurred = is_blurred

    def known(self, machine: Machine) -> tuple[int, bool]:
        """Return the value, and whether the state holds it only as an upper bound."""
        oldest = (machine.now - machine.world.memory) * NANOSECONDS
        if self.value < oldest and self.read != machine.now:
            return oldest, True
        return self.value, self.is_blurred

    def __add__(self, seconds: Any) -> Any:
        if not _is_number(seconds):
            return self._needs_number() if type(seconds) in (Instant, Age) else NotImplemented
        if not math.isfinite(seconds):
            return seconds
        _refine(seconds)
        value, is_blurred = self.known(current())
        if abs(seconds) < 1e-5:  # rounding to milliseconds would erase it
            shift = round(seconds * 1e9)
        else:
            shift = round(seconds * 1000) * NANOSECONDS
        return Instant(self.epoch, value + shift, self.read, is_blurred)

    __radd__ = __add__

    def __sub__(self, other: Any) -> Any:
        if type(other) is not Instant:
            return self + -other

        machine = current()
        mine, is_blurred = self.known(machine)
        theirs, is_theirs_blurred = other.known(machine)
        if self.epoch != other.epoch:
            self._needs_number()
        if is_blurred and is_theirs_blurred:
            machine.world.remember(None, caller())

        overshoot = -OVERSHOOT if machine.is_early else OVERSHOOT
        difference = mine - theirs + overshoot * ((self.read == machine.now) - (other.read == machine.now))
        if is_blurred or is_theirs_blurred:
            return Age(difference / 1e9, -1 if is_blurred else 1)
        return _watched((difference or _lead(self, other)) / 1e9, is_own_code(sys._getframe()))

    def _sign(self, other: Any) -> Any:
        if type(other) is Instant:
            are_old = all(not one.is_blurred and one.known(current())[1] for one in (self, other))
            if are_old and self.epoch == other.epoch:  # the state keeps the order of forgotten points in time
                return self.value - other.value
            return self - other
        if type(other) is Age or not (other == math.inf or other < self.epoch / 2 > -self.value / 1e9):
            self._needs_number()
        return -1 if other == math.inf else 1  # such as the 0 that stands for "never"

    def _needs_number(self, *arguments: Any) -> NoReturn:
        current().world.make_absolute(caller())

    def _estimate(self) -> float:
        return self.epoch + self.value / 1e9

    def _text(self) -> str:
        if Machine.current is None:
            return "a point in time"
        value, is_blurred = self.known(Machine.current)
        offset = round(value / NANOSECONDS) - Machine.current.now
        moment = f"now{offset / 1000:+g}s" if offset else "now"
        return f"before {moment}" if is_blurred else moment


class Age(_Reading):
    """A difference with a forgotten point in time: ``bound + scale * x`` seconds, for some positive ``x``."""

    __slots__ = ("bound", "scale")

    def __init__(self, bound: float, scale: float) -> None:
        self.bound = bound
        self.scale = scale

    def __add__(self, other: Any) -> Any:
        if not _is_number(other):
            self._needs_number()
        return Age(self.bound + other, self.scale)

    def __mul__(self, other: Any) -> Any:
        if not _is_number(other) or not other:
            self._needs_number()
        return Age(self.bound * other, self.scale * other)

    def __neg__(self) -> Any:
        return self * -1

    def __sub__(self, other: Any) -> Any:
        return self + -other

    def __rsub__(self, other: Any) -> Any:
        return -self + other

    def __truediv__(self, other: Any) -> Any:
        return self * (1 / other)

    def __bool__(self) -> bool:
        return bool(self._sign(0))

    __radd__ = __add__
    __rmul__ = __mul__

    def _sign(self, other: Any) -> Any:
        if not _is_number(other):
            self._needs_number()
        if not math.isfinite(other):
            return -other

        gap = (float(other) - self.bound) / self.scale
        _refine(gap + current().world.memory / 1000)  # the bound includes the memory, which need not be whole ticks
        if gap > 0:
            current().world.remember(gap * 1000, caller())
        return self.scale

    def _needs_number(self, *arguments: Any) -> NoReturn:
        current().world.remember(None, caller())

    def _estimate(self) -> float:
        return self.bound

    def _text(self) -> str:
        return f"{'more' if self.scale > 0 else 'less'} than {round(self.bound, 3):g}"


class Seconds(float):
    """A time or a duration, in units of which a second has ``scale``. A comparison refines the tick."""

    __slots__ = ("scale",)

    def __new__(cls, value: float, scale: float = 1) -> Seconds:
        self = float.__new__(cls, value)
        self.scale = scale
        return self

    def __reduce_ex__(self, protocol: Any) -> Any:
        return float, (float(self),)

    def __neg__(self) -> Seconds:
        return Seconds(-float(self), self.scale)

    def __abs__(self) -> Seconds:
        return Seconds(abs(float(self)), self.scale)

    __hash__ = float.__hash__
    scale: float


def _watched_comparison(name: str) -> Any:
    def method(self: Seconds, other: Any) -> Any:
        if _is_number(other) and abs(other) < 1e30 and name not in ("__eq__", "__ne__"):
            _refine((float(other) - float(self)) / self.scale)
        if float.__eq__(self, other) is True:
            return getattr(operator, name)(_lead(self, other), 0)
        return getattr(float, name)(self, other)

    return method


def _watched_operation(name: str, power: int) -> Any:
    """Return an operator that multiplies the scale by so high a power of its operand."""

    def method(self: Seconds, other: Any) -> Any:
        result = getattr(float, name)(self, other)
        if result is NotImplemented or (power and (type(other) is Seconds or not 0 < abs(other) < math.inf)):
            return result
        if name == "__sub__" and not result:
            result = _lead(self, other) / 1e9
        return Seconds(result, self.scale * abs(float(other)) ** power)

    return method


for _name in _COMPARISONS:
    setattr(Seconds, f"__{_name}__", _watched_comparison(f"__{_name}__"))
for _name, _power in {"add": 0, "radd": 0, "sub": 0, "rsub": 0, "mul": 1, "rmul": 1, "truediv": -1}.items():
    setattr(Seconds, f"__{_name}__", _watched_operation(f"__{_name}__", _power))


def _watched(seconds: float, is_own: bool) -> float:
    return Seconds(seconds) if is_own and not current().world.has_plain_times else seconds


def _is_read_by_user() -> bool:
    frame: Any = sys._getframe()
    while frame.f_globals is globals() or frame.f_code.co_qualname == "BaseEventLoop.time":
        frame = frame.f_back
    return is_own_code(frame)


def _read(epoch: int) -> Any:
    machine = of_process()
    machine.process.viewer.note_clock()
    note_reading(machine)

    is_own = _is_read_by_user()
    reading: Any
    if machine.world.is_absolute:
        reading = _watched(epoch + _elapsed(machine, epoch, is_own) / 1e9, is_own)
    else:
        reading = Instant(epoch, machine.now * NANOSECONDS, machine.now)
    if is_own and machine.running is not None and not machine.is_quiet:
        machine.last_reading = reading
    return reading


def _elapsed(machine: Machine, epoch: int, is_own: bool) -> int:
    """Return the nanoseconds that a clock shows beyond its epoch, in absolute time."""
    world = machine.world
    process = machine.process
    overshoots = -2 if machine.is_early else min(machine.now // world.tick, world.max_overshoots)
    elapsed = machine.now * NANOSECONDS + int(overshoots) * OVERSHOOT

    if epoch == UPTIME:
        if is_own and not machine.is_quiet:
            world.use(traits.OWN_UPTIME)
        return elapsed + traits.uptime_offset(machine) * 1000 * NANOSECONDS

    if not machine.is_quiet:
        world.assumptions.add(departures.FIXED_DATE)
    if not machine.is_quiet and process.setting("skew"):
        world.use(traits.SKEWED)
    elif not machine.is_quiet and process.config.size > 1:
        world.assumptions.add(departures.CLOCKS_AGREE)

    # No clock shows a whole second: ``isoformat`` would leave the fraction out, which Kubernetes rejects.
    place = process.me - process.config.size if machine.is_early else process.me + 1
    return int(elapsed + machine.traits.get("skew", 0) * world.tick * NANOSECONDS + place * _STAGGER)


def _read_nanoseconds(epoch: int) -> int:
    float(_read(epoch))  # whole numbers need absolute time
    machine = of_process()
    reading = epoch * 1000 * NANOSECONDS + _elapsed(machine, epoch, _is_read_by_user())

    # Each reading is later than the last, as far as there is room before the next tick.
    tick, earlier = machine.traits.get("readings", (None, 0))
    count = min(earlier + 1, OVERSHOOT - 1) if tick == machine.now else 0
    if machine.running is not None and not machine.is_quiet:
        machine.traits["readings"] = machine.now, count
    return reading + count


def _epoch_of(clock: int) -> int:
    if clock not in _EPOCHS:
        refuse(f"the program reads the clock {clock!r}, which is not virtual", "use time.monotonic or time.time")
    return _EPOCHS[clock]


def _calendar(seconds: Any = None) -> time.struct_time:
    if seconds is None:
        seconds = _read(WALL)
    if not hasattr(type(seconds), "__float__"):
        raise TypeError(f"'{type(seconds).__name__}' object cannot be interpreted as an integer")
    return time.gmtime(float(seconds))


def set_zone(zone: str) -> dict[str, Any]:
    """Give the process a value of ``TZ``, and return the variables of ``time`` that follow from it."""
    of_process().traits[_ZONE] = zone
    return _in_zone(lambda: {name: getattr(time, name) for name in ("altzone", "daylight", "timezone", "tzname")})


def _in_zone[T](convert: Callable[[], T]) -> T:
    """Only the C library knows all forms of ``TZ``, and it has one zone for the checker and all processes."""
    os.putenv("TZ", current().traits.get(_ZONE, "UTC"))
    try:
        time.tzset()
        return convert()
    finally:
        if "TZ" in os.environ:
            os.putenv("TZ", os.environ["TZ"])
        else:
            os.unsetenv("TZ")
        time.tzset()


def _has_zone() -> bool:
    return Machine.current is not None and _ZONE in Machine.current.traits


def _assume_utc() -> None:
    if Machine.current is not None and not Machine.current.is_quiet:
        Machine.current.world.assumptions.add(departures.UTC)


def _local_calendar(seconds: Any = None) -> time.struct_time:
    moment = _calendar(seconds)
    if _has_zone():
        return _in_zone(lambda: time.localtime(timegm(moment)))
    _assume_utc()
    return time.struct_time((*moment, "UTC", 0))


def _timestamp(moment: Any) -> float:
    if _has_zone():
        return _in_zone(lambda: time.mktime(moment))
    _assume_utc()
    years, month = divmod(moment[1] - 1, 12)  # ``timegm`` lets only the other fields overflow
    return float(timegm((moment[0] + years, month + 1, *moment[2:])))


def _format(layout: str, moment: Any = None) -> str:
    moment = moment or _local_calendar()
    if not _has_zone():
        if not any(field in str(layout) for field in ("%s", "%z", "%Z")):
            return time.strftime(layout, moment)
        _assume_utc()
    return _in_zone(lambda: time.strftime(layout, moment))


def _sleep(seconds: Any) -> None:
    require_seconds(seconds)
    if seconds < -1e-5:
        raise ValueError("sleep length must be non-negative")
    machine = of_process()
    if machine.is_no_time(seconds):
        yield_processor()
    else:
        machine.suspend(bool, seconds)  # ``bool()`` is false, so only the deadline ends this wait


TIME: dict[str, Any] = {
    **dict.fromkeys(("monotonic", "perf_counter"), lambda: _read(UPTIME)),
    **dict.fromkeys(("monotonic_ns", "perf_counter_ns"), lambda: _read_nanoseconds(UPTIME)),
    "gmtime": _calendar,
    "localtime": _local_calendar,
    **{name: getattr(time, name) for name in ("get_clock_info", "struct_time")},
    "timezone": 0,
    "altzone": 0,
    "daylight": 0,
    "tzname": ("UTC", "UTC"),
    "time": lambda: _read(WALL),
    "time_ns": lambda: _read_nanoseconds(WALL),
    "clock_gettime": lambda clock: _read(_epoch_of(clock)),
    "clock_gettime_ns": lambda clock: _read_nanoseconds(_epoch_of(clock)),
    "sleep": _sleep,
    "asctime": lambda moment=None: time.asctime(moment or _local_calendar()),
    "ctime": lambda seconds=None: time.asctime(_local_calendar(seconds)),
    "strftime": _format,
    "mktime": _timestamp,
}
