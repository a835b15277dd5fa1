"""The order in which a program sees the members of a set.

The order of numbers follows from the history of the set, and is part of the state. That of strings depends on the hash
seed of the process, so it is a choice. A process remembers each pair that it has seen, and sees it in that order again.
The sets ask ``in_order`` themselves, whoever reads them: see ``actors/observed_sets.py``.
"""

from itertools import combinations
from types import FrameType
from typing import Any

from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.systems.actors.checked_code import is_users
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import Draw, Impure, Machine, frames_of

_ALL_ORDERS = 4
"""Up to this many members, each order is tried."""
_INDIFFERENT = (
    "charset_normalizer.constant.",  # sorts the names of encodings afterwards
    "jinja2.async_utils.",  # copies the attributes of a function
    "pydantic._internal.",  # fills tables of constraints and fields
    "redis.utils.",  # looks for deprecated arguments
    "sqlalchemy.",  # fills tables, and imports its parts
)
"""Modules and packages that read sets in order, but on whose order no result depends."""
_SCHEDULERS = ("asyncio.", "concurrent.futures.", "threading.")
"""These go through sets of threads and futures, whose hashes the loader has made equal."""


def _name(value: Any) -> str | None:
    """Return a text that identifies a member of a set; None for an object that is only itself."""
    cls: Any = type(value)
    for base in (str, bytes, int, float, type(None)):
        if issubclass(cls, base):
            return base.__repr__(value)  # type: ignore[call-arg]

    if issubclass(cls, tuple | frozenset):
        parts = list(value)
    elif hasattr(cls, "__members__"):  # an enum
        parts = [value.name]
    elif hasattr(cls, "__dataclass_fields__") and cls.__hash__ is not object.__hash__:
        # ``dataclasses.fields`` does not know the fields that a program's own copy of that module has made.
        parts = [getattr(value, name, None) for name, field in value.__dataclass_fields__.items() if field.compare]
    else:
        return None

    names = [name for name in map(_name, parts) if name is not None]
    if len(names) < len(parts):
        return None
    if issubclass(cls, frozenset):
        names.sort()
    return f"({', '.join(names)})"


def in_order(members: Any, reader: FrameType) -> list[Any] | None:
    """Return the members of a set in the order of this process; None if that is the order that Python has."""
    machine = Machine.current
    if machine is None or machine.is_shut_down or machine.is_quiet:
        return None
    guests = [frame for frame in frames_of(reader) if f"{HIDDEN}rewritten" in frame.f_globals]
    guest = next((frame for frame in guests if _module_of(frame) != "_weakrefset."), None)
    if guest is None or _module_of(guest).startswith(_INDIFFERENT):  # without a guest, the checker reads it
        return None
    if machine.process is None and _is_importing_stdlib(guests):
        return None

    by_name: dict[Any, Any] = {_name(member): member for member in members}
    if None in by_name or len(by_name) < len(members):
        if not _module_of(guest).startswith(_SCHEDULERS):
            machine.world.assumptions.add(departures.SETS_OF_OBJECTS)
        return None
    if len(members) > _ALL_ORDERS and (machine.process is None or not is_users(guest.f_code.co_filename)):
        machine.world.assumptions.add(departures.LARGE_SETS_IN_LIBRARIES.format(count=_ALL_ORDERS))
        return None
    if machine.process is None:
        raise Impure
    return [by_name[name] for name in _arrange(machine, sorted(by_name))]


def _module_of(frame: FrameType) -> str:
    return f"{frame.f_globals.get('__name__')}."


def _is_importing_stdlib(frames: list[FrameType]) -> bool:
    """The standard library reads sets at import only to make character classes and other sets of them."""
    importers = (frame.f_globals.get("__name__") for frame in frames if frame.f_code.co_name == "<module>")
    return is_stdlib(next(importers, None))


def _arrange(machine: Machine, names: list[str]) -> list[str]:
    process = machine.process
    seen: frozenset[str] = machine.traits.get("set order", frozenset())
    is_free = machine.running is not None and len(names) <= _ALL_ORDERS
    is_backwards = None

    order = []
    while names:
        firsts = [name for name in names if not any(f"{other} {name}" in seen for other in names)] or names
        if len(firsts) == 1:
            first = firsts[0]
        elif is_free:
            first = firsts[process.choose([Draw(f"{name} as next in a set") for name in firsts], False)]
        else:
            if is_backwards is None:
                is_backwards = _is_backwards(machine)
            first = firsts[-1 if is_backwards else 0]
        order.append(first)
        names = [name for name in names if name != first]

    if machine.running is not None:
        pairs = combinations(order, 2)
        machine.traits["set order"] = seen | {f"{a} {b}" for a, b in pairs if f"{b} {a}" not in seen}
    return order


def _is_backwards(machine: Machine) -> bool:
    if machine.running is None:  # a property cannot choose, but processes can still differ
        machine.world.assumptions.add(departures.SETS_IN_PROPERTIES)
        return bool(machine.process.me % 2)

    machine.world.assumptions.add(departures.LARGE_SETS.format(count=_ALL_ORDERS))
    return bool(machine.process.choose([Draw("a set in ascending order"), Draw("a set in descending order")], False))
