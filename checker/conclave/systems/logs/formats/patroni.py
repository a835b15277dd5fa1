"""Patroni's log as steps of ``models/patroni.py``: version 4, at level INFO, of a primary or a standby cluster.

A member writes a line in every loop. No line tells that a lock has expired, or that it was given back at a shutdown: if
a leader writes no more, or follows another one next, its agent has stopped after its last line.
"""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise

from conclave.language.params import UNLIMITED
from conclave.systems.logs.event import PERHAPS_AGAIN, RESTARTED, Fact, Line, Logs, What
from conclave.systems.logs.format import NOTHING, Format, Found, Members, Told, matching
from conclave.systems.logs.formats.patroni_acts import REASONS, SILENCE, STEPS_DOWN, evidence
from conclave.systems.logs.telling import Telling, logs_of

I_AM = r"no action\. +[Ii] am (?:a secondary )?(?:\((?P<me>[^)]+)\),? )?"
"""Up to version 2.0 the line names no member, and 2.1 has several wordings."""

PROMOTED = r"promoted self to (?:a standby )?leader"
PATTERNS = {
    name: re.compile(pattern)
    for name, pattern in {
        "lead": rf"{I_AM}the (?:standby )?leader with the lock",
        "follow": rf"{I_AM}(?:a secondary, )?and following a (?:standby )?leader \((?P<leader>[^)]+)\)",
        "follow_owner": rf"{I_AM}and i am following a (?:standby )?leader",
        "owner": r"Lock owner: (?P<owner>\S+); I am (?P<me>\S+)",
        "start": r"Using default value thread_stack_size|Patroni global thread_pool_size",
        "take": rf"{PROMOTED} by acquiring session lock|initialized a new cluster|acquired session lock as a leader",
        "resume": rf"{PROMOTED} because [Ii] had the session lock",
        "offline": r"Demoting self \(offline",
        "demote": r"Demoting self \(immediate-nolock|Lost lock while starting up|lost leader (?:lock during|before)",
        "demoted": r"demot(?:ed|ing) self because (?:[Ii] )?(?P<cause>failed to update|DCS is not|do not have)",
        "renewal_fails": r"ERROR\W+failed to update leader lock|^failed to update leader lock",
        "release": r"Leader key released|removed leader (?:lock because|key after)",
        "unreachable": r"(?<!because )DCS is not accessible",
        "not_renewed": r"not promoting because failed to update leader lock",
        "lose": r"after trying and failing to obtain lock",
        "behind": r"because i am not the healthiest node",
        "unfit": r"not healthy enough for leader race",
        "barred": r"because I am not allowed to (?:promote|become primary)",
        NOTHING: r"Demoting self \((?:graceful|immediate|demote-cluster)\)|[Dd]emot(?:ed|ing) self because"
        r"|Demoting primary during|Leader key is not deleted|no action\. I am \([^)]+\)\s*$",
    }.items()
}
WORDS = (
    "no action", "Lock owner", "thread_", "promoted self", "initialized a new", "session lock", "emoting", "eader key",
    "ost lock", "ost leader", "leader lock", "DCS is not", "obtain lock", "health", "not allowed to",
)  # fmt: skip
LOOKS = re.compile(r"promoted self|no action\b|Demoting|Leader key|Lock owner")
HOLDS = ("take", "resume", "lead")
OWNED = (*HOLDS, "follow", "offline", "demote", "release")
"""Lines that tell who has the lock, or had it."""

LATE = 2.0
"""So many seconds clocks may differ, beyond what the beginnings of the logs show."""

AT_ONCE = 1.0
"""No lock changes hands within so many seconds, unless it is released."""


