"""Reads log files: detects their format, their direction, and the election group that they concern.

``LogFiles.read`` goes from file names to ``Logs``. The first line that a format recognizes decides the format of a
file, and the format with the most files wins. Their entries are put oldest first, restricted to one group, sorted by
member (``members.py``), and parsed by the format. A line that seems to concern elections but matches no pattern is kept
in ``Logs.unread``, so that such logs are never accepted. A later call reads only the new lines, for ``--follow``.
"""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import pairwise, product

from conclave.base.errors import UsageError
from conclave.semantics.traces.trace_text import join_with_and
from conclave.systems.logs.acts import ActKind
from conclave.systems.logs.event import Logs
from conclave.systems.logs.format import IRRELEVANT, UNREAD, ByFile, LogEntry, LogFormat, Mention, Mentions, formats
from conclave.systems.logs.lines import LineReader
from conclave.systems.logs.log_line import Line
from conclave.systems.logs.members import group_by_member, read_all_members
from conclave.systems.logs.processes import with_processes_as_origins
from conclave.systems.logs.routine import KeptEntries
from conclave.systems.logs.unwrap import unwrap

FOLLOW_WINDOW = 1_000
"""Number of entries that are kept of a file that is being followed."""

MAX_LISTED_GROUPS = 10


class NothingKnown(UsageError):
    """No line of a log is in a known format, at least so far."""


@dataclass
class _LogFile:
    """A file being parsed. ``unread`` holds the lines that seem to concern elections but cannot be parsed."""

    reader: LineReader
    candidates: Sequence[LogFormat]
    format: LogFormat | None = None
    entries: KeptEntries = field(default_factory=KeptEntries)
    unread: list[Line] = field(default_factory=list)
    mentions: set[tuple[str, str, Mention]] = field(default_factory=set)
    """Each mention with the name of the format that has found it, and the origin of its line."""

    def read(self, to_end: bool) -> None:
        """Parse the new lines. The first line about elections determines the format."""
        keywords = list({word for log_format in self.candidates for word in log_format.keywords})
        for number, text in self.reader.lines(keywords, to_end):
            self._parse(unwrap(self.reader.file, number, text))
            if self.format is not None and len(self.candidates) > 1:
                self.candidates = (self.format,)
                keywords[:] = self.format.keywords  # in place, because the reader holds this list

    def _parse(self, line: Line) -> None:
        is_known = False
        parsable_by = () if line.is_malformed else self.candidates
        self.mentions.update((known.name, line.origin, one) for known in parsable_by for one in known.mentions(line))
        for log_format in parsable_by:
            match = log_format.find(line)
            if match is not None and match[0] != IRRELEVANT:
                self.format = log_format
                self.entries.add(LogEntry(line, *match), log_format)
                return
            is_known = is_known or match is not None

        if not is_known and any(known.is_relevant(line) or known.older_version(line) for known in self.candidates):
            self.unread.append(line)

    @property
    def times(self) -> list[float]:
        """The timestamps of the first and the last line, whatever their topic."""
        return [time for text in (self.reader.first, self.reader.last) if (time := unwrap("", 0, text).time)]


