"""The policy of the default engine, replayed on recorded engines. Nothing here depends on the machine's speed."""

import math
from itertools import count

import pytest

from benchmarks.policy import row_of
from benchmarks.recording import load
from conclave.base.scheduler import Scheduler
from conclave.checking.adapters.auto.policy import HEAD_START_SECONDS, PortfolioPolicy
from conclave.checking.adapters.auto.portfolio import entrants_for
from conclave.models.bully import Bully
from conclave.semantics.requests.request import Request


def test_the_default_is_never_far_behind_the_best_engine():
    rows = [row for question, recordings in load() if (row := row_of(question, recordings)).best < math.inf]
    assert len(rows) >= 40
    assert [row.question for row in rows if row.default > 4 * row.best + 2] == []
    assert [row.question for row in rows if row.engine == "explorer" and row.default > 1.3 * row.best] == []


def test_a_hopeless_search_is_not_starved_once_only_model_errors_are_open():
    request = Request(Bully(n=5, crashes=1))
    policy = PortfolioPolicy(request.selection.names, entrants_for(request))
    policy.explorer.seconds = HEAD_START_SECONDS
    policy.take_forecast(1e6)
    assert max(contender.share for contender in policy.contenders()) > policy.explorer.share

    policy.undecided = {"no model error"}
    assert max(contender.share for contender in policy.contenders()) == policy.explorer.share


def test_beside_a_hopeless_search_the_provers_get_most_of_a_minute():
    request = Request(Bully(n=5, crashes=1))
    policy = PortfolioPolicy(request.selection.names, entrants_for(request), time_limit=60)
    policy.take_forecast(61)
    scheduler = Scheduler(2, count(0, 0.1).__next__)
    for _ in range(600):
        scheduler.give_turns(policy.contenders())

    seconds = {contender.name: contender.seconds for contender in policy.contenders()}
    assert min(seconds["bdd"], seconds["por"]) >= 30
    assert seconds["explorer"] + seconds["simulate"] + seconds["bmc"] <= 16


def seconds_by_engine(properties, forecast, seconds, concurrency=0.0, has_durations=False, promising=()):
    """Who works for how long on two cores, if nobody decides anything."""
    request = Request(Bully(n=5, crashes=1), properties=properties)
    policy = PortfolioPolicy(request.selection.names, entrants_for(request), has_durations=has_durations)
    for entrant in policy.entrants:
        entrant.is_promising = entrant.name in promising
    scheduler = Scheduler(2, count(0, 0.1).__next__)
    for _ in range(round(10 * seconds)):
        policy.take_forecast(forecast, policy.explorer.seconds, concurrency)
        scheduler.give_turns(policy.contenders())
    return {contender.name: contender.seconds for contender in (policy.explorer, *policy.entrants) if contender.seconds}


@pytest.mark.parametrize("forecast", [1, 2.5, 4, 5.5])
def test_a_short_search_works_alone_unless_most_steps_commute(forecast):
    assert seconds_by_engine(["uniqueness"], forecast, forecast, concurrency=0.5).keys() == {"explorer"}
    assert seconds_by_engine(["uniqueness"], forecast, 0.5, concurrency=0.9).keys() == {"por"}


@pytest.mark.parametrize("forecast", [10, 40, 100, 1000, math.inf])
@pytest.mark.parametrize("properties", [(), ("termination",), ("uniqueness", "recovery")])
def test_with_durations_the_provers_leave_the_first_minute_to_the_explorer(properties, forecast):
    seconds = seconds_by_engine(properties, forecast, 60, has_durations=True)
    assert seconds["explorer"] >= 50
    assert sum(seconds.get(name, 0) for name in ("bdd", "bmc", "induction", "por")) <= 8


def test_promises_do_not_starve_a_search_that_all_properties_need():
    provers = ("bdd", "every-n")
    assert seconds_by_engine((), math.inf, 40, promising=provers)["explorer"] >= 10
    assert seconds_by_engine(["uniqueness"], math.inf, 40, promising=provers)["explorer"] <= 4
