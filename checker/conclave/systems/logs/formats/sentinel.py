"""Parses the logs of Redis Sentinel 7 and 8, at the default level, into steps of ``models/sentinel.py``.

Sentinels are identified by their IDs. Vote requests and repeated votes are not logged.

A sentinel may monitor several primaries, which share its epochs. Lines about votes name no primary; they concern the
one whose failover the candidate has started. Votes for a sentinel that fails over two at once are not checked.
"""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Any

from conclave.language.network import Order
from conclave.language.params import UNLIMITED
from conclave.semantics.traces.trace_text import join_with_and
from conclave.systems.logs.endings import Ending
from conclave.systems.logs.event import MAYBE_RESTART, FactKind, Logs
from conclave.systems.logs.event_parser import EventParser, build_logs, parse_members
from conclave.systems.logs.format import (
    IRRELEVANT,
    UNNAMED,
    ByFile,
    Fields,
    LogEntry,
    LogFormat,
    MemberLogs,
    finder,
    mention_finder,
)
from conclave.systems.logs.formats.sentinel_acts import evidence
from conclave.systems.logs.log_line import Line

ID = r"[0-9a-f]{40}"
ADDRESS = r"(?P<host>\S+) (?P<port>\d+)"
PRIMARY = rf"master (?P<group>\S+) {ADDRESS}"
AT_GROUP = r" @ (?P<group>\S+)"
PEER = rf"sentinel (?P<sender>{ID}) (?P<place>\S+ \d+){AT_GROUP}"
PATTERNS = {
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
}
OLDER = {
    "Redis Sentinel before 3.2, which Conclave does not read": rf"Sentinel runid is {ID}"
    rf"|\S+:\d+ voted for {ID} \d+|\+config-update-from sentinel \S+:\d+ "
}
"""These versions name other sentinels by their addresses."""

RELEVANT = re.compile(
    r"(?:^|[#*] )[+-](?:new-epoch|vote-for|elected|try-failover|promoted|switch-master|config-update)|voted for"
)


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
        if len(groups) == 1:
            return replace(e, fields={**e.fields, "group": min(groups)})
        return replace(e, fields={**e.fields, "is_shared": True})

    return {file: list(map(with_group, entries)) for file, entries in files.items()}


def _annotate(entries: Sequence[LogEntry]) -> list[LogEntry]:
    """Set ``me`` from a candidate's immediate vote for itself, and ``is_manual`` (None if no line shows it)."""
    annotated = []
    is_named = any(entry.name == "start" for entry in entries)
    last: dict[str, LogEntry] = {}
    causes: dict[tuple[str, str], bool] = {}
    for entry in entries:
        origin = entry.line.origin
        fields = dict(entry.fields)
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
            if not is_named:
                fields["me"] = fields["leader"]

        last[origin] = entry
        annotated.append(replace(entry, fields=fields))
    return annotated


def _vote_requests(entries: Sequence[LogEntry]) -> Iterator[tuple[tuple[str, str], str]]:
    """Yield ((sentinel, epoch), primary) for each epoch in which a sentinel had a failover in progress."""
    for origin in dict.fromkeys(entry.line.origin for entry in entries):
        log = [entry for entry in entries if entry.line.origin == origin]
        me = next((entry.fields["me"] for entry in log if entry.fields.get("me")), "")
        epoch = ""

        # A failover was in progress when the log began if its first line is not the one that starts it.
        begun = {e.fields.get("group"): e.name for e in reversed(log) if e.name in ("stand", *UNDER_WAY)}
        groups = {group for group, name in begun.items() if group and name != "stand"}

        for entry in log:
            me = entry.fields.get("me") or me
            if entry.name == "epoch":
                epoch = entry.fields["epoch"]
            elif entry.name == "stand":
                groups.add(entry.fields["group"])
            elif entry.name == "start":
                groups = set()
            elif entry.name in ("abort", "no_replica", "switch"):
                groups = groups - {entry.fields["group"]}

            if me:
                yield from (((me, epoch), group) for group in groups)


UNDER_WAY = ("win", "abort", "promote", "no_replica")
"""The lines that a sentinel writes only during its own failover."""

IN_FAILOVER = ("start", "stand", "update", *UNDER_WAY)
"""The lines that show the progress of a failover."""

PROMOTED = ("promote", "switch")
"""The lines that name a new primary; all others name the current one."""


def _won_without_answers(entries: Sequence[LogEntry]) -> Iterator[Line]:
    """Yield the lines that start a failover which is won within three lines, and without any answer."""
    for k, entry in enumerate(entries):
        if entry.name == "stand":
            names = [later.name for later in entries[k + 1 : k + 4]]
            if "win" in names and "answer" not in names:
                yield entry.line