class LogFiles:
    """A set of log files that can be read again as they grow.

    group: the election group to read, if the logs have several.
    models: the shipped models that the model is or derives from; logs of other systems are skipped.
    size: the number of members, if the user gave it.
    """

    def __init__(
        self, names: Sequence[str], group: str = "", models: Collection[str] = (), size: int | None = None
    ) -> None:
        self.group = group
        self.size = size
        candidates = [
            known
            for known in formats()
            if not models or not known.model or known.model in models or known.timed_model in models
        ]
        self.files = {name: _LogFile(LineReader(name), candidates) for name in names}

    @property
    def entry_count(self) -> int:
        """The number of lines about elections that have been parsed so far."""
        return sum(file.entries.count for file in self.files.values())

    def read(self, to_end: bool = True) -> Logs:
        """Return the logs as written so far. Raise ``NothingKnown`` if no file is in a known format."""
        self._read_files(to_end)
        log_format = self._detect_format(to_end)
        matched = {name: file for name, file in self.files.items() if file.format is log_format}
        unmatched = [name for name, file in self.files.items() if file.format is None]

        entries = {
            name: with_processes_as_origins(log_format, file.entries.as_list()) for name, file in matched.items()
        }
        by_file, backward = _oldest_first(entries)
        prepared = log_format.prepare(by_file) if log_format.prepare else by_file
        group = self._choose_group(prepared)
        members = group_by_member(log_format, _entries_of(prepared, group), _mentions_of(log_format, matched, group))
        if not members.entries:
            raise self._unknown_format(next(iter(matched)))

        logs = read_all_members(log_format, members, self.size)
        if unmatched and not logs.complete:
            raise self._unknown_format(unmatched[0])

        # Members without a log count as down only if they are a minority.
        missing = logs.missing if logs.complete else members.missing
        down = members.down if len(missing) < len(members.entries) else ()
        down = tuple(name for name in missing if name in down)
        missing = tuple(name for name in missing if name not in down)

        unidentified: tuple[str, ...] = ()
        used = {entry.line.file for lines in members.entries.values() for entry in lines}
        quiet = [name for name in (*matched, *unmatched) if name not in used and self.files[name].times]
        if len(members.entries) > 1 and len(missing) <= len(quiet) and not _must_have_logged(logs, missing):
            missing, unidentified = (), missing  # they have logs, but without lines about elections

        unread = self._unread_lines(log_format, matched, unmatched)
        times = {
            name: [*(time for k in (0, -1) for time in matched[lines[k].line.file].times), lines[-1].line.time]
            for name, lines in members.entries.items()
        }

        return replace(
            logs,
            format=log_format.name,
            model=log_format.model,
            timed_model=log_format.timed_model,
            relevant=sum(file.entries.count for file in matched.values()) + len(unread),
            total=sum(file.reader.total for file in self.files.values()),
            unread=unread,
            missing=missing,
            down=down,
            unidentified=unidentified,
            ends={name: max(stamps) for name, stamps in times.items()},
            begins={name: min(stamps) for name, stamps in times.items()},
            notes=(*self._notes(log_format, backward), *logs.notes),
        )

    def _read_files(self, to_end: bool) -> None:
        """Read the new lines. Read a file again if it has left out routine lines near a change in a later one."""
        candidates = {name: file.candidates for name, file in self.files.items()}
        for file in self.files.values():
            file.entries.around = self._changes()
            file.read(to_end)

        changes = self._changes()
        for name, file in self.files.items():
            if file.entries.lacks_any(changes):
                self.files[name] = _LogFile(LineReader(name), candidates[name], entries=KeptEntries(changes))
                self.files[name].read(to_end)

    def _changes(self) -> list[float]:
        return sorted(time for file in self.files.values() for time in file.entries.changes)

    def _unread_lines(
        self, log_format: LogFormat, matched: Collection[str], unmatched: Collection[str]
    ) -> dict[Line, str]:
        """Return the lines about elections that cannot be parsed, with the version of those in an old wording."""
        lines = [line for name in (*matched, *unmatched) for line in self.files[name].unread]
        lines = [line for line in lines if line.file in matched or not line.is_malformed]
        versions = {line: log_format.older_version(line) for line in lines}

        # Lines were collected while the format was open, so some look relevant only to another format.
        return {line: version for line, version in versions.items() if version or log_format.is_relevant(line)}

    def _detect_format(self, to_end: bool) -> LogFormat:
        if to_end and not self.entry_count:
            # No format of this model fits. Try all, so that the error can name the system that wrote the logs.
            self.files = {name: _LogFile(LineReader(name), formats()) for name in self.files}
            self._read_files(to_end)

        files = self.files.values()
        lengths = {known.name: [file.entries.count for file in files if file.format is known] for known in formats()}
        best = max(formats(), key=lambda known: (len(lengths[known.name]), sum(lengths[known.name])))
        if not lengths[best.name]:
            raise self._unknown_format(next(iter(self.files)))
        return best

    def _notes(self, detected: LogFormat, backward: Sequence[str]) -> list[str]:
        skipped: dict[str, list[str]] = {}
        for name, file in self.files.items():
            if file.format is not detected:
                no_lines = f"no line about the elections of {detected.name}"
                why = f"written by {file.format.name}" if file.format else no_lines
                skipped.setdefault(why, []).append(name)

        notes = [f"skipped {join_with_and(names)}: {why}" for why, names in skipped.items()]
        if backward:
            notes.append(f"read {join_with_and(backward)} backward: the newest line comes first")
        return notes

    def _choose_group(self, by_file: ByFile) -> str | None:
        """Return the group that the user has named, or else the only one."""
        groups = dict.fromkeys(e.fields["group"] for lines in by_file.values() for e in lines if e.fields.get("group"))
        if self.group and self.group not in groups:
            known = ", ".join(groups) or "no groups"
            raise UsageError(f"the logs contain no group {self.group}; they contain {known}")
        if len(groups) > 1 and not self.group:
            shown = ", ".join(list(groups)[:MAX_LISTED_GROUPS])
            if len(groups) > MAX_LISTED_GROUPS:
                shown += ", …"
            raise UsageError(
                f"the logs contain {len(groups)} groups that hold elections of their own: {shown}. "
                f"Choose one: --group {next(iter(groups))}"
            )

        return self.group or next(iter(groups), None)

    def _unknown_format(self, file: str) -> NothingKnown:
        lines = [line for source in self.files.values() for line in source.unread]
        for line, known in product(lines, formats()):
            if version := known.older_version(line):
                return NothingKnown(f"{line.location} is in the wording of {version}: see docs/logs.md")

        numbers = [line.number for line in lines if line.file == file]
        unread = f" Line {numbers[0]} looks like one, but is {UNREAD}." if numbers else ""
        names = ", ".join(known.name for known in formats())
        return NothingKnown(
            f"{file} cannot be read: it has no line about elections.{unread} Known are the logs of "
            f"{names}: see docs/logs.md"
        )

    def trim(self) -> None:
        """Drop the oldest entries of long files. This is safe once they are explained, as logs may begin anywhere."""
        for file in self.files.values():
            file.entries.keep_last(FOLLOW_WINDOW)


