"""The runner runs tasks with any number of cores, within the memory, and leaves none behind."""

import os
import sys
import threading
import time
from itertools import count

import pytest

from conclave.base.deadline import Deadline, OutOfTime, check_deadlines, interruptible
from conclave.base.errors import InternalError
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.checking.scopes.report import Report, StandInAnswer
from conclave.questions.search import FoldedSearch
from conclave.semantics.requests.request import Request
from conclave.verdicts.evidence import THE_MODEL
from conclave.workers.runner import Runner
from tests.checking.agenda.pacing import guess, only
from tests.checking.agenda.pacing import work as take_turn
from tests.checking.scopes.small_models import SLIPS
from tests.language.own_names import define

MODEL = define(SLIPS.format(claim="self.slipped < 1"))["Slips"]()
any_cores = pytest.mark.parametrize("threads", [1, 2])


def in_charge(threads, memory=1 << 32):
    return Runner(Request(MODEL, threads=threads, memory=memory, is_single=True)).in_charge()


@pytest.mark.quick
@any_cores
def test_tasks_stay_in_this_process_only_with_one_thread(threads):
    with in_charge(threads) as runner:
        tasks = [runner.task(lambda: iter([os.getpid()]), MODEL) for _ in range(3)]
        runner.finish(tasks)
    assert [task.values[0] == os.getpid() for task in tasks] == [threads == 1] * 3


@any_cores
def test_an_endless_task_ends_with_the_time(threads):
    def work():
        yield "begun"
        while True:
            check_deadlines()

    polls = count()
    older = set(threading.enumerate())
    with in_charge(threads) as runner:
        task = runner.task(work, MODEL)
        deadline = Deadline(is_needless=lambda: bool(task.values) and next(polls) > 3)
        with pytest.raises(OutOfTime), interruptible(deadline):
            runner.finish([task])
    assert task.values == ["begun"] and not task.is_alive
    assert set(threading.enumerate()) <= older


@any_cores
def test_a_bug_in_a_task_is_raised(threads):
    with in_charge(threads) as runner, pytest.raises(InternalError, match="ZeroDivisionError"):
        runner.finish([runner.task(lambda: iter([1 // 0]), MODEL)])


@pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")
def test_a_worker_that_exceeds_the_memory_is_evicted_and_repeated_here():
    here = os.getpid()

    def work():
        yield "first"
        ballast = []
        while os.getpid() != here and len(ballast) < 100:
            ballast.append(b"x" * (10 << 20))
            time.sleep(0.02)
        yield len(ballast)

    with in_charge(2, memory=300 << 20) as runner:
        task = runner.task(work, MODEL)
        runner.finish([task])
    assert task.values == ["first", 0]


def test_more_memory_never_gives_a_search_less():
    limits = [megabytes << 20 for megabytes in range(1, 600, 7)]
    shares = [Runner(Request(MODEL, memory=limit, is_single=True)).search_memory for limit in limits]
    assert shares == sorted(shares) and shares[0] == limits[0] and shares[-1] < limits[-1]


@any_cores
def test_the_violation_of_an_attempt_is_shown_while_the_main_search_goes_on(threads, monkeypatch):
    shown = []
    request = Request(MODEL, threads=threads, is_single=True, on_verdict=shown.append)

    def refute(question, check):
        yield Report(answers=[StandInAnswer(THE_MODEL, check(question, FoldedSearch()).verdict("claim"))])
        while True:
            take_turn(question)

    def ask(question, engine):
        if question.model is not MODEL:
            return dispatch(question, engine)
        while not shown:
            take_turn(question)
        raise KeyboardInterrupt

    monkeypatch.setattr("conclave.checking.run_engine.dispatch", ask)
    with only(guess(refute)):
        result = run_engine(request)
    assert [verdict.property for verdict in shown] == [*result.violated] == ["claim"]


@pytest.mark.parametrize(("memory", "is_measured_again"), [(1 << 50, False), (1 << 20, True)])
def test_the_memory_is_measured_at_each_poll_only_near_its_limit(memory, is_measured_again, monkeypatch):
    measured = []
    monkeypatch.setattr("conclave.workers.runner.resident_bytes", lambda pid: measured.append(pid) or 1 << 40)
    with in_charge(2, memory) as runner:
        for _ in range(2):
            runner.launch(runner.task(lambda: iter(()), MODEL))
    assert (measured.count(os.getpid()) > 1) == is_measured_again