class _SentinelParser(EventParser):
    """Parses the entries of one sentinel. ``term`` is the epoch of its last failover."""

    ignored = ("sentinel", "away", "manual")

    def __init__(self, name: str, cluster: _Cluster) -> None:
        super().__init__(name)
        self.cluster = cluster
        self.epoch: int | None = None
        self.is_manual = self.has_update = False
        self.granted: set[str] = set()
        self.has_other_votes = False
        """Whether it has votes that the model cannot count: from a later epoch, or from before the logs."""

    def read(self, entries: Sequence[LogEntry]) -> None:
        self.won_at_once = set(_won_without_answers(entries))
        if entries[0].name != "start":
            self.join(entries)
        super().read(entries)

    def join(self, entries: Sequence[LogEntry]) -> None:
        """Infer the initial state of a sentinel whose log begins mid-run from its next lines."""
        self.entry = entries[0]
        given = self.observe().given
        given["is_down"] = next((e.name for e in entries if e.name in ("down", "up", *IN_FAILOVER)), "up") != "down"

        server = next((entry for entry in entries if entry.fields.get("host")), None)
        if server is not None and server.name not in PROMOTED:
            given["primary"] = self.cluster.server(server.fields)

        first = next((entry for entry in entries if entry.fields.get("epoch")), None)
        index, step = next(((k, entry.name) for k, entry in enumerate(entries) if entry.name in IN_FAILOVER), (0, ""))
        if first is not None:
            self.term = int(first.fields["epoch"]) - (first.name == "epoch")
            given["epoch"] = given["failover_epoch"] = max(self.term, 0)
        if step in UNDER_WAY:
            given.update(phase="CANDIDATE" if step in ("win", "abort") else "ELECTED", votes=[self.name])
            given["failover_epoch"] = max(self.term, 1)
            self.has_other_votes = True
            if all(entry.name != "epoch" for entry in entries[:index]) and first not in entries[:index]:
                self.term = 0  # the epoch of this failover is not logged

    def on_start(self, fields: Fields) -> None:
        if self.steps:
            self.restart()
        else:
            self.observe()
            self.add_fact(FactKind.STARTS, why=MAYBE_RESTART)

    def on_monitor(self, fields: Fields) -> None:
        self.observe().given["primary"] = self.cluster.server(fields)

    def on_reset(self, fields: Fields) -> None:
        """Handle an operator's reset, which clears the sentinel's observations and its failover."""
        self.observe().given.update(is_down=False, phase="WATCH")
        self.end_lead(Ending.RESET)

    def on_down(self, fields: Fields) -> None:
        """Record the sentinel's view of the primary, whose true state is not logged."""
        self.observe().given["is_down"] = self.entry.name != "up"

    on_up = on_odown = on_down

    def on_epoch(self, fields: Fields) -> None:
        """Handle a new epoch. The next line shows whether the sentinel started it itself."""
        self.epoch = int(fields["epoch"])
        if self.next_name == "stand":
            self.observe().given["epoch"] = max(self.epoch - 1, 0)
        elif fields.get("is_shared") or self.cluster.may_have_begun(self.epoch):
            self.observe().given["epoch"] = self.epoch
        else:
            self.begin("hear_epoch")
            self.after(epoch=self.epoch)

    def on_stand(self, fields: Fields) -> None:
        """Handle the start of a failover. It rests on earlier answers, whose quorum ``rules.py`` checks."""
        is_manual = fields["is_manual"]
        if is_manual is None:  # no line shows it, but only an operator's failover needs no answers
            is_manual = self.entry.line in self.won_at_once
        self.is_manual = is_manual

        event = self.begin("manual_failover" if self.is_manual else "rival", message=None)
        if not self.is_manual:
            event.given["is_down"] = True
        event.given["primary"] = self.cluster.server(fields)
        if self.cluster.may_see_down - {self.name}:
            event.overrides = {"quorum": 1}
        if self.epoch is not None:
            event.given["epoch"] = max(self.epoch - 1, 0)
            self.after(epoch=self.epoch)

        self.term = self.epoch or self.term + 1
        self.granted = set()
        self.has_other_votes = self.epoch is None
        why = "an operator asked for it" if self.is_manual else "the primary is down"
        self.add_fact(FactKind.SEEKS, self.term, "" if fields["is_manual"] is None else why)

    def on_vote(self, fields: Fields) -> None:
        epoch = int(fields["epoch"])
        leader = fields["leader"]
        if fields.get("is_shared"):
            return

        if leader == self.name:
            given = self.observe().given
            if not self.epoch:
                given.update(epoch=epoch, voted_in=epoch, voted_for=leader)
        else:
            event = self.begin("on_ask", leader, {"kind": "ASK", "epoch": epoch}, unlogged=True)
            event.sent = {"kind": "VOTE", "candidate": leader}
            event.given["epoch"] = self.epoch or epoch
        self.after(voted_for=leader, voted_in=epoch)

    def on_answer(self, fields: Fields) -> None:
        epoch = int(fields["epoch"])
        sender = fields["sender"]
        is_mine = fields["leader"] == self.name
        is_logged = is_mine and not fields.get("is_shared") and self.cluster.must_log_vote(sender, epoch)

        message = {"kind": "VOTE", "epoch": epoch, "candidate": fields["leader"]}
        self.begin("on_vote", sender, message, unlogged=not is_logged)
        if is_mine:
            self.granted.add(sender)
            self.has_other_votes |= epoch != self.term

    def on_win(self, fields: Fields) -> None:
        if self.is_manual:
            self.observe()
        else:
            event = self.begin("win", message=None)
            if self.has_other_votes or (self.granted and self.cluster.may_have_aliases):
                event.given["votes"] = self.cluster.names  # ``rules.py`` counts them
        self.is_leader = True
        self.is_manual = False
        self.after(phase="ELECTED")
        self.add_fact(FactKind.LEADS, self.term)

    def on_abort(self, fields: Fields) -> None:
        self.begin("abort", message=None)

    def on_no_replica(self, fields: Fields) -> None:
        self.on_abort(fields)
        self.end_lead(Ending.NO_REPLICA)

    def on_promote(self, fields: Fields) -> None:
        server = self.cluster.server(fields)
        event = self.begin("promote", message=None)
        if self.has_other_votes:
            event.given["primary"] = (server + 1) % self.cluster.size
        self.after(primary=server)
        self.end_lead(Ending.FAILOVER_FINISHED)

    def on_update(self, fields: Fields) -> None:
        """Handle a configuration update; the next line names the new primary."""
        self.end_lead("heard of another failover")
        self.has_update = True

    def on_switch(self, fields: Fields) -> None:
        """Handle a switch of primary. A failover from before the logs is accepted unchecked."""
        server = self.cluster.server(fields)
        if self.has_update and self.cluster.must_log_promotion(server, self.entry.line.time):
            self.begin("hello", given={"version": 0})
        elif self.has_update or len(self.steps) < 3:
            self.observe().given.update(primary=server, phase="WATCH")
        else:
            self.observe()
        self.after(primary=server)
        self.observe().given["is_down"] = False
        self.has_update = False


