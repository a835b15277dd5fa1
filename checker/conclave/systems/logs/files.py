"""How files become logs: which program has written each, in which order, and about which group."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field, replace
from itertools import pairwise, product

from conclave.base.errors import UsageError
from conclave.runs.words import listed
from conclave.systems.logs.acts import Does
from conclave.systems.logs.event import Line, Logs
from conclave.systems.logs.format import NOTHING, UNREAD, ByFile, Format, Found, formats
from conclave.systems.logs.lines import Reader
from conclave.systems.logs.members import members_of
from conclave.systems.logs.size import read_all_members
from conclave.systems.logs.unwrap import unwrap

REMEMBERED = 1_000
"""So many lines about elections are kept of a file that is followed."""

MOST_GROUPS = 10
"""So many groups are listed."""


class NothingKnown(UsageError):
    """No line of a log is of a format that is known. More may be written still."""


@dataclass
class _File:
    """A file, and what is known of it. unread: lines that look like ones about elections, and cannot be read."""

    reader: Reader
    possible: Sequence[Format]
    format: Format | None = None
    found: list[Found] = field(default_factory=list)
    unread: list[Line] = field(default_factory=list)

    def read(self, to_end: bool) -> None:
        """Read on. The first line that tells of elections decides the format."""
        words = list({word for one in self.possible for word in one.words})
        for number, text in self.reader.lines(words, to_end):
            self._take(unwrap(self.reader.file, number, text))
            if self.format is not None and len(self.possible) > 1:
                self.possible, words[:] = (self.format,), self.format.words

    def _take(self, line: Line) -> None:
        is_known = False
        for one in () if line.broken else self.possible:
            known = one.find(line)
            if known is not None and known[0] != NOTHING:
                self.format = one
                self.found.append(Found(line, *known))
                return
            is_known = is_known or known is not None
        if not is_known and any(one.looks(line) or one.older_version(line) for one in self.possible):
            self.unread.append(line)

    @property
    def times(self) -> list[float]:
        """When its first and its last line were written, be they about something else."""
        return [time for text in (self.reader.first, self.reader.last) if (time := unwrap("", 0, text).time)]


class Files:
    """Files that are read, and read on when they have grown.

    group: which of several groups of members that hold elections of their own. models: the shipped models that the
    model is, or is derived from; the logs of other systems are skipped. size: the number of members,
    if the user gave it.
    """

    def __init__(
        self, names: Sequence[str], group: str = "", models: Collection[str] = (), size: int | None = None
    ) -> None:
        self.group, self.size = group, size
        possible = [one for one in formats() if not models or not one.model or one.model in models]
        self.files = {name: _File(Reader(name), possible) for name in names}

    def read(self, to_end: bool = True) -> Logs:
        """The logs as far as they are written; raises ``NothingKnown`` where no file is of a format that is known."""
        for file in self.files.values():
            file.read(to_end)
        of = self._format(to_end)
        own = {name: file for name, file in self.files.items() if file.format is of}
        silent = [name for name, file in self.files.items() if file.format is None]
        found, backward = _in_order({name: file.found for name, file in own.items()})
        members = members_of(of, self._of_group(of.prepare(found) if of.prepare else found))
        if not members.found:
            raise self._nothing(next(iter(own)))
        logs = read_all_members(of, members, self.size)
        if silent and not logs.complete:
            raise self._nothing(silent[0])
        missing = logs.missing if logs.complete else members.missing
        down = (logs.down or members.down) if len(missing) < len(members.found) else ()
        down = tuple(name for name in missing if name in down)
        missing = tuple(name for name in missing if name not in down)
        untold: tuple[str, ...] = ()
        used = {one.line.file for lines in members.found.values() for one in lines}
        if len(missing) <= len(silent) + len(own) - len(used) and not _would_have_told(logs, missing):
            missing, untold = (), missing  # they are there, and say nothing of elections
        unread = [line for name in (*own, *silent) for line in self.files[name].unread]
        older = {line: version for line in unread if (version := of.older_version(line))}
        unread = [line for line in unread if line in older or of.looks(line)]
        unread = [line for line in unread if line.file in own or not line.broken]
        times = {
            name: [*(time for k in (0, -1) for time in own[lines[k].line.file].times), lines[-1].line.time]
            for name, lines in members.found.items()
        }
        return replace(
            logs,
            format=of.name,
            model=of.model,
            about=sum(len(file.found) for file in own.values()) + len(unread),
            total=sum(file.reader.total for file in self.files.values()),
            unread=tuple(unread),
            older=older,
            missing=missing,
            down=down,
            untold=untold,
            ends={name: max(own_times) for name, own_times in times.items()},
            begins={name: min(own_times) for name, own_times in times.items()},
            notes=(*self._notes(of, backward), *logs.notes),
        )

    def _format(self, to_end: bool) -> Format:
        """The format of most files. If none is of the model's system, any other format tells what they are."""
        if to_end and not any(file.found for file in self.files.values()):
            self.files = {name: _File(Reader(name), formats()) for name in self.files}
            for file in self.files.values():
                file.read(to_end)
        lengths = {
            one.name: [len(file.found) for file in self.files.values() if file.format is one] for one in formats()
        }
        best = max(formats(), key=lambda one: (len(lengths[one.name]), sum(lengths[one.name])))
        if not lengths[best.name]:
            raise self._nothing(next(iter(self.files)))
        return best

    def _notes(self, of: Format, backward: Sequence[str]) -> list[str]:
        skipped: dict[str, list[str]] = {}
        for name, file in self.files.items():
            if file.format is not of:
                why = f"written by {file.format.name}" if file.format else f"no line about the elections of {of.name}"
                skipped.setdefault(why, []).append(name)
        notes = [f"skipped {listed(names)}: {why}" for why, names in skipped.items()]
        return [*notes, f"read {listed(backward)} backward: the newest line comes first"] if backward else notes

    def _of_group(self, found: ByFile) -> ByFile:
        """The lines of each file that are about one group, or about all."""
        groups = dict.fromkeys(one.told["group"] for lines in found.values() for one in lines if one.told.get("group"))
        if self.group and self.group not in groups:
            known = ", ".join(groups) or "no groups"
            raise UsageError(f"the logs tell of no group {self.group}, only of {known}")
        if len(groups) > 1 and not self.group:
            some = ", ".join(list(groups)[:MOST_GROUPS]) + (", …" if len(groups) > MOST_GROUPS else "")
            raise UsageError(
                f"the logs tell of {len(groups)} groups that hold elections of their own: {some}. "
                f"Choose one: --group {next(iter(groups))}"
            )
        chosen = (None, self.group or next(iter(groups), None))
        return {
            file: own
            for file, lines in found.items()
            if (own := [one for one in lines if one.told.get("group") in chosen])
        }

    def _nothing(self, file: str) -> NothingKnown:
        lines = [line for source in self.files.values() for line in source.unread]
        for line, known in product(lines, formats()):
            if version := known.older_version(line):
                return NothingKnown(f"{line.file}:{line.number} is in the wording of {version}: see docs/logs.md")
        unread = next(
            (f" Line {line.number} looks like one, but is {UNREAD}." for line in lines if line.file == file), ""
        )
        names = ", ".join(one.name for one in formats())
        return NothingKnown(
            f"{file} cannot be read: it has no line about elections.{unread} Known are the logs of "
            f"{names}: see docs/logs.md"
        )

    def forget(self) -> None:
        """Forget the oldest lines, if there are many: logs that are explained up to here may begin in the middle."""
        for file in self.files.values():
            if len(file.found) > 2 * REMEMBERED:
                del file.found[:-REMEMBERED]


