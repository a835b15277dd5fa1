"""Parses the logs of ZooKeeper 3.4 to 3.9 into steps of ``models/zookeeper.py``.

One thread of a server receives notifications, and another processes them later. The model does both in one step, which
is placed at the processing. Level INFO shows only who leads; the votes need level DEBUG.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from conclave.base.errors import UsageError
from conclave.language.network import Order
from conclave.language.params import UNLIMITED
from conclave.semantics.traces.trace_text import join_with_and
from conclave.systems.logs.endings import Ending
from conclave.systems.logs.event import HEARD, MAYBE_RESTART, Event, FactKind, Logs, merge_value
from conclave.systems.logs.event_parser import EventParser, parse_members
from conclave.systems.logs.format import IRRELEVANT, Fields, LogEntry, LogFormat, MemberLogs, Mention, finder
from conclave.systems.logs.formats.zookeeper_acts import evidence, parse_hex
from conclave.systems.logs.log_line import Line

LOGGER = "org.apache.zookeeper.server.quorum.FastLeaderElection"
AT_LEVEL_INFO = (
    "the log of {} is at level INFO, which does not show how servers vote: set the logger "
    f"{LOGGER} to DEBUG, with the line log4j.logger.{LOGGER}=DEBUG in log4j.properties (up to 3.7), or "
    f'<logger name="{LOGGER}" level="DEBUG"/> in logback.xml'
)
_HEX = r"0x(?P<{}>[0-9a-f]+)\b"
_ZXID, _ROUND, _EPOCH = (_HEX.format(name) for name in ("zxid", "round", "epoch"))
_MY_STATE = r"(?P<own>LOOKING|FOLLOWING|LEADING|OBSERVING)"
_STATE = _MY_STATE.replace("own", "state")

PATTERNS = {
    "start": r"Starting quorum peer(?:, myid=(?P<me>\d+))?\s*$",
    "hear": rf"Notification: my state: ?{_MY_STATE}; n.sid: ?(?P<sender>\d+), n.state: ?{_STATE}, "
    rf"n.leader: ?(?P<leader>-?\d+), n.round: ?{_ROUND}, n.peerEpoch: ?{_EPOCH}, n.zxid: ?{_ZXID}",
    "hear_3_4": rf"Notification: .*?(?P<leader>-?\d+) \(n.leader\), {_ZXID} \(n.zxid\), {_ROUND} \(n.round\), "
    rf"{_STATE} \(n.state\), (?P<sender>\d+) \(n.sid\), {_EPOCH} \(n.peer[eE]poch\),? {_MY_STATE} \(my state\)",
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
    IRRELEVANT: r"Sending new notification|Receive new notification|Notification time ?out"
    r"|Notification election epoch is smaller|I(?: a|')m a participant|LEADER ELECTION TOOK"
    r"|Ignoring notification|Backward compatibility|peer state:|Connected to leader",
}
KEYWORDS = (
    "quorum peer", "otification", "ropos", "leave FLE", "LOOKING", "LEADING", "FOLLOWING", "OBSERVING", "observer",
    "supporters", "election address", "Hierarchical", "Oracle",
)  # fmt: skip
RELEVANT = re.compile(r"Notification:|Adding vote|Updating propos|Sending Notif|leave FLE|New election|proposed leader")
SUPPORTERS = re.compile(r"Have quorum of supporters, sids: ([][\d, ]+)")
MYID = re.compile(r"\[myid[:=](\d+)\]")
_match = finder(PATTERNS)


def _supporters(line: Line) -> Iterator[Mention]:
    """Yield the voters that a new leader lists."""
    if listed := SUPPORTERS.search(line.message):
        yield from (Mention(name, is_running=True) for name in re.findall(r"\d+", listed[1]))


def _find(line: Line) -> tuple[str, Fields] | None:
    match = _match(line)
    if match is None:
        return None
    name, fields = match
    if not fields.get("me") and (me := MYID.search(line.message)):
        fields = {**fields, "me": me[1]}
    return {"hear_3_4": "hear", "send_3_9": "send"}.get(name, name), fields


class _ZooKeeperParser(EventParser):
    def __init__(self, name: str, cluster: _Cluster) -> None:
        super().__init__(name)
        self.cluster = cluster
        self.state = ""
        """The server's state; empty until a line shows it."""
        self.is_up = False
        self.round = 0
        self.vote: dict[str, Any] = {}
        self.queue: list[LogEntry] = []
        """Notifications received and not yet processed."""
        self.heard: list[tuple[Event, Fields]] = []
        self.votes: dict[str, dict[str, Any]] = {}
        self.in_final_wait = False
        """Whether a majority agrees with its vote, so that it only waits for a better one."""
        self.adopted: list[LogEntry] = []
        """Entries about a new vote that are not yet assigned to a step."""
        self.adopted_at = 0
        """Number of steps before the new vote."""
        self.queue_is_complete = False
        """Whether the log contains every notification that the server may still process."""
        self.round_start: Event | None = None
        """The step that started a round whose number is not yet known."""

    def on_start(self, fields: Fields) -> None:
        self.queue_is_complete = True
        if self.is_up and self.steps:
            self.stop()
            self.begin("crash")
            self.begin("restart")
            self.update_leadership("")
            self.state = "DOWN"
            self.round = 0
            self.queue.clear()
        elif not self.state:
            self.state = "DOWN"

        if not self.is_up or self.state == "DOWN":
            self.is_up = self.next_name != "start"  # version 3.4 logs the start twice
        self.add_fact(FactKind.STARTS, why="again" if self.steps else MAYBE_RESTART)

    def on_state(self, fields: Fields) -> None:
        if fields["state"] != "LOOKING" and self.state in ("FOLLOWING", "LEADING") and fields["state"] != self.state:
            self.observe().had["state"] = fields["state"]
        self.update_leadership(fields["state"])

    def update_leadership(self, state: str) -> None:
        """Record a change of leadership. It is logged at every level, often twice."""
        if state == "LEADING" and self.is_leader is False:
            self.add_fact(FactKind.LEADS, self.round)
        elif state != "LEADING" and self.is_leader:
            is_late = state not in ("LOOKING", "")  # a leader looks for another one before it can follow
            self.add_fact(FactKind.ENDS, self.round, f"became {state}" if state else Ending.RESTARTED, is_late)
        self.is_leader = state == "LEADING"

    def take_proposal(self) -> dict[str, Any]:
        """Return the server's vote merged with the ``adopted`` entries, and clear these."""
        vote = dict(self.vote)
        for entry in self.adopted:
            merge_value(vote, "leader", entry.fields["leader"])
        self.adopted.clear()
        return {"vote": vote}

    def on_look(self, fields: Fields) -> None:
        """Start a round, whose number appears only in the notifications that follow."""
        self.update_leadership("LOOKING")
        self.add_fact(FactKind.SEEKS, self.round + 1)

        event = self.begin("look", message=None)
        event.lines[:0] = [entry.line for entry in self.adopted]
        event.given = {
            "suspected": dict.fromkeys(self.cluster.names, True),  # a timeout may be wrong
            "zxid": self.cluster.zxids[fields["zxid"]],  # the log has grown since
        }
        if self.state not in ("DOWN", "LOOKING"):
            event.given["state"] = "FOLLOWING"

        self.vote = {"leader": self.name, "zxid": self.cluster.zxids[fields["zxid"]]}
        event.has = {"state": "LOOKING"} | self.take_proposal()

        self.round_start = event
        self.state = "LOOKING"
        self.in_final_wait = False
        self.votes.clear()

    def on_propose(self, fields: Fields) -> None:
        """Record an entry about a new vote. Later notifications may be responses to it."""
        if not self.adopted:
            self.adopted_at = len(self.steps)
        self.adopted.append(self.entry)

    def on_send(self, fields: Fields) -> None:
        """Handle a sent notification, which has a new vote or repeats the current one."""
        if self.state != "LOOKING":
            return
        round = parse_hex(fields["round"])
        epoch = self.cluster.epochs[fields["epoch"]]
        vote = {"leader": fields["leader"], "zxid": self.cluster.zxids[fields["zxid"]], "epoch": epoch}

        if self.round_start is not None:
            self.round_start.lines.append(self.entry.line)
            self.round_start.given |= {"epoch": epoch, "round": round - 1}
            self.round_start.has["round"] = round
            merge_value(self.round_start.has, "vote", vote)
            self.round_start = None
        elif self.adopted:
            self.on_propose(fields)
        elif (vote, round) != (self.vote, self.round):
            self.observe().had.update(round=round, vote=vote)
        self.round = round
        self.vote = vote

    def on_hear(self, fields: Fields) -> None:
        self.heard.append((self.begin(HEARD, fields["sender"], self.cluster.message(fields)), fields))
        if fields["own"] == "LOOKING":
            self.queue.append(self.entry)

    def on_compare(self, fields: Fields) -> None:
        """In the final wait, a server compares each notification and discards it. A better vote ends the wait."""
        if not self.in_final_wait:
            return  # the next lines show the step

        key = fields["leader"], fields["zxid"]
        index = next((k for k, e in enumerate(self.queue) if (e.fields["leader"], e.fields["zxid"]) == key), None)
        if index is None:
            return

        heard = self.queue.pop(index)
        if self.cluster.vote_key(self.cluster.message(heard.fields)) > self.cluster.vote_key(self.vote):
            self.in_final_wait = False
            self.queue.append(heard)

    def on_count(self, fields: Fields) -> None:
        """Count the vote of another looking server. All earlier notifications have been processed by then."""
        if self.state != "LOOKING":
            return

        # What was logged after the new vote may respond to it, so the step that adopts the vote goes before that.
        later = self.steps[self.adopted_at :] if self.adopted else []
        del self.steps[len(self.steps) - len(later) :]
        self.process_until(fields)
        self.steps += later

    def process_until(self, fields: Fields) -> None:
        """Add the steps for the queued notifications, up to the vote that is counted."""
        names = ("sender", "leader", "zxid", "round")
        matches = (k for k, entry in enumerate(self.queue) if all(entry.fields[name] == fields[name] for name in names))
        index = next((k for k in matches if self.queue[k].fields["state"] == "LOOKING"), None)
        if index is None and self.queue_is_complete:
            event = self.count({**fields, "state": "LOOKING"})
            event.had["votes"] = f"this one, for {fields['sender']} has not said so"
            return
        if index is None:  # it was received before the log begins
            index = 0
            self.queue.insert(0, replace(self.entry, fields={**fields, "state": "LOOKING"}))

        earlier = self.queue[:index]
        vote = self.queue[index]
        self.queue = self.queue[index + 1 :]
        for entry in earlier:
            self.process_reply(entry)
        event = self.count(vote.fields)
        event.lines.insert(0, vote.line)

        self.votes[fields["sender"]] = event.message
        agreeing = [v for v in self.votes.values() if v | self.vote == v and v["round"] == self.round]
        self.in_final_wait = 2 * len(agreeing) > len(self.cluster.names)

    def count(self, note: Fields) -> Event:
        """Add the step that counts a vote, together with the entries adopted since the previous one."""
        event = self.process("on_looking", note)
        event.lines[:0] = [entry.line for entry in self.adopted]
        event.has = {"round": self.round} | self.take_proposal()
        return event

    def process(self, step: str, note: Fields) -> Event:
        event = self.begin(step, note["sender"], self.cluster.message(note))
        event.given["waiting"] = False  # a vote counts only if a better one has ended the final wait
        self.heard.append((event, note))
        return event

    def process_reply(self, entry: LogEntry) -> None:
        """Process a notification if its sender already has a leader."""
        if entry.fields["state"] != "LOOKING":
            event = self.process("on_answer", entry.fields)
            event.lines[:] = [entry.line]
            if event.message["round"] == self.round:
                self.votes[entry.fields["sender"]] = event.message

    def on_leave(self, fields: Fields) -> None:
        """End the election, by a majority of votes or because the others have a leader."""
        state = fields["state"]
        if self.state == "LOOKING":
            has = {"state": state, "vote": {"leader": fields["leader"]}}
            rounds = {self.round}
            if self.in_final_wait:
                self.begin("decide", message=None, has=has)
            else:
                for entry in self.queue:
                    self.process_reply(entry)
                self.observe().had.update(has)
                rounds |= {parse_hex(entry.fields["round"]) for entry in self.queue}  # it may have joined a later one
            self.cluster.outcomes[self.name] |= {(state, fields["leader"], round) for round in rounds}
        self.adopted.clear()
        self.queue.clear()
        self.in_final_wait = False
        self.queue_is_complete = True
        self.state = state
        self.update_leadership(state)

    def stop(self) -> None:
        """Finish the lines of one process. A new vote that it has sent must have been adopted."""
        if any(entry.name == "send" for entry in self.adopted) and self.state == "LOOKING" and self.round_start is None:
            fields = {"sender": None, "state": "LOOKING", "round": f"{self.round:x}"}
            last = next(entry for entry in reversed(self.adopted) if entry.name == "send")
            self.count({**last.fields, **fields})
        self.adopted.clear()


