"""Whose lines a file holds. A file may hold several members, and a member may have several files."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path

from conclave.systems.logs.format import ByFile, Format, Found, Members, Told
from conclave.systems.logs.lines import stem


def members_of(of: Format, files: ByFile) -> Members:
    """The lines of each member, with its name for what the logs call it."""
    labels = _labels(files)
    streams: dict[tuple[str, str], list[tuple[int, Found]]] = {}
    for file, lines in files.items():
        for place, one in enumerate(lines):
            streams.setdefault((file, one.line.origin), []).append((place, one))
    told = {
        (labels[file], origin): me
        for (file, origin), lines in streams.items()
        for _, one in lines
        if (me := one.told.get("me"))
    }
    parts: dict[str, dict[str, list[tuple[int, Found]]]] = {}  # by member, then by file
    for (file, origin), stream in streams.items():
        unnamed = told.get((labels[file], origin), f"{labels[file]} {origin}".strip())
        for name, placed in zip(_writers([one for _, one in stream], unnamed), stream, strict=True):
            parts.setdefault(name, {}).setdefault(file, []).append(placed)
    called = _names(parts, labels)
    found = {
        called[member]: [_named(of, one, called) for one in _joined(by_file.values())]
        for member, by_file in parts.items()
    }
    heard = [group for group in of.members if group not in of.addressed]
    spoken, acting = (
        {name for lines in found.values() for one in lines for name in _spoken_of(groups, one.told)}
        for groups in (of.members, heard)
    )
    missing = sorted(spoken - set(found) - set(of.nobody))
    ids = {name: member for member, name in called.items()} | {name: name for name in missing}
    return Members(dict(sorted(found.items())), tuple(missing), ids, tuple(one for one in missing if one not in acting))


def _labels(files: Iterable[str]) -> dict[str, str]:
    """What each file is called: after its folder, if files in several folders have the same name."""
    folders: dict[str, set[Path]] = {}
    for file in files:
        folders.setdefault(stem(file), set()).add(Path(file).parent)
    labels = {}
    for file in files:
        alike, folder = folders[stem(file)], Path(file).parent
        parts = [part for part in folder.parts if not all(part in other.parts for other in alike)]
        labels[file] = "/".join(parts) or stem(file)
    return labels


def _writers(lines: Sequence[Found], unnamed: str) -> Iterator[str]:
    """Who has written each line: the member that was named last, or that a process names after its start."""
    following: list[str | None] = []
    name = None
    for one in reversed(lines):
        name = one.told.get("me") or name
        following.append(name)
    current = name or unnamed
    for one, later in zip(lines, reversed(following), strict=True):
        current = one.told.get("me") or (later if one.name == "start" else None) or current
        yield current


def _joined(parts: Iterable[list[tuple[int, Found]]]) -> Iterator[Found]:
    """The lines of one member from several files. What two files have in common counts once."""
    ordered = [[one for _, one in sorted(part, key=lambda placed: placed[0])] for part in parts]
    ordered.sort(key=lambda part: part[0].line.time)
    known: set[tuple[float, str]] = set()
    for part in ordered:
        yield from (one for one in part if not one.line.time or (one.line.time, one.line.text) not in known)
        if part is not ordered[-1]:
            known.update((one.line.time, one.line.text) for one in part)


def _names(parts: Mapping[str, Mapping[str, object]], labels: Mapping[str, str]) -> dict[str, str]:
    """Members by what their logs call them, with the name of their file where that is theirs alone."""
    files = {member: {labels[file] for file in by_file} for member, by_file in parts.items()}
    taken = Counter(name for names in files.values() for name in names)
    own = {member: name for member, names in files.items() for name in names if len(names) == taken[name] == 1}
    return {member: own.get(member, member) for member in parts}


def _spoken_of(groups: Iterable[str], told: Told) -> Iterable[str]:
    return (name for group in groups for name in (told.get(group) or "").split())


def _named(of: Format, found: Found, names: Mapping[str, str]) -> Found:
    """The same with the names of members."""
    told = dict(found.told)
    for group in of.members:
        if told.get(group):
            told[group] = " ".join(names.get(name, name) for name in told[group].split())
    return replace(found, told=told)
