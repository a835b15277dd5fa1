"""Parses the INFO logs of Patroni 4 and 5, of a primary or standby cluster, into steps of ``models/patroni.py``.

A member logs a line in every loop. Neither the expiry of the lock nor its release at shutdown is logged. If a leader
falls silent, or next follows another member, its agent is assumed to have stopped after its last line.
"""

import re
from bisect import bisect_left
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import pairwise

from conclave.language.params import UNLIMITED
from conclave.semantics.traces.trace_text import printable
from conclave.systems.logs.event import Logs
from conclave.systems.logs.event_parser import EventParser, build_logs
from conclave.systems.logs.format import Fields, LogEntry, LogFormat, MemberLogs, finder
from conclave.systems.logs.formats.patroni_acts import ASIDES, HANG_SECONDS, HOLDS, REASONS, evidence
from conclave.systems.logs.formats.patroni_demotions import with_slow_demotions
from conclave.systems.logs.formats.patroni_leaders import leader_facts
from conclave.systems.logs.formats.patroni_lines import KEYWORDS, PATTERNS, REMARKS, is_relevant, mentions
from conclave.systems.logs.formats.patroni_primaries import with_unlocked_primaries
from conclave.systems.logs.formats.patroni_promotions import with_slow_promotions
from conclave.systems.logs.log_line import Line

LOCK_PATTERNS = (*HOLDS, "follow", "offline", "demote", "release")
"""The lines that show who holds or held the lock."""
TOPICS = {"owner": "owner", **dict.fromkeys(("lead", "follow", "follow_owner", "failsafe", *REASONS), "role")}
"""The topics of the lines that come in every loop."""

CLOCK_SKEW_SECONDS = 2.0
"""Allowed skew, in addition to the offset between the beginnings of the logs."""

MIN_TAKEOVER_SECONDS = 1.0
"""The lock cannot change hands faster than this unless it is released."""