class _Cluster:
    def __init__(self, members: MemberLogs) -> None:
        records = members.all_fields
        ids = {name: members.ids.get(name, name) for name in (*members.entries, *members.missing)}
        self.names = sorted(ids, key=lambda name: int(ids[name]) if ids[name].isdigit() else UNKNOWN)
        self.zxids = _ranks(records, "zxid")
        self.epochs = _ranks(records, "epoch")
        self.sent: dict[str, set[tuple[str, int, str]]] = {}
        """The (leader, round, epoch) triples that each server sent while looking."""
        self.torn: dict[str, set[tuple[str, int]]] = {}
        """The (leader, round) pairs that it may have sent during an update, mixing old and new values."""
        self.outcomes: dict[str, set[tuple[str, str, int]]] = {name: set() for name in members.entries}
        """State, leader and round after each of its elections. The parsers fill this in."""
        self.first_round: dict[str, tuple[float, int]] = {}
        """Time and number of its first logged round. It may have sent anything before."""
        self.first_epoch: dict[str, int] = {}
        for name, entries in members.entries.items():
            self._index_sent(name, entries)
        self.rounds = {name: {round_ for _, round_, _ in sent} for name, sent in self.sent.items()}

    def _index_sent(self, name: str, entries: Sequence[LogEntry]) -> None:
        sent = set()
        torn = set()
        last = ("", 0)
        is_looking = False
        for entry in entries:
            is_looking = is_looking or entry.name == "look"
            if entry.name == "send" and is_looking:
                current = entry.fields["leader"], parse_hex(entry.fields["round"])
                sent.add((*current, entry.fields["epoch"]))
                self.first_epoch.setdefault(name, parse_hex(entry.fields["epoch"]))
                if last[1] != current[1]:
                    self.first_round.setdefault(name, (entry.line.time, current[1]))
                    torn |= {(last[0], current[1]), (current[0], last[1])}
                last = current
            if entry.name == "leave" and is_looking:
                last = entry.fields["leader"], last[1]
                torn.add(last)  # its leader's epoch differs from that of its vote

        self.sent[name] = sent
        self.torn[name] = torn

    def message(self, note: Fields) -> dict[str, Any]:
        """Convert a notification to the fields of a message of the model."""
        message: dict[str, Any] = {"leader": note["leader"], "round": parse_hex(note["round"])}
        message["state"] = note.get("state") or "LOOKING"
        if note.get("zxid"):
            message["zxid"] = self.zxids[note["zxid"]]
        if note.get("epoch"):
            message["epoch"] = self.epochs[note["epoch"]]
        return message

    def vote_key(self, vote: Mapping[str, Any]) -> tuple[int, ...]:
        return vote.get("epoch", 0), vote["zxid"], self.names.index(vote["leader"])

    def may_be_unlogged(self, note: Fields, time: float) -> bool:
        """Return whether the sender may have sent a notification without logging it.

        That holds for replies of servers that have a leader, and for notifications that mix old and new values.
        """
        sender = note["sender"]
        leader = note["leader"]
        round = parse_hex(note["round"])
        if sender is None:
            return False

        first = self.first_round.get(sender, (UNKNOWN, UNKNOWN))
        if sender not in self.first_epoch or time < first[0] or round < first[1]:
            return True

        epoch = parse_hex(note.get("epoch") or "0")
        first_epoch = self.first_epoch[sender]
        if epoch < first_epoch or (0 < epoch == first_epoch and round not in self.rounds[sender]):
            return True  # sent by a process from before the log: a restart resets the round

        if (note.get("state") or "LOOKING") != "LOOKING":
            return (note["state"], leader, round) in self.outcomes[sender]
        return (leader, round) in self.torn[sender] and (leader, round, note.get("epoch")) not in self.sent[sender]


