"""The policy of the default engine, replayed on recorded engines. Nothing here depends on the machine's speed."""

import math
from itertools import count

from benchmarks.policy import row_of
from benchmarks.recording import load
from conclave.base.scheduler import Scheduler
from conclave.checking.adapters.auto.portfolio import entrants_for
from conclave.checking.adapters.auto.race import HEAD_START_SECONDS, Race
from conclave.models.bully import Bully
from conclave.semantics.requests.request import Request


def test_the_default_is_never_far_behind_the_best_engine():
    rows = [row for question, recordings in load() if (row := row_of(question, recordings)).best < math.inf]
    assert len(rows) >= 40
    assert [row.question for row in rows if row.default > 4 * row.best + 2] == []
    assert [row.question for row in rows if row.engine == "explorer" and row.default > 1.3 * row.best] == []


def test_a_hopeless_search_is_not_starved_once_only_model_errors_are_open():
    request = Request(Bully(n=5, crashes=1))
    race = Race(request.selection.names, entrants_for(request))
    race.explorer.seconds = HEAD_START_SECONDS
    race.take_forecast(1e6)
    assert max(task.share for task in race.tasks()) > race.explorer.share

    race.undecided = {"no model error"}
    assert max(task.share for task in race.tasks()) == race.explorer.share


def test_beside_a_hopeless_search_the_provers_get_most_of_a_minute():
    request = Request(Bully(n=5, crashes=1))
    race = Race(request.selection.names, entrants_for(request), time_limit=60)
    race.take_forecast(61)
    scheduler = Scheduler(2, count(0, 0.1).__next__)
    for _ in range(600):
        scheduler.give_turns(race.tasks())

    seconds = {task.name: task.seconds for task in race.tasks()}
    assert min(seconds["bdd"], seconds["por"]) >= 30
    assert seconds["explorer"] + seconds["simulate"] + seconds["bmc"] <= 16
