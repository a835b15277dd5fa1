"""Does a part of the look beyond the horizon in another process, while this one searches.

A scout sets out before the search has shown what is needed, so its errand is a guess. The look uses the report only if
it would ask exactly the same, and otherwise does the work itself. So no verdict depends on a scout.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from contextvars import Context
from typing import TYPE_CHECKING, Generic, TypeVar

from conclave.base.cores import usable_cores
from conclave.base.deadline import GaveUp, check_deadlines
from conclave.base.errors import ConclaveError
from conclave.base.stack import call_on_large_stack

if TYPE_CHECKING:
    from conclave.base.channel import Channel
    from conclave.base.worker import Worker
    from conclave.checking.beyond.errands import Census, Sample, WalkReport
    from conclave.semantics.requests.request import Request

Errand = TypeVar("Errand")
Report = TypeVar("Report")


class Scout(Generic[Errand, Report]):
    def __init__(self, is_available: bool) -> None:
        self._is_available = is_available
        self._errand: Errand | None = None
        self._worker: Worker | None = None
        self._report: Report | None = None

    def send(self, errand: Errand, work: Callable[[], Report]) -> None:
        """Begin with ``work``, and give up any other errand."""
        if not self._is_available or self.is_on(errand):
            return

        from conclave.base.worker import Worker

        def serve(channel: Channel) -> None:
            # The deadlines and limits of a search that is under way are context variables.
            channel.send(Context().run(call_on_large_stack, work))

        self.stop()
        with suppress(OSError, GaveUp):
            self._worker = Worker("a scout", serve, is_scheduled=True)
            self.set_paused(False)
            self._errand = errand

    def set_paused(self, is_paused: bool) -> None:
        if self._worker is not None:
            self._worker.set_paused(is_paused)

    def is_on(self, errand: Errand) -> bool:
        return errand == self._errand

    @property
    def is_back(self) -> bool:
        if self._worker is None or self._report is not None:
            return True

        from conclave.base.worker import WorkerFailed

        self.set_paused(False)
        with suppress(GaveUp, ConclaveError, WorkerFailed):  # the look repeats the work, and meets the same exception
            self._report = next(self._worker.messages(), None)
        return self._report is not None or self._worker.is_finished

    def wait(self) -> Report | None:
        """Return the report, or None if the scout has failed. Raises like ``check_deadlines``."""
        from conclave.base.worker import wait_for_message

        while not self.is_back:
            assert self._worker is not None
            check_deadlines()
            wait_for_message([self._worker])
        return self._report

    def stop(self) -> None:
        if self._worker is not None:
            self._worker.stop()
        self._errand = None
        self._worker = None
        self._report = None


class Scouts:
    """The scouts of one check, which end with a ``with`` block. Without a request, they never set out."""

    def __init__(self, request: Request | None = None) -> None:
        self.are_available = request is not None and request.may_scout and (request.threads or usable_cores()) > 1
        self.walks: Scout[Sample, WalkReport] = Scout(self.are_available)
        self.counted: Scout[Census, bytes] = Scout(self.are_available)

    def __enter__(self) -> Scouts:
        return self

    def __exit__(self, *problem: object) -> None:
        self.walks.stop()
        self.counted.stop()

    def set_paused(self, is_paused: bool) -> None:
        self.walks.set_paused(is_paused)
        self.counted.set_paused(is_paused)
