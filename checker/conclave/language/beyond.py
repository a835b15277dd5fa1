"""What a step passes that a condition behind it may make void: a bound of the model, the range of a variable."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager

from conclave.base.errors import Beyond, ModelFault
from conclave.language.source_places import here


class Passed(threading.local):
    """The step that a thread executes: whether somebody notes what it passes, and what comes first."""

    is_noted = False
    is_beyond = False
    fault: ModelFault | None = None


_step = Passed()


def go_beyond() -> None:
    """Note that the step passes a bound; raises ``Beyond`` where nobody notes that."""
    if not _step.is_noted:
        raise Beyond
    _step.is_beyond = True


def leave_range(fault: ModelFault) -> None:
    """Note that a number leaves the range of its variable; raises the fault where nobody notes that."""
    if not _step.is_noted:
        raise fault
    if _step.fault is None and not _step.is_beyond:
        _step.fault = fault.at(here())


@contextmanager
def noting() -> Iterator[Passed]:
    """While the block runs, a step is executed that goes on behind what it passes."""
    before = _step.is_noted, _step.is_beyond, _step.fault
    _step.is_noted, _step.is_beyond, _step.fault = True, False, None
    try:
        yield _step
    finally:
        _step.is_noted, _step.is_beyond, _step.fault = before
