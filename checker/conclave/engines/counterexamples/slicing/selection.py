"""Chooses the part of a slice that brief output shows, and folds the entries of symmetric nodes."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from math import inf

from conclave.language.data.types import Plain
from conclave.semantics.results.deciding_lines import DecidingLine, Finding, Reading
from conclave.semantics.results.finding_rows import finding_rows, without_details
from conclave.semantics.traces.trace_text import join_with_and

TARGET_ROWS = 12
"""Brief output ends once it has this many rows. Its last line may take it to ``_MAX_ROWS``."""
_MAX_ROWS = 14
_ROW_WIDTH = 116
"""What a terminal of 120 columns leaves."""
_MAX_CELLS = 4
"""Of a line that reads more, brief output has the newest."""
LAST_RESORT = 2.0
"""A line with this penalty is shown only if its heading would be bare without it."""

_REPETITION = 1.0
"""Added to the rank of a line of source that is shown already, with other values."""

_FURTHER_LINE = 0.1
"""Added for each line that an entry shows already. It is far less than a link, so entries of like rank take turns."""

_STEP = re.compile(r"step \d+")


@dataclass(eq=False)
class Entry:
    """A finding that competes for a place in brief output.

    rank: the lowest is chosen first. It is 0 for what the property reads, and grows by about 1 with each link.
        An entry of infinite rank is a detail even if there is room for it.
    node: the node that the entry is about, if entries about other nodes may be folded into it.
    parent: an entry without which this one is not shown.
    penalties: what single lines add to the rank.
    subject: a step or a node about which one entry is enough.
    is_link: whether it only leads to its children, which are then shown without it.
    pinned: lines that are shown whatever the rank, and without the parent.
    step: the first step that the text names, or 0. An entry that is folded shows only its node and this step.
    """

    text: str
    lines: list[DecidingLine] = field(default_factory=list)
    rank: float = 0
    node: Plain | None = None
    parent: Entry | None = None
    penalties: dict[DecidingLine, float] = field(default_factory=dict)
    subject: Hashable = None
    is_link: bool = False
    pinned: list[DecidingLine] = field(default_factory=list)
    step: int = 0


def select_findings(entries: Sequence[Entry]) -> tuple[Finding, ...]:
    """Return a finding for each entry, in the same order. Those that brief output leaves out are details."""
    selection = _Selection(_symmetric_groups(entries))
    selection.fill()
    return selection.findings(entries)


class _Selection:
    """Fills the brief output greedily. A heading comes with the best of its lines."""

    def __init__(self, groups: dict[Entry, list[Entry]]) -> None:
        self._groups = groups
        self._representatives = {entry: first for first, group in groups.items() for entry in group}
        self._shown: dict[Entry, list[DecidingLine]] = {}

    def fill(self) -> None:
        too_long: set[tuple[Entry, DecidingLine | None]] = set()
        while self._count_rows() < TARGET_ROWS:
            candidates = [one for one in self._candidates() if one[0] < inf and one[1:] not in too_long]
            if not candidates:
                return
            _, entry, line = min(candidates, key=lambda candidate: candidate[0])
            before = self._shown
            self._shown = before | {entry: before.get(entry, []) + ([line] if line else [])}
            if before and self._count_rows() > _MAX_ROWS:
                self._shown = before
                too_long.add((entry, line))

    def findings(self, entries: Sequence[Entry]) -> tuple[Finding, ...]:
        given: dict[str, Hashable] = {}
        findings = []
        for entry in entries:
            chosen = self._shown.get(entry, [])
            lines = tuple(
                _brief_line(line, given) if line in chosen else replace(line, is_detail=True)
                for line in dict.fromkeys(entry.lines)
            )
            text = entry.text + _likewise(self._groups[entry]) if entry in self._shown else entry.text
            findings.append(Finding(text, lines, is_detail=entry not in self._shown))
        return tuple(findings)

    def _count_rows(self) -> int:
        findings = self.findings([entry for entry in self._groups if entry in self._shown])
        return len(finding_rows(without_details(findings), _ROW_WIDTH))

    def _candidates(self) -> Iterator[tuple[float, Entry, DecidingLine | None]]:
        shown = [line for lines in self._shown.values() for line in lines]
        seen = {(line.position, line.result) for line in shown}
        named = {reading.name for line in shown for reading in line.readings}
        executed = {_execution(line) for line in shown if line.step}
        for entry, group in self._groups.items():
            chosen = self._shown.get(entry, [])
            yield from ((-inf, entry, line) for line in entry.pinned if line not in chosen)
            if not any(map(self._is_introduced, group)):
                continue
            rank = min(member.rank for member in group)
            if self._is_passed_over(entry):
                # A condition of the same step on other values may be the one at fault.
                conditions = (line for line in entry.lines if line.result is not None and not line.is_detail)
                is_news = any(reading.name not in named for line in conditions for reading in line.readings)
                rank += _REPETITION if is_news and not entry.is_link else inf
            lines = [line for line in entry.lines if not line.is_detail and line not in chosen]
            if entry not in self._shown:
                lines = sorted(lines, key=lambda line: entry.penalties.get(line, 0))[:1]
                if not lines or entry.parent is None:
                    yield rank, entry, next(iter(lines), None)
            for line in lines:
                if chosen and entry.penalties.get(line, 0) >= LAST_RESORT:
                    continue
                penalty = entry.penalties.get(line, 0) + _FURTHER_LINE * len(chosen)
                if (line.position, line.result) in seen:
                    penalty += _REPETITION
                if _execution(line) not in executed:
                    yield rank + penalty, entry, line

    def _is_passed_over(self, entry: Entry) -> bool:
        is_told = entry.subject is not None and any(other.subject == entry.subject for other in self._shown)
        return entry not in self._shown and (entry.is_link or is_told)

    def _is_introduced(self, entry: Entry) -> bool:
        if entry.parent is None or self._representatives.get(entry.parent) in self._shown:
            return True
        return self._is_passed_over(entry.parent) and self._is_introduced(entry.parent)


def _execution(line: DecidingLine) -> Hashable:
    return line.position.file, line.position.line, line.step


def _brief_line(line: DecidingLine, given: dict[str, Hashable]) -> DecidingLine:
    """Make details of the values that earlier rows have ``given``, and add the others to these."""
    fresh = [one for one in line.readings if not one.is_detail and given.get(one.name) != _version(one)]
    cells = sorted((one for one in fresh if one.origin), key=_age)
    kept = [one for one in fresh if one not in cells[_MAX_CELLS:]]
    given.update((one.name, _version(one)) for one in kept)
    readings = tuple(replace(one, is_detail=one not in kept) for one in line.readings)
    return replace(line, readings=readings, is_detail=False)


def _version(reading: Reading) -> Hashable:
    return reading.value, reading.step, reading.position


def _age(reading: Reading) -> float:
    is_of_same_step = reading.position is not None and reading.step is None
    return -inf if is_of_same_step else -(reading.step or 0)


def _symmetric_groups(entries: Sequence[Entry]) -> dict[Entry, list[Entry]]:
    """Group the entries that differ only in their node and their step numbers, each group under its first."""
    groups: dict[Hashable, list[Entry]] = {}
    for entry in entries:
        groups.setdefault(_shape(entry), []).append(entry)
    return {group[0]: group for group in groups.values()}


def _shape(entry: Entry) -> Hashable:
    """Return what an entry prints, with its node and all steps masked. "Likewise" stands for these very words."""
    lines = [line for line in entry.lines if not line.is_detail]
    texts = [entry.text, *(str(part) for line in lines for part in (*line.readings, line.note))]
    if isinstance(entry.node, int):
        own = re.compile(rf"(node |\w\[|\w\((?:\w+=)?){entry.node}\b")
        texts = [_STEP.sub("step", own.sub(r"\1*", text)) for text in texts]
    return tuple(texts), tuple((line.position, line.result) for line in [*lines, *entry.pinned])


def _likewise(group: list[Entry]) -> str:
    """Name the other nodes of a group, each with its step if that differs."""
    first = group[0]
    names = {}
    for entry in group:
        if entry.node != first.node and entry.text != first.text:
            when = "" if entry.step == first.step else f" (step {entry.step})"
            names[entry.node] = f"node {entry.node}{when}"
    return f"; likewise {join_with_and(list(names.values()))}" if names else ""
