"""An unknown names the strongest answers with fewer nodes or faults."""

from itertools import product
from unittest.mock import patch

import pytest

from conclave.base.deadline import Cause, Deadline
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.command.as_json import verdict_as_dict
from conclave.command.show_unknown import describe_weaker
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Stop
from conclave.workers.runner import Runner
from tests.checking.scopes.small_models import SLIPS
from tests.language.own_names import define
from tests.strict_schema import validate_property


def checked(claim, fits, seconds=None, members="", engine="explorer", now=0):
    """Return the result on a machine that has memory only for the configurations that ``fits`` accepts."""

    def ask(request, engine):
        if request.listener.on_progress is not None:
            request.listener.on_progress(Progress("", will_fit=False))
        if fits(request.model.n, request.model.slips):
            return dispatch(request, engine)
        return all_unknown(request, engine, Stop(Cause.MEMORY, "out of memory"))

    model = define(f"{SLIPS.format(claim=claim)}\nclass Variant(Slips):\n{members or '    pass'}")["Variant"]()
    request = Request(model, deadline=Deadline(seconds), is_single=True)
    with patch("conclave.checking.run_engine.dispatch", ask), Runner(request, clock=lambda: now).in_charge():
        return run_engine(request, engine)


@pytest.mark.parametrize(("nodes", "faults"), [*product((3, 4), (0, 1))])
def test_the_strongest_answers_are_named(nodes, faults):
    result = checked("self.slipped < 3", lambda n, slips: n <= nodes or slips <= faults)
    verdict = result.verdict("claim")
    assert verdict.outcome is Outcome.UNKNOWN and not result.holds
    assert describe_weaker(verdict.weaker) == f"holds with slips={faults}, and with n={nodes}"
    validate_property(verdict_as_dict(verdict))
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


def test_they_are_asked_beside_a_hopeless_search():
    verdict = checked("self.slipped < 3", lambda n, slips: n < 5, seconds=1000, now=301).verdict("claim")
    assert describe_weaker(verdict.weaker) == "holds with n=4"


def test_none_is_asked_if_the_check_ends_in_time(monkeypatch):
    monkeypatch.delattr(Runner, "task")
    assert checked("self.slipped < 3", lambda n, slips: True, seconds=1000).holds


@pytest.mark.soundness
def test_a_smaller_configuration_has_competing_candidates_too():
    members = '    slips = Param(0)\n    __rivals__ = {"slips": 1}'
    verdict = checked("self.slipped < 1", lambda n, slips: n == 3, members=members, engine="auto").verdict("claim")
    assert verdict.outcome is Outcome.VIOLATED or describe_weaker(verdict.weaker) == "violated with n=3"


CROWDED = """
    net = Network(Range(2), carries=bool)

    @timeout(after=1)
    def beat(self):
        within(self.net.count(0, 1) < 1)
        self.net.send(0, 1, True)

    @receive(net)
    def hear(self, i, sender, message):
        pass
"""


@pytest.mark.soundness
@pytest.mark.middle
def test_a_weaker_answer_names_its_limits():
    verdict = checked("self.slipped < 3", lambda n, slips: n <= 3, members=CROWDED).verdict("claim")
    (answer,) = verdict.weaker
    assert answer.parameters == {"n": 3} and answer.qualifier.startswith("while net.count(0, 1) < 1, and for stalls")