UNKNOWN = 1 << 62
"""Stands for a number or time that no line shows. It sorts after any that a line does show."""
NO_LOG = "8000000000000000"
NO_LEADER = str(-(1 << 63))
"""The zxid and the leader that an observer proposes."""

NO_STEPS = ("serve", "no_answer", "observe", "weights")


def _is_observer(entries: Sequence[LogEntry]) -> bool:
    """An observer says that it is one, or proposes no zxid when it looks for a leader."""
    states = {entry.fields.get("own") or entry.fields.get("state") for entry in entries}
    proposed = {entry.fields["zxid"] for entry in entries if entry.name == "look"}
    is_declared = "OBSERVING" in states or NO_LOG in proposed or any(entry.name == "observe" for entry in entries)
    return is_declared and proposed <= {NO_LOG} and not states & {"LEADING", "FOLLOWING"}


def _read(unfiltered: MemberLogs) -> Logs:
    observers = [name for name, entries in unfiltered.entries.items() if _is_observer(entries)]
    notes = tuple(f"{name} is an observer: it has no vote, and is left out" for name in observers)
    voting = {
        name: [e for e in entries if e.fields.get("sender") not in observers and e.fields.get("zxid") != NO_LOG]
        for name, entries in unfiltered.entries.items()
        if name not in observers
    }
    if not voting:
        raise UsageError(f"{join_with_and(observers)} only observes elections: give the logs of the servers that vote")

    steps = {name: [entry for entry in log if entry.name not in NO_STEPS] for name, log in voting.items()}
    logs = _parse_steps(replace(unfiltered, entries=steps))
    return replace(logs, notes=notes, evidence=evidence(replace(unfiltered, entries=voting)), term="round")


