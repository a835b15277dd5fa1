"""Whose log it is, where no line tells."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace

from conclave.systems.logs.format import Found, Members


def named(members: Members, others: Callable[[Sequence[Found]], Iterable[str]]) -> Members:
    """The same with the names of members for their addresses.

    A member whose log does not tell its address is the one that its file is called after, as in ``rabbit@n1``, or else
    the one that it never speaks of as somebody else. others: the addresses of other members that some lines name.
    """
    found = members.found
    unnamed = [name for name, lines in found.items() if not any(one.told.get("me") for one in lines)]
    possible = {
        name: {one for one in members.missing if name in re.split("[@.:]", one)}
        or {one for one in members.missing if "@" not in one} - set(others(found[name]))
        for name in unnamed
    }
    names: dict[str, str] = {}
    while known := next(((name, *left) for name, left in possible.items() if len(left) == 1), None):
        name, address = known
        names[address] = name
        possible = {other: left - {address} for other, left in possible.items() if other != name}
    return renamed(members, names)


def renamed(members: Members, names: Mapping[str, str]) -> Members:
    """The same with names for some addresses."""
    if not names:
        return members
    return replace(
        members,
        found={
            name: [replace(one, told={key: _renamed(value, names) for key, value in one.told.items()}) for one in lines]
            for name, lines in members.found.items()
        },
        missing=tuple(one for one in members.missing if one not in names),
    )


def _renamed(told: object, names: Mapping[str, str]) -> object:
    return names.get(told, told) if isinstance(told, str) else told
