"""Chooses the part of a slice that brief output shows, and folds the entries of symmetric nodes."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from math import inf

from conclave.language.data.types import Plain
from conclave.semantics.results.deciding_lines import DecidingLine, Finding, Reading
from conclave.semantics.traces.trace_text import join_with_and

MAX_LINES = 12
"""Brief output ends at this number of headings and lines of source, or at ``_MAX_ROWS`` if they are long."""
_MAX_ROWS = 16
_ROW_WIDTH = 100

_REPETITION = 1.0
"""Added to the rank of a line of source that is shown already, with other values."""

_FURTHER_LINE = 0.1
_NO_NEW_VALUE = 0.4

_STEP = re.compile(r"step \d+")


@dataclass(eq=False)
class Entry:
    """A finding that competes for a place in brief output.

    rank: the lowest is chosen first. It is 0 for what the property reads, and grows by about 1 with each link.
        An entry of infinite rank is a detail even if there is room for it.
    node: the node that the entry is about, if entries about other nodes may be folded into it.
    parent: an entry without which this one is not shown.
    penalties: what single lines add to the rank.
    """

    text: str
    lines: list[DecidingLine] = field(default_factory=list)
    rank: float = 0
    node: Plain | None = None
    parent: Entry | None = None
    penalties: dict[DecidingLine, float] = field(default_factory=dict)


def select_findings(entries: Sequence[Entry]) -> tuple[Finding, ...]:
    """Return a finding for each entry, in the same order. Those that brief output leaves out are details."""
    groups = _symmetric_groups(entries)
    shown = _Selection(groups).choose()
    findings = []
    for entry in entries:
        lines = tuple(_marked_lines(entry, shown.get(entry, [])))
        text = entry.text + _likewise(groups[entry]) if entry in shown else entry.text
        findings.append(Finding(text, lines, is_detail=entry not in shown))
    return tuple(findings)


def _marked_lines(entry: Entry, chosen: list[DecidingLine]) -> Iterator[DecidingLine]:
    """Yield the lines of an entry, as details unless they are chosen. The chosen ones give each value once."""
    given: set[Reading] = set()
    for line in dict.fromkeys(entry.lines):
        if line in chosen:
            yield replace(line, readings=tuple(reading for reading in line.readings if reading not in given))
            given.update(line.readings)
        else:
            yield replace(line, is_detail=True)


class _Selection:
    """Fills the brief output greedily. A heading comes with the best of its lines."""

    def __init__(self, groups: dict[Entry, list[Entry]]) -> None:
        self._groups = groups
        self._representatives = {entry: first for first, group in groups.items() for entry in group}
        self._shown: dict[Entry, list[DecidingLine]] = {}

    def choose(self) -> dict[Entry, list[DecidingLine]]:
        while self._has_room():
            best = min(self._candidates(), key=lambda candidate: candidate[0], default=None)
            if best is None or best[0] == inf:
                break
            _, entry, line = best
            self._shown.setdefault(entry, []).extend([line] if line else [])
        return self._shown

    def _has_room(self) -> bool:
        texts = [entry.text for entry in self._shown]
        for entry, chosen in self._shown.items():
            lines = (line for line in _marked_lines(entry, chosen) if not line.is_detail)
            texts += (" ".join([line.source, *map(str, line.readings), line.note]) for line in lines)
        return len(texts) < MAX_LINES and sum(1 + len(text) // _ROW_WIDTH for text in texts) < _MAX_ROWS

    def _candidates(self) -> Iterator[tuple[float, Entry, DecidingLine | None]]:
        seen = {(line.position, line.result) for lines in self._shown.values() for line in lines}
        for entry, group in self._groups.items():
            if not any(map(self._is_introduced, group)):
                continue
            rank = min(member.rank for member in group)
            chosen = self._shown.get(entry, [])
            given = {reading for line in chosen for reading in line.readings}
            lines = [line for line in entry.lines if not line.is_detail and line not in chosen]
            if entry not in self._shown:
                lines = sorted(lines, key=lambda line: entry.penalties.get(line, 0))[:1]
                if not lines or entry.parent is None:
                    yield rank, entry, next(iter(lines), None)
            for line in lines:
                penalty = entry.penalties.get(line, 0) + _FURTHER_LINE * len(chosen)
                if (line.position, line.result) in seen:
                    penalty += _REPETITION
                if chosen and given.issuperset(line.readings):
                    penalty += _NO_NEW_VALUE
                yield rank + penalty, entry, line

    def _is_introduced(self, entry: Entry) -> bool:
        return entry.parent is None or self._representatives.get(entry.parent) in self._shown


def _symmetric_groups(entries: Sequence[Entry]) -> dict[Entry, list[Entry]]:
    """Group the entries that differ only in their node and their step numbers, each group under its first."""
    groups: dict[Hashable, list[Entry]] = {}
    for entry in entries:
        groups.setdefault(_shape(entry), []).append(entry)
    return {group[0]: group for group in groups.values()}


def _shape(entry: Entry) -> Hashable:
    lines = [line for line in entry.lines if not line.is_detail]
    texts = [entry.text, *(str(part) for line in lines for part in (*line.readings, line.note))]
    if isinstance(entry.node, int):
        own = re.compile(rf"(node |\w\[|\w\((?:\w+=)?){entry.node}\b")
        texts = [_STEP.sub("step", own.sub(r"\1*", text)) for text in texts]
    return tuple(texts), tuple((line.position, line.result) for line in lines)


def _likewise(group: list[Entry]) -> str:
    """Name the other nodes of a group, each with its step if that differs."""
    first = group[0]
    names = {}
    for entry in group:
        if entry.node != first.node and entry.text != first.text:
            steps = _STEP.findall(entry.text)[:1]
            when = "" if steps == _STEP.findall(first.text)[:1] else f" ({steps[0]})"
            names[entry.node] = f"node {entry.node}{when}"
    return f"; likewise {join_with_and(list(names.values()))}" if names else ""
