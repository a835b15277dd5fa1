"""Wherever a check is ended, it does not crash, loses no violation that it has replayed, and invents no verdict.

A *point* is the first call of a function that steers the check, so no test depends on the speed of the machine.
"""

import inspect
import signal
import sys
from collections import deque
from functools import cache

import pytest

from conclave.base.deadline import Deadline
from conclave.checking.plan import plan_of
from conclave.checking.run_engine import run_engine
from conclave.command.as_json import run_as_dict
from conclave.language.parameter_text import instantiate, parse_parameters
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, VerdictBuilder
from tests.laws import early_takeovers
from tests.laws.early_takeovers import SUBJECTS
from tests.random_cases import large, some

STEERING = ("conclave.checking.", "conclave.refuting.", "conclave.explaining.")
STEERING += ("conclave.systems.actors.checking", "conclave.systems.programs.checking")
POINTS = {"rules": 8, "zones": 1, "program": 2}
"""For each way to end a check. ``--full`` takes all points."""


def end_time(deadline):
    deadline.seconds = 0


def strike_alarm(deadline):
    """The first alarm may only be noted, so it repeats."""
    end_time(deadline)
    for _ in range(2):
        if signal.getitimer(signal.ITIMER_REAL)[0]:
            signal.raise_signal(signal.SIGALRM)


def press_ctrl_c(deadline):
    signal.raise_signal(signal.SIGINT)


class Observed:
    """One check, which ``end`` ends at a point. Only the points after the first replayed violation count."""

    def __init__(self, subject, point=None, end=None):
        self._point = point
        self._end = end
        self.points = {}
        self.replayed = set()
        self.reported = []
        self._handed_over = set()
        self.owed = set()
        self._deadline = Deadline(10_000)
        cls = find_model(f"{early_takeovers.__file__}:{SUBJECTS[subject]}")
        model = instantiate(cls, parse_parameters(cls, ["n=2"]))
        names = ["uniqueness", "recovery"]
        request = Request(
            model, properties=names, deadline=self._deadline, threads=1, on_verdict=self.reported.append, is_single=True
        )
        build = VerdictBuilder.build

        def watch_build(*arguments, **evidence):
            verdict = build(*arguments, **evidence)
            if verdict.outcome is Outcome.VIOLATED:
                self.replayed.add(verdict.property)
            if self.replayed and point not in self.points:  # again and again, since a program's step removes it
                sys.setprofile(self._on_event)
            return verdict

        handler = signal.signal(signal.SIGINT, signal.default_int_handler)
        try:
            with pytest.MonkeyPatch.context() as patch:
                patch.setattr(VerdictBuilder, "build", watch_build)
                self.result = run_engine(request, "auto")
        except KeyboardInterrupt:
            assert end is press_ctrl_c and not self.owed, point
            self.result = None
        finally:
            sys.setprofile(None)
            signal.signal(signal.SIGINT, handler)

    def _on_event(self, frame, event, argument):
        code = frame.f_code
        if code in (Deadline.attend.__code__, plan_of.__code__):
            self._handed_over = set(self.replayed)
        module = frame.f_globals.get("__name__", "")
        if event != "call" or not module.startswith(STEERING) or code.co_flags & inspect.CO_GENERATOR:
            return
        point = module, code.co_qualname, len(self.replayed)
        self.points[point] = None
        if point != self._point:
            return

        sys.setprofile(None)
        # A signal may strike in the few calls that hand a violation over, which end by the next poll or question.
        reported = {verdict.property for verdict in self.reported if verdict.outcome is Outcome.VIOLATED}
        self.owed = set(self.replayed) if self._end is end_time else self._handed_over | reported
        self._end(self._deadline)


@cache
def undisturbed(subject):
    return Observed(subject)


@pytest.mark.parametrize("subject", SUBJECTS)
def test_each_violation_is_reported_once(subject):
    whole = undisturbed(subject)
    reported = [verdict.property for verdict in whole.reported if verdict.outcome is Outcome.VIOLATED]
    assert "uniqueness" in reported and sorted(reported) == sorted(whole.result.violated)


@pytest.mark.parametrize("end", [strike_alarm, press_ctrl_c, large(end_time)])
@pytest.mark.parametrize("subject", SUBJECTS)
def test_no_ending_loses_a_violation(subject, end):
    whole = undisturbed(subject)
    violated = whole.result.violated.keys()
    points = deque(whole.points)
    points.rotate(len(points) // 3)  # a short list must not spend a check on the first point, where little is owed
    for point in some([*points], POINTS[subject]):
        ended = Observed(subject, point, end)
        if ended.result is None:
            continue
        assert ended.owed & violated <= ended.result.violated.keys() <= violated, point
        assert not any(ended.result.verdict(name).sign == "✓" for name in violated), point
        run_as_dict(ended.result)
