"""Fills brief output with the lines of a slice, in the order of ``entries.precedence``."""

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from math import inf
from typing import NamedTuple

from conclave.engines.counterexamples.slicing.entries import Entry, Kind, Role, precedence
from conclave.engines.counterexamples.slicing.folding import likewise, symmetric_groups
from conclave.semantics.results.deciding_lines import DecidingLine, Finding, Reading
from conclave.semantics.results.finding_rows import finding_rows, without_details

TARGET_ROWS = 11
"""Brief output ends once it has this many rows. Its last line may take it to ``_MAX_ROWS``."""
_MAX_ROWS = 13
_FIRST_ROWS = 8
"""In these, the loop of a lasso comes first. Only these may repeat a line, or tell of an absence."""
_MAX_ATTEMPTS = 8
"""If so many lines in turn are too long, the output is full."""
_ROW_WIDTH = 116
"""What a terminal of 120 columns leaves."""
_MAX_CELLS = 4
"""Of a line that reads more, brief output has the newest."""


class _Candidate(NamedTuple):
    """A further line of an entry, or a heading without lines."""

    key: tuple[int, ...]
    entry: Entry
    line: DecidingLine | None


def select_findings(entries: Sequence[Entry]) -> tuple[Finding, ...]:
    """Return a finding for each entry, in the same order. Those that brief output leaves out are details."""
    selection = _Selection(entries)
    selection.fill()
    return selection.findings(entries)


class _Selection:
    """Fills the brief output greedily. A heading comes with the best of its lines."""

    def __init__(self, entries: Sequence[Entry]) -> None:
        self._entries = entries
        self._groups = symmetric_groups(entries)
        self._shown: dict[Entry, list[DecidingLine]] = {}

    def fill(self) -> None:
        rows = 0
        while rows < TARGET_ROWS:
            candidates = sorted(self._candidates(rows < _FIRST_ROWS), key=lambda candidate: candidate.key)
            if not any(map(self._add, candidates[:_MAX_ATTEMPTS])):
                return
            rows = self._count_rows()

    def _add(self, candidate: _Candidate) -> bool:
        """Show a candidate if there is room for it."""
        _, entry, line = candidate
        before = self._shown
        self._shown = before | {entry: before.get(entry, []) + ([line] if line else [])}
        if before and self._count_rows() > _MAX_ROWS:
            self._shown = before
        return self._shown is not before

    def findings(self, entries: Sequence[Entry]) -> tuple[Finding, ...]:
        given: dict[str, Hashable] = {}
        findings = []
        for entry in entries:
            chosen = self._shown.get(entry, [])
            lines = tuple(
                _brief_line(line, given) if line in chosen else replace(line, is_detail=True)
                for line in dict.fromkeys(entry.lines)
            )
            text = entry.text + likewise(self._groups[entry]) if entry in self._shown else entry.text
            findings.append(Finding(text, lines, is_detail=entry not in self._shown))
        return tuple(findings)

    def _count_rows(self) -> int:
        findings = self.findings([entry for entry in self._entries if entry in self._shown])
        return len(finding_rows(without_details(findings), _ROW_WIDTH))

    def _candidates(self, is_early: bool) -> Iterator[_Candidate]:
        shown = [line for lines in self._shown.values() for line in lines]
        outcomes = {(line.position, line.result) for line in shown}
        executed = {_execution(line) for line in shown if line.step}
        subjects = {entry.subject for entry in self._shown} - {None}
        for entry in self._groups:
            chosen = self._shown.get(entry, [])
            is_told = entry not in self._shown and entry.subject in subjects
            has_room = is_early or entry.kind is not Kind.ABSENCE
            if has_room and not (entry.roles or entry.is_link or is_told or entry in self._shown):
                yield _Candidate(precedence(entry, favors_loop=is_early), entry, None)
            for line, role in _open_lines(entry, chosen):
                is_repeated = (line.position, line.result) in outcomes and entry.kind is not Kind.LEADER
                is_wanted = is_early or role is Role.REQUIRED or (has_room and not is_repeated)
                if is_wanted and _execution(line) not in executed:
                    role = max(role, Role.SUPPORT) if is_told and role is not Role.REQUIRED else role
                    yield _Candidate(precedence(entry, role, is_repeated, is_early), entry, line)


def _open_lines(entry: Entry, chosen: list[DecidingLine]) -> Iterator[tuple[DecidingLine, Role]]:
    """Yield the lines that an entry may add to those ``chosen``. What the property reads always gets a line."""
    best = min(entry.roles.values(), default=Role.MAIN)
    for line, role in entry.roles.items():
        if line in chosen or (entry.is_link and role is not Role.REQUIRED):
            continue
        if not chosen and not entry.distance and role is best:
            yield line, min(role, Role.MAIN)
        elif not chosen or role is not Role.ROUTINE:
            yield line, role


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
