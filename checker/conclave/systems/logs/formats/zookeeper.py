"""ZooKeeper's log (versions 3.4 to 3.9) as steps of ``models/zookeeper.py``.

A server has two threads: one hears notifications, the other deals with them later. In the model both is one step. It is
taken here where a server deals with a notification. Level INFO tells who leads, and not why: that takes DEBUG.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from conclave.base.errors import UsageError
from conclave.language.network import Order
from conclave.language.params import UNLIMITED
from conclave.runs.words import listed
from conclave.systems.logs.event import HEARD, PERHAPS_AGAIN, RESTARTED, Event, Line, Logs, What, add
from conclave.systems.logs.format import NOTHING, Format, Found, Members, Told, matching
from conclave.systems.logs.formats.zookeeper_acts import evidence, number
from conclave.systems.logs.telling import Telling

LOGGER = "org.apache.zookeeper.server.quorum.FastLeaderElection"
_HEX = r"0x(?P<{}>[0-9a-f]+)\b"
_ZXID, _ROUND, _EPOCH = (_HEX.format(name) for name in ("zxid", "round", "epoch"))
_OWN = r"(?P<own>LOOKING|FOLLOWING|LEADING|OBSERVING)"
_STATE = _OWN.replace("own", "state")

PATTERNS = {
    name: re.compile(pattern)
    for name, pattern in {
        "start": r"Starting quorum peer(?:, myid=(?P<me>\d+))?\s*$",
        "hear": rf"Notification: my state: ?{_OWN}; n.sid: ?(?P<sender>\d+), n.state: ?{_STATE}, "
        rf"n.leader: ?(?P<leader>-?\d+), n.round: ?{_ROUND}, n.peerEpoch: ?{_EPOCH}, n.zxid: ?{_ZXID}",
        "hear_3_4": rf"Notification: .*?(?P<leader>-?\d+) \(n.leader\), {_ZXID} \(n.zxid\), {_ROUND} \(n.round\), "
        rf"{_STATE} \(n.state\), (?P<sender>\d+) \(n.sid\), {_EPOCH} \(n.peer[eE]poch\),? {_OWN} \(my state\)",
        "propose": rf"Updating proposal: (?P<leader>-?\d+) \(newleader\), {_ZXID}",
        "look": r"New election. My id = +(?P<me>\d+), proposed zxid=0x(?P<zxid>[0-9a-f]+)",
        "send": rf"Sending Notification: (?P<leader>-?\d+) \(n.leader\), {_ZXID} \(n.zxid\), {_ROUND} \(n.round\), "
        rf"(?P<target>\d+) \(recipient\), (?P<me>\d+) \(myid\), {_EPOCH}",
        "send_3_9": rf"Sending Notification: (?P<leader>-?\d+) \(n.leader\), {_ZXID} \(n.zxid\), {_EPOCH} "
        rf"\(n.peerEpoch\), {_ROUND} \(n.round\), (?P<target>\d+) \(recipient\), (?P<me>\d+) \(myid\)",
        "count": r"Adding vote: from=(?P<sender>\d+), proposed leader=(?P<leader>\d+), "
        rf"proposed zxid={_ZXID}, proposed election epoch={_ROUND}",
        "leave": rf"About to leave FLE instance: leader= ?(?P<leader>\d+), zxid={_ZXID}, my id= ?(?P<me>\d+), "
        rf"my state= ?{_STATE}",
        "state": rf"(?:^|(?<!state)[\]\-:>|)] +){_STATE}\s*$",
        "compare": r"\bid: (?P<leader>\d+), proposed id: -?\d+, zxid: 0x(?P<zxid>[0-9a-f]+), proposed zxid: ",
        "serve": r"Have quorum of supporters.*processed zxid: 0x(?P<first>[0-9a-f]+)",
        "no_answer": r"Cannot open (?:secure )?channel to (?P<target>\d+) at election address",
        "observe": r"I(?: a|')m an observer",
        "weights": r"QuorumHierarchical|QuorumOracleMaj|Oracle indicates",
        NOTHING: r"Sending new notification|Receive new notification|Notification time ?out"
        r"|Notification election epoch is smaller|I(?: a|')m a participant|LEADER ELECTION TOOK"
        r"|Ignoring notification|Backward compatibility|peer state:|Connected to leader",
    }.items()
}
LOOKS = re.compile(r"Notification:|Adding vote|Updating propos|Sending Notif|leave FLE|New election|proposed leader")
MYID = re.compile(r"\[myid[:=](\d+)\]")
_matching = matching(PATTERNS)


def _find(line: Line) -> tuple[str, Told] | None:
    found = _matching(line)
    if found is None:
        return None
    name, told = found
    if not told.get("me") and (me := MYID.search(line.message)):
        told = {**told, "me": me[1]}
    return {"hear_3_4": "hear", "send_3_9": "send"}.get(name, name), told


class _Server(Telling):
    """Makes steps of the lines of one server."""

    def __init__(self, name: str, cluster: _Cluster) -> None:
        super().__init__(name)
        self.cluster = cluster
        self.state = ""
        """What the server does; nothing as long as its log has not told."""
        self.is_up = False
        self.round = 0
        self.vote: dict[str, Any] = {}
        self.queue: list[Found] = []
        """What it has heard, and not dealt with."""
        self.heard: list[tuple[Event, Told]] = []
        """All notifications that it has got."""
        self.votes: dict[str, dict[str, Any]] = {}
        """What it has counted in this round."""
        self.waits = False
        """Whether a majority votes as it does, so that it only waits for a better vote."""
        self.adopted: list[Found] = []
        """Lines that tell of a new vote, until it is known which step that was."""

    has_all = False
    """Whether its log has all notifications that it may still deal with."""

    def on_start(self, told: Told) -> None:
        self.has_all = True
        if self.is_up and self.steps:
            self.stop()
            self.begin("crash")
            self.begin("restart")
            self.lead("")
            self.state, self.round = "DOWN", 0
            self.queue.clear()
        elif not self.state:
            self.state = "DOWN"
        if not self.is_up or self.state == "DOWN":
            self.is_up = self.following != "start"  # version 3.4 says so twice
        self.tell(What.STARTS, why="again" if self.steps else PERHAPS_AGAIN)

    def on_state(self, told: Told) -> None:
        if told["state"] != "LOOKING" and self.state in ("FOLLOWING", "LEADING") and told["state"] != self.state:
            self.seen().had["state"] = told["state"]
        self.lead(told["state"])

    def lead(self, state: str) -> None:
        """Who leads is told at any level, often twice."""
        if state == "LEADING" and self.leads is False:
            self.tell(What.LEADS, self.round)
        elif state != "LEADING" and self.leads:
            self.tell(What.ENDS, self.round, "lost its majority" if state else RESTARTED)
        self.leads = state == "LEADING"

    def proposed(self) -> dict[str, Any]:
        """How the server votes. All lines about a new vote have to tell the same."""
        vote = dict(self.vote)
        for one in self.adopted:
            add(vote, "leader", one.told["leader"])
        self.adopted.clear()
        return {"vote": vote}

    def on_look(self, told: Told) -> None:
        """A new round. What it is called stands in the notifications that follow."""
        self.lead("LOOKING")
        self.tell(What.SEEKS, self.round + 1)
        event = self.begin("look", message=None)
        event.lines[:0] = [one.line for one in self.adopted]
        event.given = {
            "suspected": dict.fromkeys(self.cluster.names, True),  # a time-out may be wrong
            "zxid": self.cluster.zxids[told["zxid"]],  # the log has grown since
        }
        if self.state not in ("DOWN", "LOOKING"):
            event.given["state"] = "FOLLOWING"
        self.vote = {"leader": self.name, "zxid": self.cluster.zxids[told["zxid"]]}
        event.has = {"state": "LOOKING"} | self.proposed()
        self.new = event
        self.state, self.waits = "LOOKING", False
        self.votes.clear()

    new: Event | None = None
    """The step that has begun a round whose number is still to come."""

    def on_propose(self, told: Told) -> None:
        self.adopt()

    def adopt(self) -> None:
        """The line is about a new vote. What is heard from here on may be an answer to it."""
        if not self.adopted:
            self.since = len(self.steps)
        self.adopted.append(self.found)

    since = 0
    """How many steps came before the new vote."""

    def on_send(self, told: Told) -> None:
        """A server votes otherwise than before, or says again how it votes."""
        if self.state != "LOOKING":
            return
        round, epoch = number(told["round"]), self.cluster.epochs[told["epoch"]]
        vote = {"leader": told["leader"], "zxid": self.cluster.zxids[told["zxid"]], "epoch": epoch}
        if self.new is not None:
            self.new.lines.append(self.found.line)
            self.new.given |= {"epoch": epoch, "round": round - 1}
            self.new.has["round"] = round
            add(self.new.has, "vote", vote)
            self.new = None
        elif self.adopted:
            self.adopt()
        elif (vote, round) != (self.vote, self.round):
            self.seen().had.update(round=round, vote=vote)
        self.round, self.vote = round, vote

    def on_hear(self, told: Told) -> None:
        self.heard.append((self.begin(HEARD, told["sender"], self.cluster.message(told)), told))
        if told["own"] == "LOOKING":
            self.queue.append(self.found)

    def on_compare(self, told: Told) -> None:
        """In the final wait, a server compares what it hears, and forgets it. A better vote ends the wait."""
        if not self.waits:
            return  # the next lines tell more
        key = told["leader"], told["zxid"]
        place = next((k for k, one in enumerate(self.queue) if (one.told["leader"], one.told["zxid"]) == key), None)
        if place is None:
            return
        heard = self.queue.pop(place)
        if self.cluster.worth(self.cluster.message(heard.told)) > self.cluster.worth(self.vote):
            self.waits = False
            self.queue.append(heard)

    def on_count(self, told: Told) -> None:
        """A vote of a server that looks, too. What it has heard before that, it has dealt with."""
        if self.state != "LOOKING":
            return
        later = self.steps[self.since :] if self.adopted else []
        del self.steps[len(self.steps) - len(later) :]
        self.deal_with(told)
        self.steps += later

    def deal_with(self, told: Told) -> None:
        """The steps up to the one in which a server counts a vote."""
        names = ("sender", "leader", "zxid", "round")
        places = (k for k, one in enumerate(self.queue) if all(one.told[name] == told[name] for name in names))
        place = next((k for k in places if self.queue[k].told["state"] == "LOOKING"), None)
        if place is None and self.has_all:
            event = self.count({**told, "state": "LOOKING"})
            event.had["votes"] = f"this one, for {told['sender']} has not said so"
            return
        if place is None:  # it was heard before the log begins
            place = 0
            self.queue.insert(0, replace(self.found, told={**told, "state": "LOOKING"}))
        earlier, note, self.queue = self.queue[:place], self.queue[place], self.queue[place + 1 :]
        for one in earlier:
            self.answer(one)
        event = self.count(note.told)
        event.lines.insert(0, note.line)
        self.votes[told["sender"]] = event.message
        alike = [one for one in self.votes.values() if one | self.vote == one and one["round"] == self.round]
        self.waits = 2 * len(alike) > len(self.cluster.names)

    def count(self, note: Told) -> Event:
        """The server deals with a vote; what it has adopted since the last one belongs to that."""
        event = self.take("on_looking", note)
        event.lines[:0] = [one.line for one in self.adopted]
        event.has = {"round": self.round} | self.proposed()
        return event

    def take(self, step: str, note: Told) -> Event:
        """The server deals with a notification."""
        event = self.begin(step, note["sender"], self.cluster.message(note))
        event.given["waiting"] = False  # had a better vote not ended the final wait, nothing would count
        self.heard.append((event, note))
        return event

    def answer(self, one: Found) -> None:
        """The server deals with what one said that has a leader."""
        if one.told["state"] != "LOOKING":
            event = self.take("on_answer", one.told)
            event.lines[:] = [one.line]
            if event.message["round"] == self.round:
                self.votes[one.told["sender"]] = event.message

    def on_leave(self, told: Told) -> None:
        """The election is over: by a majority of votes, or since others have a leader."""
        state = told["state"]
        if self.state == "LOOKING":
            has = {"state": state, "vote": {"leader": told["leader"]}}
            rounds = {self.round}
            if self.waits:
                self.begin("decide", message=None, has=has)
            else:
                for one in self.queue:
                    self.answer(one)
                self.seen().had.update(has)
                rounds |= {number(one.told["round"]) for one in self.queue}  # it may have joined a later one
            self.cluster.led[self.name] |= {(state, told["leader"], round) for round in rounds}
        self.adopted.clear()
        self.queue.clear()
        self.waits, self.has_all = False, True
        self.state = state
        self.lead(state)

    def stop(self) -> None:
        """No more lines of this process. If it had told others of a new vote, it had adopted that."""
        if any(one.name == "send" for one in self.adopted) and self.state == "LOOKING" and self.new is None:
            told = {"sender": None, "state": "LOOKING", "round": f"{self.round:x}"}
            last = next(one for one in reversed(self.adopted) if one.name == "send")
            self.count({**last.told, **told})
        self.adopted.clear()


class _Cluster:
    """What the lines of all servers tell together."""

    def __init__(self, members: Members) -> None:
        told = members.told
        self.names = sorted([*members.found, *members.missing], key=lambda name: _id(members.ids.get(name, name)))
        self.missing = members.missing
        self.zxids, self.epochs = _ranks(told, "zxid"), _ranks(told, "epoch")
        self.said: dict[str, set[tuple[str, int, str]]] = {}
        """Of each server, what it has said while it looked: leader, round and epoch."""
        self.changes: dict[str, set[tuple[str, int]]] = {}
        """What it may have said besides, amid changes: half of the old, and half of the new."""
        self.led: dict[str, set[tuple[str, str, int]]] = {name: set() for name in members.found}
        """What it did after an election, who led, and in which round. Servers note that as they are read."""
        self.first: dict[str, tuple[float, int]] = {}
        """When its log tells of a round first, and of which: it may have said anything before."""
        self.first_epoch: dict[str, int] = {}
        for name, lines in members.found.items():
            self._note(name, lines)
        self.rounds = {name: {at for _, at, _ in said} for name, said in self.said.items()}

    def _note(self, name: str, lines: Sequence[Found]) -> None:
        said, changes = set(), set()
        last, looks = ("", 0), False
        for one in lines:
            looks = looks or one.name == "look"
            if one.name == "send" and looks:
                now = one.told["leader"], number(one.told["round"])
                said.add((*now, one.told["epoch"]))
                self.first_epoch.setdefault(name, number(one.told["epoch"]))
                if last[1] != now[1]:
                    self.first.setdefault(name, (one.line.time, now[1]))
                    changes |= {(last[0], now[1]), (now[0], last[1])}
                last = now
            if one.name == "leave" and looks:
                last = one.told["leader"], last[1]
                changes.add(last)  # the epoch of its leader is another than that of its vote
        self.said[name], self.changes[name] = said, changes

    def message(self, note: Told) -> dict[str, Any]:
        """What a notification says."""
        told: dict[str, Any] = {"leader": note["leader"], "round": number(note["round"])}
        told["state"] = note.get("state") or "LOOKING"
        if note.get("zxid"):
            told["zxid"] = self.zxids[note["zxid"]]
        if note.get("epoch"):
            told["epoch"] = self.epochs[note["epoch"]]
        return told

    def worth(self, vote: Mapping[str, Any]) -> tuple[int, ...]:
        """The later epoch wins, then the longer log, then the higher server."""
        return vote.get("epoch", 0), vote["zxid"], self.names.index(vote["leader"])

    def is_amid(self, note: Told, time: float) -> bool:
        """Whether a server may have said so without a line.

        That is so of the answers of those who have a leader, and of what is said while something changes: then it may
        be half of the old and half of the new.
        """
        sender, leader, round = note["sender"], note["leader"], number(note["round"])
        if sender is None:
            return False
        first = self.first.get(sender, (UNKNOWN, UNKNOWN))
        if sender not in self.first_epoch or time < first[0] or round < first[1]:
            return True
        epoch = number(note.get("epoch") or "0")
        if epoch < self.first_epoch[sender] or (
            0 < epoch == self.first_epoch[sender] and round not in self.rounds[sender]
        ):
            return True  # from a process before its log begins: rounds begin anew after a restart
        if (note.get("state") or "LOOKING") != "LOOKING":
            return (note["state"], leader, round) in self.led[sender]
        return (leader, round) in self.changes[sender] and (leader, round, note.get("epoch")) not in self.said[sender]


UNKNOWN = 1 << 62
NO_LOG, NO_LEADER = "8000000000000000", str(-(1 << 63))
"""What an observer proposes."""

NO_STEPS = ("serve", "no_answer", "observe", "weights")


def _id(name: str) -> int:
    """The number of a server; one whose log does not tell it comes last."""
    return int(name) if name.isdigit() else UNKNOWN


def _observes(lines: Sequence[Found]) -> bool:
    """Whether a server has no vote: it says so, or proposes no log when it looks for a leader."""
    states = {one.told.get("own") or one.told.get("state") for one in lines}
    proposed = {one.told["zxid"] for one in lines if one.name == "look"}
    says_so = "OBSERVING" in states or NO_LOG in proposed or any(one.name == "observe" for one in lines)
    return says_so and proposed <= {NO_LOG} and not states & {"LEADING", "FOLLOWING"}


def _read(every: Members) -> Logs:
    observers = [name for name, lines in every.found.items() if _observes(lines)]
    notes = tuple(f"{name} is an observer: it has no vote, and is left out" for name in observers)
    voting = {
        name: [one for one in lines if one.told.get("sender") not in observers and one.told.get("zxid") != NO_LOG]
        for name, lines in every.found.items()
        if name not in observers
    }
    if not voting:
        raise UsageError(f"{listed(observers)} only observes elections: give the logs of the servers that vote")
    logs = _steps(
        replace(every, found={name: [one for one in own if one.name not in NO_STEPS] for name, own in voting.items()})
    )
    return replace(logs, notes=notes, evidence=evidence(replace(every, found=voting)), term="round")


def _steps(members: Members) -> Logs:
    cluster = _Cluster(members)
    servers = [_Server(name, cluster) for name in members.found]
    for server in servers:
        server.read(members.found[server.name])
        server.stop()
    for event, note in (one for server in servers for one in server.heard):
        event.unlogged = cluster.is_amid(note, event.time)
    facts = tuple(fact for one in servers for fact in one.facts)
    brief = [
        name
        for name, lines in members.found.items()
        if "look" in (told := {one.name for one in lines}) and not told & {"send", "propose", "count"}
    ]
    if brief:
        nothing: dict[Any, list[Event]] = {name: [] for name in cluster.names}
        return Logs(
            nothing, _parameters(cluster), complete=True, facts=facts, missing=cluster.missing, hint=_hint(brief)
        )
    steps: dict[Any, list[Event]] = {one.name: one.steps for one in servers}
    nodes = {name: steps.get(name, []) for name in cluster.names}
    return Logs(nodes, _parameters(cluster), complete=True, facts=facts, missing=cluster.missing)


def _hint(brief: Sequence[str]) -> str:
    return (
        f"the log of {', '.join(brief)} is at level INFO, which does not tell how servers vote: set the logger "
        f"{LOGGER} to DEBUG, with the line log4j.logger.{LOGGER}=DEBUG in log4j.properties (up to 3.7), or "
        f'<logger name="{LOGGER}" level="DEBUG"/> in logback.xml'
    )


def _parameters(cluster: _Cluster) -> dict[str, Any]:
    rounds = [at for said in cluster.said.values() for _, at, _ in said]
    return {
        "rounds": max(rounds, default=0) + 2,
        "epochs": len(cluster.epochs) + 1,
        "zxids": (len(cluster.zxids),) * len(cluster.names),
        "final_wait": False,
        "detailed": True,
        "room": 8,
        "order": Order.ANY,
        "losses": UNLIMITED,
    }


def _ranks(told: Sequence[Told], name: str) -> Mapping[str, int]:
    """Numbers as the logs write them, in order: those that no log speaks of are left out."""
    known = {one[name] for one in told if one.get(name)}
    ranks = {one: rank for rank, one in enumerate(sorted({number(one) for one in known}))}
    return {one: ranks[number(one)] for one in known}


FORMAT = Format(
    "ZooKeeper",
    (
        "quorum peer",
        "otification",
        "ropos",
        "leave FLE",
        "LOOKING",
        "LEADING",
        "FOLLOWING",
        "OBSERVING",
        "observer",
        "supporters",
        "election address",
        "Hierarchical",
        "Oracle",
    ),
    _find,
    lambda line: bool(LOOKS.search(line.message)),
    _read,
    members=("me", "sender", "leader", "target"),
    addressed=("target",),
    nobody=("-1", NO_LEADER),
    model="zookeeper",
    older={
        "ZooKeeper before 3.4, which Conclave does not read": (
            r"Notification: -?\d+(?:, -?\d+, \d+, \d+, [A-Z]+, [A-Z]+, \d+"
            r"| \(n.leader\), -?\d+ \(n.zxid\).*\(my state\))"
            r"|, Proposed zxid = -?\d+|leave FLE instance: Leader= ?\d+, Zxid = .*My state = \w+"
        )
    },
)
