"""An unknown names the strongest answers with fewer nodes or faults."""

from itertools import product

import pytest

from conclave.base.deadline import Cause, Deadline
from conclave.checking import weaker
from conclave.checking.plan import follow_plan
from conclave.checking.run_engine import dispatch
from conclave.checking.verdicts.unknown import all_unknown
from conclave.command.as_json import verdict_as_dict
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Stop
from conclave.semantics.results.weaker import describe_weaker
from tests.language.own_names import define

SOURCE = """
from conclave import *

class Slips(Model):
    n = Param(5)
    slips = Param(2)
    slipped = Var(Range(3))

    @fault
    def slip(self):
        self.slipped += 1

    @invariant
    def claim(self):
        return {claim}
"""


@pytest.fixture(autouse=True)
def patience(monkeypatch):
    monkeypatch.setattr(weaker, "_SECONDS_AFTERWARDS", 600)


def checked(claim, fits, seconds=None):
    """Return the result on a machine that has memory only for the configurations that ``fits`` accepts."""

    def ask(request, engine):
        if request.on_progress is not None:
            request.on_progress(Progress("", will_fit=False))
        if fits(request.model.n, request.model.slips):
            return dispatch(request, engine)
        return all_unknown(request, engine, Stop(Cause.MEMORY, "out of memory"))

    model = define(SOURCE.format(claim=claim))["Slips"]()
    return follow_plan(Request(model, deadline=Deadline(seconds), is_single=True), "explorer", ask)


@pytest.mark.parametrize(("nodes", "faults"), [*product((3, 4), (0, 1))])
def test_the_strongest_answers_are_named(nodes, faults):
    result = checked("self.slipped < 3", lambda n, slips: n <= nodes or slips <= faults)
    verdict = result.verdict("claim")
    assert verdict.outcome is Outcome.UNKNOWN and not result.holds
    assert describe_weaker(verdict.weaker) == f"holds with slips={faults}, and with n={nodes}"
    assert verdict_as_dict(verdict)["weaker"][1] == {"parameters": {"n": nodes}, "holds": True, "qualifier": ""}


@pytest.mark.soundness
@pytest.mark.parametrize("claim", ["self.slipped < 1", "self.slipped < 2", "self.n > 3", "self.slips > 0"])
def test_a_violation_counts_only_if_it_replays(claim):
    verdict = checked(claim, lambda n, slips: (n, slips) != (5, 2)).verdict("claim")
    if "slipped" in claim:
        assert verdict.outcome is Outcome.VIOLATED
        assert (verdict.trace.model.n, verdict.trace.model.slips) == (5, 2)
    else:
        assert verdict.outcome is Outcome.UNKNOWN and "violated with" in describe_weaker(verdict.weaker)


def test_they_are_asked_beside_a_hopeless_search(monkeypatch):
    monkeypatch.setattr(weaker, "_SHARE_IF_HOPELESS", 0)
    verdict = checked("self.slipped < 3", lambda n, slips: n < 5, seconds=1000).verdict("claim")
    assert describe_weaker(verdict.weaker) == "holds with n=4"


def test_none_is_asked_if_the_check_ends_in_time(monkeypatch):
    monkeypatch.setattr(weaker, "_FORK_SECONDS", 1000)
    monkeypatch.delattr(weaker, "Process")
    assert checked("self.slipped < 3", lambda n, slips: True, seconds=1000).holds


@pytest.mark.soundness
def test_a_smaller_configuration_has_competing_candidates_too():
    def ask(request, engine):
        if request.model.n == 3:
            return dispatch(request, engine)
        return all_unknown(request, engine, Stop(Cause.MEMORY, "out of memory"))

    source = SOURCE.format(claim="self.slipped < 1").replace("Param(2)", 'Param(0)\n    __rivals__ = {"slips": 1}')
    result = follow_plan(Request(define(source)["Slips"](n=4), is_single=True), "auto", ask)
    assert not any(answer.holds for answer in result.verdict("claim").weaker)
    assert result.violated or result.verdict("claim").weaker
