"""Without a time limit, the default engine stops by counts and by processor time, and never by the clock."""

from dataclasses import replace

import pytest

from conclave.checking.adapters.auto.answers import PortfolioAnswers
from conclave.checking.adapters.auto.policy import PortfolioPolicy, SearchState
from conclave.checking.adapters.auto.portfolio import entrants_for
from conclave.checking.adapters.auto.stopping import ENDLESS_PATIENCE_SECONDS, TOO_MANY_STATES, StopPolicy
from conclave.models.bully import Bully
from conclave.questions.unknown import STOPPED_AT_VIOLATION
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from tests.fast_clock import FAST, set_clock_speed


@pytest.fixture(params=[1 / FAST, FAST**2])
def check(request, monkeypatch):
    set_clock_speed(monkeypatch, request.param)
    asked = Request(Bully(n=3)).with_question(is_interactive=True)
    policy = PortfolioPolicy(asked.selection.names, entrants_for(asked))
    return asked, policy, StopPolicy(asked, policy, PortfolioAnswers(asked))


def test_a_search_with_a_violation_stops_at_a_milestone(check):
    request, _, stopping = check
    growing = Progress("", 10**7, 10**8, frontier=9 * 10**6, limit=1 << 40, violated=("uniqueness",))

    def stop_after(work, **changes):
        request.tactics.history.proofs.note_search(work)
        progress = replace(growing, **changes)
        stopping.note_progress(progress)
        return stopping.reason_to_stop(progress)

    assert stop_after(1) is None
    assert stop_after(10, is_between_milestones=True) is None
    assert stop_after(10, frontier=1) is None  # it is about to end
    assert stop_after(10) is STOPPED_AT_VIOLATION


def test_the_provers_of_an_unbounded_model_get_their_processor_time(check):
    _, policy, stopping = check
    policy.end_search(SearchState.UNBOUNDED)
    stopping.note_unbounded_model()
    policy.entrants[0].seconds = ENDLESS_PATIENCE_SECONDS - 1
    assert stopping.reason_to_stop(Progress("")) is None
    policy.entrants[0].seconds += 2
    assert stopping.reason_to_stop(Progress("")) is TOO_MANY_STATES
