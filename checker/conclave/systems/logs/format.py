"""The interface of a log format.

A format is a module in ``conclave/systems/logs/formats`` that defines ``FORMAT``. It sees only the program's messages,
without timestamps, prefixes, colors or JSON wrappers. A new format needs:

1. ``PATTERNS``: a named regular expression for each message about elections. Its named groups become the entry's
   fields. The group ``me`` names the writer; ``members`` lists all groups that name members.
2. ``keywords``: a few strings, one of which occurs in each such line. Other lines are skipped unparsed.
3. ``is_relevant``: recognizes lines that seem to concern elections. If no pattern matches such a line, it is reported,
   and the logs are never accepted. The pattern ``IRRELEVANT`` matches the harmless ones.
4. ``read``: turns the ``LogEntry`` list of each member into an ``Event`` for each step.
5. ``Logs.evidence``: the same lines as acts (``acts.py``), in a separate module. Only acts can prove a violation.
6. ``mentions``: the members that other lines name, such as those about replication, so that all are counted.
7. ``routine``: the lines that a member repeats while nothing changes. Most such lines are left out (``routine.py``).
"""

import re
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from importlib import import_module
from math import inf
from pkgutil import iter_modules
from typing import Any, NamedTuple

from conclave.systems.logs.event import Logs
from conclave.systems.logs.log_line import Line

IRRELEVANT = "nothing"
"""Name of the pattern for messages that seem to concern elections but carry no information."""

UNNAMED = "member "
"""The prefix of the name of a member that must exist, although no line names it."""

UNREAD = "in no wording that Conclave knows"

Fields = Mapping[str, Any]
"""The values in a message, by the names of the groups of its pattern."""


class Skipped(NamedTuple):
    """Routine lines of one writer that are left out above an entry.

    since: the time of the kept line above them.
    pause: the seconds between the last of them and the entry.
    """

    lines: int
    since: float
    pause: float


@dataclass(frozen=True)
class LogEntry:
    """A line about elections, with the name of the pattern that it matches and the captured fields."""

    line: Line
    name: str
    fields: Fields
    skipped: Skipped | None = None

    @property
    def weight(self) -> int:
        """The number of lines for which this entry stands."""
        return 1 + (self.skipped.lines if self.skipped else 0)

    def pause_since(self, previous: LogEntry) -> float:
        """Return for how many seconds the writer was silent before this entry."""
        is_backward = previous.line.file == self.line.file and previous.line.number > self.line.number
        skipped = previous.skipped if is_backward else self.skipped
        return skipped.pause if skipped else self.line.time - previous.line.time


ByFile = Mapping[str, Sequence[LogEntry]]


@dataclass(frozen=True)
class Mention:
    """A member that a line names, whether or not the line is a step.

    is_running: whether the line shows that a message of the member has arrived.
    group: the election group that the line is about, if it says so.
    """

    name: str
    is_running: bool = False
    group: str | None = None


Mentions = Mapping[tuple[str, str], Collection[Mention]]
"""The mentions by file, and by the origin of their lines."""


@dataclass(frozen=True)
class MemberLogs:
    """The entries of a system's logs, grouped by member.

    missing: members that the logs mention but that have no log.
    ids: for each name, the identifier that the member uses for itself.
    down: the missing members from which no message has arrived.
    mentioned: for each member, the others that its log mentions.
    """

    entries: Mapping[str, Sequence[LogEntry]]
    missing: tuple[str, ...] = ()
    ids: Mapping[str, str] = field(default_factory=dict)
    down: tuple[str, ...] = ()
    mentioned: Mapping[str, Collection[str]] = field(default_factory=dict)

    @property
    def all_entries(self) -> list[LogEntry]:
        return [entry for log in self.entries.values() for entry in log]

    @property
    def all_fields(self) -> list[Fields]:
        return [entry.fields for entry in self.all_entries]

    @property
    def ambiguous(self) -> frozenset[str]:
        """The members whose lines never name their writer."""
        return frozenset(name for name, log in self.entries.items() if not any(e.fields.get("me") for e in log))

    def has(self, *names: str) -> bool:
        return any(entry.name in names for log in self.entries.values() for entry in log)


