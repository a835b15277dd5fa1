"""Reports, for ``--watch``, which verdicts and state counts have changed since the previous check."""

import argparse
import json
from collections.abc import Iterator
from pathlib import Path

from conclave.base.numerals import format_count, plural
from conclave.semantics.results.verdict import Run

LAST_OPTION = "--last"
"""Names the file in which each check leaves its summary for the next."""

STATES_KEY = "states"

_MAX_LINES = 5

Summary = dict[str, list[str]]
"""The outcome of each property, then the length of its trace if it has one. ``STATES_KEY`` has the count of states."""
Summaries = dict[str, Summary]
"""By configuration."""


def add_watch(command: argparse.ArgumentParser) -> None:
    command.add_argument("--watch", action="store_true", help="check again whenever a file is saved, until Ctrl-C")
    command.add_argument(LAST_OPTION, help=argparse.SUPPRESS)


def summarize(result: Run) -> Summary:
    """Leave out what depends on the time for widening."""
    summary = {}
    for verdict in result.within_first_limits().verdicts:
        summary[verdict.property] = [verdict.outcome.value + verdict.qualifier]
        if verdict.trace and not verdict.needs_wider_limits:
            summary[verdict.property].append(plural(len(verdict.trace), "step"))

    if result.figures is not None:
        summary[STATES_KEY] = [format_count(result.figures.states)]
    return summary


class PreviousCheck:
    """The summaries in the file that ``--last`` names. Without ``--watch`` there are none."""

    def __init__(self, file: str | None) -> None:
        self._path = None if file is None else Path(file)
        self._before: Summaries = {}
        if self._path is not None and self._path.exists():
            self._before = json.loads(self._path.read_text("utf-8"))

    @property
    def exists(self) -> bool:
        return bool(self._before)

    def report_changes(self, current: Summaries) -> None:
        """Print the changes, and save ``current`` for the next check."""
        if self._path is not None:
            self._path.write_text(json.dumps({**self._before, **current}), "utf-8")

        if self.exists and current:
            lines = [f"changed: {line}" for line in _changes(self._before, current)]
            if len(lines) > _MAX_LINES:
                lines[_MAX_LINES:] = [f"and {len(lines) - _MAX_LINES} more"]
            print("\n".join(lines) or "no result has changed", flush=True)


def _changes(before: Summaries, current: Summaries) -> Iterator[str]:
    for name, new in current.items():
        old = dict(before.get(name, {}))
        [old_states] = old.pop(STATES_KEY, ["none"])
        [new_states] = new.get(STATES_KEY, ["none"])

        by_outcome: dict[str, list[str]] = {}
        for key in dict.fromkeys([*old, *new]):
            if key != STATES_KEY and old.get(key) != new.get(key):
                outcome, *length = new.get(key, ["not asked"])
                by_outcome.setdefault(outcome, []).append(f"{key} ({length[0]})" if length else key)

        parts = [f"{outcome} now: {', '.join(names)}" for outcome, names in by_outcome.items()]
        if old_states != new_states:
            parts.append(f"{STATES_KEY}: {old_states} → {new_states}")
        if parts:
            prefix = "" if len(current) == 1 else f"{name}: "
            yield prefix + "; ".join(parts)