class _Member(Telling):
    """Makes steps of the lines of one member."""

    ignored = (*REASONS, "lose", "owner", "follow_owner", "renewal_fails")

    def __init__(self, name: str, own_id: str) -> None:
        super().__init__(name)
        self.names = name, own_id
        self.last: Line | None = None
        """Its last line that tells of the lock."""
        self.may_own = False
        """Whether the lock is its own, unless it has expired."""
        self.saw_other = False
        """Whether it has had work to do under another owner of the lock: a primary does, before it can follow."""
        self.sees: str | None = None
        self.back: str | None = None
        """The step by which it comes back, if it is down or does not reach the store."""

    def read(self, lines: Sequence[Found]) -> None:
        for one in lines:
            self.found = one
            if one.name in ("owner", *HOLDS):
                self.saw_other = one.name == "owner" and one.told["owner"] not in self.names
            self.interpret(one)
            self.last = one.line if one.name in OWNED else self.last

    def on_start(self, told: Told) -> None:
        if self.last is None:
            self.seen()
            self.tell(What.STARTS, why=PERHAPS_AGAIN)
        elif self.back != "restart":
            self.end(RESTARTED)
            self.stop("crash", "restart")
            self.sees = None
            self.tell(What.STARTS, why="again")

    def stop(self, step: str, back: str) -> None:
        """The agent has done nothing since its last line."""
        self.begin(step, message=None).time = self.last.time if self.last else 0
        self.back = back

    def come_back(self) -> None:
        """The agent acts again. Nobody else can tell when, so that is right before what it does."""
        if self.back is not None:
            self.begin(self.back, message=None, is_glued=True)
        self.back = None

    def on_take(self, told: Told) -> None:
        """If its lock had expired and nobody else took it, the member resumes as far as the model can tell."""
        if self.leads:
            self.stop("hang", "go_on")
            self.end("had lost the lock")
        self.come_back()
        self.begin(None if self.may_own else "take", message=None, given={"writes": False})
        self.win()

    def on_resume(self, told: Told) -> None:
        """The line that told of taking the lock may have been another one, such as that a promotion is postponed."""
        if not self.leads:
            self.come_back()
            self.begin("resume" if self.may_own else "take", message=None)
            self.win()

    def on_lead(self, told: Told) -> None:
        """Most often this says nothing new; after a start, it tells who has the lock."""
        self.on_resume(told)

    def win(self) -> None:
        """The database of the member takes writes."""
        self.after(writes=True)
        self.leads, self.may_own, self.sees = True, True, self.name
        self.facts.append(
            Fact(What.LEADS, self.name, self.found.line, is_implied=self.found.told.get("is_implied", False))
        )

    def on_follow(self, told: Told) -> None:
        if self.leads and self.last is not None:
            if self.saw_other or self.found.line.time - self.last.time > SILENCE:
                self.stop("hang", "go_on")
            self.facts.append(Fact(What.ENDS, self.name, self.last, why="stopped renewing its lock"))
        if self.back is not None or told["leader"] != self.sees:
            self.come_back()
            self.begin("look", message=None, given={"sees": None})
            self.after(sees=told["leader"], writes=False)
        self.leads, self.may_own, self.sees = False, False, told["leader"]

    def on_offline(self, told: Told) -> None:
        self.step_down(STEPS_DOWN["offline"])

    def on_demote(self, told: Told) -> None:
        """The lock is gone, or could not be renewed: in the model, the member does not reach it."""
        if self.leads and self.last is not None and self.found.line.time - self.last.time > SILENCE:
            self.stop("hang", "go_on")
        self.step_down("had lost the lock" if self.back else "could not renew its lock")

    def on_demoted(self, told: Told) -> None:
        """Old versions log only this result of a demotion; later ones announce the demotion first."""
        if self.leads and told["cause"] == "DCS is not":
            self.on_offline(told)
        elif self.leads:
            self.on_demote(told)

    def step_down(self, why: str) -> None:
        """The database takes no writes any more, whoever has the lock."""
        self.come_back()
        self.begin("outage", message=None)
        self.after(writes=False)
        self.back = "outage_ends"
        self.end(why)

    def on_release(self, told: Told) -> None:
        if self.may_own and self.back is None:
            self.begin("hand_over", message=None)
            self.after(writes=False)
            self.may_own, self.sees = False, None
        self.end("handed over")


