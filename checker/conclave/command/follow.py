"""``conclave explain --follow``: reads logs as they grow, until a line contradicts the model."""

import sys
import time
from collections.abc import Callable

from conclave.base.numerals import agreeing, plural
from conclave.systems.logs.coverage_gaps import describe_early_end
from conclave.systems.logs.event import Logs
from conclave.systems.logs.explain import Explanation
from conclave.systems.logs.files import LogFiles, NothingKnown

POLL_SECONDS = 0.3
"""Minimum interval between two reads of the files."""

LAG_SECONDS = 30.0
"""How long a contradiction is tolerated if a lagging log may still resolve it."""

IDLE_FACTOR = 4
"""The pause between reads is at least this multiple of the time spent on validation."""


def follow(files: LogFiles, explain: Callable[[Logs], Explanation]) -> Explanation:
    """Poll the logs and return the first explanation with a contradiction.

    A node that waits for a message is no contradiction, since the sender's log may lag. The lines of one step may also
    arrive separately, so a contradiction counts only if it persists until the next poll.
    """
    pause = POLL_SECONDS
    line_count = -1
    suspect = ""
    printed: set[str] = set()
    waits_since = 0.0

    while True:
        started = time.monotonic()
        try:
            logs = files.read(to_end=False)
        except NothingKnown as problem:
            if line_count < 0:
                print(f"waiting: {problem}", file=sys.stderr, flush=True)
            line_count = 0
            time.sleep(POLL_SECONDS)
            continue

        if logs.relevant != line_count or suspect or waits_since:
            line_count = logs.relevant
            result = explain(logs)
            place = _contradiction_place(result)

            lagging = "" if result.breaches else describe_early_end(logs, result.stuck)
            if not lagging:
                waits_since = 0.0
            elif not waits_since:
                waits_since = started
            if lagging and started - waits_since < LAG_SECONDS:
                place = ""
                if lagging not in printed:
                    printed.add(lagging)
                    print(f"waiting: {lagging.partition(':')[0]}", file=sys.stderr, flush=True)

            if result.logs.hint or (place and place == suspect):
                return result
            suspect = place

            _print_progress(result, printed)
            if logs.complete and result.is_explained:
                files.trim()
            pause = max(POLL_SECONDS, IDLE_FACTOR * (time.monotonic() - started))
        time.sleep(pause)


def _contradiction_place(explanation: Explanation) -> str:
    """Return the location of the first line that contradicts the model, or ""."""
    if explanation.breaches:
        return explanation.breaches[0].lines[-1].location
    for stuck in explanation.stuck:
        if not stuck.obstacle.awaits_message:
            return stuck.event.lines[0].location
    return ""


def _print_progress(explanation: Explanation, printed: set[str]) -> None:
    """Print the number of explained steps, and each leader whose log position is not yet in ``printed``."""
    verb = agreeing(explanation.steps, "is", "are")
    print(f"{plural(explanation.steps, 'step')} {verb} explained", file=sys.stderr, flush=True)
    for lead in explanation.leads:
        if lead.line.location not in printed:
            printed.add(lead.line.location)
            term = f" in term {lead.term}" if lead.term else ""
            cause = f" ({lead.why})" if lead.why else ""
            print(f"{lead.line.clock} {lead.leader} leads{term}{cause}".strip(), file=sys.stderr, flush=True)
