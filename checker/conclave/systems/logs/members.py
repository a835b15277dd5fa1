"""Finds the members of a cluster: who wrote each entry, and which members the lines only name or imply.

A file may hold several members, a member may have several files, and some systems never name the writer of a line.
``group_by_member`` splits the entries by logged ID, file and origin, and merges files that overlap.
``read_all_members`` gives addresses to anonymous logs (``addresses.py``). It adds unnamed members if a logged quorum
implies more, since a model with too few nodes would have the wrong majority.
"""

from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import filterfalse
from pathlib import Path

from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.addresses import guess_owners, known_owners, possible_addresses, possible_owners, with_owners
from conclave.systems.logs.event import Logs
from conclave.systems.logs.format import UNNAMED, ByFile, Fields, LogEntry, LogFormat, MemberLogs, Mentions
from conclave.systems.logs.lines import stem

MAX_IMPLIED_SIZE = 15
"""The largest size that is taken from a number in a line, so that a damaged number cannot make the model huge."""


_NumberedEntries = list[tuple[int, LogEntry]]
"""Entries, each with its position in its file."""


def _split_by_writer(files: ByFile, labels: Mapping[str, str]) -> dict[str, dict[str, _NumberedEntries]]:
    """Return the entries by the logged ID of their writer, and then by file."""
    streams: dict[tuple[str, str], _NumberedEntries] = {}
    for file, entries in files.items():
        for index, entry in enumerate(entries):
            streams.setdefault((file, entry.line.origin), []).append((index, entry))

    writers = {
        (labels[file], origin): me
        for (file, origin), entries in streams.items()
        for _, entry in entries
        if (me := entry.fields.get("me"))
    }

    parts: dict[str, dict[str, _NumberedEntries]] = {}
    for (file, origin), stream in streams.items():
        unnamed = writers.get((labels[file], origin), f"{labels[file]} {origin}".strip())
        for name, indexed in zip(_writers([entry for _, entry in stream], unnamed), stream, strict=True):
            parts.setdefault(name, {}).setdefault(file, []).append(indexed)
    return parts


def group_by_member(log_format: LogFormat, files: ByFile, mentions: Mentions) -> MemberLogs:
    """Group the entries by their writer, and replace logged IDs by member names.

    A file may hold several members, and a member may have several files.
    """
    labels = _labels(files)
    parts = _split_by_writer(files, labels)
    names = {member: member for member in parts} if log_format.has_member_names else _member_names(parts, labels)
    by_member = {
        names[member]: [_with_member_names(log_format, e, names) for e in _merge_files(log_format, by_file.values())]
        for member, by_file in parts.items()
    }

    # A member without a log that is only ever addressed, and never acts, counts as down.
    sender_groups = [group for group in log_format.members if group not in log_format.addressed]
    all_fields = [entry.fields for entries in by_member.values() for entry in entries]
    mentioned = _names_in(all_fields, log_format.members)
    acting = _names_in(all_fields, sender_groups)

    # Without ``peers``, nothing tells whether a mention means the writer of an anonymous log.
    logs = MemberLogs(by_member)
    if (logs.ambiguous and log_format.peers is None) or not log_format.needs_mentions(logs.all_entries):
        mentions = {}
    others = [mention for found in mentions.values() for mention in found]
    mentioned |= {names.get(one.name, one.name) for one in others}
    acting |= {names.get(one.name, one.name) for one in others if one.is_running}

    missing = sorted(mentioned - set(by_member) - set(log_format.nobody))
    ids = {name: member for member, name in names.items()} | {name: name for name in missing}
    down = tuple(name for name in missing if name not in acting)
    peers = {name: _mentioned_by(entries, mentions) for name, entries in by_member.items()}
    return MemberLogs(dict(sorted(by_member.items())), tuple(missing), ids, down, peers)


def _mentioned_by(entries: Sequence[LogEntry], mentions: Mentions) -> set[str]:
    sources = {(entry.line.file, entry.line.origin) for entry in entries}
    return {mention.name for source in sources for mention in mentions.get(source, ())}


def _names_in(all_fields: Sequence[Fields], groups: Sequence[str]) -> set[str]:
    texts = {fields.get(group) for group in groups for fields in all_fields}
    return {name for text in texts if text for name in text.split()}


def _labels(files: Iterable[str]) -> dict[str, str]:
    """Label each file by its stem, or by its folder if several folders have files with that stem."""
    folders: dict[str, set[Path]] = {}
    for file in files:
        folders.setdefault(stem(file), set()).add(Path(file).parent)

    labels = {}
    for file in files:
        siblings = folders[stem(file)]
        folder = Path(file).parent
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


