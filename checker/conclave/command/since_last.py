"""What has changed since the command was given the last time, for whoever watches: verdicts and sizes."""

from __future__ import annotations

import json
from collections.abc import Iterator
from pathlib import Path

from conclave.base.numerals import grouped
from conclave.runs.verdict import Run

OPTION = "--last"
"""Names the file in which one command leaves its findings for the next."""

SIZE = "states"

_MOST = 5
"""So many lines at most."""

Findings = dict[str, dict[str, str]]
"""By configuration, then by property or size."""


def findings_of(run: Run) -> dict[str, str]:
    """What is told of a run where it changes."""
    found = {
        verdict.property: verdict.outcome.value + (f" in {len(verdict.trace)} steps" if verdict.trace else "")
        for verdict in run.verdicts
    }
    return found if run.figures is None else {**found, SIZE: grouped(run.figures.states)}


class Last:
    """The findings of the last time, in the file that ``--last`` names; none where nobody watches."""

    def __init__(self, file: str | None) -> None:
        self._path = None if file is None else Path(file)
        is_there = self._path is not None and self._path.exists()
        self._before: Findings = json.loads(self._path.read_text("utf-8")) if self._path and is_there else {}

    @property
    def is_known(self) -> bool:
        """Whether there are any to compare with."""
        return bool(self._before)

    def tell_changes(self, now: Findings) -> None:
        """Print what has changed since, and leave the new findings for the next time."""
        if self._path is not None:
            self._path.write_text(json.dumps({**self._before, **now}), "utf-8")
        if self.is_known and now:
            lines = [f"changed: {line}" for line in _changes(self._before, now)]
            more = [f"and {len(lines) - _MOST} more"] if len(lines) > _MOST else []
            print("\n".join(lines[:_MOST] + more) or "nothing has changed", flush=True)


def _changes(before: Findings, now: Findings) -> Iterator[str]:
    """A line for each configuration that has changed."""
    for name, found in now.items():
        old = dict(before.get(name, {}))
        sizes = old.pop(SIZE, "none"), found.get(SIZE, "none")
        words: dict[str, list[str]] = {}
        for what in dict.fromkeys([*old, *found]):
            if what != SIZE and old.get(what) != found.get(what):
                outcome, _, length = found.get(what, "not asked").partition(" in ")
                words.setdefault(outcome, []).append(f"{what} ({length})" if length else what)
        told = [f"{outcome} now: {', '.join(names)}" for outcome, names in words.items()]
        told += [f"{SIZE}: {' → '.join(sizes)}"] if sizes[0] != sizes[1] else []
        if told:
            yield "; ".join(told) if len(now) == 1 else f"{name}: {'; '.join(told)}"
