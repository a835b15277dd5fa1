"""Parses the text and JSON lines of ``hashicorp/raft``, the library that Consul and Nomad use.

``find`` translates old wordings into the present one, and gives the fields the same names in all versions. Only a
change of role names the writer, so the functions at the end say what else a log shows of its writer's address.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from conclave.systems.logs.format import IRRELEVANT, ByFile, Fields, LogEntry, Mention
from conclave.systems.logs.log_line import Line

MESSAGES = {
    "start": ("initial configuration", "index servers"),
    "follow": ("entering follower state", "leader"),
    "time_out": ("heartbeat timeout reached, starting election", "leader"),
    "try_again": ("Election timeout reached, restarting election", ""),
    "stand": ("entering candidate state", "term"),
    "would_win": ("pre-vote successful, starting election", "term tally votesNeeded"),
    "win": ("election won", "tally"),
    "lead": ("entering leader state", ""),
    "would_lose": ("pre-vote campaign failed", "tally votesNeeded"),
    "refuse": ("rejecting (?:pre-)?vote request since we have a (?P<since>leader)", "sender leader"),
    "reject": (r"rejecting (?:pre-)?vote request since .*?(?P<since>term|index|voter|configuration)", "sender"),
    "has_voted": ("duplicate requestVote for same term", "term"),
    "no_answer": ("failed to make requestVote RPC", "target error"),
    "lose_quorum": ("failed to contact quorum of nodes, stepping down", ""),
    "contact": (r"failed to contact(?:$| \S+ in \d)", ""),
    "stale": ("peer has newer term, stopping replication|new leader elected, stepping down", ""),
    "leave": ("removed ourself", ""),
    "replicate": ("pipelining replication", "target"),
    "configure": ("updating configuration", "servers"),
    "peer": ("failed to (?:pipeline )?[aA]ppendEntries to", "target"),
    "ask": ("asking for (?:pre-)?vote", "sender address"),
    "needs": ("(?:calculated )?votes", "needed"),
    "granted": ("(?:pre-)?vote granted", "sender tally"),
    "denied": ("pre-vote denied$", "sender tally"),
    IRRELEVANT: (
        "(?:added|removed|updating) peer|pre-vote is disabled|duplicate requestVote from"
        "|no known peers|not part of stable|heartbeat"
        " timeout reached, not part|(?:pipelining|aborting pipeline) replication|failed to |appendEntries rejected"
        "|previous log|clearing log|skipping application|restored|copied|starting|snapshot|compacting|removing"
        "|no logs|opening|[iI]nstall|ignoring installSnapshot|cannot transfer"
        "|could not get|restore committed|expected heartbeat|got unexpected|target does not support"
        # at level DEBUG
        "|(?:calculated )?votes|(?:pre-)?vot(?:e|ing) (?:granted|received|denied|for self)|asking for (?:pre-)?vote"
        "|newer term discovered|lost leadership|leadership transfer|received a requestPreVote|accepted connection",
        "",
    ),
}
"""Each message of the library with its required fields. A line that lacks one is truncated."""

OLD_MESSAGES = {
    r"Initial configuration \(index=(?P<index>\d+)\): (?P<servers>\[.*\])": "initial configuration",
    r'(?P<node>Node at .*) entering Follower state(?: \(Leader: "(?P<leader>[^"]*)"\)|$)': "entering follower state",
    r'Heartbeat timeout (?:from "(?P<leader>[^"]*)" )?reached, starting election': (
        "heartbeat timeout reached, starting election"
    ),
    r"(?P<node>Node at .*) entering Candidate state in term (?P<term>\d+)": "entering candidate state",
    r"Election won\. Tally: (?P<tally>\d+)": "election won",
    r"(?P<node>Node at .*) entering Leader state": "entering leader state",
    r"Rejecting vote request from (?P<from>\S+) since we have a leader: (?P<leader>\S+)": (
        "rejecting vote request since we have a leader"
    ),
    r"Rejecting vote request from (?P<from>\S+) since our last (?:term|index) is greater": (
        "rejecting vote request since our last index is greater"
    ),
    r"Duplicate RequestVote for same term: (?P<term>\d+)": "duplicate requestVote for same term",
    r"Duplicate RequestVote from candidate": "duplicate requestVote from",
    r"Failed to make RequestVote RPC to (?P<target>\{.*?\}|\S+): (?P<error>.*)": "failed to make requestVote RPC",
    r"Failed to AppendEntries to (?P<peer>\{.*?\})": "failed to appendEntries to",
    r"peer .* has newer term, stopping replication": "peer has newer term, stopping replication",
    r"pipelining replication to peer (?P<peer>\{.*\})": "pipelining replication",
    r"Updating configuration with .* to (?P<servers>\[.*\])": "updating configuration",
    r"Votes needed: (?P<needed>\d+)": "votes",
    r"Vote granted from (?P<from>\S+?)(?: in term \d+)?\. Tally: (?P<tally>\d+)": "vote granted",
    r"EnableSingleNode disabled": "no known peers",
}
"""Maps the messages up to version 1.1.1, whose fields are part of the text, to their later wording."""

_PATTERNS = {name: (re.compile(pattern), needed.split()) for name, (pattern, needed) in MESSAGES.items()}
_OLD_PATTERNS = {re.compile(pattern): message for pattern, message in OLD_MESSAGES.items()}

OLDER = {
    "Consul or Nomad with hashicorp/raft before 1.0, which Conclave does not read": (
        r"raft: Node at .* entering Candidate state\s*$"
    )
}
"""These versions do not log terms."""

STOP = "shutting down server"

ANNOUNCEMENT = "New leader elected"
ANNOUNCED = re.compile(rf"(?:agent\.server|consul): {ANNOUNCEMENT}: (?:payload=)?(?P<name>\S+)")
"""Consul announces a leader by its node name, which no line of the library ties to an address."""

FIELD_ALIASES = {
    "from": "sender",
    "candidate": "sender",
    "peer": "target",
    "last-leader": "leader",
    "last-leader-addr": "leader",
    "leader-address": "leader",
}

TEXT = re.compile(r"raft: (?P<message>.*?)(?:: (?P<fields>[\w-]+=.*))?$")
FIELD = re.compile(r'([\w-]+)=("[^"]*"|\S*)')
ME = re.compile(r"Node at (?P<me>\S+) \[\w+\]")
RELEVANT = re.compile(r"vote|elect|term\b|leader|candidate|follower|quorum|configuration", re.IGNORECASE)
VOTER = re.compile(r"Suffrage:Voter ID:\S* Address:(?P<address>[^\s}]+)")
PEER = re.compile(r"\{Voter (?:[^\s{}]+ )?([^\s{}]+)\}")
NUMBERS = ("term", "tally", "votesNeeded", "needed")
PROGRAM = re.compile(r"\b(nomad|server|storage)\.raft\b")
GROUPS = {"server": "consul", "storage": "vault"}
"""Several programs on one host may use the library; each is a separate election group."""


def _split_line(line: Line) -> tuple[str, dict[str, str]] | None:
    """Return the message and the fields of a line, or None if the library did not write it."""
    if "@module" in line.fields:
        if not str(line.fields["@module"]).endswith("raft"):
            return None
        return line.message, {key: _value(value) for key, value in line.fields.items() if key[0] != "@"}

    match = TEXT.search(line.message)
    if match is None:
        return None

    # Later versions begin in lower case and append their fields, which rules out the old patterns.
    is_new_wording = match["fields"] and match["message"][:1].islower()
    if not is_new_wording:
        for pattern, message in _OLD_PATTERNS.items():
            if old := pattern.match(line.message, match.start("message")):
                return message, {**old.groupdict(""), "is_old": "yes"}

    message = match["message"]
    if message.startswith(("Failed to ", "New leader", "Removed ", "Newer term", "Previous log", "Ignoring install")):
        message = message[0].lower() + message[1:]  # otherwise worded as in later versions
    return message, {key: value.strip('"') for key, value in FIELD.findall(match["fields"] or "")}


def _value(value: object) -> str:
    if isinstance(value, Mapping) and "Address" in value:
        return f"{{{'Nonvoter' if value.get('Suffrage') else 'Voter'} {value['Address']}}}"
    return str(value)


def _normalized_fields(message: str, raw: Mapping[str, str]) -> dict[str, str]:
    """Return the fields under the names that all versions share, with servers reduced to their addresses."""
    fields = {"pre_vote": "yes"} if "pre-vote" in message else {}
    for key, value in raw.items():
        if writer := ME.search(value):
            fields["me"] = writer["me"]
        elif value != "{}":
            text = value.split(" ")[-1].strip("{}") if key in ("target", "peer") else value
            fields[key] = fields[FIELD_ALIASES.get(key, key)] = text
    return fields


def find(line: Line) -> tuple[str, Fields] | None:
    if line.message.endswith(STOP):
        return "stop", {}
    if line.message == ANNOUNCEMENT and line.fields.get("@module") == "agent.server" and "payload" in line.fields:
        return "announce", {"name": str(line.fields["payload"])}
    if announced := ANNOUNCED.search(line.message):
        return "announce", announced.groupdict()
    parts = _split_line(line)
    if parts is None:
        return None

    message, raw = parts
    fields = _normalized_fields(message, raw)
    if any(not fields[key].isdigit() for key in NUMBERS if key in fields):
        return None

    for name, (pattern, needed) in _PATTERNS.items():
        match = pattern.match(message)
        if not match or not all(key in fields for key in needed):
            continue
        if name in ("replicate", "peer") and "Voter " not in raw.get("peer", ""):
            return IRRELEVANT, {}

        if name == "replicate":
            fields["replica"] = fields.pop("target")
        if name in ("ask", "granted", "denied"):  # these name a server by its ID, and all others by its address
            fields["id"] = fields.pop("sender")
        if name == "ask":
            fields["target"] = fields["address"]
        if group := _group(line):
            fields["group"] = group

        voters = " ".join(VOTER.findall(fields.get("servers", "")))
        return name, fields | match.groupdict() | {"voters": voters}
    return None


def _group(line: Line) -> str | None:
    program = PROGRAM.search(line.fields.get("@module") or line.message)
    return GROUPS.get(program[1], program[1]) if program else None


def mentions(line: Line) -> Iterator[Mention]:
    """Yield the voters in any line of the library, and the servers that only a voter can be."""
    parts = _split_line(line)
    if parts is None:
        return
    message, fields = parts
    for address in PEER.findall(" ".join([message, *fields.values()])):
        yield Mention(address, group=_group(line))
    if message == "duplicate requestVote from" and ":" in fields.get("candidate", ""):
        yield Mention(fields["candidate"], is_running=True, group=_group(line))
    if message == "starting leadership transfer" and fields.get("address"):
        yield Mention(fields["address"], group=_group(line))


def is_relevant(line: Line) -> bool:
    parts = _split_line(line)
    return parts is not None and bool(RELEVANT.search(parts[0]))


def prepare(files: ByFile) -> ByFile:
    """Fold the announcements into other entries, and add the writer to the anonymous logs of leaders."""
    files = {file: _with_announcements(entries) for file, entries in files.items()}
    known = {entry.fields.get("me") for entries in files.values() for entry in entries}
    return {file: list(_with_writers(entries, known)) for file, entries in files.items()}


def _with_announcements(entries: Sequence[LogEntry]) -> list[LogEntry]:
    """Move the announcements into a field of their writer's last entry. An agent that logs nothing else is no voter."""
    announcements: dict[str, list[LogEntry]] = {}
    kept = []
    for entry in entries:
        if entry.name == "announce":
            announcements.setdefault(entry.line.origin, []).append(entry)
        else:
            kept.append(entry)

    last = {entry.line.origin: k for k, entry in enumerate(kept) if entry.fields.get("group") in (None, "consul")}
    for origin in announcements.keys() & last.keys():
        entry = kept[last[origin]]
        kept[last[origin]] = replace(entry, fields={**entry.fields, "announcements": announcements[origin]})
    return kept


