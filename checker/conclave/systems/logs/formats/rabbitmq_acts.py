"""What the lines of RabbitMQ say, for the rules of an election."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.format import Found, Members

CORRECTED_WITHIN = 2.0
"""A node that pairs the previous leader with a new term writes its next line about the queue within these seconds."""

STEPS_DOWN = {"hand_over": "handed over", "abdicate": "heard of a later term", "end": "stepped down"}


def evidence(members: Members) -> Evidence:
    """The acts of all nodes. Only if each node of the cluster has a log do missing votes prove anything."""
    lines = members.lines
    sizes = {int(one.told["size"]) for one in lines if one.name == "declare"}
    nodes = {one.told["node"] for one in lines if one.name == "node"}
    ours = {*members.found, *members.ids.values()}
    is_known = bool(sizes or nodes) and sizes <= {len(members.found)} and nodes <= ours and not members.missing
    declared = min((one.line.time for one in lines if one.name == "declare"), default=0) if is_known else 0
    acts = {name: list(_acts(name, own, declared)) for name, own in members.found.items()}
    always = frozenset({Does.WIN, *([Does.VOTE] if members.has("vote", "start") else [])})
    return Evidence(
        acts, members.unsure, always if members.has("win", "start") else frozenset(), tuple(acts) if is_known else ()
    )


def _acts(name: str, lines: Sequence[Found], declared: float) -> Iterator[Act]:
    """declared: when the queue was created on all these nodes; 0 if that is not known."""
    leader = ""
    is_stopped = has_term = is_followed = False
    for place, one in enumerate(lines):
        line, told, sender = one.line, one.told, one.told.get("sender")
        term, old = (int(told[key]) if told.get(key) else None for key in ("term", "old"))
        if old is not None:
            yield Act(Does.TERM, line, old)
        if term is not None and one.name != "refuse":
            yield Act(Does.TERM, line, term)
            has_term = True
        match one.name:
            case "start":
                is_new = not has_term and line.time < declared
                yield Act(Does.START, line, 0 if is_new else None, is_whole=is_stopped)
                leader, is_stopped, is_followed = "", False, True
            case "stop":
                is_stopped = True
            case "declare":
                yield Act(Does.SIZE, line, voters=int(told["size"]))
            case "hand_over" | "abdicate" | "end":
                yield Act(Does.IMPLY, line, old or term, why=STEPS_DOWN[one.name])
            case "delete":
                yield Act(Does.RESET, line)
            case "vote":
                yield Act(Does.VOTE, line, term, sender)
            case "refuse":
                why = "it is in a later term" if told["how"] == "to" else "its log is newer"
                yield Act(Does.REFUSE, line, term, sender, why=why)
            case "give_up":
                yield Act(Does.STAND, line, old)
                yield Act(Does.FAIL, line, why="heard of a later term")
            case "lost":
                yield Act(Does.FAIL, line, why="lost its leader")
            case "win":
                yield Act(Does.VOTE, line, term, name)
                yield Act(Does.WIN, line, term)
                leader, is_followed = name, True
            case "leader":  # a node may pair the leader before with the new term
                if is_followed and sender not in (leader, name):
                    yield Act(Does.FOLLOW, line, term, sender)
                elif does := _repeated_leader(lines, place):
                    yield Act(does, line, term, sender)
                if sender != name:
                    yield Act(Does.IMPLY, line, term, sender)
                leader, is_followed = told["sender"], True


def _repeated_leader(lines: Sequence[Found], place: int) -> Does | None:
    """Classify a line that may pair the previous leader with a new term; return None if a later line corrects it.

    Either the new leader's first message or the loss of the previous leader follows at once. If the log goes on without
    either, the node does follow the leader that it named.
    """
    named = lines[place]
    term, deadline = int(named.told["term"]), named.line.time + CORRECTED_WITHIN
    is_prompt = has_gone_on = False
    for later in (lines[k] for k in range(place + 1, len(lines))):
        is_prompt |= later.name != "node" and later.line.time <= deadline
        has_gone_on |= later.name != "start" and later.line.time > deadline
        if later.name == "leader" and int(later.told["term"]) == term:
            return None if is_prompt else Does.RECALL
        if later.name == "start" or int(later.told.get("term") or 0) > term:
            break
    return Does.FOLLOW if has_gone_on and not is_prompt else Does.RECALL
