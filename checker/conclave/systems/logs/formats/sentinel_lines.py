"""Parses the lines of Redis Sentinel, and assigns each to a primary.

A sentinel may monitor several primaries, which share its epochs. Lines about votes name no primary; they concern the
one whose failover the candidate has started.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from conclave.systems.logs.event import Line
from conclave.systems.logs.format import IRRELEVANT, ByFile, LogEntry

ID = r"[0-9a-f]{40}"
ADDRESS = r"(?P<host>\S+) (?P<port>\d+)"
PRIMARY = rf"master (?P<group>\S+) {ADDRESS}"
AT_GROUP = r" @ (?P<group>\S+)"
PEER = rf"sentinel (?P<sender>{ID}) (?P<place>\S+ \d+){AT_GROUP}"
PATTERNS = {
    name: re.compile(pattern)
    for name, pattern in {
        "start": rf"Sentinel ID is (?P<me>{ID})",
        "monitor": rf"\+monitor {PRIMARY} quorum (?P<quorum>\d+)",
        "sentinel": rf"\+sentinel {PEER}",
        "away": rf"\+sdown {PEER.replace('sender', 'target')}",
        "reset": r"\+reset-master master (?P<group>\S+)",
        "down": rf"\+sdown {PRIMARY}",
        "up": rf"-sdown {PRIMARY}",
        "odown": rf"\+odown {PRIMARY} #quorum (?P<agreeing>\d+)/(?P<quorum>\d+)",
        "epoch": r"\+new-epoch (?P<epoch>\d+)",
        "manual": r"Executing user requested (?:\w+ )?FAILOVER of '(?P<group>[^']+)'",
        "stand": rf"\+try-failover {PRIMARY}",
        "vote": rf"\+vote-for-leader (?P<leader>{ID}) (?P<epoch>\d+)",
        "answer": rf"(?P<sender>{ID}) voted for (?P<leader>{ID}) (?P<epoch>\d+)",
        "win": rf"\+elected-leader {PRIMARY}",
        "abort": rf"-failover-abort-not-elected {PRIMARY}",
        "no_replica": rf"-failover-abort-(?:no-good-slave|slave-timeout) {PRIMARY}",
        "promote": rf"\+promoted-slave slave \S+ {ADDRESS}{AT_GROUP}",
        "update": rf"\+config-update-from {PEER}",
        "switch": rf"\+switch-master (?P<group>\S+) \S+ \d+ {ADDRESS}",
        IRRELEVANT: r"[+-](?:odown|slave|sdown|reboot|tilt|failover-|selected-slave|convert|fix|role|sentinel|dup"
        r"|monitor|set|reset|script|redirect|pubsub|cmd|link|auth)|Next failover delay",
    }.items()
}
OLDER = {
    "Redis Sentinel before 3.2, which Conclave does not read": rf"Sentinel runid is {ID}"
    rf"|\S+:\d+ voted for {ID} \d+|\+config-update-from sentinel \S+:\d+ "
}
"""These versions name other sentinels by their addresses."""

RELEVANT = re.compile(
    r"(?:^|[#*] )[+-](?:new-epoch|vote-for|elected|try-failover|promoted|switch-master|config-update)|voted for"
)


def is_relevant(line: Line) -> bool:
    return bool(RELEVANT.search(line.message))


def prepare(files: ByFile) -> ByFile:
    """Add the fields that depend on neighboring lines and on other logs.

    ``is_shared`` marks a vote or an epoch that may concern any of several primaries.
    """
    files = {file: _annotate(entries) for file, entries in files.items()}
    if len({entry.fields.get("group") for entries in files.values() for entry in entries} - {None}) < 2:
        return files
    requests: dict[tuple[str, str], set[str]] = {}
    for entries in files.values():
        for key, group in _vote_requests(entries):
            requests.setdefault(key, set()).add(group)

    def with_group(e: LogEntry) -> LogEntry:
        if e.name not in ("vote", "answer", "epoch") or e.fields.get("group"):
            return e
        groups = requests.get((e.fields.get("leader", ""), e.fields["epoch"]), ())
        return replace(e, fields={**e.fields, **({"group": min(groups)} if len(groups) == 1 else {"is_shared": True})})

    return {file: list(map(with_group, entries)) for file, entries in files.items()}


def _annotate(entries: Sequence[LogEntry]) -> list[LogEntry]:
    """Set ``me`` from a candidate's immediate vote for itself, and ``is_manual`` (None if no line shows it)."""
    annotated = []
    is_named = any(entry.name == "start" for entry in entries)
    last: dict[str, LogEntry] = {}
    causes: dict[tuple[str, str], bool] = {}
    for entry in entries:
        origin, fields = entry.line.origin, dict(entry.fields)
        key = origin, fields.get("group", "")
        if entry.name in ("manual", "odown"):
            causes[key] = entry.name == "manual"
        elif entry.name == "switch":
            causes.pop(key, None)
        elif entry.name == "stand":
            fields["is_manual"] = causes.get(key)
            if causes.get(key):
                del causes[key]
        elif entry.name == "vote" and origin in last and last[origin].name == "stand":
            fields["group"] = last[origin].fields["group"]
            fields |= {} if is_named else {"me": fields["leader"]}
        last[origin] = entry
        annotated.append(replace(entry, fields=fields))
    return annotated


def _vote_requests(entries: Sequence[LogEntry]) -> Iterator[tuple[tuple[str, str], str]]:
    """Yield ((sentinel, epoch), primary) for each epoch in which a sentinel had a failover in progress."""
    for origin in dict.fromkeys(entry.line.origin for entry in entries):
        log = [entry for entry in entries if entry.line.origin == origin]
        me = next((entry.fields["me"] for entry in log if entry.fields.get("me")), "")
        epoch = ""
        begun = {e.fields.get("group"): e.name for e in reversed(log) if e.name in ("stand", *UNDER_WAY)}
        groups = {group for group, name in begun.items() if group and name != "stand"}
        for entry in log:
            me, epoch = entry.fields.get("me") or me, entry.fields["epoch"] if entry.name == "epoch" else epoch
            if entry.name == "stand":
                groups.add(entry.fields["group"])
            elif entry.name in ("abort", "no_replica", "switch", "start"):
                groups = groups - {entry.fields["group"]} if entry.name != "start" else set()
            yield from (((me, epoch), group) for group in groups if me)


UNDER_WAY = ("win", "abort", "promote", "no_replica")
"""The lines that a sentinel writes only during its own failover."""
