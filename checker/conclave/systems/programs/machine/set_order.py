"""The order in which the program's own code sees the members of a set.

The order of numbers follows from the history of the set, and is part of the state. That of strings depends on the hash
seed of the process, so it is a choice. A process remembers each pair that it has seen, and sees it in that order again.
"""

from __future__ import annotations

from itertools import combinations
from typing import Any

from conclave.systems.actors.set_reads import is_numeric, is_plain_set, is_reader
from conclave.systems.programs import departures
from conclave.systems.programs.machine.scheduler import Draw, Machine

_ALL_ORDERS = 4
"""Up to this many members, each order is tried."""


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


def _in_order(members: Any) -> list[Any] | None:
    """Return the members of a set in the order of this process; None if that is the order that Python has."""
    machine = Machine.current
    if not is_plain_set(members) or machine is None or machine.process is None or machine.is_shut_down:
        return None
    if len(members) < 2 or machine.is_quiet or all(map(is_numeric, members)):
        return None

    by_name: dict[Any, Any] = {_name(member): member for member in members}
    if None in by_name or len(by_name) < len(members):
        machine.world.assumptions.add(departures.SETS_OF_OBJECTS)
        return None
    return [by_name[name] for name in _arrange(machine, sorted(by_name))]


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


class _SetIterator:
    def __init__(self, members: Any, order: list[Any]) -> None:
        self._members = members
        self._size = len(members)
        self._left = order

    def __iter__(self) -> _SetIterator:
        return self

    def __next__(self) -> Any:
        if len(self._members) != self._size:
            raise RuntimeError("Set changed size during iteration")
        if not self._left:
            raise StopIteration
        return self._left.pop(0)

    def pop(self) -> Any:
        self._members.remove(self._left[0])
        return self._left[0]


def ordered(value: Any) -> Any:
    """Stands around what a loop, a comprehension or an unpacking reads."""
    order = _in_order(value)
    return value if order is None else _SetIterator(value, order)


def ordered_for(function: Any, value: Any) -> Any:
    """Stands around an argument of a function that has the name of a reader."""
    return ordered(value) if issubclass(type(value), set | frozenset) and is_reader(function) else value


def popping(value: Any) -> Any:
    """Stands around the object of which ``pop()`` is called."""
    if issubclass(type(value), set) and type(value).pop is set.pop:
        return ordered(value)
    return value