def _with_writers(entries: Sequence[LogEntry], known: set[str | None]) -> Iterator[LogEntry]:
    logs: dict[tuple[str, str | None], list[LogEntry]] = {}
    for entry in entries:
        logs.setdefault((entry.line.origin, entry.fields.get("group")), []).append(entry)
    addresses = {source: _address_of_leader(log) for source, log in logs.items()}

    for entry in entries:
        address = addresses[entry.line.origin, entry.fields.get("group")]
        yield replace(entry, fields={**entry.fields, "me": address}) if address and address not in known else entry


def _address_of_leader(log: Sequence[LogEntry]) -> str:
    """Return the leader that a server names while it leads itself, or "".

    Only a leader fails to contact a follower. The lines about replication prove less: they may follow its resignation.
    """
    kinds = {entry.name for entry in log}
    keeps_role = kinds <= {"contact", "refuse", "reject", "peer", "replicate", "configure", "lose_quorum"}
    leaders = {entry.fields["leader"] for entry in log if entry.name == "refuse"}
    return leaders.pop() if "contact" in kinds and keeps_role and len(leaders) == 1 else ""


def peer_addresses(entries: Sequence[LogEntry]) -> Iterator[str]:
    for entry in entries:
        yield from (entry.fields[key] for key in ("sender", "target", "replica") if key in entry.fields)
        if entry.name != "refuse":
            yield entry.fields.get("leader", "")
