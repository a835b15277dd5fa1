"""Identifies the writer of a log whose lines never name it."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from itertools import permutations

from conclave.systems.logs.format import UNNAMED, LogEntry, MemberLogs

MAX_PERMUTED_LOGS = 7


def resolve_addresses(members: MemberLogs, peers_of: Callable[[Sequence[LogEntry]], Iterable[str]]) -> MemberLogs:
    """Replace addresses by member names.

    An anonymous log gets the address that matches its file name, as in ``rabbit@n1``, or else the one that it never
    uses for a peer (``peers_of``). If a choice remains and every address has a log, any consistent assignment is taken;
    no protocol rule relies on such names.
    """
    by_member = members.entries
    unnamed = sorted(members.ambiguous, key=list(by_member).index)
    addresses = [address for address in members.missing if not address.startswith(UNNAMED)]
    candidates = {
        name: {address for address in addresses if name in re.split("[@.:]", address)}
        or {address for address in addresses if "@" not in address} - set(peers_of(by_member[name]))
        for name in unnamed
    }
    names: dict[str, str] = {}
    while forced := next(((name, *options) for name, options in candidates.items() if len(options) == 1), None):
        name, address = forced
        names[address] = name
        candidates = {log: options - {address} for log, options in candidates.items() if log != name}
    remaining = [address for address in addresses if address not in names]
    if len(remaining) <= len(candidates) <= MAX_PERMUTED_LOGS:
        guesses = (dict(zip(remaining, logs, strict=True)) for logs in permutations(candidates, len(remaining)))
        names |= next((g for g in guesses if all(address in candidates[g[address]] for address in g)), {})
    return _with_names(members, names)


def _with_names(members: MemberLogs, names: Mapping[str, str]) -> MemberLogs:
    if not names:
        return members
    entries = {
        name: [replace(e, fields={key: _renamed(value, names) for key, value in e.fields.items()}) for e in log]
        for name, log in members.entries.items()
    }
    return replace(members, entries=entries, missing=tuple(name for name in members.missing if name not in names))


def _renamed(value: object, names: Mapping[str, str]) -> object:
    return names.get(value, value) if isinstance(value, str) else value
