"""Extracts acts from the logs of etcd."""

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.elections import NO_RESPONSE
from conclave.systems.logs.format import LogEntry, MemberLogs

NAMES_TRUE_LEADER = ("MsgVote", "MsgApp", "MsgHeartbeat", "MsgSnap")
"""After any other message with a higher term, etcd up to 3.2 wrongly logs the sender as its leader."""


def evidence(members: MemberLogs) -> Evidence:
    """Return the acts of all members. A kind of line that no log contains may have been filtered out."""
    kinds = {line.name for line in members.all_entries}
    roles = {fields.get("role") for fields in members.all_fields}
    is_shown = {
        ActKind.VOTE: "ask" in kinds or "request" in kinds,
        ActKind.STAND: "candidate" in roles,
        ActKind.WIN: "candidate" in roles or "leader" in roles,
    }
    always = frozenset(kind for kind in is_shown if is_shown[kind])

    acts = {name: list(_acts(name, entries)) for name, entries in members.entries.items()}
    return Evidence(acts, always_logged=always)


def _acts(name: str, entries: Sequence[LogEntry]) -> Iterator[Act]:
    logs_votes = any(entry.name == "vote" for entry in entries)
    asked: set[str] = set()
    voted: tuple[int, str] | None = None
    no_leader: tuple[int, str] | None = None
    role = ""
    for entry, following in zip(entries, [*entries[1:], None], strict=True):
        line = entry.line
        fields = entry.fields
        sender = entry.fields.get("sender")

        if entry.name == "members":
            asked &= set(fields["voters"].split())
        elif entry.name == "quorum":
            yield Act(ActKind.SIZE, line, needed=int(fields["needed"]))
        elif entry.name == "lose_quorum":
            yield Act(ActKind.IMPLY, line, why="lost its majority")
        elif entry.name == "hand_over":
            yield Act(ActKind.IMPLY, line, why="handed over")

        # A member logs a role while it initializes, which is no change of role.
        is_setup = entry.name == "role" and following is not None and following.name == "start"
        if not fields.get("term") or is_setup:
            continue
        term = int(fields["term"])
        is_pre_vote = "PreVote" in (fields.get("kind") or "")
        if entry.name == "start" or (entry.name == "role" and term == 0):
            yield Act(ActKind.START, line, term)
            role = ""
            voted = None
            continue

        if entry.name == "higher":
            yield Act(ActKind.TERM, line, int(fields["old"]))
            no_leader = None if fields["kind"] in NAMES_TRUE_LEADER else (term, fields["sender"])
            verb = _what_sender_did(fields["kind"])
            yield Act(ActKind.QUIT, line, other=sender, why=f"{sender} {verb} in term {term}")

        former = fields.get("former")
        if not former and entry.name == "no_leader":
            former = fields["leader"]
        if former:
            yield Act(ActKind.IMPLY, line, term, former, why="stepped down" if former == name else "")
        if entry.name == "role" and (role, fields["role"]) == ("pre-candidate", "candidate"):
            yield Act(ActKind.WIN, line, term, is_pre_vote=True, voters=len(asked) + 1)

        yield Act(ActKind.TERM, line, term)
        match entry.name:
            case "take_over":
                yield Act(ActKind.IMPLY, line, term, sender)
            case "time_out":
                role = ""
            case "role":
                role = fields["role"]
                if role == "leader":
                    yield Act(ActKind.WIN, line, term, voters=len(asked) + 1)
                elif role == "follower":
                    yield Act(ActKind.QUIT, line, why="it became a follower")
                else:
                    is_pre_vote = role == "pre-candidate"
                    yield Act(ActKind.STAND, line, term + is_pre_vote, is_pre_vote=is_pre_vote, is_whole=logs_votes)
                if role == "candidate":
                    voted = term, name
                    yield Act(ActKind.VOTE, line, term, name)
                asked = set()
            case "ask":
                asked.add(fields["target"])
                yield Act(ActKind.MISS, line, term, fields["target"], voters=len(asked) + 1, why=NO_RESPONSE)
            case "vote":
                yield Act(ActKind.COUNT, line, term, sender, is_pre_vote)
            case "refusal":
                yield Act(ActKind.MISS, line, term, sender, why="refused")
            case "request":
                if fields["vote"] != "0" and voted != (term, fields["vote"]):
                    yield Act(ActKind.VOTE, line, term, fields["vote"])
                answer = _vote_response(entry, term, is_pre_vote)
                voted = (term, fields["sender"] if answer.kind is ActKind.VOTE and not is_pre_vote else fields["vote"])
                yield answer
            case "leader" if no_leader != (term, fields["leader"]):
                yield Act(ActKind.FOLLOW, line, term, fields["leader"])


def _what_sender_did(message_kind: str) -> str:
    """Return the verb for what a message shows about its sender in the message's term."""
    if message_kind == "MsgVote":
        return "stood"
    if message_kind in NAMES_TRUE_LEADER:
        return "led"
    return "was"


def _vote_response(entry: LogEntry, term: int, is_pre_vote: bool) -> Act:
    """Return the act for a response to a vote request. The logged term is the voter's, not that of a pre-vote."""
    fields = entry.fields
    ours = int(fields["logterm"]), int(fields["index"])
    theirs = int(fields["its_logterm"]), int(fields["its_index"])
    vote_term = None if is_pre_vote or fields["what"] == "ignored" else term
    if fields["what"] in ("cast", "voted"):
        return Act(ActKind.VOTE, entry.line, vote_term, fields["sender"], is_pre_vote, voter_log=ours, ballot=theirs)

    if fields["what"] == "ignored":
        why = "it hears from a leader"
    elif theirs < ours:
        why = "its log is newer"
    elif is_pre_vote:
        why = "it is in a later term"
    else:
        why = "it follows a leader" if fields["vote"] == "0" else f"it has voted for {fields['vote']}"
    return Act(ActKind.REFUSE, entry.line, vote_term, fields["sender"], is_pre_vote, why=why)


def clusters(members: MemberLogs) -> list[list[str]]:
    """Partition the members with logs into groups that never mention each other."""
    groups: list[set[str]] = []
    for name, entries in members.entries.items():
        keys = ("sender", "leader", "target", "voters")
        linked = {name, *(peer for entry in entries for key in keys for peer in (entry.fields.get(key) or "").split())}
        separate = [group for group in groups if not group & linked]
        overlapping = [group for group in groups if group & linked]
        groups = [*separate, linked.union(*overlapping)]

    return [sorted(group & set(members.entries)) for group in groups if len(group) > 1]
