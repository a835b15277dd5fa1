"""Matches the addresses in log lines with the anonymous logs, whose lines never name their writer.

Only the name of a file or host is taken as proof. Elimination gives a guess, since an address may belong to a member
without a log. The search for a run needs that guess; the tables and the rules of the protocol do not rely on it.
"""

import re
from collections.abc import Mapping
from dataclasses import replace
from itertools import permutations

from conclave.systems.logs.format import LogEntry, LogFormat, MemberLogs

MAX_PERMUTED_LOGS = 7

Candidates = Mapping[str, set[str]]
"""The addresses that each anonymous log may have."""


def possible_addresses(log_format: LogFormat, members: MemberLogs) -> Candidates:
    """A log may have the addresses that contain its name, as ``rabbit@n1`` does, or else any that is not a peer's."""
    if log_format.peers is None:
        return {}
    addresses = members.missing
    nameless = {address for address in addresses if "@" not in address}
    return {
        name: {address for address in addresses if _is_named(address, name)}
        or nameless - {*log_format.peers(members.entries[name], members.all_fields), *members.mentioned.get(name, ())}
        for name in sorted(members.ambiguous)
    }


def _is_named(address: str, name: str) -> bool:
    return name in re.split("[@.:]", address)


def known_owners(candidates: Candidates) -> dict[str, str]:
    """Return the log of each address that alone contains the name of that log."""
    single = {name: min(options) for name, options in candidates.items() if len(options) == 1}
    return {address: name for name, address in single.items() if _is_named(address, name)}


def possible_owners(members: MemberLogs, candidates: Candidates) -> dict[str, tuple[str, ...]]:
    """Return the logs to which each of the other addresses may belong.

    An address that fits no log may belong to any: a file may have any name, and a leader may name itself like a peer.
    """
    known = known_owners(candidates).values()
    logs = tuple(name for name in candidates if name not in known)
    return {address: tuple(log for log in logs if address in candidates[log]) or logs for address in members.missing}


def guess_owners(members: MemberLogs, candidates: Candidates) -> dict[str, str]:
    """Choose logs for the addresses without a known owner. If each can have a log, any consistent choice is taken."""
    known = known_owners(candidates)
    candidates = {name: options - known.keys() for name, options in candidates.items() if name not in known.values()}

    # A log with one candidate left takes it, which may leave another log with only one.
    owners: dict[str, str] = {}
    while forced := next(((name, *options) for name, options in candidates.items() if len(options) == 1), None):
        name, address = forced
        owners[address] = name
        candidates = {log: options - {address} for log, options in candidates.items() if log != name}

    remaining = [address for address in members.missing if address not in known | owners]
    if len(remaining) <= len(candidates) <= MAX_PERMUTED_LOGS:
        guesses = (dict(zip(remaining, logs, strict=True)) for logs in permutations(candidates, len(remaining)))
        owners |= next((g for g in guesses if all(address in candidates[g[address]] for address in g)), {})
    return owners


def with_owners(members: MemberLogs, owners: Mapping[str, str]) -> MemberLogs:
    """Replace addresses by the names of their logs."""
    if not owners:
        return members

    def renamed(entry: LogEntry) -> LogEntry:
        fields = {key: owners.get(value, value) for key, value in entry.fields.items() if isinstance(value, str)}
        return replace(entry, fields={**entry.fields, **fields})

    entries = {name: list(map(renamed, log)) for name, log in members.entries.items()}
    return replace(members, entries=entries, missing=tuple(name for name in members.missing if name not in owners))