class _PatroniParser(EventParser):
    ignored = (*REASONS, "lose", "owner", "follow_owner", "renewal_fails", *ASIDES)

    def __init__(self, name: str, own_id: str) -> None:
        super().__init__(name)
        self.names = name, own_id
        self.last: Line | None = None
        self.since = 0.0
        """The time at which it last became the primary."""
        self.may_own = False
        """Whether the member holds the lock, unless it has expired."""
        self.saw_other = False
        """Whether it ran a loop under another lock owner, as a primary does before it can follow."""
        self.sees: str | None = None
        self.recovery_step: str | None = None
        """The step by which it recovers, if it is down or cannot reach the store."""

    def read(self, entries: Sequence[LogEntry]) -> None:
        for entry in entries:
            self.entry = entry
            if entry.name in ("owner", *HOLDS):
                self.saw_other = entry.name == "owner" and entry.fields["owner"] not in self.names
            self.dispatch(entry)
            if entry.name in LOCK_PATTERNS:
                self.last = entry.line

    def on_start(self, fields: Fields) -> None:
        if self.last is None:
            self.observe()
        elif self.recovery_step != "restart":
            self.is_leader = False
            self.stop("crash", "restart")
            self.sees = None

    def stop(self, step: str, recovery_step: str) -> None:
        """Add a fault that stopped the agent right after its last line."""
        self.begin(step, message=None).time = self.last.time if self.last else 0
        self.recovery_step = recovery_step

    def recover(self) -> None:
        """Add the recovery step. No other member observes it, so it is placed right before the next step."""
        if self.recovery_step is not None:
            self.begin(self.recovery_step, message=None, is_glued=True)
        self.recovery_step = None

    def on_take(self, fields: Fields) -> None:
        """Handle taking the lock. If its own lock expired and nobody else took it, the model sees a resumption."""
        if self.is_leader:
            self.stop("hang", "go_on")
        self.recover()
        self.begin(None if self.may_own else "take", message=None, given={"writes": False})
        self.win()

    def on_resume(self, fields: Fields) -> None:
        """Handle a promotion under a lock whose acquisition was logged differently, as a postponed promotion is."""
        if not self.is_leader:
            self.recover()
            self.begin("resume" if self.may_own else "take", message=None)
            self.win()

    on_lead = on_resume  # after a start, the leader's periodic line shows who holds the lock

    def win(self) -> None:
        self.after(writes=True)
        self.is_leader = True
        self.may_own = True
        self.sees = self.name
        self.since = self.entry.line.time

    def was_silent(self) -> bool:
        return self.last is not None and self.entry.line.time - self.last.time > HANG_SECONDS

    def on_follow(self, fields: Fields) -> None:
        if self.is_leader and (self.saw_other or self.was_silent()):
            self.stop("hang", "go_on")

        if self.recovery_step is not None or fields["leader"] != self.sees:
            self.recover()
            self.begin("look", message=None, given={"sees": None})
            self.after(sees=fields["leader"], writes=False)
        self.is_leader = False
        self.may_own = False
        self.sees = fields["leader"]

    def on_offline(self, fields: Fields) -> None:
        self.step_down()

    def on_demote(self, fields: Fields) -> None:
        """Handle a lost or unrenewed lock, which the model treats as an outage of the store."""
        if self.is_leader and self.was_silent():
            self.stop("hang", "go_on")
        self.step_down()

    def on_demoted(self, fields: Fields) -> None:
        """Old versions log only this result of a demotion; later ones announce the demotion first."""
        if self.is_leader and fields["cause"] == "DCS is not":
            self.on_offline(fields)
        elif self.is_leader:
            self.on_demote(fields)

    def step_down(self) -> None:
        """Stop accepting writes, whoever holds the lock."""
        self.recover()
        self.begin("outage", message=None)
        self.after(writes=False)
        self.recovery_step = "outage_ends"
        self.is_leader = False

    def on_release(self, fields: Fields) -> None:
        if self.may_own and self.recovery_step is None:
            self.begin("hand_over", message=None)
            self.after(writes=False)
            self.may_own = False
            self.sees = None
        self.is_leader = False


def _implied_takeovers(members: MemberLogs) -> dict[str, list[LogEntry]]:
    """Return synthetic entries for lock holders whose own log is missing or begins later."""
    entries = sorted(
        ((name, entry) for name, log in members.entries.items() for entry in log if entry.name in LOCK_PATTERNS),
        key=lambda pair: pair[1].line.time,
    )

    takeovers: dict[str, list[LogEntry]] = {}
    is_new = any("initialized a new cluster" in entry.line.message for _, entry in entries)
    owner = "" if is_new else None  # in a new cluster nobody holds the lock; otherwise the holder is unknown
    for name, entry in entries:
        named = entry.fields["leader"] if entry.name == "follow" else name
        if named != owner and (entry.name in (*HOLDS, "follow") or owner is None):
            first = next((e.name for e in members.entries.get(named, ()) if e.name in (*LOCK_PATTERNS, "start")), "")
            is_unlogged = named in members.missing or (owner is None and first not in HOLDS)
            if is_unlogged:
                synthetic = takeovers.setdefault(named, [])
                if entry.name != "take":
                    synthetic.append(replace(entry, name="take", fields={}))
            owner = named
    return takeovers


def _clock_offset(members: MemberLogs, name: str, peer: str) -> float:
    """Return how far ``name``'s clock may be ahead of ``peer``'s, judging by the beginnings of their logs."""
    logs = members.entries
    if name not in logs:
        return 0
    return max(logs[name][0].line.time - logs[peer][0].line.time, 0)


def _is_overtaken(
    name: str, members: MemberLogs, last: Line, takes: Mapping[str, Sequence[float]], since: float
) -> bool:
    """Return whether another member took the lock clearly before a leader's last line."""
    for peer, times in takes.items():
        index = bisect_left(times, since + CLOCK_SKEW_SECONDS)
        deadline = last.time - CLOCK_SKEW_SECONDS - _clock_offset(members, name, peer)
        if peer != name and index < len(times) and times[index] < deadline:
            return True
    return False


