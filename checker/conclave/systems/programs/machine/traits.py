"""What differs between real processes: the settings of their clocks, their pids, and the hashes of their strings.

Each trait is a choice or a function of the process, and is kept in ``Machine.traits``, which is part of the state.
"""

import hashlib
import sys
from typing import Any

from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import Machine, Phrase, Unlisted, is_own_code, of_process

OWN_UPTIME = "uptime as a number"
SKEWED = "skewed wall clocks"
_HASH_IN_VIEWS = "hash in views"
"""Features of the world, with each of which a process chooses a trait at its start."""
_HOUR = 3600
FIRST_PID = 1000
_HASH_BITS = 64
_INDIFFERENT = ("attr._make", "sqlalchemy.util.langhelpers")
"""Modules that use the hash of a name only to tell their classes and symbols apart."""


def choose_traits(machine: Machine, is_restart: bool) -> None:
    """Choose the traits that cannot wait for their first use, since that may be in ``leader``."""
    process = machine.process
    features = machine.world.features

    # The first process serves as the reference, against which each other one is earlier or later.
    if OWN_UPTIME in features and (process.me or is_restart):
        options = [Unlisted("a long uptime"), Phrase("a short uptime")]
        machine.traits["is young"] = bool(process.choose(options, False))

    if SKEWED in features:
        machine.traits["skew"] = choose_skew(process)

    if _HASH_IN_VIEWS in features:
        _choose_hash_seed(machine)


def choose_skew(process: Any) -> int:
    """Return the ticks by which the wall clock of a program or a server is ahead."""
    ticks = range(process.config.setting("skew") + 1)
    options = [Phrase(f"a wall clock that is {k * process.world.tick / 1000:g} s ahead") for k in ticks]
    return int(process.choose(options, False))


def uptime_offset(machine: Machine) -> int:
    """Return the seconds by which ``monotonic()`` of this process differs from the usual uptime."""
    offset: int = (machine.process.me + 1) * _HOUR
    return -offset if machine.traits.get("is young") else offset


def getpid() -> int:
    machine = of_process()
    process = machine.process
    first: int = FIRST_PID + process.me

    # The standard library only asks whether it has been forked. Counting lives for that would multiply the states.
    module = sys._getframe(1).f_globals.get("__name__", "")
    if is_stdlib(module) and not module.startswith("multiprocessing"):
        return first

    if "life" not in machine.traits:
        machine.traits["life"] = process.ids.count_draw((("pid", 0),))[0]
        machine.world.assumptions.add(departures.DISTINCT_PIDS)
    return int(first + machine.traits["life"] * process.config.size)


def salted_hash(value: Any, /) -> int:
    """``hash``. Dicts and sets need the real one, so it is salted only if the program's own code asks for a number."""
    machine = Machine.current
    caller = sys._getframe(1)
    if machine is None:
        return _real_hash(value)
    if machine.process is None or caller.f_code.co_name == "__hash__" or not is_own_code(caller):
        has_text = _has_text(value)
        machine.has_hashed_text |= has_text
        module = caller.f_globals.get("__name__")
        if has_text and caller.f_code.co_name != "__hash__" and not is_stdlib(module) and module not in _INDIFFERENT:
            machine.world.assumptions.add(departures.LIBRARY_HASHES)
        return _real_hash(value)

    machine.has_hashed_text = _has_text(value)
    real = _real_hash(value)
    if not machine.has_hashed_text:
        return real

    base, is_inverted = divmod(_seed(machine), 2)
    text = repr((machine.process.me, base, _stable(value))).encode()
    salted = int.from_bytes(hashlib.shake_128(text).digest(_HASH_BITS // 8), signed=True)
    # The complement reverses every comparison of two hashes, and changes the parity.
    return ~salted if is_inverted else salted


def _real_hash(value: Any) -> int:
    try:
        return hash(value)
    except TypeError as error:  # it is raised anew, or it would count as a gap of the machine
        raise TypeError(*error.args) from None


def _seed(machine: Machine) -> int:
    process = machine.process
    if "hash seed" not in machine.traits:
        if machine.running is None:  # a property cannot choose, so the next attempt does at the start
            machine.world.use(_HASH_IN_VIEWS)
        _choose_hash_seed(machine)

    seeds = process.setting("hash_seeds")
    machine.world.assumptions.add(departures.HASH_SEEDS.format(count=seeds))
    return int(machine.traits["hash seed"])


def _choose_hash_seed(machine: Machine) -> None:
    options = [Phrase(f"hash seed {k}") for k in range(machine.process.setting("hash_seeds"))]
    machine.traits["hash seed"] = machine.process.choose(options, False)


def _has_text(value: Any) -> bool:
    if issubclass(type(value), tuple | frozenset):
        return any(map(_has_text, value))
    return issubclass(type(value), str | bytes) and len(value) > 0


def _stable(value: Any) -> Any:
    """Return what equal values share. For strings and tuples, it does not depend on the checker's own hash seed."""
    if issubclass(type(value), str):
        return str.__repr__(value)
    if issubclass(type(value), bytes):
        return bytes.__repr__(value)
    if issubclass(type(value), tuple):
        return [*map(_stable, value)]
    if issubclass(type(value), frozenset):
        return sorted(repr(_stable(member)) for member in value)
    return None if value is None else hash(value)
