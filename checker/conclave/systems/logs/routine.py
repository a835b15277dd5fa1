"""Leaves out the routine lines of a log, which only repeat what their writer has just said.

Each routine line has a *topic*, such as its writer's role. The lines of one writer form *rounds*: a round ends before
the first topic that it already has. Of a *stretch* of rounds that say nothing new, only the first and the last few are
kept. The tables compare the lines of different members by their times, so a stretch also ends near each *change* in any
log: a line that is no routine, or that says something new about its topic.
"""

from bisect import bisect_left
from collections.abc import Hashable, Sequence
from dataclasses import dataclass, field, replace

from conclave.systems.logs.format import LogEntry, LogFormat, Skipped
from conclave.systems.logs.leader_facts import CLOCK_SKEW_SECONDS

KEPT_ROUNDS = 2
"""So many rounds stay at each end of a stretch."""

_Round = dict[Hashable, tuple[LogEntry, float]]
"""The entries by their topics, each with the seconds since the writer's previous line."""


@dataclass
class _Writer:
    """The latest lines of one member.

    time: that of its last line.
    direction: a number whose sign tells whether times rise or fall in this stretch.
    said, is_after_silence: for each topic, its last message, and whether a silence has preceded that.
    rounds: the kept rounds of this stretch.
    skipped: what is left out of this stretch.
    """

    time: float
    direction: float = 0
    current: _Round = field(default_factory=dict)
    said: dict[Hashable, Hashable] = field(default_factory=dict)
    is_after_silence: dict[Hashable, bool] = field(default_factory=dict)
    rounds: list[_Round] = field(default_factory=list)
    skipped: Skipped | None = None


class KeptEntries:
    """The entries of a file without the routine ones in the middle of a stretch.

    around: the sorted times near which all entries are kept.
    """

    def __init__(self, around: Sequence[float] = ()) -> None:
        self.around = around
        self.count = 0
        """The number of entries, with those that are left out."""
        self.changes: list[float] = []
        """The times of the changes in this file."""
        self._entries: dict[int, LogEntry] = {}
        self._names: dict[str, str] = {}
        self._writers: dict[tuple[str, str], _Writer] = {}

    def as_list(self) -> list[LogEntry]:
        return list(self._entries.values())

    def add(self, entry: LogEntry, log_format: LogFormat) -> None:
        line = entry.line
        self.count += 1
        self._entries[line.number] = entry
        if log_format.routine is None:
            return

        source = f"{line.origin} {line.process}"
        name = self._names[source] = entry.fields.get("me") or self._names.get(source, "")
        writer = self._writers.get((source, name)) or _Writer(line.time)
        topic = log_format.routine(entry)
        if topic is None or (line.time - writer.time) * writer.direction < 0:
            self.changes.append(line.time)
            writer = _Writer(line.time)
        elif self.around and _is_near(self.around, writer.time, line.time):
            writer.is_after_silence.clear()
        self._writers[source, name] = writer
        if topic is not None:
            self._add_routine(writer, topic, entry, log_format)

    def _add_routine(self, writer: _Writer, topic: Hashable, entry: LogEntry, log_format: LogFormat) -> None:
        pause = entry.line.time - writer.time
        writer.direction = writer.direction or pause
        writer.time = entry.line.time
        if topic in writer.current:
            writer.rounds.append(writer.current)
            writer.current = {}
            if len(writer.rounds) > 2 * KEPT_ROUNDS:
                self._leave_out_round(writer)
        writer.current[topic] = entry, abs(pause)

        message = entry.name, *map(entry.fields.get, log_format.members)
        is_after_silence = abs(pause) > log_format.silence
        is_news = writer.said.get(topic) != message
        if is_news:
            self.changes.append(writer.time)
        if is_news or writer.is_after_silence.get(topic) != is_after_silence:
            writer.said[topic] = message
            writer.is_after_silence[topic] = is_after_silence
            writer.rounds = []
            writer.skipped = None

    def _leave_out_round(self, writer: _Writer) -> None:
        left_out = writer.rounds.pop(KEPT_ROUNDS)
        for entry, _ in left_out.values():
            del self._entries[entry.line.number]

        after, pause = next(iter(writer.rounds[KEPT_ROUNDS].values()))
        if writer.skipped is None:
            before, _ = next(reversed(writer.rounds[KEPT_ROUNDS - 1].values()))
            writer.skipped = Skipped(0, before.line.time, pause)
        writer.skipped = Skipped(writer.skipped.lines + len(left_out), writer.skipped.since, pause)
        self._entries[after.line.number] = LogEntry(after.line, after.name, after.fields, writer.skipped)

    def lacks_any(self, times: Sequence[float]) -> bool:
        """Return whether entries near one of the sorted times are left out."""
        return any(_is_near(times, e.skipped.since, e.line.time) for e in self._entries.values() if e.skipped)

    def keep_last(self, length: int) -> None:
        """Forget the older entries, if there are twice as many."""
        if len(self._entries) > 2 * length:
            first, *rest = self.as_list()[-length:]
            self._entries = {entry.line.number: entry for entry in (replace(first, skipped=None), *rest)}
            self.count = sum(entry.weight for entry in self._entries.values())
            self._writers.clear()
            del self.changes[:-length]


def _is_near(times: Sequence[float], one: float, other: float) -> bool:
    """Return whether one of the sorted times is in or near a period. Lines without a time are near nothing."""
    index = bisect_left(times, min(one, other) - CLOCK_SKEW_SECONDS)
    return bool(one) and index < len(times) and times[index] <= max(one, other) + CLOCK_SKEW_SECONDS
