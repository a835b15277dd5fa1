"""Extracts acts from the logs of RabbitMQ."""

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.endings import Ending
from conclave.systems.logs.format import LogEntry, MemberLogs

CORRECTION_SECONDS = 2.0
"""A node that pairs the previous leader with a new term logs its next line about the queue within this time."""

STEPS_DOWN = {"hand_over": Ending.AWAITS_CONDITION, "abdicate": "heard of a later term", "end": "stepped down"}


def step_down_reason(entry: LogEntry) -> str:
    sender = entry.fields.get("sender")
    return f"{STEPS_DOWN[entry.name]} from {sender}" if sender else STEPS_DOWN[entry.name]


def evidence(members: MemberLogs) -> Evidence:
    entries = members.all_entries
    sizes = {int(entry.fields["size"]) for entry in entries if entry.name == "declare"}
    nodes = {entry.fields["node"] for entry in entries if entry.name == "node"}
    with_logs = {*members.entries, *members.ids.values()}
    is_known = bool(sizes or nodes) and sizes <= {len(members.entries)} and nodes <= with_logs and not members.missing

    declared: float = 0
    if is_known:
        declared = min((entry.line.time for entry in entries if entry.name == "declare"), default=0)
    acts = {name: list(_acts(name, log, declared)) for name, log in members.entries.items()}

    # A kind of line that no log contains may have been filtered out, so its absence proves nothing.
    always_logged = set()
    if members.has("win", "start"):
        always_logged.add(ActKind.WIN)
        if members.has("vote", "start"):
            always_logged.add(ActKind.VOTE)

    voters = tuple(acts) if is_known else ()
    return Evidence(acts, members.ambiguous, frozenset(always_logged), voters)


def _acts(name: str, entries: Sequence[LogEntry], declared: float) -> Iterator[Act]:
    """Yield one node's acts. ``declared`` is when the queue was created on all nodes; 0 if unknown."""
    leader = ""
    is_stopped = has_term = is_followed = False
    for index, entry in enumerate(entries):
        line = entry.line
        fields = entry.fields
        sender = entry.fields.get("sender")

        term = int(fields["term"]) if fields.get("term") else None
        old = int(fields["old"]) if fields.get("old") else None
        if old is not None:
            yield Act(ActKind.TERM, line, old)
        if term is not None and entry.name != "refuse":
            yield Act(ActKind.TERM, line, term)
            has_term = True

        match entry.name:
            case "start":
                is_new = not has_term and line.time < declared
                yield Act(ActKind.START, line, 0 if is_new else None, is_whole=is_stopped)
                leader = ""
                is_stopped = False
                is_followed = True
            case "stop":
                is_stopped = True
            case "declare":
                yield Act(ActKind.SIZE, line, voters=int(fields["size"]))
            case "hand_over" | "abdicate" | "end":
                yield Act(ActKind.IMPLY, line, old or term, why=step_down_reason(entry))
            case "delete":
                yield Act(ActKind.RESET, line)
            case "vote":
                yield Act(ActKind.VOTE, line, term, sender)
            case "refuse":
                why = "it is in a later term" if fields["how"] == "to" else "the candidate's log is older"
                yield Act(ActKind.REFUSE, line, term, sender, why=why)
            case "give_up":
                yield Act(ActKind.STAND, line, old)
                yield Act(ActKind.FAIL, line, why="heard of a later term")
            case "lost":
                yield Act(ActKind.FAIL, line, why="lost its leader")
            case "win":
                yield Act(ActKind.VOTE, line, term, name)
                yield Act(ActKind.WIN, line, term)
                leader = name
                is_followed = True
            case "leader":  # a node may pair the previous leader with the new term
                if is_followed and sender not in (leader, name):
                    yield Act(ActKind.FOLLOW, line, term, sender)
                elif kind := _repeated_leader(entries, index):
                    yield Act(kind, line, term, sender)
                if sender != name:
                    yield Act(ActKind.IMPLY, line, term, sender)
                leader = fields["sender"]
                is_followed = True


def _repeated_leader(entries: Sequence[LogEntry], index: int) -> ActKind | None:
    """Classify a line that may pair the previous leader with a new term; return None if a later line corrects it.

    Either the new leader's first message or the loss of the previous leader follows at once. If the log goes on without
    either, the node does follow the leader that it named.
    """
    named = entries[index]
    term = int(named.fields["term"])
    deadline = named.line.time + CORRECTION_SECONDS

    is_timely = log_continues = False
    for later in (entries[k] for k in range(index + 1, len(entries))):
        is_timely |= later.name != "node" and later.line.time <= deadline
        log_continues |= later.name != "start" and later.line.time > deadline
        if later.name == "leader" and int(later.fields["term"]) == term:
            return None if is_timely else ActKind.RECALL
        if later.name == "start" or int(later.fields.get("term") or 0) > term:
            break

    return ActKind.FOLLOW if log_continues and not is_timely else ActKind.RECALL
