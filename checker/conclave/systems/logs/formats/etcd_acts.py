"""Extracts acts from the logs of etcd."""

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.elections import NO_RESPONSE
from conclave.systems.logs.endings import Ending
from conclave.systems.logs.format import LogEntry, MemberLogs
from conclave.systems.logs.log_line import Line

SENDER_DID = {"MsgVote": "stood", "MsgApp": "led", "MsgHeartbeat": "led", "MsgSnap": "led"}
"""What a message shows about its sender in the message's term.

After any other message with a higher term, etcd up to 3.2 wrongly logs the sender as its leader.
"""


def evidence(members: MemberLogs) -> Evidence:
    """Return the acts of all members. A kind of line that no log contains may have been filtered out."""
    roles = {fields.get("role") for fields in members.all_fields}
    is_shown = {
        ActKind.VOTE: members.has("ask", "request"),
        ActKind.STAND: "candidate" in roles,
        ActKind.WIN: "candidate" in roles or "leader" in roles,
    }
    always = frozenset(kind for kind in is_shown if is_shown[kind])

    acts = {name: list(_RoleTracker(name, entries).acts()) for name, entries in members.entries.items()}
    return Evidence(acts, always_logged=always)


class _RoleTracker:
    """Follows one member through its roles and votes."""

    def __init__(self, name: str, entries: Sequence[LogEntry]) -> None:
        self.name = name
        self.entries = entries
        self.logs_votes = any(entry.name == "vote" for entry in entries)

        self.role = ""
        self.asked: set[str] = set()
        """The members that it has asked for a vote in its current role."""
        self.voted: tuple[int, str] | None = None
        """The term and the candidate of its last vote."""
        self.false_leader: tuple[int, str] | None = None
        """The term and the member that the next line may wrongly name as the leader."""
        self.left: tuple[int, int] | None = None
        """The terms before and after its last message with a higher term, until a line names a leader."""

    def acts(self) -> Iterator[Act]:
        for entry, following in zip(self.entries, [*self.entries[1:], None], strict=True):
            yield from self.acts_without_term(entry)

            # A member logs a role while it initializes, which is no change of role.
            is_setup = entry.name == "role" and following is not None and following.name == "start"
            if not entry.fields.get("term") or is_setup:
                continue

            term = int(entry.fields["term"])
            if entry.name == "start" or (entry.name == "role" and term == 0):
                yield Act(ActKind.START, entry.line, term)
                self.role = ""
                self.voted = None
                continue

            yield from self.acts_before_term(entry, term)
            yield Act(ActKind.TERM, entry.line, term)
            yield from self.acts_in_term(entry, term)

    def acts_without_term(self, entry: LogEntry) -> Iterator[Act]:
        match entry.name:
            case "members":
                self.asked &= set(entry.fields["voters"].split())
            case "quorum":
                yield Act(ActKind.SIZE, entry.line, needed=int(entry.fields["needed"]))
            case "lose_quorum":
                yield Act(ActKind.IMPLY, entry.line, why=Ending.LOST_MAJORITY)
            case "hand_over":
                yield Act(ActKind.IMPLY, entry.line, why=Ending.HANDED_OVER)

    def acts_before_term(self, entry: LogEntry, term: int) -> Iterator[Act]:
        """Yield the acts that end something: an earlier term, a leadership, or a pre-vote."""
        line = entry.line
        fields = entry.fields
        if entry.name == "higher":
            sender = fields["sender"]
            yield Act(ActKind.TERM, line, int(fields["old"]))
            self.false_leader = None if fields["kind"] in SENDER_DID else (term, sender)
            self.left = int(fields["old"]), term
            verb = SENDER_DID.get(fields["kind"], "was")
            yield Act(ActKind.QUIT, line, other=sender, why=f"{sender} {verb} in term {term}")

        former = fields["leader"] if entry.name == "no_leader" else fields.get("former")
        if former:
            latest = self.left[0] if self.left and self.left[1] == term else term
            yield Act(ActKind.IMPLY, line, latest, former, why="stepped down" if former == self.name else "")
        if entry.name in ("leader", "no_leader"):
            self.left = None

        if entry.name == "role" and (self.role, fields["role"]) == ("pre-candidate", "candidate"):
            yield Act(ActKind.WIN, line, term, is_pre_vote=True, voters=len(self.asked) + 1)

    def acts_in_term(self, entry: LogEntry, term: int) -> Iterator[Act]:
        line = entry.line
        fields = entry.fields
        sender = fields.get("sender")
        is_pre_vote = "PreVote" in (fields.get("kind") or "")

        match entry.name:
            case "take_over":
                yield Act(ActKind.IMPLY, line, term, sender)
            case "time_out":
                self.role = ""
            case "role":
                yield from self.become(fields["role"], line, term)
            case "ask":
                # The voter counts as silent until a later line shows its response.
                self.asked.add(fields["target"])
                yield Act(ActKind.MISS, line, term, fields["target"], voters=len(self.asked) + 1, why=NO_RESPONSE)
            case "vote":
                yield Act(ActKind.COUNT, line, term, sender, is_pre_vote=is_pre_vote)
            case "refusal":
                yield Act(ActKind.MISS, line, term, sender, why="refused")
            case "request":
                yield from self.respond(entry, term, is_pre_vote)
            case "leader" if self.false_leader != (term, fields["leader"]):
                yield Act(ActKind.FOLLOW, line, term, fields["leader"])

    def become(self, role: str, line: Line, term: int) -> Iterator[Act]:
        if role == "leader":
            yield Act(ActKind.WIN, line, term, voters=len(self.asked) + 1)
        elif role == "follower":
            yield Act(ActKind.QUIT, line, why="it became a follower")
        elif role == "pre-candidate":  # it asks for the next term without entering it
            yield Act(ActKind.STAND, line, term + 1, is_pre_vote=True, is_whole=self.logs_votes)
        else:
            yield Act(ActKind.STAND, line, term, is_whole=self.logs_votes)
            yield Act(ActKind.VOTE, line, term, self.name)
            self.voted = term, self.name

        self.role = role
        self.asked = set()

    def respond(self, entry: LogEntry, term: int, is_pre_vote: bool) -> Iterator[Act]:
        # The line repeats the member's earlier vote, which may predate the log.
        earlier_vote = entry.fields["vote"]
        if earlier_vote != "0" and self.voted != (term, earlier_vote):
            yield Act(ActKind.VOTE, entry.line, term, earlier_vote, is_recalled=True)

        answer = _vote_response(entry, term, is_pre_vote)
        is_binding = answer.kind is ActKind.VOTE and not is_pre_vote
        self.voted = term, entry.fields["sender"] if is_binding else earlier_vote
        yield answer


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
        why = "the candidate's log is older"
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
