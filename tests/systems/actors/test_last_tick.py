"""Actors that read their clock are checked until their longest duration has passed twice."""

from random import Random

import pytest

from conclave import check
from conclave.base.deadline import Cause, GaveUp
from conclave.loading.find_model import find_model
from conclave.semantics.results.limits import LimitKind
from conclave.systems.actors.durations import longest_duration

ACTOR = """
from conclave import Actor, Param
LEASE = {ticks}
def is_over(age): return age > LEASE
class Node(Actor):
    claims = ("uniqueness",)
    given = Param({ticks})
    constant = {ticks}
    def on_start(self):
        self.kept = {ticks}
        self.start = self.now()
        self.set_timer("look", ticks=1)
    def age(self):
        return self.now() - self.start
    def on_timeout(self, name):
        moment = self.now()
        self.leader = self.me if self.me == 0 or {condition} else None
        self.set_timer("look", ticks=1)
"""


def takeover(directory, condition, ticks):
    """Node 0 leads from the first tick on, and node 1 while the condition is true."""
    path = directory / f"node{ticks}.py"
    path.write_text(ACTOR.format(condition=condition, ticks=ticks))
    return path


@pytest.mark.middle
def test_a_duration_is_found_in_any_form(tmp_path):
    lengths = iter(Random(0).sample(range(10, 1000), 20))
    for form in ("self.now() - self.start > {}", "self.start + {} <= moment", "self.age() == {}", "moment // ({})"):
        for lease in ("LEASE", "self.given", "self.constant", "self.kept", "2 * LEASE // self.n"):
            ticks = next(lengths)
            model = find_model(str(takeover(tmp_path, form.format(lease), ticks)))(n=2)
            assert longest_duration(model._tables.behavior).length == ticks, form.format(lease)


@pytest.mark.parametrize("condition", ["self.age() > LEASE", "is_over(self.age())"])
def test_a_violation_after_the_default_last_tick_is_found(tmp_path, condition):
    path = takeover(tmp_path, condition, 15)
    assert list(check(path, n=2).violated) == ["uniqueness"]
    assert check(path, n=2, bounded=True).holds


def test_the_last_tick_is_beyond_twice_the_duration_or_the_verdict_is_unknown(tmp_path):
    path = takeover(tmp_path, "self.age() + LEASE < 0", 10)
    run = check(path, n=2)
    assert run.holds
    assert [(one.kind, one.text) for one in run.verdict("uniqueness").limits] == [(LimitKind.LAST_TICK, "now <= 21")]

    verdict = check(path, n=2, last_tick=20).verdict("uniqueness")
    assert verdict.cause is Cause.HORIZON and "give last_tick=21" in verdict.reason


def test_long_runs_that_run_out_of_time_leave_the_verdict(tmp_path, monkeypatch):
    def give_up(request, model, search):
        request.deadline.is_cancelled = True
        raise GaveUp("out of time")

    monkeypatch.setattr("conclave.systems.actors.horizon.simulate", give_up)
    run = check(takeover(tmp_path, "False", 1), n=2)
    assert run.verdict("uniqueness").qualifier == " up to tick 8"
    assert run.is_cut_short and not run.interrupted
