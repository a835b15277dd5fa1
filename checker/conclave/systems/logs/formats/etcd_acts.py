"""What the lines of etcd say, for the rules of an election."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.elections import SILENT
from conclave.systems.logs.format import Found, Members

OF_LEADERS = ("MsgVote", "MsgApp", "MsgHeartbeat", "MsgSnap")
"""After other messages with a higher term, versions up to 3.2 call the sender their leader."""


def evidence(members: Members) -> Evidence:
    """The acts of all members. Lines of a kind that no log has may have been filtered out."""
    kinds = {line.name for line in members.lines}
    shown_by = {Does.VOTE: {"ask", "request"}, Does.STAND: {"candidate"}, Does.WIN: {"candidate", "leader"}}
    roles = {one.get("role") for one in members.told}
    always = frozenset(does for does, names in shown_by.items() if names & (kinds if does is Does.VOTE else roles))
    return Evidence({name: list(_acts(name, lines)) for name, lines in members.found.items()}, always=always)


def _acts(name: str, lines: Sequence[Found]) -> Iterator[Act]:
    counts = any(one.name == "vote" for one in lines)
    asked: set[str] = set()
    voted: tuple[int, str] | None = None
    no_leader: tuple[int, str] | None = None
    role = ""
    for one, following in zip(lines, [*lines[1:], None], strict=True):
        line, told, sender = one.line, one.told, one.told.get("sender")
        if one.name == "members":
            asked &= set(told["voters"].split())
        elif one.name == "quorum":
            yield Act(Does.SIZE, line, needed=int(told["needed"]))
        elif one.name in ("lose_quorum", "hand_over"):
            yield Act(Does.IMPLY, line, why="lost its majority" if one.name == "lose_quorum" else "handed over")
        if not told.get("term") or (one.name == "role" and following is not None and following.name == "start"):
            continue
        term, is_trial = int(told["term"]), "PreVote" in (told.get("kind") or "")
        if one.name == "start" or (one.name == "role" and term == 0):
            yield Act(Does.START, line, term)
            role, voted = "", None
            continue
        if one.name == "higher":
            yield Act(Does.TERM, line, int(told["old"]))
            no_leader = None if told["kind"] in OF_LEADERS else (term, told["sender"])
            did = "stood" if told["kind"] == "MsgVote" else "led" if told["kind"] in OF_LEADERS else "was"
            yield Act(Does.QUIT, line, other=sender, why=f"{sender} {did} in term {term}")
        if former := told.get("former") or (told["leader"] if one.name == "no_leader" else None):
            yield Act(Does.IMPLY, line, term, former, why="stepped down" if former == name else "")
        if one.name == "role" and (role, told["role"]) == ("pre-candidate", "candidate"):
            yield Act(Does.WIN, line, term, is_trial=True, voters=len(asked) + 1)
        yield Act(Does.TERM, line, term)
        match one.name:
            case "take_over":
                yield Act(Does.IMPLY, line, term, sender)
            case "time_out":
                role = ""
            case "role":
                role = told["role"]
                if role == "leader":
                    yield Act(Does.WIN, line, term, voters=len(asked) + 1)
                elif role == "follower":
                    yield Act(Does.QUIT, line, why="it became a follower")
                else:
                    is_trial = role == "pre-candidate"
                    yield Act(Does.STAND, line, term + is_trial, is_trial=is_trial, is_whole=counts)
                if role == "candidate":
                    voted = term, name
                    yield Act(Does.VOTE, line, term, name)
                asked = set()
            case "ask":
                asked.add(told["target"])
                yield Act(Does.MISS, line, term, told["target"], voters=len(asked) + 1, why=SILENT)
            case "vote":
                yield Act(Does.COUNT, line, term, sender, is_trial)
            case "refusal":
                yield Act(Does.MISS, line, term, sender, why="refused")
            case "request":
                if told["vote"] != "0" and voted != (term, told["vote"]):
                    yield Act(Does.VOTE, line, term, told["vote"])
                answer = _answer(one, term, is_trial)
                voted = (term, told["sender"] if answer.does is Does.VOTE and not is_trial else told["vote"])
                yield answer
            case "leader" if no_leader != (term, told["leader"]):
                yield Act(Does.FOLLOW, line, term, told["leader"])


def _answer(found: Found, term: int, is_trial: bool) -> Act:
    """The answer to a request for a vote. The line tells the term of the voter, which a pre-vote is not about."""
    told = found.told
    own, its = ((int(told[f"{whose}logterm"]), int(told[f"{whose}index"])) for whose in ("", "its_"))
    about = None if is_trial or told["what"] == "ignored" else term
    if told["what"] in ("cast", "voted"):
        return Act(Does.VOTE, found.line, about, told["sender"], is_trial, own=own, its=its)
    if told["what"] == "ignored":
        why = "it hears from a leader"
    elif its < own:
        why = "its log is newer"
    elif is_trial:
        why = "it is in a later term"
    else:
        why = "it follows a leader" if told["vote"] == "0" else f"it has voted for {told['vote']}"
    return Act(Does.REFUSE, found.line, about, told["sender"], is_trial, why=why)


def clusters(members: Members) -> list[list[str]]:
    """The members with logs, in groups that never speak of each other."""
    groups: list[set[str]] = []
    for name, lines in members.found.items():
        keys = ("sender", "leader", "target", "voters")
        own = {name, *(other for one in lines for key in keys for other in (one.told.get(key) or "").split())}
        groups = [*(one for one in groups if not one & own), own.union(*(one for one in groups if one & own))]
    return [sorted(one & set(members.found)) for one in groups if len(one) > 1]
