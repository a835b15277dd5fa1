"""``--follow``: logs are read on as they are written, until a line contradicts the model."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from typing import TYPE_CHECKING

from conclave.systems.logs.files import Files, NothingKnown
from conclave.systems.logs.hidden import hidden_after_end

if TYPE_CHECKING:
    from conclave.systems.logs.event import Logs
    from conclave.systems.logs.explain import Explanation

PAUSE = 0.3
"""Seconds between two looks at the files; more if it takes longer to explain what they say."""

PATIENCE = 30.0
"""Seconds for which a line is not held against anybody that may follow from one in a log that comes later."""

SHARE = 4
"""So many times as long as it explains, the command pauses."""


def follow(files: Files, explained: Callable[[Logs], Explanation]) -> Explanation:
    """The first explanation that meets a contradiction. A node that waits for a message may wait for another log.

    The lines of a step may come one after the other. So a line counts as wrong if it still is at the next look.
    """
    pause, known, wrong = PAUSE, -1, ""
    told: set[str] = set()
    waits_since = 0.0
    while True:
        started = time.monotonic()
        try:
            logs = files.read(to_end=False)
        except NothingKnown as problem:
            if known < 0:
                print(f"waiting: {problem}", file=sys.stderr, flush=True)
            known = 0
            time.sleep(PAUSE)
            continue
        if logs.about != known or wrong or waits_since:
            known = logs.about
            found = explained(logs)
            against = next((one.event.lines[0] for one in found.stuck if not one.obstacle.waits), None)
            against = found.breaches[0].lines[-1] if found.breaches else against
            place = f"{against.file}:{against.number}" if against else ""
            late = "" if found.breaches else hidden_after_end(logs, found.stuck)
            waits_since = (waits_since or started) if late else 0.0
            if late and started - waits_since < PATIENCE:
                place = ""
                _wait(late, told)
            if found.logs.hint or (place and place == wrong):
                return found
            wrong = place
            _tell(found, told)
            if logs.complete and found.is_explained:
                files.forget()
            pause = max(PAUSE, SHARE * (time.monotonic() - started))
        time.sleep(pause)


def _wait(late: str, told: set[str]) -> None:
    """Say once which log is waited for."""
    if late not in told:
        told.add(late)
        print(f"waiting: {late.partition(':')[0]}", file=sys.stderr, flush=True)


def _tell(found: Explanation, told: set[str]) -> None:
    """Say how far the logs are explained, and who leads since. told: the lines of the leaders that are known."""
    print(f"{found.steps} steps are explained", file=sys.stderr, flush=True)
    for one in found.leads:
        place = f"{one.line.file}:{one.line.number}"
        if place not in told:
            told.add(place)
            term = f" in term {one.term}" if one.term else ""
            why = f" ({one.why})" if one.why else ""
            print(f"{one.line.clock} {one.leader} leads{term}{why}".strip(), file=sys.stderr, flush=True)
