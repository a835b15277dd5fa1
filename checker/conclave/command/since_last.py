"""Reports, for ``--watch``, which verdicts and state counts have changed since the previous check."""

import json
from collections.abc import Iterator
from pathlib import Path

from conclave.base.numerals import format_count, plural
from conclave.runs.verdict import Run

LAST_OPTION = "--last"
"""Names the file in which each check leaves its summary for the next."""

STATES_KEY = "states"

_MAX_LINES = 5

Summaries = dict[str, dict[str, str]]
"""Texts by configuration, then by property or ``STATES_KEY``."""


def summarize(result: Run) -> dict[str, str]:
    summary = {
        verdict.property: verdict.outcome.value + (f" in {plural(len(verdict.trace), 'step')}" if verdict.trace else "")
        for verdict in result.verdicts
    }
    return summary if result.figures is None else {**summary, STATES_KEY: format_count(result.figures.states)}


class PreviousCheck:
    """The summaries in the file that ``--last`` names. Without ``--watch`` there are none."""

    def __init__(self, file: str | None) -> None:
        self._path = None if file is None else Path(file)
        exists = self._path is not None and self._path.exists()
        self._before: Summaries = json.loads(self._path.read_text("utf-8")) if self._path and exists else {}

    @property
    def exists(self) -> bool:
        return bool(self._before)

    def report_changes(self, current: Summaries) -> None:
        """Print the changes, and save ``current`` for the next check."""
        if self._path is not None:
            self._path.write_text(json.dumps({**self._before, **current}), "utf-8")
        if self.exists and current:
            lines = [f"changed: {line}" for line in _changes(self._before, current)]
            more = [f"and {len(lines) - _MAX_LINES} more"] if len(lines) > _MAX_LINES else []
            print("\n".join(lines[:_MAX_LINES] + more) or "nothing has changed", flush=True)


def _changes(before: Summaries, current: Summaries) -> Iterator[str]:
    for name, new in current.items():
        old = dict(before.get(name, {}))
        sizes = old.pop(STATES_KEY, "none"), new.get(STATES_KEY, "none")
        by_outcome: dict[str, list[str]] = {}
        for key in dict.fromkeys([*old, *new]):
            if key != STATES_KEY and old.get(key) != new.get(key):
                outcome, _, length = new.get(key, "not asked").partition(" in ")
                by_outcome.setdefault(outcome, []).append(f"{key} ({length})" if length else key)
        parts = [f"{outcome} now: {', '.join(names)}" for outcome, names in by_outcome.items()]
        parts += [f"{STATES_KEY}: {' → '.join(sizes)}"] if sizes[0] != sizes[1] else []
        if parts:
            yield "; ".join(parts) if len(current) == 1 else f"{name}: {'; '.join(parts)}"
