"""Keeps the *extras* of a verdict from costing it: shrinking, *Why*, hints, advice and the next command.

All such work runs in ``extra``. What decides or limits a verdict must not, since it may be left out.
"""

import os
from bdb import BdbQuit
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from conclave.base.deadline import Deadline, GaveUp, time_limit
from conclave.base.errors import InternalError

RAISE_BUGS = "CONCLAVE_RAISE_BUGS"
"""If this environment variable is set, as in the tests, a bug in an extra is raised like any other."""

_SLACK_SECONDS = 1.0
"""Work that polls its deadline ends by itself in this time, and keeps what it has found."""

_reported: ContextVar[set[str]] = ContextVar("reported bugs")


@contextmanager
def reporting_bugs_once() -> Iterator[None]:
    """Give each bug one line in the block, however many verdicts it affects."""
    token = _reported.set(set())
    try:
        yield
    finally:
        _reported.reset(token)


@contextmanager
def extra(part: str, deadline: Deadline | None = None) -> Iterator[None]:
    """Abandon the block if it raises, and say in one line that a bug has cost ``part``.

    With a ``deadline``, also abandon it if it gives up, or does not end soon after that time.
    Ctrl-C and quitting a debugger pass through. So does a failed replay or audit, which puts the verdicts in doubt.
    """
    seconds = None if deadline is None or deadline.seconds is None else deadline.seconds + _SLACK_SECONDS
    try:
        with time_limit(Deadline() if deadline is None else Deadline(seconds, deadline.started)):
            yield
    except GaveUp, MemoryError:
        if deadline is None:
            raise
    except Exception as bug:
        if os.environ.get(RAISE_BUGS) or isinstance(bug, BdbQuit) or _is_failed_cross_check(bug):
            raise
        _ask_for_report(part, bug)


def _is_failed_cross_check(bug: Exception) -> bool:
    from conclave.base.worker import WorkerFailed

    return isinstance(bug, InternalError) and not isinstance(bug, WorkerFailed)


def _ask_for_report(part: str, bug: Exception) -> None:
    """Log the line. Unless the caller has set up logging, it goes to standard error."""
    import logging

    problem = ": ".join([type(bug).__name__, *str(bug).strip().splitlines()[-1:]])
    reported = _reported.get(set())
    if problem in reported:
        return
    reported.add(problem)
    logging.getLogger("conclave").error(
        "conclave: a bug in Conclave has cost %s, but no verdict (%s); please report it (%s=1 shows the traceback)",
        part,
        problem,
        RAISE_BUGS,
    )
