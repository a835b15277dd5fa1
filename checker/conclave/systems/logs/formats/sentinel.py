"""Redis Sentinel's log as steps of ``models/sentinel.py``: Redis 7 and 8, at the default level.

Sentinels are told apart by their ids. Requests for votes leave no line, nor do votes that only repeat an earlier one.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Any

from conclave.language.network import Order
from conclave.language.params import UNLIMITED
from conclave.runs.words import listed
from conclave.systems.logs.event import PERHAPS_AGAIN, Event, Logs, What
from conclave.systems.logs.format import UNNAMED, Format, Found, Members, Told, matching
from conclave.systems.logs.formats.sentinel_acts import evidence
from conclave.systems.logs.formats.sentinel_lines import OLDER, PATTERNS, UNDER_WAY, looks, prepare
from conclave.systems.logs.naming import named
from conclave.systems.logs.telling import Telling, logs_of, read_each

IN_FAILOVER = ("start", "stand", "update", *UNDER_WAY)
"""Lines that tell how far a sentinel has come with a failover."""

PROMOTED = ("promote", "switch")
"""Lines that name a new primary; all others name the one that there is."""


class _Member(Telling):
    """Makes steps of the lines of one sentinel. Its term is the epoch of its last failover."""

    ignored = ("sentinel", "away", "manual")

    def __init__(self, name: str, cluster: _Cluster) -> None:
        super().__init__(name)
        self.cluster = cluster
        self.epoch: int | None = None
        self.is_manual = False
        self.granted: set[str] = set()
        """Whose votes it has in the epoch in which it stands."""
        self.has_other_votes = False
        """Whether it has votes that the model cannot count: of a later epoch, or from before the logs."""

    def read(self, lines: Sequence[Found]) -> None:
        self.won_at_once = {
            one.line
            for one, *later in (lines[k : k + 4] for k in range(len(lines)))
            if one.name == "stand" and "win" in (names := [line.name for line in later]) and "answer" not in names
        }
        if lines[0].name != "start":
            self.join(lines)
        super().read(lines)

    def join(self, lines: Sequence[Found]) -> None:
        """The log begins in the middle: what the sentinel was then follows from what it did next."""
        self.found = lines[0]
        given = self.seen().given
        given["is_down"] = next((one.name for one in lines if one.name in ("down", "up", *IN_FAILOVER)), "up") != "down"
        server = next((one for one in lines if one.told.get("host")), None)
        if server is not None and server.name not in PROMOTED:
            given["primary"] = self.cluster.server(server.told)
        first = next((one for one in lines if one.told.get("epoch")), None)
        place, step = next(((k, one.name) for k, one in enumerate(lines) if one.name in IN_FAILOVER), (0, ""))
        if first is not None:
            self.term = int(first.told["epoch"]) - (first.name == "epoch")
            given["epoch"] = given["failover_epoch"] = max(self.term, 0)
        if step in UNDER_WAY:
            given.update(phase="CANDIDATE" if step in ("win", "abort") else "ELECTED", votes=[self.name])
            given["failover_epoch"] = max(self.term, 1)
            self.has_other_votes = True
            if all(one.name != "epoch" for one in lines[:place]) and first not in lines[:place]:
                self.term = 0  # no line tells the epoch of this failover

    def on_start(self, told: Told) -> None:
        if self.steps:
            self.restart()
        else:
            self.seen()
            self.tell(What.STARTS, why=PERHAPS_AGAIN)

    def on_monitor(self, told: Told) -> None:
        self.seen().given["primary"] = self.cluster.server(told)

    def on_reset(self, told: Told) -> None:
        """An operator makes the sentinel forget what it has found out, and its failover."""
        self.seen().given.update(is_down=False, phase="WATCH")
        self.end("was reset")

    def on_down(self, told: Told) -> None:
        """What the sentinel sees of the primary: the log does not tell what became of that."""
        self.seen().given["is_down"] = self.found.name != "up"

    on_up = on_odown = on_down

    def on_epoch(self, told: Told) -> None:
        """Its own election, that of another one, or news: the next lines tell."""
        self.epoch = int(told["epoch"])
        if self.following == "stand":
            self.seen().given["epoch"] = max(self.epoch - 1, 0)
        elif told.get("is_shared") or self.cluster.may_have_begun(self.epoch):
            self.seen().given["epoch"] = self.epoch
        else:
            self.begin("hear_epoch")
            self.after(epoch=self.epoch)

    def on_stand(self, told: Told) -> None:
        """It acts on what others answered a while ago; ``rules.py`` checks that enough of them can have said so."""
        is_manual = told["is_manual"]
        self.is_manual = self.found.line in self.won_at_once if is_manual is None else is_manual
        event = self.begin("manual_failover" if self.is_manual else "rival", message=None)
        event.given.update({} if self.is_manual else {"is_down": True}, primary=self.cluster.server(told))
        if self.cluster.may_see_down - {self.name}:
            event.under = {"quorum": 1}
        if self.epoch is not None:
            event.given["epoch"] = max(self.epoch - 1, 0)
            self.after(epoch=self.epoch)
        self.term, self.granted, self.has_other_votes = self.epoch or self.term + 1, set(), self.epoch is None
        self.tell(What.SEEKS, self.term, "an operator asked for it" if self.is_manual else "the primary is down")

    def on_vote(self, told: Told) -> None:
        epoch, leader = int(told["epoch"]), told["leader"]
        if told.get("is_shared"):
            return
        if leader == self.name:
            self.seen().given.update({} if self.epoch else {"epoch": epoch, "voted_in": epoch, "voted_for": leader})
        else:
            event = self.begin("on_ask", leader, {"kind": "ASK", "epoch": epoch}, unlogged=True)
            event.sent = {"kind": "VOTE", "candidate": leader}
            event.given["epoch"] = self.epoch or epoch
        self.after(voted_for=leader, voted_in=epoch)

    def on_answer(self, told: Told) -> None:
        epoch, sender, is_mine = int(told["epoch"]), told["sender"], told["leader"] == self.name
        is_told = is_mine and not told.get("is_shared") and self.cluster.tells_vote(sender, epoch)
        message = {"kind": "VOTE", "epoch": epoch, "candidate": told["leader"]}
        self.begin("on_vote", sender, message, unlogged=not is_told)
        if is_mine:
            self.granted.add(sender)
            self.has_other_votes |= epoch != self.term

    def on_win(self, told: Told) -> None:
        if self.is_manual:
            self.seen()
        else:
            event = self.begin("win", message=None)
            if self.has_other_votes or (self.granted and self.cluster.has_too_many):
                event.given["votes"] = self.cluster.names  # ``rules.py`` counts them
        self.leads, self.is_manual = True, False
        self.after(phase="ELECTED")
        self.tell(What.LEADS, self.term)

    def on_abort(self, told: Told) -> None:
        self.begin("abort", message=None)

    def on_no_replica(self, told: Told) -> None:
        self.begin("abort", message=None)
        self.end("found no replica")

    def on_promote(self, told: Told) -> None:
        server = self.cluster.server(told)
        event = self.begin("promote", message=None)
        if self.has_other_votes:
            event.given["primary"] = (server + 1) % self.cluster.size
        self.after(primary=server)
        self.end("done")

    def on_update(self, told: Told) -> None:
        """The next line tells the new primary."""
        self.end("heard of another one")
        self.has_news = True

    has_news = False

    def on_switch(self, told: Told) -> None:
        """The winner has said so before. A sentinel that is told of a failover from before the logs just believes."""
        server = self.cluster.server(told)
        if self.has_news and self.cluster.tells_promotion(server, self.found.line.time):
            self.begin("hello", given={"version": 0})
        elif self.has_news or len(self.steps) < 3:
            self.seen().given.update(primary=server, phase="WATCH")
        else:
            self.seen()
        self.after(primary=server)
        self.seen().given["is_down"] = False
        self.has_news = False


class _Cluster:
    """What the lines of all sentinels tell together."""

    def __init__(self, members: Members) -> None:
        self.names = [*members.found, *members.missing]
        lines = members.lines
        of_servers = sorted((one for one in lines if one.told.get("host")), key=lambda one: one.name in PROMOTED)
        places = dict.fromkeys((one.told["host"], one.told["port"]) for one in of_servers)
        self.servers = {place: number for number, place in enumerate(places)}
        """The first server is the primary at first."""
        self.size = max(len(self.servers), 2)
        self.is_whole = not members.missing and all(found[0].name == "start" for found in members.found.values())
        self.epochs = {
            name: [int(one.told["epoch"]) for one in found if one.name == "epoch"]
            for name, found in members.found.items()
        }
        self.begun = {
            int(one.told["epoch"])
            for found in members.found.values()
            for one, following in pairwise(found)
            if one.name == "epoch" and following.name == "stand"
        }
        self.first_begun = min(self.begun, default=None)
        self.promoted: dict[int, float] = {}
        for one in sorted(lines, key=lambda one: one.line.time):
            if one.name == "promote":
                self.promoted.setdefault(self.server(one.told), one.line.time)
        self.may_see_down = {*members.missing} | {
            name
            for name, found in members.found.items()
            if found[0].name != "start" or any(one.name == "down" for one in found)
        }
        addresses = {one.told["place"] for one in lines if one.told.get("place")}
        self.has_too_many = not self.is_whole or 0 < len(addresses) < len(self.names)
        """Whether there may be more names than sentinels: one that is replaced gets a new id."""

    def server(self, told: Told) -> int:
        """The number of a server."""
        return self.servers[told["host"], told["port"]]

    def may_have_begun(self, epoch: int) -> bool:
        """Whether a sentinel has begun an epoch, or can have done so without a line in these logs."""
        return epoch in self.begun or not self.is_whole or self.first_begun is None or epoch < self.first_begun

    def tells_vote(self, name: str, epoch: int) -> bool:
        """Whether the log of a sentinel begins before an epoch."""
        return bool(self.epochs.get(name)) and self.epochs[name][0] <= epoch

    def tells_promotion(self, server: int, time: float) -> bool:
        """Whether a line has to tell that a server was promoted."""
        return self.promoted.get(server, time) < time or (self.is_whole and self.first_begun == 1)


def _others(lines: Sequence[Found], every: Sequence[Told]) -> Iterator[str]:
    """The sentinels that have not written some lines: those that the lines name, and those that vote otherwise."""
    yield from (name for one in lines for key in ("sender", "target", "leader") if (name := one.told.get(key)))
    votes = {one.told["epoch"]: one.told["leader"] for one in lines if one.name == "vote"}
    epochs = {one.told["epoch"] for one in lines if one.name == "epoch"}
    for told in every:
        if "sender" in told and told.get("epoch") in epochs and votes.get(told["epoch"]) != told["leader"]:
            yield told["sender"]


def _nameless(members: Members) -> list[str]:
    known = {name for one in members.told for name in one.values()}
    return sorted(members.unsure - known)


def _read(spoken: Members) -> Logs:
    members = named(spoken, lambda lines: _others(lines, spoken.told))
    cluster = _Cluster(members)
    made = read_each(members, lambda name: _Member(name, cluster))
    steps: list[Event] = [event for member in made for event in member.steps]
    parameters: dict[str, Any] = {
        "servers": cluster.size,
        "failures": 0,
        "rivals": UNLIMITED,
        "aborts": UNLIMITED,
        "manual_failovers": sum(event.step == "manual_failover" for event in steps),
        "order": Order.ANY,
        "losses": UNLIMITED,
    }
    if quorums := [max(int(one["quorum"]), 1) for one in members.told if one.get("quorum")]:
        parameters["quorum"] = min(quorums)
    logs = replace(logs_of(made, members.missing, parameters, evidence(members)), term="epoch", needs_order=True)
    elected = [one.term for one in logs.facts if one.what is What.LEADS and one.term]
    if parameters["manual_failovers"] and len(set(elected)) < len(elected):
        logs = replace(
            logs, notes=("two sentinels act in one epoch: a failover that an operator asks for takes no votes",)
        )
    nameless = _nameless(members)
    if nameless and any(name not in members.down and not name.startswith(UNNAMED) for name in members.missing):
        whose = f"whose log{'s' if len(nameless) > 1 else ''} {listed(nameless)} {'are' if len(nameless) > 1 else 'is'}"
        return replace(logs, hint=f"no line tells {whose}: add the older part, with 'Sentinel ID is'")
    return logs


FORMAT = Format(
    "Redis Sentinel",
    ("Sentinel ID", "Sentinel runid", " +", " -", "FAILOVER", "voted for"),
    matching(PATTERNS),
    looks,
    _read,
    members=("me", "sender", "leader", "target"),
    addressed=("target",),
    model="sentinel",
    prepare=prepare,
    older=OLDER,
)
