"""An unknown says what has forced single ticks, and its remedy keeps the faults that the user has asked about."""

import pytest

from conclave.base.deadline import Cause, Deadline
from conclave.checking.adapters.explorer.zones.check import check_with_zones
from conclave.checking.run_engine import run_engine
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.undecided import Undecided
from conclave.questions.time_method import time_method
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Stop
from tests.checking.scopes.heartbeats import FOLDS, SOURCE
from tests.checking.scopes.slow_machine import checked
from tests.editing import edited
from tests.language.own_names import define

PLAIN = SOURCE.format(guard="True")
STEP_PROPERTY = "\n    @step_property\n    def stays(self, after):\n        return True\n"
RANDOM_TIMEOUT = "\n    @timeout(i=Election.Node, random=True)\n    def retry(self, i):\n        pass\n"


def reason_for(model, engine="auto", **fields):
    return run_engine(Request(model, deadline=Deadline(0), **fields), engine).verdict("uniqueness").reason


@pytest.mark.parametrize(
    ("source", "feature"),
    [
        (PLAIN + STEP_PROPERTY, "stays is a step property"),
        (PLAIN + RANDOM_TIMEOUT, "retry has no duration"),
        (edited(PLAIN, "@receive(net", "@receive(net, fair='weak per node'"), "is in a group of fair steps"),
    ],
    ids=["step property", "random timeout", "fairness"],
)
def test_a_feature_of_the_model_is_named(source, feature):
    model = define(f"from conclave import *\n{source}")["Beats"]()
    assert not time_method(Request(model)).is_by_zones
    assert feature in reason_for(model)


def test_a_choice_of_the_command_is_named(tmp_path):
    assert "ticks of 1, since resolution= asks for that: leave it out" in reason_for(FOLDS(resolution=1))
    assert "since --disk needs single states" in reason_for(FOLDS(), options={"disk": tmp_path})
    assert "use the default engine" in reason_for(FOLDS(), "por")


def test_a_search_of_zones_does_not_blame_ticks():
    assert "tick" not in reason_for(FOLDS())


def test_the_remedy_keeps_a_stall_that_the_user_has_given():
    result, _ = checked(FOLDS(slow_links=1), longest=0, is_endless=False)
    assert result.verdict("recovery").weaker
    assert "slow_links=0" not in result.verdict("recovery").reason


def test_the_remedy_keeps_a_fault():
    result, _ = checked(FOLDS(slow_links=0, pauses=1), longest=0, is_endless=False)
    assert result.verdict("uniqueness").weaker
    assert "pauses=0" not in result.verdict("uniqueness").reason


def test_zones_that_give_up_say_why(monkeypatch):
    def refuse(*_):
        raise Undecided("a timer is doubled")

    monkeypatch.setattr(Automaton, "__init__", refuse)
    result = check_with_zones(Request(FOLDS()), lambda rest: all_unknown(rest, "explorer", Stop(Cause.TIME, "late")))
    assert "since a timer is doubled: round all times" in result.verdict("uniqueness").reason