def _describe_contention(members: MemberLogs) -> str:
    """Describe two members that take the lock at once, which only wrong clocks can excuse; else return ""."""
    entries = [(name, e) for name, log in members.entries.items() for e in log if e.name in ("take", "release")]
    for (first, a), (second, b) in pairwise(sorted(entries, key=lambda pair: pair[1].line.time)):
        is_simultaneous = a.line.time and b.line.time - a.line.time < MIN_TAKEOVER_SECONDS
        if first != second and a.name == b.name == "take" and is_simultaneous:
            event = f"{first} and {second} get the lock at the same time ({a.line.location} and {b.line.location})"
            return f"{event}: both lead, unless their clocks differ"
    return ""


def _quote_remarks(members: MemberLogs) -> Iterator[str]:
    """Quote each reason that a member gives for not being the primary, with the first line that gives it."""
    remark = re.compile(REMARKS)
    for name, entries in members.entries.items():
        quotes: dict[str, str] = {}
        for line in (entry.line for entry in entries):
            if match := remark.search(line.message):
                reason = match[0].replace("demoted", "demoting")  # one demotion may be logged in both tenses
                quotes.setdefault(reason, f'{name} says "{printable(match[0])}" ({line.location})')
        yield from quotes.values()


def _read(members: MemberLogs) -> Logs:
    parsers = []
    implied = _implied_takeovers(members)
    takes = {name: [entry.line.time for entry in log if entry.name == "take"] for name, log in members.entries.items()}

    for name in (*members.entries, *members.missing):
        member = _PatroniParser(name, members.ids.get(name, name))
        member.read([*implied.get(name, ()), *members.entries.get(name, ())])

        # No line shows a lock expire, so a holder that falls silent and is replaced is taken to have crashed.
        if member.last is not None and member.may_own and member.recovery_step is None:
            since = member.since
            last_takes = {peer: times[-1] for peer, times in takes.items() if times and peer != name}
            is_replaced = any(time + _clock_offset(members, name, peer) > since for peer, time in last_takes.items())
            if name in members.missing or (is_replaced and not _is_overtaken(name, members, member.last, takes, since)):
                member.stop("crash", "restart")
        parsers.append(member)

    parameters = {"hangs": UNLIMITED, "party_cuts": UNLIMITED, "hand_overs": UNLIMITED}
    logs = build_logs(parsers, members.missing, parameters, evidence(members))
    notes = (*logs.notes, *_quote_remarks(members))
    logs = replace(logs, facts=leader_facts(members), notes=notes, needs_order=True, hint=_describe_contention(members))
    for add_findings in (with_unlocked_primaries, with_slow_demotions, with_slow_promotions):
        logs = add_findings(logs, members)
    return logs


def _with_leaders(entries: Sequence[LogEntry]) -> Iterator[LogEntry]:
    """Add the leader to old versions' follower lines, taking it from the preceding line."""
    owners: dict[str, str] = {}
    for entry in entries:
        if entry.name == "owner":
            owners[entry.line.origin] = entry.fields["owner"]
        elif entry.name == "follow_owner" and (owner := owners.pop(entry.line.origin, "None")) != "None":
            yield replace(entry, name="follow", fields={"leader": owner})
            continue
        yield entry


FORMAT = LogFormat(
    "Patroni",
    KEYWORDS,
    finder(PATTERNS),
    is_relevant,
    _read,
    members=("me", "leader", "owner"),
    nobody=("None",),
    has_member_names=True,
    model="patroni",
    timed_model="patroni_timed",
    mentions=mentions,
    routine=lambda entry: None if entry.fields.get("is_pending") else TOPICS.get(entry.name),
    silence=HANG_SECONDS,
    prepare=lambda files: {file: list(_with_leaders(entries)) for file, entries in files.items()},
)
