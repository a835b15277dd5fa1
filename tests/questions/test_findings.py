"""Endings at the places where a violation is known, but not yet part of a result."""

import json
import signal
import threading
import time

import pytest

from conclave import Program
from conclave.base.deadline import Deadline, GaveUp, OutOfTime, check_deadlines, interruptible, time_limit
from conclave.checking.run_engine import run_engine
from conclave.checking.sizing import _SizeSearch
from conclave.command.main import main
from conclave.language.parameter_text import instantiate
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.systems.actors import local
from conclave.systems.programs.live.beside import RunsBeside
from conclave.systems.programs.live.simulation import LiveSimulation
from conclave.systems.programs.subject import ProgramChecker
from tests.laws import early_takeovers


class Crowd(Program):
    """Its first step has 120 orders of threads."""

    def main(self):
        self.order = []
        for number in range(5):
            threading.Thread(target=self.order.append, args=(number,)).start()
        time.sleep(1)
        self.leader = self.me


@pytest.fixture(autouse=True)
def ctrl_c():
    handler = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, handler)


def about_crowd():
    model = instantiate(find_model(f"{__file__}:Crowd"), {"n": 2})
    return Request(model, properties=["uniqueness"], deadline=Deadline(10_000))


def test_a_run_that_needs_larger_sizes_survives_the_end_of_sizing(monkeypatch):
    overflowed = _SizeSearch._first_overflow

    def end_after_violation(self, result):
        if result.refuted:
            raise OutOfTime("out of time")
        return overflowed(self, result)

    monkeypatch.setattr(_SizeSearch, "_first_overflow", end_after_violation)
    request = Request(early_takeovers.Impatient(), properties=["uniqueness"], ends_growth=False)
    assert "uniqueness" in run_engine(request).violated


@pytest.mark.parametrize("engine", ["auto", "simulate"])
def test_a_live_run_survives_the_end_of_its_shrinking(monkeypatch, engine):
    request = about_crowd()
    shrunk = LiveSimulation._shrunk
    listen = RunsBeside.listen

    def wait_for_the_end(deadline):
        while True:
            deadline.check_time()
            time.sleep(0.01)

    def shrink_forever(*arguments):
        shrunk(*arguments)
        if engine == "simulate":
            request.deadline.seconds = 0
        wait_for_the_end(request.deadline)

    def end_during_shrinking(self):
        listen(self)
        if self.unshrunk is not None and not request.deadline.is_over:
            request.deadline.seconds = 0
            raise KeyboardInterrupt

    monkeypatch.setattr(LiveSimulation, "_shrunk", shrink_forever)
    monkeypatch.setattr(RunsBeside, "listen", end_during_shrinking)
    monkeypatch.setattr(ProgramChecker, "_search", lambda _, question, **__: wait_for_the_end(question.deadline))
    assert "uniqueness" in run_engine(request, engine).violated


def test_one_ctrl_c_ends_a_step_with_many_outcomes(monkeypatch):
    request = about_crowd()
    other_choices = local._other_choices
    moves = []

    def press_at_40th(move, process):
        moves.append(move)
        if len(moves) == 40:
            signal.raise_signal(signal.SIGINT)
        return other_choices(move, process)

    monkeypatch.setattr(local, "_other_choices", press_at_40th)
    with pytest.raises(KeyboardInterrupt):
        run_engine(request)
    assert len(moves) == 40


@pytest.mark.parametrize("stage", ["shrinking.simplification.simplify_traces", "advice.advise.advise"])
def test_ctrl_c_after_the_check_leaves_its_verdicts(monkeypatch, capsys, stage):
    monkeypatch.setattr(f"conclave.explaining.{stage}", lambda *_: signal.raise_signal(signal.SIGINT))
    assert main(["run", f"{early_takeovers.__file__}:Suspicious", "--json"]) == 1
    verdicts = json.loads(capsys.readouterr().out)["properties"]
    assert verdicts["uniqueness"]["verdict"] == "violated"


@pytest.mark.parametrize("number", [signal.SIGALRM, signal.SIGINT])
def test_only_ctrl_c_leaves_a_deadline_interrupted(number):
    deadline = Deadline(10_000)
    with pytest.raises(GaveUp), time_limit(deadline), interruptible(deadline):
        deadline.seconds = 0
        signal.raise_signal(number)
        check_deadlines()
    assert deadline.is_interrupted == (number == signal.SIGINT)
