"""The scheduler has no thread: each long loop of the explorer runs it, even if nobody listens to its progress."""

from unittest.mock import Mock

import pytest

from conclave.base.deadline import Deadline
from conclave.checking.adapters.auto.portfolio import Portfolio
from conclave.engines.audit.by_coverage import audit_search
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.search import exploration
from conclave.engines.search.exploration import explore
from conclave.models.chang_roberts import ChangRoberts
from conclave.questions.unknown import all_unknown, out_of_time
from conclave.semantics.requests.request import Request


def ring(deadline: Deadline) -> Request:
    return Request(ChangRoberts(n=2), memory=1 << 28, threads=1, deadline=deadline)


def test_the_scheduler_can_end_a_search_between_two_slices(monkeypatch: pytest.MonkeyPatch) -> None:
    deadline = Deadline()

    def cancel() -> None:
        deadline.is_cancelled = True

    def advance(search: object, seconds: float) -> exploration.SearchStatus:
        assert deadline.run_scheduler is not cancel, "a second slice began before the scheduler ran"
        deadline.run_scheduler = cancel
        return exploration.SearchStatus.RUNNING

    monkeypatch.setattr("conclave.engines.search.memory.memory_search.MemorySearch.advance", advance)
    assert explore(ring(deadline)).is_out_of_time


@pytest.mark.parametrize("stage", [audit_search, RunGraph])
def test_the_stages_after_a_search_run_the_scheduler(stage) -> None:
    deadline = Deadline()
    explored = explore(ring(deadline))
    deadline.run_scheduler = Mock()
    stage(explored)
    deadline.run_scheduler.assert_called()


def test_a_portfolio_runs_the_scheduler_of_its_caller_when_polled_and_not_when_read() -> None:
    outer = Mock()

    def search(request: Request):
        assert request.deadline.remaining is None
        outer.assert_not_called()
        request.deadline.check_time()
        return all_unknown(request, "explorer", out_of_time(Deadline(0)))

    Portfolio(ring(Deadline(run_scheduler=outer))).check(search)
    outer.assert_called_once()
