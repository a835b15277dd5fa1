"""Makes a machine seem slow, without any waiting."""

import time

import pytest

from conclave.base.deadline import Deadline

FAST = 1e5
"""With this speed, each limit of a few seconds has passed before any work is done."""


def set_clock_speed(monkeypatch: pytest.MonkeyPatch, factor: float) -> None:
    """Let deadlines and the processor time pass so many times as fast. Backstops and the slices of a search do not."""
    process_time = time.process_time
    monkeypatch.setattr(Deadline, "elapsed", property(lambda one: factor * (time.perf_counter() - one.started)))
    monkeypatch.setattr(time, "process_time", lambda: factor * process_time())
