"""Assigns log entries to members. A file may hold several members, and a member may have several files."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from conclave.systems.logs.format import ByFile, Fields, LogEntry, LogFormat, MemberLogs
from conclave.systems.logs.lines import stem


def group_by_member(log_format: LogFormat, files: ByFile) -> MemberLogs:
    """Group the entries by their writer, and replace logged IDs by member names."""
    labels = _labels(files)
    streams: dict[tuple[str, str], list[tuple[int, LogEntry]]] = {}
    for file, entries in files.items():
        for index, entry in enumerate(entries):
            streams.setdefault((file, entry.line.origin), []).append((index, entry))
    writers = {
        (labels[file], origin): me
        for (file, origin), entries in streams.items()
        for _, entry in entries
        if (me := entry.fields.get("me"))
    }
    parts: dict[str, dict[str, list[tuple[int, LogEntry]]]] = {}  # by member, then by file
    for (file, origin), stream in streams.items():
        unnamed = writers.get((labels[file], origin), f"{labels[file]} {origin}".strip())
        for name, indexed in zip(_writers([entry for _, entry in stream], unnamed), stream, strict=True):
            parts.setdefault(name, {}).setdefault(file, []).append(indexed)
    names = _member_names(parts, labels)
    by_member = {
        names[member]: [_with_member_names(log_format, entry, names) for entry in _merge_files(by_file.values())]
        for member, by_file in parts.items()
    }
    sender_groups = [group for group in log_format.members if group not in log_format.addressed]
    mentioned, acting = (
        {name for entries in by_member.values() for entry in entries for name in _mentioned(groups, entry.fields)}
        for groups in (log_format.members, sender_groups)
    )
    missing = sorted(mentioned - set(by_member) - set(log_format.nobody))
    ids = {name: member for member, name in names.items()} | {name: name for name in missing}
    down = tuple(name for name in missing if name not in acting)
    return MemberLogs(dict(sorted(by_member.items())), tuple(missing), ids, down)


def _labels(files: Iterable[str]) -> dict[str, str]:
    """Label each file by its stem, or by its folder if several folders have files with that stem."""
    folders: dict[str, set[Path]] = {}
    for file in files:
        folders.setdefault(stem(file), set()).add(Path(file).parent)
    labels = {}
    for file in files:
        siblings, folder = folders[stem(file)], Path(file).parent
        parts = [part for part in folder.parts if not all(part in sibling.parts for sibling in siblings)]
        labels[file] = "/".join(parts) or stem(file)
    return labels


def _writers(entries: Sequence[LogEntry], unnamed: str) -> Iterator[str]:
    """Yield the writer of each entry: the last one named, or for a start line the next one named."""
    following: list[str | None] = []
    name = None
    for entry in reversed(entries):
        name = entry.fields.get("me") or name
        following.append(name)
    current = name or unnamed
    for entry, later in zip(entries, reversed(following), strict=True):
        current = entry.fields.get("me") or (later if entry.name == "start" else None) or current
        yield current


def _merge_files(parts: Iterable[list[tuple[int, LogEntry]]]) -> Iterator[LogEntry]:
    ordered = [[entry for _, entry in sorted(part, key=lambda indexed: indexed[0])] for part in parts]
    ordered.sort(key=lambda part: part[0].line.time)
    seen: set[tuple[float, str]] = set()
    for part in ordered:
        yield from (entry for entry in part if not entry.line.time or (entry.line.time, entry.line.text) not in seen)
        if part is not ordered[-1]:
            seen.update((entry.line.time, entry.line.text) for entry in part)


def _member_names(parts: Mapping[str, Mapping[str, object]], labels: Mapping[str, str]) -> dict[str, str]:
    """Name each member after its file if it alone wrote that file, and otherwise by its logged ID."""
    files = {member: {labels[file] for file in by_file} for member, by_file in parts.items()}
    taken = Counter(name for names in files.values() for name in names)
    unique = {member: name for member, names in files.items() for name in names if len(names) == taken[name] == 1}
    return {member: unique.get(member, member) for member in parts}


def _mentioned(groups: Iterable[str], fields: Fields) -> Iterable[str]:
    return (name for group in groups for name in (fields.get(group) or "").split())


def _with_member_names(log_format: LogFormat, entry: LogEntry, names: Mapping[str, str]) -> LogEntry:
    fields = dict(entry.fields)
    for group in log_format.members:
        if fields.get(group):
            fields[group] = " ".join(names.get(name, name) for name in fields[group].split())
    return replace(entry, fields=fields)
