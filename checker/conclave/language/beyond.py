"""What a step passes that a condition behind it may make void: a bound of the model, the range of a variable."""

from __future__ import annotations

import threading

from conclave.base.errors import Beyond, ModelFault
from conclave.language.source_places import here


class _Thread(threading.local):
    step: Passed | None = None
    """What the step that it executes has passed, if somebody notes that."""


_thread = _Thread()


def go_beyond() -> None:
    """Note that the step passes a bound; raises ``Beyond`` where nobody notes that."""
    if _thread.step is None:
        raise Beyond
    _thread.step.is_beyond = True


def leave_range(fault: ModelFault) -> None:
    """Note that a number leaves the range of its variable; raises the fault where nobody notes that."""
    step = _thread.step
    if step is None:
        raise fault
    if step.fault is None and not step.is_beyond:
        step.fault = fault.at(here())


class Passed:
    """While the block runs, a step is executed that goes on behind what it passes; this is what comes first."""

    is_beyond = False
    fault: ModelFault | None = None

    def __enter__(self) -> Passed:
        self._around, _thread.step = _thread.step, self
        return self

    def __exit__(self, *_: object) -> None:
        _thread.step = self._around
