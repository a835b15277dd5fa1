"""Tells apart the processes that write to one file under one origin, by their process IDs.

A member gets a new process ID at each restart, so two IDs alone do not mean two members.
"""

from collections.abc import Sequence
from dataclasses import replace

from conclave.systems.logs.format import LogEntry, LogFormat

_Entries = list[LogEntry]


def with_processes_as_origins(log_format: LogFormat, entries: Sequence[LogEntry]) -> Sequence[LogEntry]:
    """Give the lines of each member an origin of their own, where several members share one."""
    by_origin: dict[str, dict[str, _Entries]] = {}
    for entry in entries:
        if entry.line.process:
            by_origin.setdefault(entry.line.origin, {}).setdefault(entry.line.process, []).append(entry)

    origins: dict[tuple[str, str], str] = {}
    for origin, processes in by_origin.items():
        members = _members(log_format, processes)
        if len(members) > 1:
            origins |= {(origin, process): f"{origin} pid {ids[0]}".strip() for ids in members for process in ids}

    def with_origin(entry: LogEntry) -> LogEntry:
        origin = origins.get((entry.line.origin, entry.line.process))
        return replace(entry, line=replace(entry.line, origin=origin)) if origin else entry

    return list(map(with_origin, entries)) if origins else entries


def _members(log_format: LogFormat, processes: dict[str, _Entries]) -> list[list[str]]:
    """Group the process IDs into those that may be one member after its restarts, oldest first."""
    members: list[list[str]] = []
    for process in sorted(processes, key=lambda process: min(entry.line.time for entry in processes[process])):
        entries = processes[process]
        may_be_restart = not log_format.logs_each_start or any(entry.name == "start" for entry in entries)
        ended = [ids for ids in members if may_be_restart and _may_precede(processes[ids[-1]], entries)]
        if len(ended) == 1:
            ended[0].append(process)
        else:
            members.append([process])
    return members


def _may_precede(earlier: _Entries, later: _Entries) -> bool:
    """Return whether the lines of two processes are apart in time, and also in the file, whichever its direction."""
    is_apart = earlier[-1].line.number < later[0].line.number or later[-1].line.number < earlier[0].line.number
    return is_apart and max(entry.line.time for entry in earlier) <= min(entry.line.time for entry in later)
