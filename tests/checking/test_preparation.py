"""What comes before a search does not get in its way, and a result says truly where time and states have come from."""

import time
from contextlib import suppress

import pytest

from conclave import Fifo, Model, rule, when
from conclave.base.deadline import Deadline
from conclave.base.stopwatch import COMPILATION, REDUCTIONS, Lap, recording_activities, seconds_in
from conclave.checking.agenda.table import RANDOM_RUNS, SOME_UNTIL_GOAL
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.command.show_unknown import unknown_text
from conclave.hints.growth_text import describe_preparation
from conclave.questions.unknown import all_unknown, out_of_time
from conclave.semantics.requests.forecast import SearchHistory
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.weaker import WeakerAnswer
from conclave.workers.runner import Runner
from tests.checking.agenda.pacing import only
from tests.checking.scopes.small_models import Rounds


@pytest.mark.parametrize(
    ("compiling", "proving", "outgrown", "clause"),
    [
        (700, 100, 0, "; 70% of it went into compilation"),
        (200, 400, 0, "; 40% of it went into proofs of reductions"),
        (100, 0, 800, "; 80% of it went into searches with sizes that were too small"),
        (200, 200, 300, ""),
    ],
)
def test_an_unknown_blames_what_took_most_of_the_time(compiling, proving, outgrown, clause):
    request = Request(Rounds(), history=SearchHistory(outgrown_seconds=outgrown)).with_question(is_single=True)
    with recording_activities() as activities:
        activities.update({COMPILATION: Lap(compiling), REDUCTIONS: Lap(proving)})
        assert describe_preparation(request.until(Deadline(1, time.perf_counter() - 1000))) == clause
        assert not describe_preparation(request.until(Deadline(None, time.perf_counter() - 1000)))


def test_compilation_does_not_count_as_a_search_with_sizes_that_were_too_small(monkeypatch):
    class Growing(Model):
        queue = Fifo(bool)

        @rule
        def add(self):
            when(len(self.queue) < 40)
            self.queue.append(True)

    # On this clock, only compilation takes time.
    monkeypatch.setattr(Deadline, "elapsed", property(lambda _: seconds_in(COMPILATION)))
    history = SearchHistory()
    with recording_activities():
        dispatch(Request(Growing(), history=history), "explorer")
        assert history.outgrown_seconds <= 0 < seconds_in(COMPILATION)


def test_an_unknown_tells_the_answer_for_fewer_nodes_beside_a_closer_one():
    request = Request(Rounds())
    result = all_unknown(request, "explorer", out_of_time(request.deadline))
    answers = WeakerAnswer({"n": 2}, True, ""), WeakerAnswer({"slow_links": 0}, True, "")
    text = unknown_text(result, result.verdicts[0].revise_undecided(weaker=answers), [])
    assert text.startswith("unknown, but holds without stalls; holds with n=2\n")


def test_each_zone_but_the_first_is_new_by_one_rule():
    result = dispatch(Request(Rounds(), properties=["no model error"], prefers_zones=True), "explorer")
    fresh = {rule.name: rule.fresh for rule in result.rules}
    assert fresh["announce"] and fresh["hear"]
    assert sum(fresh.values()) == result.figures.states - 1


def test_an_attempt_with_the_same_steps_waits_for_their_compilation(monkeypatch):
    request = Request(Rounds(), prefers_zones=True, deadline=Deadline(1000), is_single=True)
    launched = []

    def ask(question, engine):
        question.report_progress(Progress("", activity="compiling"))
        assert launched == [RANDOM_RUNS.name]
        question.report_progress(Progress("", states=1))
        raise KeyboardInterrupt

    monkeypatch.setattr(Runner, "launch", lambda _, task: launched.append(task._entry.question))
    monkeypatch.setattr("conclave.checking.run_engine.dispatch", ask)
    with (
        only(RANDOM_RUNS, SOME_UNTIL_GOAL),
        Runner(request, clock=lambda: 20.5).in_charge(),
        suppress(KeyboardInterrupt),
    ):
        run_engine(request, "auto")
    assert launched == [RANDOM_RUNS.name, SOME_UNTIL_GOAL.name]