def _merge_files(log_format: LogFormat, parts: Iterable[_NumberedEntries]) -> Iterator[LogEntry]:
    ordered = [[entry for _, entry in sorted(part, key=lambda indexed: indexed[0])] for part in parts]
    ordered.sort(key=lambda part: part[0].line.time)

    # Files may overlap. Equal lines within one file, or without a time, are distinct events and are kept.
    seen: set[tuple[float, str]] = set()
    skipped: list[list[float]] = []

    def is_seen(entry: LogEntry) -> bool:
        time = entry.line.time
        index = bisect_right(skipped, [time])
        is_routine = log_format.routine is not None and log_format.routine(entry) is not None
        is_skipped = is_routine and index > 0 and time <= skipped[index - 1][1]
        return bool(time) and (is_skipped or (time, entry.line.text) in seen)

    for part in ordered:
        yield from filterfalse(is_seen, part)
        if part is not ordered[-1]:
            seen.update((entry.line.time, entry.line.text) for entry in part)
            skipped += (sorted((entry.skipped.since, entry.line.time)) for entry in part if entry.skipped)
            skipped.sort()


def _member_names(parts: Mapping[str, Mapping[str, _NumberedEntries]], labels: Mapping[str, str]) -> dict[str, str]:
    """Name each member after its file if it alone wrote that file, or else after its host, or else by its logged ID."""
    files = {member: {labels[file] for file in by_file} for member, by_file in parts.items()}
    taken = Counter(name for names in files.values() for name in names)
    unique = {member: name for member, names in files.items() for name in names if len(names) == taken[name] == 1}
    names = {member: unique.get(member, member) for member in parts}

    hosts = {member: _host(by_file.values()) for member, by_file in parts.items() if member not in unique}
    are_distinct = len(set((names | hosts).values())) == len(names)
    return names | hosts if len(hosts) > 1 and all(hosts.values()) and are_distinct else names


def _host(parts: Iterable[_NumberedEntries]) -> str:
    """Return the host or container that all these entries name, or "". In syslog, the program follows the host."""
    hosts = {entry.line.origin.partition(" ")[0] for part in parts for _, entry in part}
    return hosts.pop() if len(hosts) == 1 else ""


def _with_member_names(log_format: LogFormat, entry: LogEntry, names: Mapping[str, str]) -> LogEntry:
    fields = dict(entry.fields)
    for group in log_format.members:
        if fields.get(group):
            fields[group] = " ".join(names.get(name, name) for name in fields[group].split())
    return entry if fields == entry.fields else replace(entry, fields=fields)


def read_all_members(log_format: LogFormat, members: MemberLogs, chosen: int | None) -> Logs:
    """Read the logs with guessed addresses, and also without. ``chosen`` is the size that the user gave."""
    candidates = possible_addresses(log_format, members)
    members = with_owners(members, known_owners(candidates))
    guesses = guess_owners(members, candidates)
    logs = _read_with_unnamed(log_format, with_owners(members, guesses), chosen)
    unguessed = log_format.read(members) if guesses else None
    owners = possible_owners(members, candidates)
    return replace(logs, possible_owners=owners, guessed_owners=guesses, unguessed=unguessed)


def _read_with_unnamed(log_format: LogFormat, members: MemberLogs, chosen: int | None) -> Logs:
    """Read the logs, and add the members that no line names."""
    logs = log_format.read(members)
    if logs.evidence is None:
        return logs

    named = len({*logs.nodes, *logs.missing})
    sizes = [act for _, act in logs.evidence.all_acts if act.kind is ActKind.SIZE]
    largest = max(sizes, key=_min_size, default=None)
    size = named
    notes = logs.notes
    reason = f"the logs name {plural(named, 'member')}"
    if largest is not None and _min_size(largest) > named:
        size = min(_min_size(largest), MAX_IMPLIED_SIZE)
        reason = f"{largest.line.location} implies at least {plural(_min_size(largest), 'member')}"
        notes = (*notes, reason)

    if chosen is not None and chosen < size:
        raise UsageError(f"n={chosen} is too small: {reason}. Leave out n, or give n={size} or more")
    if largest is not None and largest.needed and size > named:
        size |= 1  # a majority fits two sizes, and the odd one is the usual one
    size = chosen or size

    if size > named:
        first = len(members.entries) + len(members.missing)
        extra = sum(name.startswith(UNNAMED) for name in logs.missing)
        unnamed = [f"{UNNAMED}{first + k + 1}" for k in range(size - named + extra)]
        logs = log_format.read(replace(members, missing=(*members.missing, *unnamed)))
    return replace(logs, notes=notes, is_size_unknown=size == 1 and chosen is None and not _is_alone(logs))


def _min_size(act: Act) -> int:
    """Return the smallest cluster that fits the act. A majority of q needs at least 2q - 2 members."""
    return max(act.voters, 2 * act.needed - 2)


def _is_alone(logs: Logs) -> bool:
    """Whether the only member wins an election in which its own vote is known to be the only one."""
    evidence = logs.evidence or Evidence()
    if not evidence.has_votes:  # to take a lock says nothing of the others
        return False

    sees_all_votes = bool(evidence.voters)
    for _, act in evidence.all_acts:
        if act.kind is ActKind.STAND:
            sees_all_votes |= act.is_whole or act.voters == 1
        elif act.kind is ActKind.WIN and not act.is_pre_vote:
            took_votes = act.term is not None  # a failover that an operator asks for takes none
            if act.votes == 1 or (sees_all_votes and took_votes):
                return True
    return False
