"""The lines of MongoDB, which are told apart by their numbers (``id``), and the addresses of the members in them."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from conclave.systems.logs.event import Line
from conclave.systems.logs.format import NOTHING, ByFile, Found, Told

IDS = {
    20698: "restart",
    4615611: "start",
    21313: "new",
    21392: "config",
    21393: "self",
    21827: "term",
    21320: "stored_term",
    4615652: "time_out",
    4615660: "take_over",
    4615661: "step_up",
    21438: "dry_run",
    21444: "run",
    21437: "run_at_once",
    51799: "answer",
    23980: "request",
    21450: "win",
    2903000: "primary",
    21402: "higher",
    21809: "lose_quorum",
    21347: "hand_over",
    6015300: "own_vote",
    21358: "state",
}
"""What the lines tell that are steps, or parts of steps."""

BEGINNINGS = {
    "Starting an election": "time_out",
    "Not running for primary, ": "lose",
    "Not becoming primary, ": "lose",
    "Not starting an election, since we are not electable": "unfit",
}
"""The same for families of lines, by how their messages begin."""

WORDS = (
    "ELECTION", "Updating term", "Updated term", "tate transition", "new primary", "Stepping down from primary",
    "MongoDB starting", "SERVER RESTARTED", "relinquishing", "replica set config", "Handing off", "Found self",
    " REPL ", "] replSet ",
)  # fmt: skip
OLDER = {
    "MongoDB before 4.4; Conclave reads only the JSON logs of later versions": (
        r"(?:\b[IWEFD]\d? +(?:REPL|ELECTION) +\[[^]]*\]|\] replSet) .*(?i:elect|vote|primary|\bterm\b)"
    )
}
_REQUEST = re.compile(
    r'(?:setName: "(?P<set>[^"]*)", )?dryRun: (?P<dry>\w+), term: (?P<term>-?\d+), candidateIndex: (?P<index>\d+)'
)
_SELF = re.compile(r'name: "(?P<address>[^"]*)"(?:(?! name: ").)*? self: true')
_MEMBERS = re.compile(r'_id: (\d+), name: "([^"]*)"')
_RESPONSE = re.compile(r'voteGranted: (?P<granted>\w+)(?:, reason: "(?P<why>.*)")?')


def find(line: Line) -> tuple[str, Told] | None:
    """What a line tells; None if a field is missing."""
    number, fields = line.fields.get("id"), line.fields.get("attr", {})
    if not isinstance(number, int) or "ctx" not in line.fields or not isinstance(fields, Mapping):
        return None
    name = IDS.get(number) or next(
        (one for start, one in BEGINNINGS.items() if line.message.startswith(start)), NOTHING
    )
    try:
        return name, _told(name, fields, line.message)
    except (KeyError, TypeError, ValueError, AttributeError):
        return None


def looks(line: Line) -> bool:
    """Whether a line seems to be about elections."""
    is_ours = '"ctx"' in line.text if line.broken else "ctx" in line.fields
    return is_ours and any(word in line.text for word in WORDS)


def _told(name: str, fields: Mapping[str, Any], message: str) -> Told:
    match name:
        case "start":
            return {"port": str(fields.get("port", ""))}
        case "self":
            return {"me": str(fields["hostAndPort"])}
        case "config":
            members = fields["config"]["members"]
            addresses = {int(one["_id"]): str(one["host"]) for one in members}
            voting = [str(one["host"]) for one in members if one.get("votes", 1)]
            return {
                "set": fields["config"].get("_id"),
                "addresses": addresses,
                "voters": len(voting),
                "target": " ".join(voting),
            }
        case "term":
            return {"old": int(fields["oldTerm"]), "term": int(fields["newTerm"])}
        case "dry_run":
            return {"term": int(fields["currentTerm"])}
        case "run" | "run_at_once":
            return {"term": int(fields["newTerm"])}
        case "win" | "higher":
            return {"term": int(fields["term"])}
        case "own_vote":
            return {"term": int(fields["lastVote"]["term"]), "index": int(fields["lastVote"]["candidateIndex"])}
        case "answer":
            told = {"term": int(fields["term"]), "dry": bool(fields["dryRun"]), "why": str(fields.get("reason", ""))}
            return told | {
                "granted": fields.get("vote") == "yes",
                "sender" if "vote" in fields else "target": str(fields["from"]),
            }
        case "request":
            return _request(fields)
        case "primary":
            return {"term": int(fields["senderTerm"]), "id": int(fields["senderAndPrimaryId"])}
        case "state":
            return {"old_state": fields["oldState"], "new": fields["newState"]}
        case "lose":
            return {"why": message.partition(", ")[2].replace("we have", "has").removeprefix("we ")}
        case "unfit":
            return {
                "why": str(fields.get("reason", "is not electable")).rpartition("because ")[2].partition(" (mask")[0]
            }
    return {}


def _request(fields: Mapping[str, Any]) -> Told:
    request, response = _REQUEST.search(fields["request"]), _RESPONSE.search(fields["response"])
    if request is None or response is None:
        raise ValueError
    status = fields.get("replicaSetStatus", "")
    own = _SELF.search(status)
    return {
        "me": own and own["address"],
        "set": request["set"],
        "addresses": {int(number): address for number, address in _MEMBERS.findall(status)},
        "index": int(request["index"]),
        "term": int(request["term"]),
        "dry": request["dry"] == "true",
        "granted": response["granted"] == "true",
        "why": response["why"] or "",
    }


def prepare(files: ByFile) -> ByFile:
    """The same lines with an address for each number of a member, and with the replica set as their group."""
    sets = {
        file: next((one.told["set"] for one in lines if one.told.get("set")), None) for file, lines in files.items()
    }
    first: dict[str | None, Mapping[int, str]] = {}
    for file, lines in files.items():
        configs = [one for one in lines if one.told.get("addresses")]
        for one in sorted(configs, key=lambda one: one.name != "config")[:1]:
            first.setdefault(sets[file], one.told["addresses"])
            first.setdefault(None, one.told["addresses"])
    return {file: _resolved(lines, first.get(sets[file], {}), sets[file]) for file, lines in files.items()}


def _resolved(lines: Sequence[Found], addresses: Mapping[int, str], group: str | None) -> list[Found]:
    """A request names its sender by its place in the configuration, and a heartbeat by its ``_id``."""
    made = []
    is_named = any(one.told.get("me") for one in lines)
    for one in lines:
        told = {**one.told, "group": group}
        if one.name == "config" or (told.get("addresses") and told["addresses"] != addresses):
            addresses = told["addresses"]
        ordered = dict(enumerate(addresses.values()))
        if one.name == "request":
            told["sender"] = ordered.get(told["index"], f"{NUMBERED}{told['index']}")
        elif one.name == "primary":
            told["sender"] = addresses.get(told["id"], f"{NUMBERED}{told['id']}")
        elif one.name == "own_vote" and not is_named:
            told["me"] = ordered.get(told["index"])
        elif one.name == "start":
            alike = [address for address in addresses.values() if address.endswith(f":{told['port']}")]
            told["me"] = alike[0] if len(alike) == 1 else None
        made.append(replace(one, told=told))
    return made


NUMBERED = "member-"
"""What a member is called whose address no line tells."""