def _would_have_told(logs: Logs, members: Collection[str]) -> bool:
    """Whether one of some members has voted or stood, which leaves a line in its log."""
    if logs.evidence is None or Does.VOTE not in logs.evidence.always:
        return False
    return any(
        one.does in (Does.COUNT, Does.VOTE) and one.other in members
        for own in logs.evidence.acts.values()
        for one in own
    )


def _in_order(files: ByFile) -> tuple[ByFile, list[str]]:
    """The lines of each file from the oldest on, and the files that have the newest line first.

    Times decide, else terms. A file that tells neither is taken to be like the others.
    """
    trends = {name: _trend(lines, lambda one: one.line.time) for name, lines in files.items()}
    if not any(trends.values()):
        trends = {name: _trend(lines, lambda one: int(one.told.get("term") or 0)) for name, lines in files.items()}
    usual = sum(trends.values())
    backward = [name for name, trend in trends.items() if (trend if abs(trend) > 1 else usual) < 0]
    return {name: lines[::-1] if name in backward else lines for name, lines in files.items()}, backward


def _trend(lines: Sequence[Found], key: Callable[[Found], float]) -> int:
    """How much more often a number rises than falls from one line of a member to its next."""
    by_member: dict[object, list[float]] = {}
    for one in lines:
        if number := key(one):
            by_member.setdefault((one.line.origin, one.told.get("me")), []).append(number)
    return sum((new > old) - (new < old) for numbers in by_member.values() for old, new in pairwise(numbers))