class _Cluster:
    def __init__(self, members: MemberLogs) -> None:
        self.names = [*members.entries, *members.missing]
        entries = members.all_entries
        with_host = sorted((e for e in entries if e.fields.get("host")), key=lambda e: e.name in PROMOTED)
        endpoints = dict.fromkeys((entry.fields["host"], entry.fields["port"]) for entry in with_host)
        self.servers = {endpoint: number for number, endpoint in enumerate(endpoints)}
        """Server numbers by address. Server 0 is the initial primary."""
        self.size = max(len(self.servers), 2)

        self.is_complete = not members.missing and all(log[0].name == "start" for log in members.entries.values())
        self.epochs = {
            name: [int(entry.fields["epoch"]) for entry in log if entry.name == "epoch"]
            for name, log in members.entries.items()
        }
        self.begun = {
            int(entry.fields["epoch"])
            for log in members.entries.values()
            for entry, following in pairwise(log)
            if entry.name == "epoch" and following.name == "stand"
        }
        self.first_begun = min(self.begun, default=None)

        self.promoted: dict[int, float] = {}
        for entry in sorted(entries, key=lambda entry: entry.line.time):
            if entry.name == "promote":
                self.promoted.setdefault(self.server(entry.fields), entry.line.time)

        self.may_see_down = {*members.missing}
        for name, log in members.entries.items():
            if log[0].name != "start" or any(entry.name == "down" for entry in log):
                self.may_see_down.add(name)

        addresses = {entry.fields["place"] for entry in entries if entry.fields.get("place")}
        self.may_have_aliases = not self.is_complete or 0 < len(addresses) < len(self.names)
        """Whether there may be more names than sentinels, since a replaced sentinel gets a new ID."""

    def server(self, fields: Fields) -> int:
        return self.servers[fields["host"], fields["port"]]

    def may_have_begun(self, epoch: int) -> bool:
        """Return whether some sentinel started ``epoch``, or may have without a line."""
        return epoch in self.begun or not self.is_complete or self.first_begun is None or epoch < self.first_begun

    def must_log_vote(self, name: str, epoch: int) -> bool:
        """Return whether the log of a sentinel begins before ``epoch``."""
        return bool(self.epochs.get(name)) and self.epochs[name][0] <= epoch

    def must_log_promotion(self, server: int, time: float) -> bool:
        return self.promoted.get(server, time) < time or (self.is_complete and self.first_begun == 1)


