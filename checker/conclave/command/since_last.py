"""Reports, for ``--watch``, which verdicts and state counts have changed since the previous check."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

from conclave.base.numerals import grouped
from conclave.runs.verdict import Run

OPTION = "--last"
"""Names the file in which each check leaves its summary for the next."""

SIZE = "states"

_MOST = 5

Findings = dict[str, dict[str, str]]
"""Texts by configuration, then by property or ``STATES_KEY``."""


def findings_of(result: Run) -> dict[str, str]:
    summary = {
        verdict.property: verdict.outcome.value + (f" in {len(verdict.trace)} steps" if verdict.trace else "")
        for verdict in result.verdicts
    }
    return summary if result.figures is None else {**summary, SIZE: grouped(result.figures.states)}


class Last:
    """The summaries in the file that ``--last`` names. Without ``--watch`` there are none."""

    def __init__(self, file: str | None) -> None:
        self._path = None if file is None else Path(file)
        exists = self._path is not None and self._path.exists()
        self._before: Findings = json.loads(self._path.read_text("utf-8")) if self._path and exists else {}

    @property
    def is_known(self) -> bool:
        return bool(self._before)

    def tell_changes(self, current: Findings) -> None:
        """Print the changes, and save ``current`` for the next check."""
        if self._path is not None:
            self._path.write_text(json.dumps({**self._before, **current}), "utf-8")
        if self.is_known and current:
            lines = [f"changed: {line}" for line in _changes(self._before, current)]
            more = [f"and {len(lines) - _MOST} more"] if len(lines) > _MOST else []
            print("\n".join(lines[:_MOST] + more) or "nothing has changed", flush=True)


def _changes(before: Findings, current: Findings) -> Iterator[str]:
    for name, new in current.items():
        old = dict(before.get(name, {}))
        sizes = old.pop(SIZE, "none"), new.get(SIZE, "none")
        by_outcome: dict[str, list[str]] = {}
        for key in dict.fromkeys([*old, *new]):
            if key != SIZE and old.get(key) != new.get(key):
                outcome, _, length = new.get(key, "not asked").partition(" in ")
                by_outcome.setdefault(outcome, []).append(f"{key} ({length})" if length else key)
        parts = [f"{outcome} now: {', '.join(names)}" for outcome, names in by_outcome.items()]
        parts += [f"{SIZE}: {' → '.join(sizes)}"] if sizes[0] != sizes[1] else []
        if parts:
            yield "; ".join(parts) if len(current) == 1 else f"{name}: {'; '.join(parts)}"