def _parse_steps(members: MemberLogs) -> Logs:
    cluster = _Cluster(members)
    servers = parse_members(members, lambda name: _ZooKeeperParser(name, cluster))
    for server in servers:
        server.stop()
    for event, note in (receipt for server in servers for receipt in server.heard):
        event.unlogged = cluster.may_be_unlogged(note, event.time)

    facts = tuple(fact for server in servers for fact in server.facts)
    info_only = [name for name, entries in members.entries.items() if _is_at_level_info(entries)]
    # Without the votes of one server, the steps of the others cannot be explained either.
    steps: dict[Any, list[Event]] = {} if info_only else {server.name: server.steps for server in servers}
    nodes = {name: steps.get(name, []) for name in cluster.names}
    hint = AT_LEVEL_INFO.format(", ".join(info_only)) if info_only else ""
    return Logs(nodes, _parameters(cluster), complete=True, facts=facts, missing=members.missing, hint=hint)


def _is_at_level_info(entries: Sequence[LogEntry]) -> bool:
    kinds = {entry.name for entry in entries}
    return "look" in kinds and not kinds & {"send", "propose", "count"}


def _parameters(cluster: _Cluster) -> dict[str, Any]:
    rounds = [round_ for sent in cluster.sent.values() for _, round_, _ in sent]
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


def _ranks(records: Sequence[Fields], name: str) -> Mapping[str, int]:
    """Map each logged hexadecimal value of a field to its rank among all of them."""
    texts = {fields[name] for fields in records if fields.get(name)}
    ranks = {value: rank for rank, value in enumerate(sorted({parse_hex(value) for value in texts}))}
    return {text: ranks[parse_hex(text)] for text in texts}


FORMAT = LogFormat(
    "ZooKeeper",
    KEYWORDS,
    _find,
    lambda line: bool(RELEVANT.search(line.message)),
    _read,
    members=("me", "sender", "leader", "target"),
    addressed=("target",),
    nobody=("-1", NO_LEADER),
    model="zookeeper",
    mentions=_supporters,
    older={
        "ZooKeeper before 3.4, which Conclave does not read": (
            r"Notification: -?\d+(?:, -?\d+, \d+, \d+, [A-Z]+, [A-Z]+, \d+"
            r"| \(n.leader\), -?\d+ \(n.zxid\).*\(my state\))"
            r"|, Proposed zxid = -?\d+|leave FLE instance: Leader= ?\d+, Zxid = .*My state = \w+"
        )
    },
)