def _peer_ids(entries: Sequence[LogEntry], all_fields: Sequence[Fields]) -> Iterator[str]:
    """Yield sentinels that cannot have written ``entries``: those that they name, and those that voted differently."""
    yield from (name for entry in entries for key in ("sender", "target", "leader") if (name := entry.fields.get(key)))
    votes = {entry.fields["epoch"]: entry.fields["leader"] for entry in entries if entry.name == "vote"}
    epochs = {entry.fields["epoch"] for entry in entries if entry.name == "epoch"}
    for fields in all_fields:
        if "sender" in fields and fields.get("epoch") in epochs and votes.get(fields["epoch"]) != fields["leader"]:
            yield fields["sender"]


def _repeated_epochs(entries: Sequence[LogEntry]) -> Iterator[Line]:
    """Yield the lines that enter the same epoch as the last one, which one process never does."""
    for earlier, later in pairwise(entry for entry in entries if entry.name in ("epoch", "start")):
        if earlier.name == later.name == "epoch" and earlier.fields["epoch"] == later.fields["epoch"]:
            yield later.line


def _read(members: MemberLogs) -> Logs:
    cluster = _Cluster(members)
    parsers = parse_members(members, lambda name: _SentinelParser(name, cluster))

    parameters: dict[str, Any] = {
        "servers": cluster.size,
        "failures": 0,
        "rivals": UNLIMITED,
        "aborts": UNLIMITED,
        "manual_failovers": sum(event.step == "manual_failover" for member in parsers for event in member.steps),
        "order": Order.ANY,
        "losses": UNLIMITED,
    }
    if quorums := [max(int(fields["quorum"]), 1) for fields in members.all_fields if fields.get("quorum")]:
        parameters["quorum"] = min(quorums)
    acts = evidence(members)
    logs = replace(build_logs(parsers, members.missing, parameters, acts), term="epoch", needs_order=True)

    elected = [fact.term for fact in logs.facts if fact.kind is FactKind.LEADS and fact.term]
    if parameters["manual_failovers"] and len(set(elected)) < len(elected):
        note = "two sentinels act in one epoch: a failover that an operator asks for takes no votes"
        logs = replace(logs, notes=(note,))

    if repeated := next((line for log in members.entries.values() for line in _repeated_epochs(log)), None):
        hint = f"{repeated.location} repeats an epoch, so several sentinels seem to share this log: give each its own"
        return replace(logs, hint=hint, evidence=replace(acts, is_one_cluster=False))

    nameless = sorted(members.ambiguous - {name for fields in members.all_fields for name in fields.values()})
    files = Counter(file for log in members.entries.values() for file in {entry.line.file for entry in log})
    shares_file = any(files[members.entries[name][0].line.file] > 1 for name in nameless)
    has_sender = any(name not in members.down and not name.startswith(UNNAMED) for name in members.missing)
    if shares_file or (nameless and has_sender):
        noun, verb = ("logs", "are") if len(nameless) > 1 else ("log", "is")
        which = f"whose {noun} {join_with_and(nameless)} {verb}"
        return replace(logs, hint=f"no line shows {which}: add the older part, with 'Sentinel ID is'")
    return logs


FORMAT = LogFormat(
    "Redis Sentinel",
    ("Sentinel ID", "Sentinel runid", " +", " -", "FAILOVER", "voted for"),
    finder(PATTERNS),
    lambda line: bool(RELEVANT.search(line.message)),
    _read,
    members=("me", "sender", "leader", "target"),
    addressed=("target",),
    model="sentinel",
    peers=_peer_ids,
    prepare=prepare,
    older=OLDER,
    logs_each_start=True,
    mentions=mention_finder(
        rf"(?:-sdown|\+sentinel-address-update) sentinel (?P<target>{ID}) \S+ \d+{AT_GROUP}",
        rf"\+sentinel-address-switch {PRIMARY} ip \S+ port \d+ for (?P<target>{ID})",
    ),
)
