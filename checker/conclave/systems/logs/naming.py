"""Whose log it is, where no line tells."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import permutations

from conclave.systems.logs.format import UNNAMED, Found, Members

MOST_GUESSED = 7
"""Among so many logs, all ways to name them are tried."""


def named(members: Members, others: Callable[[Sequence[Found]], Iterable[str]]) -> Members:
    """The same with the names of members for their addresses.

    A member whose log does not tell its address is the one that its file is called after, as in ``rabbit@n1``, or else
    the one that it never speaks of as somebody else. If that leaves a choice, and there are logs for all addresses, any
    that fits is taken: no rule relies on such names. others: the addresses that cannot be those of some lines' writer.
    """
    found = members.found
    unnamed = sorted(members.unsure, key=list(found).index)
    addresses = [address for address in members.missing if not address.startswith(UNNAMED)]
    possible = {
        name: {one for one in addresses if name in re.split("[@.:]", one)}
        or {one for one in addresses if "@" not in one} - set(others(found[name]))
        for name in unnamed
    }
    names: dict[str, str] = {}
    while known := next(((name, *left) for name, left in possible.items() if len(left) == 1), None):
        name, address = known
        names[address] = name
        possible = {other: left - {address} for other, left in possible.items() if other != name}
    left = [one for one in addresses if one not in names]
    if len(left) <= len(possible) <= MOST_GUESSED:
        guesses = (dict(zip(left, logs, strict=True)) for logs in permutations(possible, len(left)))
        names |= next((one for one in guesses if all(address in possible[one[address]] for address in one)), {})
    return _with_names(members, names)


def _with_names(members: Members, names: Mapping[str, str]) -> Members:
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
