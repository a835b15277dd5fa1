"""Chooses the entries that a long timeline folds.

Nearly every step of a counterexample is needed for it: a renewal of a lease, too. So an entry is folded only if it
repeats one that is shown, and if nothing that leads to the violation singles it out. That leaves the first entry of
each kind, the first after each fault, and the last before each fault, a leader's final election, and the end.
"""

import re
from collections import Counter
from collections.abc import Collection, Hashable, Sequence
from itertools import groupby

from conclave.semantics.traces.timeline import TimelineEntry

_SHORT = 12
"""A timeline of up to so many entries is shown in full."""
_VERY_LONG = 200
_FEW_PAYLOADS = 4
_FEW_COMMANDS = 10
_VARYING = re.compile(r"<[^<>]* s>|[0-9a-f]{4}…|b['\"].*\\x.*|\d+(\.\d+)?")
"""Matches what may differ from round to round: times, random ids, binary data, and numbers."""


def fold(entries: Sequence[TimelineEntry], nodes: int, singled_out: Collection[TimelineEntry]) -> None:
    """Set ``is_folded`` in the routine entries."""
    if len(entries) <= _SHORT:
        return

    # A small number may be a node or an answer. In a very long run, it is rather the first value of a counter.
    telling = max(nodes, 2) if len(entries) < _VERY_LONG else 1
    kinds = _by_lines(entries, [_kind_of(entry, telling) for entry in entries])
    turns = {entry.process: entry for entry in entries if entry.standing is not None}
    anchors = {*turns.values(), entries[-1]}
    shown = {entry for entry in entries if entry in singled_out or entry.is_fault or entry.is_error} | anchors

    seen: set[Hashable] = set()
    latest: dict[Hashable, TimelineEntry] = {}
    for k, (entry, kind) in enumerate(zip(entries, kinds, strict=True)):
        if entry.is_fault or entry in anchors:
            # What has led to this is what the process has done last, or all processes if the run ends.
            concerns_all = entry is entries[-1] or entry.process is None or entry.process >= nodes
            shown.update(last for last in latest.values() if concerns_all or last.process == entry.process)
        if entry.is_fault or (k and _resumes(entries[k - 1], entry)) or entry.is_in_loop != entries[k - 1].is_in_loop:
            seen.clear()

        if kind not in seen:
            shown.add(entry)
        seen.add(kind)
        latest[kind] = entry

    for is_shown, group in groupby(entries, key=shown.__contains__):
        stretch = list(group)
        for entry in stretch:
            entry.is_folded = not is_shown and len(stretch) > 1  # a fold takes a line itself


def _by_lines(entries: Sequence[TimelineEntry], kinds: Sequence[Hashable]) -> list[Hashable]:
    """If the same lines of code run with many different payloads, these tell nothing, and the lines are the kind.

    One call of a library may send several commands, which are no loop. The first word tells these apart.
    """
    places = [(entry.process, entry.peers, entry.direction, entry.position, entry.standing) for entry in entries]
    payloads = Counter(place for place, _ in set(zip(places, kinds, strict=True)))
    words = [_VARYING.sub("#", entry.text).partition(" ")[0] for entry in entries]
    commands = Counter(place for place, _ in set(zip(places, words, strict=True)))
    lines: dict[Hashable, frozenset[Hashable]] = {}
    merged = []
    for entry, place, kind, word in zip(entries, places, kinds, words, strict=True):
        lines[place] = frozenset(entry.lines) or lines.get(place, frozenset())  # a long run is traced only in parts
        command = word if commands[place] <= _FEW_COMMANDS else ""
        merged.append((place, lines[place], command) if payloads[place] > _FEW_PAYLOADS else kind)
    return merged


def _resumes(previous: TimelineEntry, entry: TimelineEntry) -> bool:
    return not previous.paused <= entry.paused


def _kind_of(entry: TimelineEntry, telling: int) -> Hashable:
    """Entries of one kind differ only in what varies. Numbers below ``telling`` do not count as that."""

    def blur(match: re.Match[str]) -> str:
        return match[0] if len(match[0]) <= 2 and match[0].isdecimal() and int(match[0]) < telling else "#"

    # The line that changes a leader is not known in every step.
    text = "" if entry.outcome and entry.direction is None else entry.text
    return entry.process, entry.peers, entry.direction, _VARYING.sub(blur, f"{text} {entry.outcome}")