def finder(patterns: Mapping[str, str]) -> Callable[[Line], tuple[str, Fields] | None]:
    """Return the ``find`` of a format: the first of the regular expressions that occurs in a message decides."""
    compiled = {name: re.compile(pattern) for name, pattern in patterns.items()}

    def find(line: Line) -> tuple[str, Fields] | None:
        for name, pattern in compiled.items():
            if match := pattern.search(line.message):
                return name, match.groupdict()
        return None

    return find


def mention_finder(*patterns: str) -> Callable[[Line], Iterator[Mention]]:
    """Return the ``mentions`` of a format. A pattern has the group ``sender`` or ``target``, and may have ``group``."""
    compiled = [re.compile(pattern) for pattern in patterns]

    def mentions(line: Line) -> Iterator[Mention]:
        for pattern in compiled:
            if match := pattern.search(line.message):
                fields = match.groupdict()
                yield Mention(fields.get("sender") or fields["target"], "sender" in fields, fields.get("group"))

    return mentions


@dataclass(frozen=True)
class LogFormat:
    """A log format. The module docstring describes the main fields.

    find: returns the pattern name and the fields of a line, or None.
    members: the groups that name one or more members, separated by spaces.
    addressed: the groups in ``members`` that do not prove that the member is running.
    nobody: names that denote no member.
    has_member_names: whether the logged IDs are names that people chose, which say more than those of the files.
    logs_each_start: whether every process begins with the pattern ``start``, so that one without it is no restart.
    model: the shipped model of the system.
    timed_model: the shipped model of the system's timeouts, if any. ``model`` explains the logs in its place.
    mentions: the members that a line names beyond the groups of ``members``. The line must have a keyword.
    needs_mentions: given all entries, whether the mentions count. They do not if they may name members without a
        vote, and the entries list the voters.
    prepare: adds fields that depend on other lines, such as ``group``.
    peers: for systems whose logs may be anonymous; given one log and the fields of all, yields the addresses that
        cannot be its writer's.
    older: for each unsupported version, a text that completes "in the wording of", and a pattern of its lines.
    routine: the topic of an entry whose repetitions add no step and no new act, or else None. An entry repeats the
        last one of its topic if it has the same pattern and names the same members.
    silence: the seconds without a line after which a routine line means something else.
    """

    name: str
    keywords: tuple[str, ...]
    find: Callable[[Line], tuple[str, Fields] | None]
    is_relevant: Callable[[Line], bool]
    read: Callable[[MemberLogs], Logs]
    members: tuple[str, ...] = ()
    addressed: tuple[str, ...] = ()
    nobody: tuple[str, ...] = ("0", "-1")
    has_member_names: bool = False
    model: str = ""
    prepare: Callable[[ByFile], ByFile] | None = None
    peers: Callable[[Sequence[LogEntry], Sequence[Fields]], Iterable[str]] | None = None
    older: Mapping[str, str] = field(default_factory=dict)
    timed_model: str = ""
    mentions: Callable[[Line], Iterable[Mention]] = lambda _: ()
    needs_mentions: Callable[[Sequence[LogEntry]], bool] = lambda _: True
    routine: Callable[[LogEntry], Hashable] | None = None
    silence: float = inf
    logs_each_start: bool = False

    def older_version(self, line: Line) -> str:
        """Return the unsupported version in whose wording a line is, or an empty string."""
        if line.is_malformed:
            return ""
        versions = (version for version, pattern in self.older.items() if re.search(pattern, line.message))
        return next(versions, "")


@cache
def formats() -> tuple[LogFormat, ...]:
    from conclave.systems.logs import formats as package

    modules = (import_module(f"{package.__name__}.{module.name}") for module in iter_modules(package.__path__))
    return tuple(module.FORMAT for module in modules if hasattr(module, "FORMAT"))