def _told_by_others(members: Members) -> dict[str, list[Found]]:
    """Lines that show a member with the lock, where its own log does not: it is missing, or begins later."""
    lines = sorted(
        ((name, one) for name, own in members.found.items() for one in own if one.name in OWNED),
        key=lambda one: one[1].line.time,
    )
    found: dict[str, list[Found]] = {}
    is_new = any("initialized a new cluster" in one.line.message for _, one in lines)
    owner = "" if is_new else None
    for name, one in lines:
        named = one.told["leader"] if one.name == "follow" else name
        if one.name in (*HOLDS, "follow") or owner is None:
            first = next((own.name for own in members.found.get(named, ()) if own.name in (*OWNED, "start")), "")
            implied = replace(one, name="take", told={"is_implied": one.name not in (*HOLDS, "follow")})
            is_unlogged = named in members.missing or (owner is None and first not in HOLDS)
            if named != owner and is_unlogged:
                found.setdefault(named, []).extend([] if one.name == "take" else [implied])
            owner = named
    return found


def _ahead(members: Members, name: str, other: str) -> float:
    """By how much the clock of a member may be ahead of another one's, as the beginnings of their logs show."""
    return max(members.found[name][0].line.time - members.found[other][0].line.time, 0) if name in members.found else 0


def _is_overtaken(name: str, members: Members, last: Line, takes: Mapping[str, Sequence[float]], since: float) -> bool:
    """Whether another member got the lock clearly before the last line of a leader."""
    for other, times in takes.items():
        place = bisect_left(times, since + LATE)
        if other != name and place < len(times) and times[place] < last.time - LATE - _ahead(members, name, other):
            return True
    return False


def _contested(members: Members) -> str:
    """Two members that get the lock at once: neither expiry nor a shutdown is that fast, but clocks may be wrong."""
    lines = [(name, one) for name, own in members.found.items() for one in own if one.name in ("take", "release")]
    for (first, a), (second, b) in pairwise(sorted(lines, key=lambda one: one[1].line.time)):
        if first != second and a.name == b.name == "take" and a.line.time and b.line.time - a.line.time < AT_ONCE:
            places = f"{a.line.file}:{a.line.number} and {b.line.file}:{b.line.number}"
            return (
                f"{first} and {second} get the lock at the same time ({places}): both lead, unless their clocks differ"
            )
    return ""


def _read(members: Members) -> Logs:
    made = []
    hearsay = _told_by_others(members)
    takes = {name: [one.line.time for one in own if one.name == "take"] for name, own in members.found.items()}
    for name in (*members.found, *members.missing):
        member = _Member(name, members.ids.get(name, name))
        member.read([*hearsay.get(name, ()), *members.found.get(name, ())])
        if member.last is not None and member.may_own and member.back is None:
            since = member.facts[-1].line.time
            is_replaced = any(
                times and times[-1] + _ahead(members, name, other) > since
                for other, times in takes.items()
                if other != name
            )
            if name in members.missing or (is_replaced and not _is_overtaken(name, members, member.last, takes, since)):
                member.stop("crash", "restart")
        made.append(member)
    parameters = {"hangs": UNLIMITED, "outages": UNLIMITED, "hand_overs": UNLIMITED}
    return replace(
        logs_of(made, (), parameters, evidence(members)),
        missing=members.missing,
        needs_order=True,
        hint=_contested(members),
    )


def _looks(line: Line) -> bool:
    return bool(LOOKS.search(line.message))


def _with_leaders(lines: Sequence[Found]) -> Iterator[Found]:
    """Add the leader to the lines of old versions that only say that a member follows: the line before names it."""
    owners: dict[str, str] = {}
    for found in lines:
        if found.name == "owner":
            owners[found.line.origin] = found.told["owner"]
        elif found.name == "follow_owner" and (owner := owners.pop(found.line.origin, "None")) != "None":
            yield replace(found, name="follow", told={"leader": owner})
            continue
        yield found


FORMAT = Format(
    "Patroni",
    WORDS,
    matching(PATTERNS),
    _looks,
    _read,
    members=("me", "leader", "owner"),
    nobody=("None",),
    model="patroni",
    prepare=lambda files: {file: list(_with_leaders(lines)) for file, lines in files.items()},
)