def _entries_of(files: ByFile, group: str | None) -> ByFile:
    """Keep the entries that concern this group or all groups."""
    kept = {file: [e for e in entries if e.fields.get("group") in (None, group)] for file, entries in files.items()}
    return {file: entries for file, entries in kept.items() if entries}


def _mentions_of(log_format: LogFormat, files: Mapping[str, _LogFile], group: str | None) -> Mentions:
    mentions: dict[tuple[str, str], set[Mention]] = {}
    for name, file in files.items():
        for format_name, origin, mention in file.mentions:
            if format_name == log_format.name and mention.group in (None, group):
                mentions.setdefault((name, origin), set()).add(mention)
    return mentions


def _must_have_logged(logs: Logs, members: Collection[str]) -> bool:
    """Return whether one of ``members`` did something that leaves a line in its log, such as to lead or to vote."""
    if logs.evidence is None:
        return False
    if not logs.evidence.has_votes:  # whoever competes for a lock logs in every loop
        return bool(members)
    kinds = [ActKind.WIN, ActKind.FOLLOW, ActKind.RECALL, ActKind.IMPLY]
    if ActKind.VOTE in logs.evidence.always_logged:
        kinds += [ActKind.COUNT, ActKind.VOTE]
    return any(act.kind in kinds and act.other in members for _, act in logs.evidence.all_acts)


def _oldest_first(files: ByFile) -> tuple[ByFile, list[str]]:
    """Return the entries of each file from oldest to newest, and the files that had to be reversed.

    Timestamps decide, or else terms. A file with neither is assumed to be like the others.
    """
    trends = {name: _trend(lines, lambda entry: entry.line.time) for name, lines in files.items()}
    if not any(trends.values()):
        trends = {name: _trend(log, lambda entry: int(entry.fields.get("term") or 0)) for name, log in files.items()}

    # A single step up or down is too little evidence, so such a file follows the others.
    usual = sum(trends.values())
    backward = [name for name, trend in trends.items() if (trend if abs(trend) > 1 else usual) < 0]
    return {name: lines[::-1] if name in backward else lines for name, lines in files.items()}, backward


def _trend(lines: Sequence[LogEntry], key: Callable[[LogEntry], float]) -> int:
    """Return the number of increases minus decreases of ``key`` between consecutive entries of a member."""
    by_member: dict[object, list[tuple[float, int]]] = {}
    for entry in lines:
        if number := key(entry):
            by_member.setdefault((entry.line.origin, entry.fields.get("me")), []).append((number, entry.weight))
    pairs = (pair for numbers in by_member.values() for pair in pairwise(numbers))
    return sum(weight * ((new > old) - (new < old)) for (old, _), (new, weight) in pairs)
