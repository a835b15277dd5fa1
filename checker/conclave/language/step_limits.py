"""Deferred reports that a step exceeds a model bound or a variable's range; a later guard may still disable it."""

from __future__ import annotations

import threading

from conclave.base.errors import Beyond, ModelFault
from conclave.language.source_positions import current_position


class _ThreadState(threading.local):
    step: LimitRecorder | None = None
    """The recorder of the step that this thread is executing, if any."""


_thread = _ThreadState()


def exceed_bound() -> None:
    """Record that the current step exceeds a bound; raise ``Beyond`` if no recorder is active."""
    if _thread.step is None:
        raise Beyond
    _thread.step.is_beyond = True


def exceed_range(error: ModelFault) -> None:
    """Record that a number leaves the range of its variable; raise ``error`` if no recorder is active."""
    step = _thread.step
    if step is None:
        raise error
    if step.error is None and not step.is_beyond:
        step.error = error.at(current_position())


class LimitRecorder:
    """Context manager that records the first limit that a step exceeds, and lets the step continue."""

    is_beyond = False
    error: ModelFault | None = None

    def __enter__(self) -> LimitRecorder:
        self._outer, _thread.step = _thread.step, self
        return self

    def __exit__(self, *_: object) -> None:
        _thread.step = self._outer
