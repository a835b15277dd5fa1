"""The lines of Redis Sentinel, and which primary each is about.

One sentinel may watch several primaries. They share its epochs, and no line about a vote names the primary: that is the
one whose failover the candidate has begun.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from conclave.systems.logs.event import Line
from conclave.systems.logs.format import NOTHING, ByFile, Found

ID = r"[0-9a-f]{40}"
ADDRESS = r"(?P<host>\S+) (?P<port>\d+)"
PRIMARY = rf"master (?P<group>\S+) {ADDRESS}"
OF = r" @ (?P<group>\S+)"
OTHER = rf"sentinel (?P<sender>{ID}) (?P<place>\S+ \d+){OF}"
PATTERNS = {
    name: re.compile(pattern)
    for name, pattern in {
        "start": rf"Sentinel ID is (?P<me>{ID})",
        "monitor": rf"\+monitor {PRIMARY} quorum (?P<quorum>\d+)",
        "sentinel": rf"\+sentinel {OTHER}",
        "away": rf"\+sdown {OTHER.replace('sender', 'target')}",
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
        "promote": rf"\+promoted-slave slave \S+ {ADDRESS}{OF}",
        "update": rf"\+config-update-from {OTHER}",
        "switch": rf"\+switch-master (?P<group>\S+) \S+ \d+ {ADDRESS}",
        NOTHING: r"[+-](?:odown|slave|sdown|reboot|tilt|failover-|selected-slave|convert|fix|role|sentinel|dup|monitor"
        r"|set|reset|script|redirect|pubsub|cmd|link|auth)|Next failover delay",
    }.items()
}
OLDER = {
    "Redis Sentinel before 3.2, which Conclave does not read": rf"Sentinel runid is {ID}"
    rf"|\S+:\d+ voted for {ID} \d+|\+config-update-from sentinel \S+:\d+ "
}
"""These versions name other sentinels by their addresses."""

LOOKS = re.compile(
    r"(?:^|[#*] )[+-](?:new-epoch|vote-for|elected|try-failover|promoted|switch-master|config-update)|voted for"
)


def looks(line: Line) -> bool:
    """Whether a line seems to be about elections."""
    return bool(LOOKS.search(line.message))


def prepare(files: ByFile) -> ByFile:
    """The same lines, with what their neighbors and the logs of others tell of them.

    A vote ``is_shared`` if it may be about any of several primaries. An epoch ``is_shared`` if it may have begun for
    another primary.
    """
    files = {file: _by_origin(lines) for file, lines in files.items()}
    if len({one.told.get("group") for lines in files.values() for one in lines} - {None}) < 2:
        return files
    asked: dict[tuple[str, str], set[str]] = {}
    for lines in files.values():
        for key, group in _asked(lines):
            asked.setdefault(key, set()).add(group)

    def placed(one: Found) -> Found:
        if one.name not in ("vote", "answer", "epoch") or one.told.get("group"):
            return one
        groups = asked.get((one.told.get("leader", ""), one.told["epoch"]), ())
        return replace(one, told={**one.told, **({"group": min(groups)} if len(groups) == 1 else {"is_shared": True})})

    return {file: list(map(placed, lines)) for file, lines in files.items()}


def _by_origin(lines: Sequence[Found]) -> list[Found]:
    """A candidate votes for itself at once, which tells who it is. ``is_manual`` is None if no line tells."""
    made = []
    is_named = any(one.name == "start" for one in lines)
    last: dict[str, Found] = {}
    causes: dict[tuple[str, str], bool] = {}
    for one in lines:
        origin, told = one.line.origin, dict(one.told)
        key = origin, told.get("group", "")
        if one.name in ("manual", "odown"):
            causes[key] = one.name == "manual"
        elif one.name == "switch":
            causes.pop(key, None)
        elif one.name == "stand":
            told["is_manual"] = causes.get(key)
            if causes.get(key):
                del causes[key]
        elif one.name == "vote" and origin in last and last[origin].name == "stand":
            told["group"] = last[origin].told["group"]
            told |= {} if is_named else {"me": told["leader"]}
        last[origin] = one
        made.append(replace(one, told=told))
    return made


def _asked(lines: Sequence[Found]) -> Iterator[tuple[tuple[str, str], str]]:
    """Each sentinel and epoch in which it asked for votes, and for which primary: it does until its failover ends."""
    for origin in dict.fromkeys(one.line.origin for one in lines):
        own = [one for one in lines if one.line.origin == origin]
        me = next((one.told["me"] for one in own if one.told.get("me")), "")
        epoch = ""
        begun = {one.told.get("group"): one.name for one in reversed(own) if one.name in ("stand", *UNDER_WAY)}
        groups = {group for group, name in begun.items() if group and name != "stand"}
        for one in own:
            me, epoch = one.told.get("me") or me, one.told["epoch"] if one.name == "epoch" else epoch
            if one.name == "stand":
                groups.add(one.told["group"])
            elif one.name in ("abort", "no_replica", "switch", "start"):
                groups = groups - {one.told["group"]} if one.name != "start" else set()
            yield from (((me, epoch), group) for group in groups if me)


UNDER_WAY = ("win", "abort", "promote", "no_replica")
"""Lines that only a sentinel writes which has begun a failover."""
